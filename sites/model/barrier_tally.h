// Decides when a site has flushed to another one (S14).
//
// A pure value. Each acknowledged write lies on W members, or is kept as a hint for one of them. So the other site has
// it once all members but W-1 have flushed, if the targets of hints count among these.
#pragma once

#include <algorithm>
#include <set>
#include <vector>

#include "core/model/ring/cluster_state.h"

namespace henge {

class BarrierTally {
 public:
  // With `by_all`, no member may be missing.
  BarrierTally(const ClusterState& state, bool by_all) {
    for (const Member& member : state.members) {
      if (member.status == MemberStatus::kMember || member.status == MemberStatus::kLeaving) open_.insert(member.id);
    }
    // The lists differ while the cluster grows to N members, and after it has lost one.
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
  // The members that may still count.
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
  std::set<MemberId> excluded_;  // a target of hints may be no member any more
  size_t spare_ = 0;
  bool has_fallbacks_ = false;
};

}  // namespace henge
