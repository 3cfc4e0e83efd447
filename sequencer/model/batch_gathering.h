// Decides whether a partition's open batch waits for further jobs (docs/internals/design/0003-turns-and-batches.md).
//
// The clients that a commit has answered often send their next writes at once. A batch that left before they are back
// would be tiny, and each of them would then wait for two rounds. So a batch waits while it has fewer jobs than the
// last cycle had, but only as long as each look finds that jobs keep joining it.
//
// A pure value, owned by its Tenure.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>

#include "core/base/time.h"

namespace henge {

class BatchGathering {
 public:
  // After a commit, a batch waits for at most so many times that commit's round, and never beyond kWaitMax.
  static constexpr int kRoundsOfWait = 2;
  static constexpr Duration kWaitMax = std::chrono::milliseconds(5);
  // The time between two looks is this fraction of the last round, within the two bounds.
  static constexpr int kLooksPerRound = 16;
  static constexpr Duration kLookMin = std::chrono::microseconds(10);
  static constexpr Duration kLookMax = std::chrono::microseconds(100);
  // Jobs must join more than so many times as fast as during the last round. A steady stream of independent clients
  // never ends, so waiting for it would only add latency.
  static constexpr int kBurstFactor = 2;

  // Notes that a batch of `answered` jobs is committed after `round`, and that `waiting` jobs are in the open batch.
  void OnCommit(MonotonicTime now, Duration round, size_t answered, size_t waiting);
  // Returns when to look again at an open batch that could leave now with `joined` jobs, or nullopt if it leaves.
  std::optional<MonotonicTime> Look(MonotonicTime now, size_t joined);
  // Returns whether no further job is expected, so that the batch needn't wait for the next look.
  bool IsComplete(size_t joined) const { return joined >= expected_; }

 private:
  struct Sight {
    MonotonicTime at;
    size_t joined = 0;
  };

  bool KeepsGrowing(const Sight& before, const Sight& now) const;

  size_t expected_ = 0;  // 0 once the open batch has left.
  Duration round_{0};
  size_t joined_in_round_ = 0;
  MonotonicTime wait_until_{};
  std::optional<Sight> last_look_;
};

}  // namespace henge
