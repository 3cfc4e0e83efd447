// The processes of the members, as their votes have named them last. A new one has an empty cache.
//
// A value of the sequencer's loop.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <span>

#include "absl/container/flat_hash_map.h"
#include "core/base/ids.h"
#include "core/base/time.h"

namespace henge {

class HolderProcesses {
 public:
  struct Known {
    uint64_t process = 0;
    uint64_t change = 0;  // the value of changes() when it was new
  };

  void Note(MemberId member, uint64_t process) {
    if (process != 0 && known_[member].process != process) known_[member] = {process, ++changes_};
  }
  Known Of(MemberId member) const {
    const auto found = known_.find(member);
    return found == known_.end() ? Known() : found->second;
  }
  uint64_t changes() const { return changes_; }

  // Whether this read should ask all its `owners`. Most ask only a majority, and would never notice a new process.
  bool TakeTurnToAskAll(std::span<const MemberId> owners, MonotonicTime now) {
    if (std::ranges::all_of(owners, [&](MemberId owner) { return now < next_turns_[owner]; })) return false;
    for (const MemberId owner : owners) next_turns_[owner] = now + kTurnPause;
    return true;
  }

 private:
  static constexpr Duration kTurnPause = std::chrono::milliseconds(100);

  absl::flat_hash_map<MemberId, Known> known_;
  uint64_t changes_ = 0;
  absl::flat_hash_map<MemberId, MonotonicTime> next_turns_;
};

}  // namespace henge
