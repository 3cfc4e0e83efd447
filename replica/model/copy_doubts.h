// The partitions of a shard whose copy may be from before a round of reaping (P24), and the requests that wait for
// them.
//
// A value of one loop. Such a copy may hold values that were deleted and erased since, so nothing is read from it until
// the node has compared its eras with those of its peers. All partitions are in doubt after a start, and a single one
// after a message has shown an unknown era.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "core/base/ids.h"

namespace henge {

class CopyDoubts {
 public:
  static constexpr size_t kWaitingMax = 4096;
  static constexpr size_t kWaitingBytesMax = size_t{16} << 20;

  bool Has(PartitionId partition) const { return all_ || doubted_.contains(partition) || old_.contains(partition); }

  // Both hold until Compared().
  void DoubtAll() { all_ = true; }
  void Doubt(PartitionId partition) { doubted_.insert(partition); }
  // A comparison of eras has ended. The copies that it found old stay in doubt.
  void Compared();
  // The copy has missed a round. It stays in doubt until CaughtUp().
  void FoundOld(PartitionId partition) { old_.insert(partition); }
  void CaughtUp(PartitionId partition);

  // Whether a request that holds `bytes` may wait: UNAVAILABLE if too many do.
  absl::Status CheckRoom(size_t bytes) const;
  // Runs `resume` once the doubt about `partition` has ended. Call it only after Has() and CheckRoom().
  void Await(PartitionId partition, size_t bytes, absl::AnyInvocable<void()> resume);

 private:
  struct Waiter {
    size_t bytes;
    absl::AnyInvocable<void()> resume;
  };

  void Resume(PartitionId partition);

  bool all_ = false;
  std::set<PartitionId> doubted_;
  std::set<PartitionId> old_;
  std::map<PartitionId, std::vector<Waiter>> waiters_;
  size_t waiting_ = 0;
  size_t waiting_bytes_ = 0;
};

}  // namespace henge
