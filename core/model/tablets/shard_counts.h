// The number of shards of each member, as far as one node knows. The cluster state doesn't record these numbers.
//
// A pure value.
#pragma once

#include <map>

#include "core/base/ids.h"

namespace henge {

class ShardCounts {
 public:
  // Assumes that each member has `usual` shards, until Set() says otherwise.
  ShardCounts(int usual) : usual_(usual) {}  // NOLINT(google-explicit-constructor): most clusters have one number

  void Set(MemberId member, int shards) { known_[member] = shards; }
  int Of(MemberId member) const {
    const auto found = known_.find(member);
    return found == known_.end() ? usual_ : found->second;
  }

 private:
  int usual_;
  std::map<MemberId, int> known_;
};

}  // namespace henge
