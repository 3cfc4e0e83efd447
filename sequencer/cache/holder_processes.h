// Remembers the process id that each member last reported in an answer to this sequencer. A new id shows that the
// member has restarted, and so has an empty cache.
//
// Owned by the SequencerCore, on its loop.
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
    uint64_t change = 0;  // The value of changes() when this process was first seen.
  };

  void Note(MemberId member, uint64_t process) {
    if (process != 0 && known_[member].process != process) known_[member] = {process, ++changes_};
  }
  Known Of(MemberId member) const {
    const auto found = known_.find(member);
    return found == known_.end() ? Known() : found->second;
  }
  uint64_t changes() const { return changes_; }

  // Returns whether this read should ask all `owners`, which is true at regular intervals. Other reads ask only a
  // majority, and might never notice that one of the remaining owners has restarted.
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
