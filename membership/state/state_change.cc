#include "membership/state/state_change.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

namespace henge {

ClusterState Successor(ClusterState state, uint64_t change) {
  state.version = StateVersion(state.version.value() + 1);
  if (state.changes.size() == kStateChangesMax) state.changes.erase(state.changes.begin());
  state.changes.push_back(change);
  return state;
}

std::optional<StateVersion> VersionOfChange(const ClusterState& state, uint64_t change) {
  const auto found = std::find(state.changes.begin(), state.changes.end(), change);
  if (found == state.changes.end()) return std::nullopt;
  return StateVersion(state.version.value() - static_cast<uint64_t>(state.changes.end() - found - 1));
}

StateChange BindAll(std::vector<std::pair<MemberId, StoreId>> stores, std::set<MemberId> without, ReleaseLevel level) {
  return [stores = std::move(stores), without = std::move(without),
          level](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    if (state.version > StateVersion(1)) {
      return absl::FailedPreconditionError("the members are bound to their stores already");
    }
    ClusterState next = state;
    next.level = level;
    for (const auto& [id, store] : stores) {
      if (Member* member = next.FindMember(id); member != nullptr) member->store = store;
    }
    for (const Member& member : next.members) {
      if (member.store == StoreId() && !without.contains(member.id)) {
        return absl::FailedPreconditionError("not every member's store is known");
      }
    }
    return next;
  };
}

StateChange Rebind(MemberId id, StoreId store) {
  return [id, store](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    ClusterState next = state;
    Member* member = next.FindMember(id);
    if (member == nullptr) {
      return absl::FailedPreconditionError(absl::StrCat("member ", id.value(), " is not in this cluster"));
    }
    if (state.version <= StateVersion(1)) {
      return absl::FailedPreconditionError("the members aren't bound to their stores yet");
    }
    if (member->store == store) {
      return absl::FailedPreconditionError(absl::StrCat("member ", member->name, " is bound to this store already"));
    }
    if (member->store != StoreId()) next.sites.NoteLoss();
    member->store = store;
    return next;
  };
}

StateChange RaiseLevel(ReleaseLevel level, StateVersion seen) {
  return [level, seen](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    if (state.version != seen || state.level >= level) {
      return absl::AbortedError("the cluster state has changed since the members marked their stores");
    }
    ClusterState next = state;
    next.level = level;
    return next;
  };
}

}  // namespace henge
