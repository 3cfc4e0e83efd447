#include "coordinator/channels/channel_call.h"

#include <utility>

#include "core/base/byte_codec.h"
#include "core/base/fields.h"

namespace henge {
namespace {

constexpr uint8_t kChannelsVersion = 1;

}  // namespace

template <>
struct FieldCodec<ChannelMessagePtr> {
  static void Write(const ChannelMessagePtr& message, ByteWriter* out) {
    WriteFields(out, message->channel, message->payload, message->sharded, message->database + 1);
  }
  static void Read(ByteReader* in, ChannelMessagePtr& shared) {
    auto message = std::make_shared<ChannelMessage>();
    ReadFields(in, message->channel, message->payload, message->sharded);
    message->database = static_cast<int>(in->VarintUpTo(kRedisDatabases)) - 1;
    shared = std::move(message);
  }
};

ControlRequest ChannelCall::Encode() const { return {ControlKind::kChannels, EncodeMessage(kChannelsVersion, *this)}; }

absl::StatusOr<ChannelCall> ChannelCall::Decode(std::string_view bytes) {
  return DecodeMessage<ChannelCall>(bytes, kChannelsVersion, "a call about channels");
}

std::string ChannelAnswer::Encode() const { return EncodeMessage(kChannelsVersion, *this); }

absl::StatusOr<ChannelAnswer> ChannelAnswer::Decode(const absl::StatusOr<PeerReply>& reply) {
  if (!reply.ok()) return reply.status();
  return DecodeMessage<ChannelAnswer>(std::get<ControlReply>(*reply).body, kChannelsVersion,
                                      "an answer about channels");
}

}  // namespace henge
