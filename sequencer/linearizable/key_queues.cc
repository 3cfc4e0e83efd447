#include "sequencer/linearizable/key_queues.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/check.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

constexpr int64_t kLargeValuesRetryAfterMs = 20;

}  // namespace

Task<CommandResult> KeyQueues::Run(SequencedCallPtr call, MonotonicTime wait_until) {
  if (call->request.op == ClientOp::kUnlock) return Unlock(std::move(call));
  return RunInTurns(std::move(call), wait_until);
}

Task<CommandResult> KeyQueues::Unlock(SequencedCallPtr call) {
  const auto place = unlocking_.emplace(call->request.holder, call->key);
  if (const auto lock = locks_.find(call->key); lock != locks_.end()) {
    EndSleepsOf(lock->second, call->request.holder, /*is_woken=*/false);
  }
  CommandResult result = co_await RunInTurns(call, MonotonicTime());
  unlocking_.erase(place);
  co_return result;
}

Task<CommandResult> KeyQueues::RunInTurns(SequencedCallPtr call, MonotonicTime wait_until) {
  for (;;) {
    const Completion<CommandResult> done = call->turn.emplace();
    const TimerId late = core_.env.executor.RunAt(call->deadline, [&call = *call] {
      Completion<CommandResult>(*call.turn)
          .Set({NotRun(absl::DeadlineExceededError("the owners did not answer in time"))});
    });
    const auto [waiting, is_idle] = waiting_.try_emplace(call->key);
    waiting->second.push_back(call);
    if (call->request.op == ClientOp::kUnlock) WakeSuccessor(*call);
    if (is_idle) workers_.Spawn(Work(call->key));
    CommandResult result = co_await done;
    core_.env.executor.Cancel(late);
    if (!result.queued || core_.draining || core_.env.clock.Now() >= wait_until) co_return result;
    if (unlocking_.contains({call->request.holder, call->key})) co_return result;
    const bool woken = co_await Sleep(call, wait_until);
    if (!woken || core_.draining) co_return result;
  }
}

Task<void> KeyQueues::Work(RecordKey key) {
  std::vector<SequencedCallPtr>& waiting = waiting_.at(key);
  while (!waiting.empty()) {
    std::vector<SequencedCallPtr> calls = std::exchange(waiting, {});
    if (calls.size() > kTurnCommandsMax) {
      waiting.assign(calls.begin() + kTurnCommandsMax, calls.end());
      calls.resize(kTurnCommandsMax);
    }
    KeyTurn turn(core_, terms_, key, std::move(calls), &held_bytes_);
    const absl::Status status = co_await turn.Run();
    Answer(turn, status, &waiting);
    if (locks_.empty()) continue;
    if (status.ok()) {
      WakeNext(key, turn.state());
    } else {
      Wake(key, SIZE_MAX);
    }
  }
  waiting_.erase(key);
}

void KeyQueues::Answer(KeyTurn& turn, const absl::Status& status, std::vector<SequencedCallPtr>* waiting) {
  const std::vector<SequencedCallPtr>& calls = turn.calls();
  const size_t answered = status.ok() ? turn.results().size() : calls.size();
  HENGE_CHECK(answered <= calls.size());
  waiting->insert(waiting->begin(), calls.begin() + static_cast<ptrdiff_t>(answered), calls.end());
  for (size_t i = 0; i < answered; ++i) {
    CommandResult result = status.ok() ? std::move(turn.results()[i]) : CommandResult{NotRun(status)};
    if (absl::IsResourceExhausted(status)) result.reply.retry_after_ms = kLargeValuesRetryAfterMs;
    // Call Set() on a copy of the Completion, because the waiting coroutine resumes inside Set() and may replace the
    // call's `turn`.
    Completion<CommandResult>(*calls[i]->turn).Set(std::move(result));
  }
}

Task<bool> KeyQueues::Sleep(SequencedCallPtr call, MonotonicTime until) {
  const Completion<bool> woken;
  const auto lock = locks_.try_emplace(call->key).first;
  std::list<Sleeper>& sleepers = lock->second.sleepers;
  const auto place = sleepers.insert(sleepers.end(), {call->request.holder, woken});
  const CompleteAt<bool> over(core_.env.executor, woken, until, false);
  const bool was_woken = co_await woken;
  sleepers.erase(place);
  if (sleepers.empty()) {
    if (lock->second.timer.has_value()) core_.env.executor.Cancel(*lock->second.timer);
    locks_.erase(lock);
  }
  co_return was_woken;
}

void KeyQueues::WakeNext(const RecordKey& key, const KeyState& state) {
  const auto found = locks_.find(key);
  if (found == locks_.end()) return;
  Lock& lock = found->second;
  if (lock.timer.has_value()) core_.env.executor.Cancel(*std::exchange(lock.timer, std::nullopt));
  lock.holder = state.has_value() ? state.holder : 0;
  lock.successor = state.waiters.empty() ? 0 : state.waiters.front().holder;
  // Wake all waiters if the key holds a value that is not a lock, or if the key's state no longer lists any waiter.
  if (state.has_value() ? state.holder == 0 : state.waiters.empty()) return Wake(key, SIZE_MAX);
  const int64_t due_ms = state.has_value() ? state.ends_ms : state.waiters.front().ends_ms;
  lock.timer = core_.env.executor.RunAt(MonotonicTime(std::chrono::milliseconds(due_ms)), [this, key] {
    locks_.at(key).timer.reset();
    Wake(key, 1);
  });
  // One call of a client may have taken the lock while another one fell asleep, whose answer the client waits for.
  EndSleepsOf(lock, state.has_value() ? lock.holder : lock.successor, /*is_woken=*/true);
}

// The waiter's command thus runs right behind the release, in the same turn, and one write stores both. If the lock has
// changed meanwhile, the command finds it taken and waits again.
void KeyQueues::WakeSuccessor(const SequencedCall& unlock) {
  const auto found = locks_.find(unlock.key);
  if (found == locks_.end() || found->second.holder != unlock.request.holder) return;
  EndSleepsOf(found->second, found->second.successor, /*is_woken=*/true);
}

void KeyQueues::EndSleepsOf(const Lock& lock, uint64_t holder, bool is_woken) {
  std::vector<Completion<bool>> ended;
  for (const Sleeper& sleeper : lock.sleepers) {
    if (sleeper.holder == holder) ended.push_back(sleeper.woken);
  }
  for (Completion<bool>& one : ended) one.Set(is_woken);
}

void KeyQueues::Wake(const RecordKey& key, size_t sleepers_max) {
  const auto found = locks_.find(key);
  if (found == locks_.end()) return;
  std::vector<Completion<bool>> woken;
  for (const Sleeper& sleeper : found->second.sleepers) {
    if (woken.size() < sleepers_max) woken.push_back(sleeper.woken);
  }
  for (Completion<bool>& one : woken) one.Set(true);
}

// The wake-up is posted to the event loop, because the replica calls this in the middle of writing a batch.
void KeyQueues::OnChanged(const RecordKey& key) {
  if (locks_.empty() || !locks_.contains(key) || waiting_.contains(key)) return;
  core_.env.executor.Post([this, key] { Wake(key, SIZE_MAX); });
}

void KeyQueues::WakeAll() {
  std::vector<RecordKey> keys;
  keys.reserve(locks_.size());
  for (const auto& [key, lock] : locks_) keys.push_back(key);
  for (const RecordKey& key : keys) Wake(key, SIZE_MAX);
}

}  // namespace henge
