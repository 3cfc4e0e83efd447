#include "membership/model/gossip/swim_message.h"

#include "core/base/fields.h"
#include "core/base/limits.h"

namespace henge {

bool SwimUpdate::IsWellFormed() const { return address.size() <= kAddressBytesMax; }

std::string SwimCall::Encode() const { return EncodeMessage(kSwimMessageVersion, *this); }

absl::StatusOr<SwimCall> SwimCall::Decode(std::string_view bytes) {
  return DecodeMessage<SwimCall>(bytes, kSwimMessageVersion, "a gossip message");
}

std::string SwimAnswer::Encode() const { return EncodeMessage(kSwimMessageVersion, *this); }

absl::StatusOr<SwimAnswer> SwimAnswer::Decode(std::string_view bytes) {
  return DecodeMessage<SwimAnswer>(bytes, kSwimMessageVersion, "a gossip message");
}

}  // namespace henge
