// The recent latency of one kind of call at one node, and whether calls should prefer another node for it (P61).
//
// The latency is the shortest of the last one or two windows. So a slow key or a short pause doesn't count, and
// one quick answer clears a slow node. Pure. Owned by a Connection, whose loop notes the answers; any thread may ask.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

#include "client/src/calls/steady_time.h"

namespace henge::sdk {

class RecentLatency {
 public:
  // A window ends once it has lasted this long, and has so many answers.
  static constexpr SteadyDuration kWindow = std::chrono::milliseconds(400);
  static constexpr int kWindowAnswersMin = 2;
  // A node is much slower than another one if its latency is twice the other's usual time, and this much more.
  static constexpr SteadyDuration kMargin = std::chrono::milliseconds(5);
  // A node that has not answered for so long may have become quick.
  static constexpr SteadyDuration kMemory = std::chrono::seconds(60);
  // A slow node gets at most one of so many of its calls, and none for ten times its latency, up to the longest pause.
  static constexpr uint32_t kCallsPerTrial = 32;
  static constexpr int kLatenciesPerTrial = 10;
  static constexpr SteadyDuration kTrialPauseMax = std::chrono::seconds(2);

  void NoteAnswer(SteadyDuration took, SteadyTime now);
  void Forget();

  // Zero until the first window has ended.
  SteadyDuration latency() const { return latency_.load(std::memory_order_relaxed); }
  // Whether no node can be much quicker.
  bool IsQuick() const { return latency() <= kMargin; }
  // The other's shortest time would be an unfair measure, as the few trials of an avoided node seldom match it. A node
  // of which nothing recent is known counts as quick, so that calls find out.
  bool IsMuchSlowerThan(const RecentLatency& other, SteadyTime now) const;
  // Counts a call that would avoid this node. True: it goes here after all, to find out whether the node is quick
  // again.
  bool TakeTrial(SteadyTime now);

 private:
  SteadyDuration TrialPause() const;

  // On the loop's thread only.
  SteadyDuration previous_min_{0};
  SteadyDuration window_min_{0};
  SteadyTime window_began_;
  int window_answers_ = 0;

  std::atomic<SteadyDuration> latency_{SteadyDuration::zero()};
  std::atomic<SteadyDuration> usual_{SteadyDuration::zero()};  // a moving average; zero before the first answer
  std::atomic<SteadyTime> answered_at_{SteadyTime()};
  std::atomic<SteadyTime> tried_at_{SteadyTime()};
  std::atomic<uint32_t> avoided_{0};  // calls since the last trial
};

}  // namespace henge::sdk
