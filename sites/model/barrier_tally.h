// BarrierTally counts the members that have *passed a barrier*: they have shipped all their earlier writes to another
// site. It decides when enough have done so for that site to have every acknowledged write (S14).
//
// It is a plain value. Each acknowledged write is stored on W members (the write quorum), or kept as a hint for one of
// them. So up to W-1 members may be missing from the count. A member for which a hint exists always counts as missing.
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
    // The partition with the fewest owners decides how many members may be missing. The numbers of owners differ while
    // the cluster grows to N members, and after it has lost a member.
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
  // Returns the members that are still awaited: they have neither shipped all their earlier writes nor been excluded.
  std::vector<MemberId> open() const { return {open_.begin(), open_.end()}; }

  void Exclude(MemberId member) {
    open_.erase(member);
    excluded_.insert(member);
  }
  void NoteShipped(MemberId member) { open_.erase(member); }

  bool IsMet() const { return excluded_.size() + open_.size() <= spare_; }
  bool IsHopeless() const { return excluded_.size() > spare_; }

 private:
  std::set<MemberId> open_;
  std::set<MemberId> excluded_;  // May hold former members, since hints can outlast their target.
  // The number of members that the barrier can succeed without.
  size_t spare_ = 0;
  bool has_fallbacks_ = false;
};

}  // namespace henge
