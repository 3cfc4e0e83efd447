// Records the commands that have recently used keys of several hash slots in a "together" bucket, which has all its
// keys in one partition. Such commands would fail if the bucket were spread over the nodes.
//
// A pure value of one sequencer. It holds at most one entry per command name and existing bucket.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "core/model/ring/cluster_state.h"
#include "sequencer/model/swaps/swap_message.h"

namespace henge {

inline constexpr Duration kCrossSlotMemory = std::chrono::hours(7 * 24);

class CrossSlotLog {
 public:
  // Counts one such call. `command` must refer to a string constant.
  void Note(const Bucket& bucket, std::string_view command, MonotonicTime now) {
    Uses& uses = uses_[bucket.lasting_id()][command];
    ++uses.calls;
    uses.last = now;
  }

  std::vector<CrossSlotUse> Of(const Bucket& bucket, MonotonicTime now) const {
    std::vector<CrossSlotUse> list;
    const auto found = uses_.find(bucket.lasting_id());
    if (found == uses_.end()) return list;
    for (const auto& [command, uses] : found->second) {
      const auto seconds = static_cast<uint64_t>((now - uses.last) / std::chrono::seconds(1));
      if (now - uses.last < kCrossSlotMemory) list.push_back({std::string(command), uses.calls, seconds});
    }
    return list;
  }

  void ForgetDropped(const ClusterState& state) {
    std::erase_if(uses_, [&state](const auto& of_bucket) {
      return std::ranges::count(state.buckets, of_bucket.first, &Bucket::lasting_id) == 0;
    });
  }

 private:
  struct Uses {
    uint64_t calls = 0;
    MonotonicTime last;
  };

  std::map<BucketId, std::map<std::string_view, Uses>> uses_;
};

}  // namespace henge
