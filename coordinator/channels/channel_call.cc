#include "coordinator/channels/channel_call.h"

#include <utility>

#include "core/base/byte_codec.h"
#include "core/base/message_version.h"
#include "core/base/status_macros.h"

namespace henge {
namespace {

constexpr uint8_t kChannelsVersion = 1;

void WriteChannelNames(const std::vector<std::string>& names, ByteWriter& out) {
  out.Varint(names.size());
  for (const std::string& name : names) out.String(name);
}

std::vector<std::string> ReadChannelNames(ByteReader& in) {
  std::vector<std::string> names;
  for (size_t left = in.Count(1); left > 0 && in.ok(); --left) names.emplace_back(in.String());
  return names;
}

}  // namespace

ControlRequest ChannelCall::Encode() const {
  ControlRequest request{ControlKind::kChannels, ""};
  ByteWriter out(&request.body);
  out.Byte(kChannelsVersion);
  out.Byte(static_cast<uint8_t>(op));
  out.Fixed64(session);
  out.Varint(sequence);
  out.Varint(messages.size());
  for (const ChannelMessagePtr& message : messages) {
    out.String(message->channel);
    out.String(message->payload);
    out.Byte(message->sharded ? 1 : 0);
    out.Byte(static_cast<uint8_t>(message->database + 1));
  }
  out.Byte(static_cast<uint8_t>(kind));
  WriteChannelNames(names, out);
  return request;
}

absl::StatusOr<ChannelCall> ChannelCall::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  HENGE_RETURN_IF_ERROR(ReadMessageVersion(in, kChannelsVersion, "a call about channels"));
  ChannelCall call;
  call.op = static_cast<Op>(in.VarintUpTo(static_cast<uint8_t>(Op::kFlushScripts)));
  call.session = in.Fixed64();
  call.sequence = in.Varint();
  for (size_t left = in.Count(4); left > 0 && in.ok(); --left) {
    auto message = std::make_shared<ChannelMessage>();
    message->channel = in.String();
    message->payload = in.String();
    message->sharded = in.VarintUpTo(1) == 1;
    message->database = static_cast<int>(in.VarintUpTo(kRedisDatabases)) - 1;
    call.messages.push_back(std::move(message));
  }
  call.kind = static_cast<ChannelKind>(in.VarintUpTo(kChannelKinds - 1));
  call.names = ReadChannelNames(in);
  if (!in.AtEnd() || (call.op == Op::kList && call.names.size() != 1)) {
    return absl::InvalidArgumentError("a call about channels is malformed");
  }
  return call;
}

std::string ChannelAnswer::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kChannelsVersion);
  out.Byte(quiet ? 1 : 0);
  out.Byte(too_many ? 1 : 0);
  out.Varint(counts.size());
  for (const uint32_t count : counts) out.Varint(count);
  WriteChannelNames(names, out);
  return bytes;
}

absl::StatusOr<ChannelAnswer> ChannelAnswer::Decode(const absl::StatusOr<PeerReply>& reply) {
  if (!reply.ok()) return reply.status();
  ByteReader in(std::get<ControlReply>(*reply).body);
  HENGE_RETURN_IF_ERROR(ReadMessageVersion(in, kChannelsVersion, "an answer about channels"));
  ChannelAnswer answer;
  answer.quiet = in.VarintUpTo(1) == 1;
  answer.too_many = in.VarintUpTo(1) == 1;
  answer.counts.resize(in.Count(1));
  for (uint32_t& count : answer.counts) count = static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX));
  answer.names = ReadChannelNames(in);
  if (!in.AtEnd()) return absl::InvalidArgumentError("an answer about channels is malformed");
  return answer;
}

}  // namespace henge
