// The processes of the members, as their votes have named them last. A new one has an empty cache.
//
// A value of the sequencer's loop.
#pragma once

#include <chrono>
#include <cstdint>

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

  // Whether this read should ask all holders. Most ask only a majority, and would never notice a new process.
  bool TakeTurnToAskAll(MonotonicTime now) {
    if (now < next_turn_) return false;
    next_turn_ = now + std::chrono::milliseconds(100);
    return true;
  }

 private:
  absl::flat_hash_map<MemberId, Known> known_;
  uint64_t changes_ = 0;
  MonotonicTime next_turn_;
};

}  // namespace henge
