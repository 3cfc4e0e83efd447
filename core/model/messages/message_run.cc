#include "core/model/messages/message_run.h"

#include "core/base/check.h"

namespace henge {
namespace {

// An encoded message has two lengths, its kind and its database.
constexpr size_t kEncodedMessageBytesMin = 4;
// Far above any real number, and low enough that sums of numbers can't overflow.
constexpr uint64_t kMessageNumberMax = uint64_t{1} << 62;

}  // namespace

void FieldCodec<ChannelMessagePtr>::Write(const ChannelMessagePtr& message, ByteWriter* out) {
  WriteFields(out, message->channel, message->payload, message->sharded, message->database + 1);
}

void FieldCodec<ChannelMessagePtr>::Read(ByteReader* in, ChannelMessagePtr& shared) {
  auto message = std::make_shared<ChannelMessage>();
  ReadFields(in, message->channel, message->payload, message->sharded);
  message->database = static_cast<int>(in->VarintUpTo(kRedisDatabases)) - 1;
  shared = std::move(message);
}

MessageRun MessageRun::Unnumbered(std::vector<ChannelMessage> messages) {
  MessageRun run;
  run.messages.reserve(messages.size());
  for (ChannelMessage& message : messages) {
    run.messages.push_back(std::make_shared<const ChannelMessage>(std::move(message)));
  }
  return run;
}

size_t MessageRun::Bytes() const {
  size_t bytes = 0;
  for (const ChannelMessagePtr& message : messages) bytes += QueuedBytes(*message);
  return bytes;
}

MessageRun MessageRun::Slice(uint64_t from, size_t count) const {
  HENGE_CHECK(from >= first && from - first + count <= messages.size());
  const auto begin = messages.begin() + static_cast<std::ptrdiff_t>(from - first);
  return {stream, from, partition, position, wall_ms, {begin, begin + static_cast<std::ptrdiff_t>(count)}};
}

void MessageRun::Write(ByteWriter* out) const {
  out->Fixed64(stream);
  WriteFields(out, first, partition, position.first, position.second, wall_ms, messages);
}

// A long job may publish more messages than FieldCodec reads in one list.
void MessageRun::ReadInPlace(ByteReader* in) {
  stream = in->Fixed64();
  first = in->VarintUpTo(kMessageNumberMax);
  ReadFields(in, partition, position.first);
  position.second = in->VarintUpTo(kMessageNumberMax);
  ReadFields(in, wall_ms);
  for (size_t left = in->Count(kEncodedMessageBytesMin); left > 0 && in->ok(); --left) {
    ReadFields(in, messages.emplace_back());
  }
  if (stream == 0 || first == 0 || messages.empty()) in->Fail();
}

}  // namespace henge
