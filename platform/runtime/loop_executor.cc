#include "platform/runtime/loop_executor.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "platform/os/thread_name.h"

namespace henge {
namespace {

// A timer in the far future must not overflow the system's arithmetic.
constexpr Duration kSleepMax = std::chrono::hours(1);
// Limit of PostAndHelp, because the borrowing thread has work of its own.
constexpr int kLentTurnsMax = 4;
// A loop with work of its own asks for its sockets no more often, since each question is a system call.
constexpr Duration kBusyPollInterval = std::chrono::microseconds(100);

}  // namespace

LoopExecutor::LoopExecutor(const Clock& clock, LoopOptions options)
    : clock_(clock), options_(std::move(options)), home_(std::this_thread::get_id()) {}

LoopExecutor::~LoopExecutor() {
  Stop();
  Join();
}

void LoopExecutor::Start() {
  HENGE_CHECK(OnLoop() && !loop_.ended() && !thread_.joinable());
  started_ = true;
  home_.store(std::thread::id(), std::memory_order_relaxed);
  thread_ = std::thread([this] { Run(); });
}

void LoopExecutor::Stop() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  poller_.Wake();
}

void LoopExecutor::Join() {
  if (thread_.joinable()) {
    HENGE_CHECK(!OnLoop());
    thread_.join();
    home_.store(std::this_thread::get_id(), std::memory_order_relaxed);
  }
  DestroyPending();
}

// Before the start a closure goes through the inbox, since a turn runs that first: later ones must not overtake it.
void LoopExecutor::Post(Closure closure) {
  if (OnLoop() && started_) {
    loop_.Post(std::move(closure));
    return;
  }
  bool wake = false;
  {
    std::lock_guard lock(mutex_);
    if (closed_) return;
    inbox_.push_back(std::move(closure));
    wake = std::exchange(sleeping_, false);
  }
  if (wake) poller_.Wake();
}

void LoopExecutor::PostAndHelp(size_t items, Closure closure) {
  if (OnLoop()) return Post(std::move(closure));
  {
    std::unique_lock lock(mutex_);
    if (closed_) return;
    if (items >= kItemsOfHighLoad) posts_without_loan_ = kPostsWithoutLoan;
    if (posts_without_loan_ > 0) {
      --posts_without_loan_;
      lock.unlock();
      return Post(std::move(closure));
    }
    inbox_.push_back(std::move(closure));
    if (!sleeping_ || stopping_) return;
    sleeping_ = false;
    lent_ = true;
    home_.store(std::this_thread::get_id(), std::memory_order_relaxed);
    loop_.Refill(&inbox_);  // allowed, because a sleeping loop has no closure left
  }
  RunLent();
}

void LoopExecutor::RunLent() {
  for (int turn = 1;; ++turn) {
    loop_.RunTurn(clock_, options_.turn_closures_max);
    std::lock_guard lock(mutex_);
    const bool more = !inbox_.empty() || loop_.HasWork();
    if (more && turn < kLentTurnsMax && !stopping_ && !awaits_return_) {
      if (loop_.NeedsRefill()) loop_.Refill(&inbox_);
      continue;
    }
    lent_ = false;
    home_.store(thread_.get_id(), std::memory_order_relaxed);
    const std::optional<MonotonicTime> next = loop_.NextTimer();
    if (awaits_return_) {
      returned_.notify_one();
    } else if (more || stopping_ || (next && *next < sleeps_until_)) {
      poller_.Wake();
    } else {
      sleeping_ = true;
    }
    return;
  }
}

TimerId LoopExecutor::RunAt(MonotonicTime when, Closure closure) {
  HENGE_CHECK(OnLoop());
  return loop_.RunAt(when, std::move(closure));
}

void LoopExecutor::Cancel(TimerId timer) {
  HENGE_CHECK(OnLoop());
  loop_.Cancel(timer);
}

void LoopExecutor::AtTurnEnd(TurnPhase phase, Closure closure) {
  HENGE_CHECK(OnLoop());
  loop_.AtTurnEnd(phase, std::move(closure));
}

void LoopExecutor::Run() {
  home_.store(std::this_thread::get_id(), std::memory_order_relaxed);
  NameThisThread(options_.name);
  counted_at_ = clock_.Now();
  while (AwaitWork()) {
    poller_.Dispatch();
    loop_.RunTurn(clock_, options_.turn_closures_max);
  }
  DestroyPending();
}

void LoopExecutor::CountTime(std::atomic<Duration::rep>* sum, MonotonicTime now) {
  const Duration passed = now - std::exchange(counted_at_, now);
  sum->store(sum->load(std::memory_order_relaxed) + passed.count(), std::memory_order_relaxed);
}

bool LoopExecutor::AwaitWork() {
  const MonotonicTime now = clock_.Now();
  CountTime(&busy_, now);
  std::unique_lock lock(mutex_);
  if (stopping_) return false;
  sleeps_until_ = loop_.NextTimer().value_or(MonotonicTime::max());
  if (inbox_.empty() && !loop_.HasWork() && sleeps_until_ > now) {
    Sleep(lock, now);
    polled_at_ = clock_.Now();
    CountTime(&idle_, polled_at_);
  } else if (now - polled_at_ >= kBusyPollInterval) {
    lock.unlock();
    poller_.Wait(Duration::zero());
    polled_at_ = now;
    lock.lock();
  }
  if (stopping_) return false;
  if (loop_.NeedsRefill()) loop_.Refill(&inbox_);
  return true;
}

void LoopExecutor::Sleep(std::unique_lock<std::mutex>& lock, MonotonicTime now) {
  sleeps_until_ = std::min(sleeps_until_, now + kSleepMax);
  const Duration timeout = sleeps_until_ - now;
  sleeping_ = true;
  lock.unlock();
  poller_.Wait(timeout);
  lock.lock();
  sleeping_ = false;
  awaits_return_ = lent_;
  returned_.wait(lock, [this] { return !lent_; });
  awaits_return_ = false;
}

void LoopExecutor::DestroyPending() {
  loop_.End();
  std::vector<Closure> inbox;  // outlives the lock, because destructors may post
  std::lock_guard lock(mutex_);
  closed_ = true;
  inbox.swap(inbox_);
}

}  // namespace henge
