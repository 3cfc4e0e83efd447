// A loop on a thread of its own: the real Executor.
//
// Owned by the process's set-up code, which outlives the loop's users. A turn first serves the sockets that are ready.
// It then runs closures from other threads, up to a bound, so that timers run under any load. The closures that the
// loop posted to itself follow, then the timers that are due, and the phases. Only the first post to a sleeping loop
// wakes its thread.
//
// PostAndHelp lends a sleeping loop to the caller. While `lent_` is set, the caller's thread is the loop, and the
// sockets wait. The loan saves two context switches for each frame that gRPC brings. Large frames show a high load, and
// suspend the loans. The caller then goes on to read further frames, so that one turn serves them all.
//
// Before Start(), the thread that made the loop counts as the loop; after Join(), the thread that joined it. That
// thread may create and destroy the objects that live on the loop.
#pragma once

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "core/runtime/clock.h"
#include "core/runtime/executor.h"
#include "core/runtime/turn_loop.h"
#include "platform/runtime/socket_poller.h"

namespace henge {

struct LoopOptions {
  std::string name = "loop";        // of the thread; the system keeps 15 bytes
  size_t turn_closures_max = 1024;  // from other threads in one turn, and as many from the loop itself
};

// After a PostAndHelp with so many items, that call and the following ones only post.
inline constexpr size_t kItemsOfHighLoad = 8;
inline constexpr int kPostsWithoutLoan = 32;

class LoopExecutor final : public Executor {
 public:
  LoopExecutor(const Clock& clock, LoopOptions options);
  // Stops and joins. Not on the loop.
  ~LoopExecutor() override;
  LoopExecutor(const LoopExecutor&) = delete;
  LoopExecutor& operator=(const LoopExecutor&) = delete;

  // Starts the thread; once.
  void Start();
  // Asks the loop to end after the current turn, its phases included. Closures and timers that are left are destroyed
  // without running, on the loop. Any thread, also the loop itself. Idempotent.
  void Stop();
  // Waits for the loop's end. Not on the loop; one thread at a time.
  void Join();

  // Whether the caller is on this loop.
  bool OnLoop() const { return std::this_thread::get_id() == home_.load(std::memory_order_relaxed); }
  // For the watches of the sockets that this loop owns. Loop only.
  SocketPoller& poller() { return poller_; }

  // The time that its own thread has worked, and has waited for work. Any thread.
  uint64_t busy_us() const {
    return static_cast<uint64_t>(Duration(busy_.load(std::memory_order_relaxed)) / std::chrono::microseconds(1));
  }
  uint64_t idle_us() const {
    return static_cast<uint64_t>(Duration(idle_.load(std::memory_order_relaxed)) / std::chrono::microseconds(1));
  }

  void Post(Closure closure) override;
  void PostAndHelp(size_t items, Closure closure) override;
  TimerId RunAt(MonotonicTime when, Closure closure) override;
  void Cancel(TimerId timer) override;
  void AtTurnEnd(TurnPhase phase, Closure closure) override;

 private:
  void Run();
  // Sleeps until there is something to do, then takes the inbox; false once Stop() was called.
  bool AwaitWork();
  void Sleep(std::unique_lock<std::mutex>& lock, MonotonicTime now);
  // Runs the lent loop on this thread until it has nothing to do, but for a few turns at most. Then gives it back.
  void RunLent();
  void DestroyPending();
  void CountTime(std::atomic<Duration::rep>* sum, MonotonicTime now);

  const Clock& clock_;
  const LoopOptions options_;

  SocketPoller poller_;
  MonotonicTime polled_at_;   // of the loop's own thread
  MonotonicTime counted_at_;  // as well: busy_ and idle_ cover the time until then
  std::atomic<Duration::rep> busy_ = 0;
  std::atomic<Duration::rep> idle_ = 0;
  TurnLoop loop_;  // used on the loop only

  std::mutex mutex_;
  std::condition_variable returned_;
  // Protected by mutex_:
  std::vector<Closure> inbox_;
  bool sleeping_ = false;
  MonotonicTime sleeps_until_;  // while it sleeps
  bool lent_ = false;
  int posts_without_loan_ = 0;  // that are left
  bool awaits_return_ = false;  // its own thread woke while it was lent
  bool stopping_ = false;
  bool closed_ = false;

  std::atomic<std::thread::id> home_;
  std::thread thread_;
  bool started_ = false;  // set before the thread exists
};

}  // namespace henge
