#include "core/model/messages/seek_message.h"

#include "core/base/fields.h"
#include "core/base/limits.h"

namespace henge {

std::string SeekAsk::Encode() const { return EncodeMessage(kSeekMessageVersion, *this); }

absl::StatusOr<SeekAsk> SeekAsk::Decode(std::string_view bytes) {
  return DecodeMessage<SeekAsk>(bytes, kSeekMessageVersion, "a seek message");
}

std::string SeekAnswer::Encode() const { return EncodeMessage(kSeekMessageVersion, *this); }

absl::StatusOr<SeekAnswer> SeekAnswer::Decode(std::string_view bytes) {
  return DecodeMessage<SeekAnswer>(bytes, kSeekMessageVersion, "a seek message");
}

}  // namespace henge
