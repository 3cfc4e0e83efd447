#include "coordinator/swaps/copy_attempt.h"

#include <algorithm>
#include <utility>

#include "coordinator/swaps/item_copier.h"
#include "coordinator/swaps/record_copier.h"
#include "core/base/check.h"
#include "core/model/tablets/split_changes.h"
#include "core/runtime/timer_await.h"
#include "sequencer/model/swaps/swap_changes.h"

namespace henge {
namespace {

constexpr Duration kCopyRetryPause = std::chrono::milliseconds(250);
// Clients are paused for the final switch to the copy once a round of copying has found at most kChangesOfPauseMax
// changed keys, and has copied them within kRoundBeforePauseMax.
constexpr uint64_t kChangesOfPauseMax = 1024;
constexpr Duration kRoundBeforePauseMax = std::chrono::seconds(1);
// Minimum time from a failed attempt to switch to the copy until the next attempt. Each attempt pauses the bucket's
// clients.
constexpr Duration kTimeBetweenPauses = std::chrono::seconds(10);
constexpr Duration kLastChangesTime = kPauseTimeMax - std::chrono::milliseconds(750);
// The number of changed but uncopied keys at which an owner starts to slow writes down. Once all keys have been copied
// once, each round of copying changes lowers this threshold, so that the copy catches up (T61).
constexpr uint64_t kBacklogOfFirstPass = 8192;
constexpr uint64_t kBacklogStep = kChangesOfPauseMax / 2;
// The owners adjust how much they slow writes down only when they are asked for changes. While large values make a
// round of copying slow, the owners are therefore asked at least this often.
constexpr Duration kTimeBetweenCallsMax = std::chrono::milliseconds(500);
// Maximum number of times that changed keys are fetched and copied between two pages of the initial copy.
constexpr int kRoundsOfPageMax = 3;

}  // namespace

CopyAttempt::CopyAttempt(CopyPlan plan, ConversionProgress* progress)
    : plan_(std::move(plan)), progress_(*progress), backlog_max_(kBacklogOfFirstPass) {
  if (plan_.source.cache.has_value()) {
    copier_ = std::make_unique<ItemCopier>(plan_, progress);
  } else {
    copier_ = std::make_unique<RecordCopier>(plan_, progress);
  }
  for (const PartitionId partition : plan_.tracked) {
    for (const MemberId owner : plan_.first_ring->Owners(partition)) {
      if (plan_.split() != nullptr) {
        owners_.push_back({.id = owner, .partition = partition});
      } else if (std::ranges::count(owners_, owner, &Owner::id) == 0) {
        owners_.push_back({owner});
        if (!plan_.source.tablets.is_together() || plan_.source.cache.has_value()) owners_.back().shard = 0;
      }
    }
  }
  progress_ = {.waits_for = std::move(progress_.waits_for)};
}

Task<absl::Status> CopyAttempt::Run() {
  Clock& clock = parts_.env.clock;
  absl::Status status = plan_.CheckGoesOn();
  if (status.ok()) status = co_await Track();
  if (!status.ok()) co_return absl::FailedPreconditionError(status.message());
  for (;;) {
    status = plan_.CheckGoesOn();
    if (plan_.split() != nullptr) status.Update(parts_.CheckAllAlive());
    bool is_close = false;
    if (status.ok() && !copier_->has_read_all()) {
      status = co_await CopyNextPage();
    } else if (status.ok()) {
      const absl::StatusOr<bool> caught_up = co_await CatchUp();
      status = caught_up.status();
      is_close = caught_up.value_or(false);
    }
    if (is_close && clock.Now() >= next_pause_) {
      const absl::StatusOr<bool> counts = co_await Finish();
      if (counts.value_or(false)) co_return absl::OkStatus();
      status = counts.status();
    }
    const bool lacks_space = plan_.split() != nullptr && absl::IsResourceExhausted(status);
    if (absl::IsFailedPrecondition(status) || lacks_space) co_return status;
    const bool rests = clock.Now() < next_pause_;
    if (!status.ok() || !rests) progress_.waits_for = std::string(status.message());
    if (!status.ok() || rests) backlog_max_ = kBacklogOfFirstPass;
    if (!status.ok() || (is_close && rests)) co_await SleepUntil(parts_.env.executor, clock.Now() + kCopyRetryPause);
  }
}

Completion<absl::StatusOr<SwapAnswer>> CopyAttempt::Ask(const Owner& owner, SwapStep step,
                                                        MonotonicTime deadline) const {
  SwapCall call = plan_.Call(step);
  call.taken = owner.taken;
  call.shard = owner.shard;
  call.partition = owner.partition;
  if (step == SwapStep::kChanges && plan_.first_ring->state().level >= kLevelOfTablets) call.backlog_max = backlog_max_;
  return parts_.Ask(owner.id, call, deadline);
}

// Makes all owners track changes. This must precede the first read, or a concurrent write could be missed (T48).
Task<absl::Status> CopyAttempt::Track() {
  const MonotonicTime deadline = plan_.StepDeadline();
  for (size_t i = 0; i < owners_.size(); ++i) {
    const Owner owner = owners_[i];
    const auto asking = Ask(owner, SwapStep::kTrack, deadline);
    const absl::StatusOr<SwapAnswer> answer = co_await asking;
    if (!answer.ok()) co_return answer.status();
    if (owner.shard.has_value() && answer->left > 0) owners_.push_back({owner.id, *owner.shard + 1});
  }
  co_return absl::OkStatus();
}

// Copies one page of the initial pass over all keys, and perhaps some keys that have changed since they were copied.
// Changed keys are put off while they are few, so that a hot key is not copied again and again. The pages get at least
// a third of the time.
Task<absl::Status> CopyAttempt::CopyNextPage() {
  if (absl::Status read = co_await copier_->ReadPage(); !read.ok()) co_return read;
  Clock& clock = parts_.env.clock;
  const MonotonicTime begun = clock.Now();
  const uint64_t least = begun < next_changes_ ? UINT64_MAX : kBacklogOfFirstPass / 2;
  for (int rounds = 0; rounds < kRoundsOfPageMax; ++rounds) {
    // An owner that has restarted no longer tracks changes, and fails this call. So the call also proves that the page
    // didn't come from an owner that restarted, perhaps on an old disk.
    const absl::StatusOr<uint64_t> changes = co_await CopyChanges(SwapStep::kChanges, MonotonicTime::max(), least);
    if (!changes.ok()) co_return changes.status();
    if (*changes < least) break;
    next_changes_ = clock.Now() + (clock.Now() - begun) / 2;
  }
  co_return co_await copier_->SendPage();
}

Task<absl::StatusOr<bool>> CopyAttempt::CatchUp() {
  const MonotonicTime begun = parts_.env.clock.Now();
  const absl::StatusOr<uint64_t> changes = co_await CopyChanges(SwapStep::kChanges);
  if (!changes.ok()) co_return changes.status();
  if (absl::Status handed = co_await copier_->HandOver(/*is_last=*/false, plan_.StepDeadline()); !handed.ok())
    co_return handed;
  if (*changes <= kChangesOfPauseMax && parts_.env.clock.Now() - begun <= kRoundBeforePauseMax) co_return true;
  backlog_max_ = std::min(backlog_max_, *changes);
  backlog_max_ -= std::min(backlog_max_ / 2, kBacklogStep);
  co_return false;
}

Task<absl::StatusOr<uint64_t>> CopyAttempt::CopyChanges(SwapStep step, MonotonicTime latest, uint64_t least) {
  if (absl::Status copied = co_await CopyNotedChanges(latest); !copied.ok()) co_return copied;
  std::vector<Completion<absl::StatusOr<SwapAnswer>>> questions;
  questions.reserve(owners_.size());
  for (const Owner& owner : owners_) questions.push_back(Ask(owner, step, plan_.StepDeadline(latest)));
  std::vector<SwapAnswer> answers;
  uint64_t count = 0;
  for (const Completion<absl::StatusOr<SwapAnswer>>& question : questions) {
    absl::StatusOr<SwapAnswer> answer = co_await question;
    if (!answer.ok()) co_return answer.status();
    count = std::max<uint64_t>(count, answer->changed.size() + answer->left);
    answers.push_back(*std::move(answer));
  }
  progress_.behind = count;
  if (count < least) co_return count;
  for (size_t i = 0; i < owners_.size(); ++i) {
    for (const RecordKey& key : answers[i].changed) {
      if (!copier_->IsAhead(key)) changed_[key].push_back(owners_[i].id);
    }
    owners_[i].taken += answers[i].changed.size();
  }
  if (absl::Status copied = co_await CopyNotedChanges(latest); !copied.ok()) co_return copied;
  co_return count;
}

Task<absl::Status> CopyAttempt::CopyNotedChanges(MonotonicTime latest) {
  Clock& clock = parts_.env.clock;
  for (MonotonicTime called = clock.Now(); !changed_.empty();) {
    if (clock.Now() - called > kTimeBetweenCallsMax) {
      called = clock.Now();
      for (const Owner& owner : owners_) Ask(owner, SwapStep::kChanges, called + kTimeBetweenCallsMax);
    }
    const size_t before = changed_.size();
    if (absl::Status copied = co_await copier_->CopyChanged(&changed_, latest); !copied.ok()) co_return copied;
    progress_.behind -= std::min<uint64_t>(progress_.behind, before - changed_.size());
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<bool>> CopyAttempt::Finish() {
  HENGE_CHECK(copier_->has_read_all());
  absl::Status status = parts_.CheckAllAlive();
  if (status.ok()) {
    Task<absl::Status> asking = parts_.AskAll(plan_.Call(SwapStep::kHints), parts_.env.clock.Now() + kPauseTimeMax);
    status = co_await asking;
  }
  if (!status.ok()) co_return status;
  const uint64_t pause = parts_.env.random.Next64() | 1;
  const Completion<absl::Status> pausing =
      parts_.Propose([pause, source = plan_.source, copy = plan_.copy](const ClusterState& state) {
        if (copy.has_value()) return PauseBucket(state, source.id, copy->id, pause);
        return PauseTablet(state, source.tablets.split()->low, pause);
      });
  status = co_await pausing;
  if (status.ok()) status = co_await CopyLastChanges(pause);
  next_pause_ = parts_.env.clock.Now() + kTimeBetweenPauses;
  Task<absl::StatusOr<bool>> ending = plan_.copy.has_value()
                                          ? parts_.EndPause(plan_.source.id, pause, status.ok())
                                          : parts_.EndTabletPause(plan_.split()->low, pause, status.ok());
  const absl::StatusOr<bool> counts = co_await ending;
  if (!status.ok()) co_return status;
  co_return counts;
}

// Copies the last changed keys while the source is paused. It first makes sure that no member can change a key any
// more. Only then does an empty list of changes prove that the copy is complete (T48).
Task<absl::Status> CopyAttempt::CopyLastChanges(uint64_t pause) {
  const MonotonicTime deadline = parts_.env.clock.Now() + kLastChangesTime;
  SwapCall call = plan_.Call(SwapStep::kQuiet);
  call.number = pause;
  for (const SwapStep step : {SwapStep::kQuiet, SwapStep::kHints}) {
    call.step = step;
    Task<absl::Status> asking = parts_.AskAll(call, deadline);
    if (absl::Status answered = co_await asking; !answered.ok()) co_return answered;
  }
  if (absl::Status settled = co_await copier_->Settle(pause, deadline); !settled.ok()) co_return settled;
  for (;;) {
    const absl::StatusOr<uint64_t> changes = co_await CopyChanges(SwapStep::kLastChanges, deadline);
    if (!changes.ok()) co_return changes.status();
    if (*changes == 0) break;
  }
  absl::Status status = co_await copier_->HandOver(/*is_last=*/true, deadline);
  status.Update(plan_.CheckGoesOn());
  co_return status;
}

}  // namespace henge
