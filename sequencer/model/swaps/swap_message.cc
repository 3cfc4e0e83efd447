#include "sequencer/model/swaps/swap_message.h"

#include "core/base/fields.h"
#include "core/base/limits.h"

namespace henge {
namespace {

constexpr uint8_t kSwapFormat = 1;

}  // namespace

std::string SwapCall::Encode() const { return EncodeMessage(kSwapFormat, *this); }

absl::StatusOr<SwapCall> SwapCall::Decode(std::string_view bytes) {
  return DecodeMessage<SwapCall>(bytes, kSwapFormat, "a message about a bucket's swap");
}

std::string SwapAnswer::Encode() const { return EncodeMessage(kSwapFormat, *this); }

absl::StatusOr<SwapAnswer> SwapAnswer::Decode(std::string_view bytes) {
  return DecodeMessage<SwapAnswer>(bytes, kSwapFormat, "a message about a bucket's swap");
}

}  // namespace henge
