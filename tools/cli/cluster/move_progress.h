// How far the moves of partitions are, for `henge cluster plan`, `status` and `wait`.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "henge/admin.h"
#include "tools/cli/common/context.h"
#include "tools/cli/output/json.h"

namespace henge::cli {

inline bool AnythingMoves(const PlanView& plan) { return plan.planned + plan.copying + plan.ending > 0; }

// Says when the others forget a member that has left and doesn't answer.
std::string StoppedLeaverText(const std::string& name);

Json JsonOfMoves(const PlanView& plan);
// Says how many partitions have too few copies, and how to make the missing ones. Empty if there are none. `version` is
// that of the cluster state.
std::string ShortOfCopiesText(uint64_t partitions, uint64_t version, bool moving);
// Prints what moves, a bar with the rate and the time left where they are known, and a line for each wait. If
// partitions have too few copies, it also prints how to make them.
void ShowMoves(Context& context, const PlanView& plan);

// Waits until nothing moves in a cluster state of `version` or later. Shows the progress as a bar on a terminal, and as
// lines elsewhere. `planned`: the members of the plan that was committed, if any. Fails if their data doesn't lie as
// the plan wanted, because somebody has turned the moves back.
ExitCode WaitForMoves(Context& context, uint64_t version = 0, const std::vector<PlanView::OfMember>& planned = {});

}  // namespace henge::cli
