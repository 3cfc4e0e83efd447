#include "coordinator/channels/channel_call.h"

#include <utility>

#include "core/base/byte_codec.h"
#include "core/base/fields.h"

namespace henge {
namespace {

constexpr uint8_t kChannelsVersion = 1;

}  // namespace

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

std::string KeptAnswer::Encode() const { return EncodeMessage(kChannelsVersion, *this); }

absl::StatusOr<KeptAnswer> KeptAnswer::Decode(const absl::StatusOr<PeerReply>& reply) {
  if (!reply.ok()) return reply.status();
  return DecodeMessage<KeptAnswer>(std::get<ControlReply>(*reply).body, kChannelsVersion, "a replica's kept messages");
}

}  // namespace henge
