// Checks a history, using only what its clients sent and saw. The check asks no server.
#pragma once

#include "absl/status/statusor.h"
#include "tools/chaos/check/verdict.h"
#include "tools/chaos/history/history.h"

namespace henge::chaos {

// Runs all checkers on `history`. Returns INVALID_ARGUMENT if the history breaks a rule that the checkers rely on, such
// as that each value is written once.
absl::StatusOr<Verdict> Check(const History& history);

}  // namespace henge::chaos
