// Tracks the recent latency of one kind of call at one node, so that calls can avoid a slow node (P61).
//
// The latency is the minimum over the last one or two time windows. A slow key or a short pause therefore doesn't
// count, and after one quick answer a node no longer counts as slow. A Connection owns this object, and records answers
// on its loop. Any thread may query the object.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

#include "client/src/calls/steady_time.h"

namespace henge::sdk {

class RecentLatency {
 public:
  // A window ends once it has lasted kWindow and has at least kWindowAnswersMin answers.
  static constexpr SteadyDuration kWindow = std::chrono::milliseconds(400);
  static constexpr int kWindowAnswersMin = 2;
  // A node is much slower than another if its latency exceeds twice the other's average by this margin.
  static constexpr SteadyDuration kMargin = std::chrono::milliseconds(5);
  // A node's measurements expire after this long without an answer, because it may have become fast.
  static constexpr SteadyDuration kMemory = std::chrono::seconds(60);
  // A trial is a call that goes to a slow node to test whether the node is fast again. At most one in kCallsPerTrial
  // calls is a trial. The time between trials is kLatenciesPerTrial times the node's latency, or kTrialPauseMax if that
  // is less.
  static constexpr uint32_t kCallsPerTrial = 32;
  static constexpr int kLatenciesPerTrial = 10;
  static constexpr SteadyDuration kTrialPauseMax = std::chrono::seconds(2);

  void NoteAnswer(SteadyDuration took, SteadyTime now);
  void Forget();

  // Returns the recent latency, which is zero until the first window has ended.
  SteadyDuration latency() const { return latency_.load(std::memory_order_relaxed); }
  // Returns true if the latency is so low that no node can be much faster.
  bool IsQuick() const { return latency() <= kMargin; }
  // Returns true if this node's latency far exceeds the average latency of `other`. Comparing with the minimum of
  // `other` would be unfair: an avoided node gets few calls, so it seldom reaches as low a minimum. If `other` has no
  // recent measurements, it counts as fast, so that calls try it.
  bool IsMuchSlowerThan(const RecentLatency& other, SteadyTime now) const;
  // Counts a call that would avoid this node. Returns true if the call should go here anyway, as a trial of whether the
  // node is fast again.
  bool TakeTrial(SteadyTime now);

 private:
  SteadyDuration TrialPause() const;

  // Only the connection's loop uses the next four members.
  SteadyDuration previous_min_{0};
  SteadyDuration window_min_{0};
  SteadyTime window_began_;
  int window_answers_ = 0;

  std::atomic<SteadyDuration> latency_{SteadyDuration::zero()};
  std::atomic<SteadyDuration> usual_{SteadyDuration::zero()};  // a moving average; zero before the first answer
  std::atomic<SteadyTime> answered_at_{SteadyTime()};
  std::atomic<SteadyTime> tried_at_{SteadyTime()};
  std::atomic<uint32_t> avoided_{0};  // The calls that have avoided this node since the last call that tested it.
};

}  // namespace henge::sdk
