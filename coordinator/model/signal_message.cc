#include "coordinator/model/signal_message.h"

#include <algorithm>

#include "core/base/fields.h"
#include "core/base/limits.h"
#include "core/model/ring/stored_key.h"

namespace henge {
namespace {

constexpr uint8_t kSignalMessageVersion = 1;

}  // namespace

std::string SignalPoll::Encode() const { return EncodeMessage(kSignalMessageVersion, *this); }

absl::StatusOr<SignalPoll> SignalPoll::Decode(std::string_view bytes) {
  return DecodeMessage<SignalPoll>(bytes, kSignalMessageVersion, "a signal message");
}

bool SignalAnswer::IsWellFormed() const {
  return std::ranges::all_of(keys, [](const std::string& key) { return CheckStoredKey(key).ok(); });
}

std::string SignalAnswer::Encode() const { return EncodeMessage(kSignalMessageVersion, *this); }

absl::StatusOr<SignalAnswer> SignalAnswer::Decode(std::string_view bytes) {
  return DecodeMessage<SignalAnswer>(bytes, kSignalMessageVersion, "a signal message");
}

}  // namespace henge
