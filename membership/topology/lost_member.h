// Members that are lost for good: one is removed at once, or a new one takes its place.
//
// Pure. Such a member can't hand anything over, so whatever only it held is lost. An operator decides that, and first
// sees what it costs.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "membership/state/state_change.h"
#include "membership/topology/topology_plan.h"

namespace henge {

// In partitions.
struct MemberLoss {
  uint32_t owned = 0;      // that lose one of their copies
  uint32_t only_copy = 0;  // of these, those that lose the last one
};
MemberLoss LossOf(const ClusterState& state, MemberId member);
// "n3 owns 900 partitions, ...": for people.
std::string LossText(const ClusterState& state, const Member& member);
// Whether the member `name` may be taken for lost. FAILED_PRECONDITION if it `answers`, as it can hand over its data.
// Without `force` also for a silent one, so that the operator first learns what its loss costs. Unknown names pass.
absl::Status CheckLost(const ClusterState& state, const std::string& name, bool answers, bool force);

// Lists the member no longer, in no preference list either. Neither its id nor its store comes back. The next plan
// gives its partitions a new copy. NOT_FOUND; FAILED_PRECONDITION for the last member that may own anything.
StateChange RemoveLost(std::string name);

// FAILED_PRECONDITION, with figures, if `next` clearly has no room for what `old` owns. Unknown names pass.
absl::Status CheckRoomToReplace(const ClusterState& state, const Spaces& spaces, const std::string& old,
                                const std::string& next);
// Has the member `next` take over exactly the partitions of `old`, with its weight and, if it has none, its zone. A
// lost `old` is removed, else it leaves. If `old` owns nothing any more, the next plan gives `next` its share.
//
// A lost member can be replaced while partitions move. Those that have begun to move go on without it, and the next
// plan makes their missing copies. FAILED_PRECONDITION unless `next` owns nothing and may own, and while partitions
// move if `old` is not lost. Also if a partition would lie in fewer zones with `next` than with `old`.
StateChange ReplaceMember(std::string old, std::string next, bool lost);

}  // namespace henge
