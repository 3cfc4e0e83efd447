// A loop of a simulated process: turns are events of the scheduler, and last no virtual time.
//
// The turn itself is core/runtime/turn_loop.h, as in the real loop. Only its time and size are simulated. A turn comes
// a seeded delay after the post or timer that needs it, so that more work can gather. It takes a seeded part of the
// waiting work.
#pragma once

#include <optional>

#include "core/runtime/turn_loop.h"
#include "tests/sim/seams/sim_clock.h"
#include "tests/sim/seams/sim_scheduler.h"

namespace henge::sim {

struct SimLoopOptions {
  Duration wake_delay_min = std::chrono::microseconds(1);    // from a post to the turn that runs it: at least this,
  Duration wake_delay_mean = std::chrono::microseconds(20);  // and this much more on average
  Duration timer_late_max = std::chrono::microseconds(200);  // how late a timer may run
  uint64_t turn_closures_max = 64;
  uint64_t bytes_per_second = 0;  // of the messages that it sends and gets; 0: they take no time
};

// Owned by the simulated process (sim_process.h). The scheduler and the clock outlive it.
class SimExecutor final : public Executor {
 public:
  // `id` names the loop in the trace.
  SimExecutor(SimScheduler& scheduler, const SimClock& clock, SimRandom random, uint64_t id, SimLoopOptions options);
  ~SimExecutor() override { Kill(); }
  SimExecutor(const SimExecutor&) = delete;
  SimExecutor& operator=(const SimExecutor&) = delete;

  void Post(Closure closure) override;
  TimerId RunAt(MonotonicTime when, Closure closure) override;
  void Cancel(TimerId timer) override { loop_.Cancel(timer); }
  void AtTurnEnd(TurnPhase phase, Closure closure) override;

  // The crash: destroys everything that has not run, and takes no more work. A running turn ends after its present
  // closure.
  void Kill();
  bool alive() const { return !loop_.ended(); }

  // SIGSTOP and SIGCONT: nothing runs in between, while time goes on.
  void Pause();
  void Resume();
  bool paused() const { return paused_; }
  // Its next turn waits for as long as it takes to handle these bytes.
  void Occupy(size_t bytes) {
    free_at_ = std::max(free_at_, scheduler_.now()) + TimeOfBytes(bytes, options_.bytes_per_second);
  }

  // Makes the process slower or faster from the next turn on.
  void SetOptions(SimLoopOptions options) { options_ = options; }
  // `check` runs after each turn. It must not post anything, or the run would differ from one without it.
  void AfterEachTurn(Closure check) { after_turn_ = std::move(check); }

  // Whether nothing is posted or deferred (timers may be armed).
  bool quiet() const { return !loop_.HasWork(); }
  // Whether this loop is in a turn.
  bool in_turn() const { return in_turn_; }

 private:
  // Schedules a turn for the work or the timer that waits.
  void Arrange();
  void RunTurn();

  SimScheduler& scheduler_;
  const SimClock& clock_;
  SimRandom random_;
  const uint64_t id_;
  SimLoopOptions options_;
  TurnLoop loop_;
  Closure after_turn_;
  std::optional<SimScheduler::EventId> turn_;  // the next one, if it is scheduled
  bool turn_for_work_ = false;                 // turn_ was scheduled for posted work, not for a timer
  SimTime free_at_;
  bool in_turn_ = false;
  bool paused_ = false;
};

}  // namespace henge::sim
