#include "coordinator/swaps/swap_driver.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "coordinator/swaps/copy_attempt.h"
#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"
#include "core/runtime/timer_await.h"
#include "sequencer/model/swaps/swap_changes.h"

namespace henge {
namespace {

constexpr Duration kSwapAnswerTime = std::chrono::seconds(1);

absl::StatusOr<ConversionGoal> GoalOf(const ConversionOrder& order) {
  HENGE_ASSIGN_OR_RETURN(const BucketPlacement placement,
                         ParsePlacement(order.placement.empty() ? "spread" : order.placement));
  HENGE_ASSIGN_OR_RETURN(const TabletWish wish, ParseTabletWish(order.tablets, order.shards));
  const bool together = placement == BucketPlacement::kTogether;
  if (together && !order.tablets.empty())
    return absl::InvalidArgumentError("a together bucket lies in one partition: leave out the tablets, or spread it");
  return ConversionGoal{together, wish};
}

absl::Status ExchangeLacksMember(const absl::Status& why) {
  return absl::UnavailableError(absl::StrCat("SWAPDB needs all members; ", why.message()));
}

ConversionReport::Phase PhaseAtRest(const Bucket& bucket) {
  return bucket.tablets.is_together() ? ConversionReport::Phase::kTogether : ConversionReport::Phase::kSpread;
}

void AddUse(const CrossSlotUse& use, std::vector<CrossSlotUse>* uses) {
  const auto known = std::ranges::find(*uses, use.command, &CrossSlotUse::command);
  if (known == uses->end()) return uses->push_back(use);
  known->calls += use.calls;
  known->seconds_ago = std::min(known->seconds_ago, use.seconds_ago);
}

}  // namespace

void SwapDriver::Look() {
  const RingPtr ring = parts_.ring();
  for (const BucketSwap& swap : ring->state().swaps) {
    if (swap.pause != 0 && watched_pauses_.insert(swap.pause).second) tasks_.Spawn(EndIfLeft(swap.source, swap.pause));
    if (ToConvert(*ring, swap.source) != nullptr && leading_.try_emplace(swap.source).second)
      tasks_.Spawn(Lead(swap.source));
  }
}

const Bucket* SwapDriver::ToConvert(const Ring& ring, BucketId source) const {
  const BucketSwap* const swap = ring.state().FindSwap(source);
  if (parts_.stopped || swap == nullptr || !swap->copy.has_value()) return nullptr;
  const Bucket* const bucket = ring.state().FindBucket(source);
  return ring.Owners(bucket->tablets[0].partition).front() == parts_.self ? bucket : nullptr;
}

Task<void> SwapDriver::Lead(BucketId source) {
  const ShardEnvironment& env = parts_.env;
  // Even the first attempt sleeps, for zero time, so that the shards get the new cluster state before the attempt
  // starts.
  for (Duration pause{0};; pause = kTimeBetweenAttempts) {
    co_await SleepUntil(env.executor, env.clock.Now() + pause);
    const RingPtr ring = parts_.ring();
    const Bucket* const bucket = ToConvert(*ring, source);
    if (bucket == nullptr) break;
    const Bucket& copy = *ring->state().FindSwap(source)->copy;
    CopyAttempt conversion({parts_, *bucket, copy}, &leading_[source]);
    const absl::Status ended = co_await conversion.Run();
    const bool goes_on = parts_.ring()->state().FindSwap(copy.id) != nullptr;
    leading_[source] = {.waits_for = goes_on ? std::string(ended.message()) : ""};
    if (ended.ok()) env.tracer.Event(Severity::kInfo, "BucketConverted", {{"bucket", bucket->name}});
  }
  leading_.erase(source);
}

// Resumes a bucket that has been paused for longer than kPauseTimeMax, in case the node that paused it is gone. This is
// safe at any time: the bucket is replaced only if this same pause is still in effect (T47).
Task<void> SwapDriver::EndIfLeft(BucketId source, uint64_t pause) {
  const ShardEnvironment& env = parts_.env;
  co_await SleepUntil(env.executor, env.clock.Now() + kPauseTimeMax);
  while (parts_.IsPaused(source, pause) && !parts_.stopped) {
    [[maybe_unused]] const absl::StatusOr<bool> swapped = co_await parts_.EndPause(source, pause, /*swaps=*/false);
    co_await SleepUntil(env.executor, env.clock.Now() + kTimeBetweenAttempts);
  }
  watched_pauses_.erase(pause);
}

void SwapDriver::Flush(BucketId bucket, absl::AnyInvocable<void(absl::StatusOr<bool>)> done) {
  if (parts_.ring()->state().FindSwap(bucket) != nullptr || !parts_.CheckAllAlive().ok()) return done(false);
  tasks_.Spawn(RunFlush(bucket, std::move(done)));
}

Task<void> SwapDriver::RunFlush(BucketId bucket, absl::AnyInvocable<void(absl::StatusOr<bool>)> done) {
  const uint64_t pause = parts_.env.random.Next64() | 1;
  const Completion<absl::Status> pausing = parts_.Propose(
      [bucket, pause](const ClusterState& state) { return PauseBucket(state, bucket, BucketId(), pause); });
  absl::Status status = co_await pausing;
  if (!status.ok()) co_return done(false);
  // All members must confirm that the bucket is paused. A member that doesn't know of the pause could keep accepting
  // writes for the old bucket, and those writes would be lost (T47).
  Task<absl::Status> asking =
      parts_.AskAll({SwapStep::kQuiet, bucket, pause}, parts_.env.clock.Now() + kSwapAnswerTime);
  status = co_await asking;
  absl::StatusOr<bool> swapped = co_await parts_.EndPause(bucket, pause, status.ok());
  done(std::move(swapped));
}

void SwapDriver::Exchange(const NumberExchange& sides, absl::AnyInvocable<void(absl::Status)> done) {
  if (const absl::Status alive = parts_.CheckAllAlive(); !alive.ok()) return done(ExchangeLacksMember(alive));
  tasks_.Spawn(RunExchange(sides, std::move(done)));
}

Task<void> SwapDriver::RunExchange(NumberExchange sides, absl::AnyInvocable<void(absl::Status)> done) {
  const Completion<absl::Status> pausing =
      parts_.Propose([sides](const ClusterState& state) { return PauseForExchange(state, sides); });
  absl::Status status = co_await pausing;
  if (absl::IsAborted(status) || absl::IsFailedPrecondition(status)) co_return done(std::move(status));
  if (!status.ok()) co_return done(ExchangeLacksMember(status));
  // Both databases were paused by the same change of the cluster state. A member that confirms the first pause
  // therefore knows the second too (T63).
  Task<absl::Status> asking =
      parts_.AskAll({SwapStep::kQuiet, sides[0].bucket, sides[0].pause}, parts_.env.clock.Now() + kSwapAnswerTime);
  const absl::Status known = co_await asking;
  const Completion<absl::Status> ending = parts_.Propose([sides, completes = known.ok()](const ClusterState& state) {
    return completes ? CompleteExchange(state, sides) : CancelExchange(state, sides);
  });
  status = co_await ending;
  if (!known.ok()) co_return done(ExchangeLacksMember(known));
  if (!status.ok()) {
    const bool has_failed = HasExchangeFailed(parts_.ring()->state(), sides);
    co_return done(has_failed ? absl::AbortedError(status.message()) : absl::UnknownError(status.message()));
  }
  // Tells all members that the numbers are swapped. A failure is ignored: a member that misses this call still sees
  // both databases as paused, so its clients merely wait.
  Task<absl::Status> telling = parts_.AskAll({SwapStep::kSwapped, sides[0].bucket, NextExchange(sides)},
                                             parts_.env.clock.Now() + kSwapAnswerTime);
  [[maybe_unused]] const absl::Status told = co_await telling;
  done(absl::OkStatus());
}

ConversionProgress SwapDriver::ProgressOf(BucketId source) const {
  const auto found = leading_.find(source);
  return found == leading_.end() ? ConversionProgress() : found->second;
}

void SwapDriver::Take(ConversionOrder order, ReportDone done) {
  tasks_.Spawn(RunOrder(std::move(order), std::move(done)));
}

Task<void> SwapDriver::RunOrder(ConversionOrder order, ReportDone done) {
  const absl::StatusOr<ConversionGoal> goal = GoalOf(order);
  if (!goal.ok()) co_return done(goal.status());
  if (order.action != ConversionOrder::Action::kLook) {
    const bool begins = order.action == ConversionOrder::Action::kBegin;
    const Completion<absl::Status> proposing =
        parts_.Propose([begins, goal, name = order.bucket](const ClusterState& state) {
          return begins ? BeginConversion(state, name, *goal) : CancelConversion(state, name);
        });
    absl::Status decided = co_await proposing;
    if (!decided.ok() && !absl::IsAlreadyExists(decided)) co_return done(std::move(decided));
  }
  const RingPtr ring = parts_.ring();
  const Bucket* const bucket = ring->state().FindBucket(order.bucket);
  const BucketSwap* const swap = bucket == nullptr ? nullptr : ring->state().FindSwap(bucket->id);
  const bool takes_any = order.placement.empty() && order.tablets.empty() && swap != nullptr && swap->copy.has_value();
  const absl::StatusOr<TabletMap> planned =
      takes_any ? swap->copy->tablets : PlanConversion(ring->state(), order.bucket, *goal);
  if (bucket == nullptr || (!planned.ok() && !absl::IsAlreadyExists(planned.status())))
    co_return done(planned.status());
  ConversionReport report{PhaseAtRest(*bucket)};
  if (planned.ok()) report = co_await Report(*bucket);
  report.tablets = bucket->tablets;
  report.goal = planned.value_or(bucket->tablets);
  done(std::move(report));
}

Task<ConversionReport> SwapDriver::Report(Bucket bucket) {
  const RingPtr ring = parts_.ring();
  const BucketSwap* const swap = ring->state().FindSwap(bucket.id);
  ConversionReport report{PhaseAtRest(bucket)};
  if (swap != nullptr && swap->copy.has_value()) {
    report.phase = swap->pause == 0 ? ConversionReport::Phase::kCopying : ConversionReport::Phase::kPaused;
  }
  const std::span<const MemberId> owners = ring->Owners(bucket.tablets[0].partition);
  std::vector<Completion<absl::StatusOr<SwapAnswer>>> answers;
  for (const MemberId owner : owners) {
    answers.push_back(parts_.Ask(owner, {SwapStep::kProgress, bucket.id}, parts_.env.clock.Now() + kSwapAnswerTime));
  }
  for (size_t i = 0; i < owners.size(); ++i) {
    const absl::StatusOr<SwapAnswer> answer = co_await answers[i];
    if (!answer.ok()) {
      report.silent.push_back(ring->state().NameOf(owners[i]));
      if (i == 0) report.progress.waits_for = std::string(answer.status().message());
      continue;
    }
    if (i == 0) report.progress = answer->progress;
    for (const CrossSlotUse& use : answer->crossed) AddUse(use, &report.crossed);
  }
  std::ranges::sort(report.crossed, {}, &CrossSlotUse::command);
  co_return report;
}

}  // namespace henge
