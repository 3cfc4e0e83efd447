// A token bucket that limits background work, such as hints, anti-entropy and copies. Its rate falls when requests of
// clients get slow.
//
// Pure and loop-affine; one per shard. If more than one request in a hundred was slow in a window, the rate falls to
// half of the rate that was really used. Then it grows again, at first fast, and slowly near the rate at which requests
// were slow. It never falls below a fixed share of the maximum, so a cluster under load still delivers its hints (P39).
//
// Nobody waits for rounds of reaping, so they have a budget of their own with a stricter goal (PatientBudget). It is
// smaller while clients send requests, but keeps up with what they delete. A cluster grows because of its load,
// so moves have a high floor (MoveBudget). So do rebuilds, during which the data has a copy too few.
//
// A request is slow if it took `slowdown_max` times as long as nearly all such requests take without background work.
// Writes wait for the disk, so reads have a time of their own. To learn these times, the budget pauses the background
// work for a moment twice a minute. If a process begins with background work, for example on an empty disk, the first
// pauses come after a second.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

#include "core/base/time.h"
#include "replica/usual_latency.h"

namespace henge {

struct BackgroundBudgetOptions {
  uint64_t bytes_per_second_max = uint64_t{96} << 20;
  uint64_t move_floor_bytes_per_second = uint64_t{32} << 20;
  double floor_share = 0.05;                              // of the maximum, under any load
  double busy_share = 1;                                  // of the maximum, while clients send requests
  double slowdown_max = 1.5;                              // of the 99th percentile of clients' requests
  Duration latency_goal = std::chrono::milliseconds(50);  // of a client's request, until enough is learned
  Duration latency_goal_min = std::chrono::milliseconds(2);
  double slow_share = 0.01;                          // of the requests of a window: with more of them the rate falls
  uint32_t slow_min = 2;                             // with fewer slow requests in a window the rate doesn't fall,
  bool heeds_few = true;                             // except if most requests of the window were slow
  Duration window = std::chrono::milliseconds(100);  // the rate changes once in each
  Duration burst = std::chrono::milliseconds(50);    // at the present rate, saved up while idle
};

// For work that may take hours: a small part of the rate of `all`, and hardly a request of a client gets slower.
BackgroundBudgetOptions PatientBudget(BackgroundBudgetOptions all);
// For the partitions that a node gets or gives up by a move.
BackgroundBudgetOptions MoveBudget(BackgroundBudgetOptions all);
// For the records of dropped buckets. Clients come first, and the floor only keeps the work from standing still.
BackgroundBudgetOptions DropBudget(BackgroundBudgetOptions all);
// The part of one shard in the rates of a node.
BackgroundBudgetOptions BudgetOfShard(BackgroundBudgetOptions node, uint64_t shards);

// The price of a deletion in the budget, which counts bytes of copies. To list a record, read it from the disk and
// delete it disturbs clients about as much as to copy a record of this size.
inline constexpr uint64_t kDeletionPriceBytes = 1024;

enum class ForegroundKind { kRead, kWrite };

class BackgroundBudget {
 public:
  explicit BackgroundBudget(BackgroundBudgetOptions options = {});

  // Takes the maximum and the floor of `options`. Waits that have begun keep their length.
  void SetRates(const BackgroundBudgetOptions& options);

  // Takes `bytes` from the credit, and returns how long the caller must wait before it sends them. The wait is zero
  // while there is credit. An item may exceed the credit. Later items then wait until the debt is paid. No wait is
  // longer than `wait_max`. Debt that would need more time is forgotten.
  Duration Take(uint64_t bytes, MonotonicTime now, Duration wait_max = std::chrono::hours(1));

  // From the next window on the rate is at least this one, however slow requests are: so much new work comes in.
  void KeepUpWith(double bytes_per_second) { inflow_ = bytes_per_second; }

  // Reports the latency of a sampled client request.
  void ObserveForeground(Duration latency, MonotonicTime now, ForegroundKind kind = ForegroundKind::kRead);

  // Whether to report the latency of the next request. During background work that is each request, otherwise one in a
  // few.
  bool WantsSample(MonotonicTime now) {
    return (taken_ && now - busy_until_ < kSampleTail) || ++unsampled_ % kQuietStride == 0;
  }

  // In bytes per second.
  double rate() const { return rate_; }
  // Whether the rate is below its maximum.
  bool yielding() const { return rate_ < rate_max_; }

 private:
  static constexpr Duration kSampleTail = std::chrono::seconds(1);
  static constexpr uint32_t kQuietStride = 4;

  struct Kind {
    UsualLatency usual;  // in quiet moments
    uint32_t met = 0;    // requests during background work, until the usual latency is known
  };

  // Whether there were many requests of a kind whose usual latency is unknown.
  bool MustLearn() const;
  void Refill(MonotonicTime now);
  void MoveRate(MonotonicTime now);
  // Whether the requests of the present window show that the rate is too high.
  bool IsTooFast() const;
  // The maximum after the present window.
  double Ceiling() const {
    return window_requests_ ? std::max(rate_floor_, rate_max_ * options_.busy_share) : rate_max_;
  }
  void Grow(double windows);
  Duration Goal(const UsualLatency& usual) const;

  const BackgroundBudgetOptions options_;
  double rate_max_ = 0;
  double rate_floor_ = 0;
  double rate_ = 0;
  double credit_bytes_ = 0;  // negative: debt
  double inflow_ = 0;
  bool started_ = false;
  bool taken_ = false;
  double used_rate_ = 0;  // what was taken, averaged over some windows
  double slow_rate_ = 0;  // the last rate at which requests were slow; 0: the rate has exceeded it since
  double window_bytes_ = 0;
  bool window_requests_ = false;  // clients have sent requests in this window
  uint32_t window_samples_ = 0;
  uint32_t window_slow_ = 0;
  MonotonicTime refilled_at_;
  MonotonicTime window_start_;
  MonotonicTime busy_until_;   // when the last bytes taken may go
  MonotonicTime quiet_at_;     // the last moment without background work
  MonotonicTime pause_until_;  // no background work before, to measure requests without it
  uint32_t unsampled_ = 0;
  std::array<Kind, 2> kinds_;  // by ForegroundKind
};

}  // namespace henge
