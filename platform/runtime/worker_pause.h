// Decides how long a worker waits before a batch, so that further requests share the batch's sync
// (docs/internals/design/0003-turns-and-batches.md).
//
// A pure value, owned by a BatchWorkerThread and used on its thread.
#pragma once

#include <chrono>
#include <cstdint>

#include "core/base/time.h"

namespace henge {

class WorkerPause {
 public:
  // Disks limit their operations a second, so a busy worker begins its batches about this far apart. A disk whose sync
  // takes longer has gathered enough by then.
  static constexpr Duration kPeriodOfDisk = std::chrono::microseconds(800);
  // Each request of the last batch adds this much. It is less than a request's other work, so a node with large batches
  // has no idle time to lose.
  static constexpr Duration kPeriodOfRequest = std::chrono::microseconds(40);
  static constexpr Duration kPeriodMax = std::chrono::microseconds(2500);
  // On a faster disk, the worker is busy for at least one in so many parts of the time.
  static constexpr int kPeriodsPerBatch = 4;
  // After a batch of fewer requests the load is light, and nothing waits.
  static constexpr uint64_t kRequestsMin = 4;
  // After a pause that has gathered nothing, the next one is left out, then two, and so on up to this many.
  static constexpr uint32_t kSkippedPausesMax = 64;

  // The items that have gathered for a batch.
  struct Load {
    uint64_t requests = 0;
    bool urgent = false;
  };

  // Returns how long `gathered` should wait, if the last batch began `since_last` ago. Call it once for each batch.
  Duration Choose(const Load& gathered, Duration since_last);
  // Notes that a pause has turned `before` into `after`.
  void OnPauseEnd(const Load& before, const Load& after);
  void OnBatchEnd(const Load& batch, Duration took);

 private:
  Duration period_{0};  // From the beginning of the last batch to that of the next one.
  uint32_t backoff_ = 0;
  uint32_t pauses_to_skip_ = 0;
};

}  // namespace henge
