// The effect of other members, weights and zones on the data: the new owners of each partition, and the copies that
// have to move.
//
// Pure: every node plans the same for one cluster state, because the solver uses integers only (P30).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/model/ring/assignment.h"
#include "core/model/ring/cluster_state.h"

namespace henge {

// The disk of a member, by its own report.
struct MemberSpace {
  uint64_t data_bytes = 0;
  uint64_t room_bytes = 0;  // that copies from other members may still take (P37)
  bool rebuilds = false;    // it has lost data, and still gets partitions that it owns from the other owners (P15)
  // The sizes of its partitions with together buckets or tablets, which may be far above the average.
  std::map<PartitionId, uint64_t> together = {};

  bool operator==(const MemberSpace&) const = default;
};
using Spaces = std::map<MemberId, MemberSpace>;  // without the silent members

struct TopologyPlan {
  struct OfMember {
    MemberId id;
    uint32_t owned_before = 0;  // partitions
    uint32_t owned_after = 0;
    uint32_t gains = 0;  // partitions that it has to copy
    uint32_t gives = 0;
    // The share of all copies that its weight and the zones allow, in thousandths.
    uint32_t share_permille = 0;
    // Partitions whose move would wait for it, because it doesn't answer; 0 before AddSpace.
    uint32_t holds_up = 0;
    uint64_t gains_bytes = 0;  // 0 before AddSpace
    uint64_t gives_bytes = 0;
  };

  StateVersion version;           // of the state that was planned from
  std::vector<OfMember> members;  // by id
  uint32_t copies = 0;            // of single partitions that move
  uint64_t copy_bytes = 0;        // of one of them, on average; 0 before AddSpace
  // Rules that the plan breaks, and why; one sentence each. Only an operator may force such a plan.
  std::vector<std::string> broken_rules;
  // Rules that are not kept, and were not kept before either, and risks that can't be measured; likewise.
  std::vector<std::string> unkept_rules;
  Assignment owners;          // the preference lists at its end
  bool counts_new = true;     // new members get their whole share (Member::is_new)
  bool only_tablets = false;  // the members have their shares of the ring, so it can only even out tablets
  std::shared_ptr<const ClusterState> basis = {};  // the state that was planned from
  uint32_t replicas = 0;                           // the N that the partitions in `resized` get
  std::vector<PartitionId> resized = {};           // ascending; each of them moves, even if its owners stay the same
};

// Whether a plan from `earlier` may still be committed in `later`. Splits may follow each other faster than an operator
// reads a plan, and they change no owners.
bool DiffersOnlyBySplits(const ClusterState& earlier, const ClusterState& later);

// Plans from the present members. FAILED_PRECONDITION: partitions are still moving, no member may own anything, or
// fewer members than replicas would be left although there are enough now, or are there for another N.
//
// No `absent` member takes part, because each move of its partitions would wait for it, and no other plan could begin.
// So partitions that it owns or would get stay as they are. If there are any, another plan has to follow.
absl::StatusOr<TopologyPlan> PlanTopology(const ClusterState& state, const std::vector<MemberId>& absent = {});
// Plans only the copies that are missing after the loss of a member. Nobody gives a copy away, and new members wait for
// the next plan. FAILED_PRECONDITION: partitions are still moving.
//
// No `absent` member takes part here either. Partitions whose new copy belongs in a zone where all are absent stay as
// they are, too.
absl::StatusOr<TopologyPlan> PlanMissingCopies(const ClusterState& state, const std::vector<MemberId>& absent);

// How many zones the members of `list` lie in. A member without a zone is one of its own.
size_t ZonesOf(const ClusterState& state, std::span<const MemberId> list);

// The average size of one copy of a partition, without those whose sizes are told. An estimate: only the sizes of whole
// members are known. Those that rebuild their data don't count, unless all that have any do.
uint64_t CopyBytes(const ClusterState& state, const Spaces& spaces);
// Adds the sizes to `plan`, and what the silent members would hold up. A rule is broken if a member has no room for all
// that it gains, and for what it still has to rebuild. Copies that it gives away free no space in time: they go only
// after all new ones are whole.
void AddSpace(const ClusterState& state, const Spaces& spaces, TopologyPlan* plan);

}  // namespace henge
