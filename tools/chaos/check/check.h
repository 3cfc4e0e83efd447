// Judges a history by what its clients sent and saw. It asks no server. Pure.
#pragma once

#include "absl/status/statusor.h"
#include "tools/chaos/check/verdict.h"
#include "tools/chaos/history/history.h"

namespace henge::chaos {

// INVALID_ARGUMENT if the history breaks a rule on which the checkers rely, such as that each value is written once.
absl::StatusOr<Verdict> Check(const History& history);

}  // namespace henge::chaos
