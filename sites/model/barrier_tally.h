// BarrierTally decides when this site has passed a barrier to another site (S14).
//
// It is a pure value. Each acknowledged write is stored on W members, or kept as a hint for one of them. The other site
// therefore has the write once all members but W-1 have passed the barrier, if each target of hints counts among the
// missing members.
#pragma once

#include <algorithm>
#include <set>
#include <vector>

#include "core/model/ring/cluster_state.h"

namespace henge {

class BarrierTally {
 public:
  // If `by_all` is set, no member may be missing.
  BarrierTally(const ClusterState& state, bool by_all) {
    for (const Member& member : state.members) {
      if (member.status == MemberStatus::kMember || member.status == MemberStatus::kLeaving) open_.insert(member.id);
    }
    // The shortest list of owners counts. Lists differ in length while the cluster grows to N members, and after it has
    // lost a member.
    size_t owners = SIZE_MAX;
    for (const auto& list : state.owners) owners = std::min(owners, list.size());
    has_fallbacks_ = open_.size() > owners;
    size_t copies = by_all || state.copies_lost ? 1 : owners / 2 + 1;
    for (const Bucket& bucket : state.buckets) {
      if (bucket.shared() && bucket.write_quorum != 0) copies = std::min<size_t>(copies, bucket.write_quorum);
    }
    spare_ = copies - 1;
  }

  bool has_fallbacks() const { return has_fallbacks_; }
  // Returns the members that have neither passed nor been excluded.
  std::vector<MemberId> open() const { return {open_.begin(), open_.end()}; }

  void Exclude(MemberId member) {
    open_.erase(member);
    excluded_.insert(member);
  }
  void NoteFlushed(MemberId member) { open_.erase(member); }

  bool IsMet() const { return excluded_.size() + open_.size() <= spare_; }
  bool IsHopeless() const { return excluded_.size() > spare_; }

 private:
  std::set<MemberId> open_;
  std::set<MemberId> excluded_;  // May hold former members, since hints can outlast their target.
  // The number of members that may be missing.
  size_t spare_ = 0;
  bool has_fallbacks_ = false;
};

}  // namespace henge
