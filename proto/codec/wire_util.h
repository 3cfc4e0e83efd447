// Statuses and durations in messages, for both codecs.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "core/base/time.h"

namespace henge {

// google.rpc.Code has the numbers of absl::StatusCode. An unknown code becomes UNKNOWN.
absl::Status StatusFromWire(uint32_t code, const std::string& message);

// The message of `status` as a protobuf string: valid UTF-8, and cut if it is very long.
std::string MessageToWire(const absl::Status& status);

// Whole microseconds: at least 1 while time is left, otherwise 0.
uint64_t BudgetToWire(Duration budget);
// Cut to kWireBudgetMax.
Duration BudgetFromWire(uint64_t budget_us);

}  // namespace henge
