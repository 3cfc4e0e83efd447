#include "coordinator/swaps/split_driver.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/swaps/copy_attempt.h"
#include "core/model/tablets/split_changes.h"
#include "core/model/tablets/split_need.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

constexpr Duration kSplitPollInterval = std::chrono::seconds(1);
// Time between two checks of the tablets' sizes. A split that could not start is retried at the next check.
constexpr Duration kSplitRetryPause = std::chrono::seconds(5);
// The wait after a cancelled split is long, because the bucket can never use that split's two target partitions again
// (T59).
constexpr Duration kPauseAfterCancelledSplit = std::chrono::seconds(30);
constexpr Duration kCapacityCheckTimeout = std::chrono::seconds(2);
// The largest number of shards accepted in a member's answer, so that a bad answer can't make this node allocate much
// memory.
constexpr uint64_t kShardsOfMemberMax = 1024;

std::string TabletInWords(const SplitStatus& split) {
  return absl::StrCat("slots ", split.tablet.first_slot, "-", split.tablet.last_slot, " of ", split.bucket);
}

// Returns the status of a split whose leading node is down. Only the tablet's first live owner reports that status, so
// all other nodes get nullopt.
std::optional<SplitStatus> StatusWithoutLeader(const SwapParts& parts, const Ring& ring, const Bucket& bucket) {
  const Tablet& source = bucket.tablets.split()->source;
  const std::span<const MemberId> owners = ring.Owners(source.partition);
  const auto living =
      std::ranges::find_if(owners, [&parts](MemberId one) { return one == parts.self || parts.is_alive(one); });
  if (living == owners.end() || living == owners.begin() || *living != parts.self) return std::nullopt;
  return SplitStatus{
      bucket.name, source, /*has_begun=*/true, {.waits_for = std::string(parts.CheckAllAlive().message())}};
}

bool HasLocalTablets(const Bucket& bucket) { return bucket.tablets.is_ranged() && !bucket.shared(); }

}  // namespace

void SplitDriver::Look() {
  const RingPtr ring = parts_.ring();
  if (ring->state().splits_paused) begun_.reset();
  const TabletSplit* const split = ring->state().FindSplit();
  if (split != nullptr && split->pause != 0 && watched_pauses_.insert(split->pause).second)
    tasks_.Spawn(EndIfLeft(*split));
  if (ToSplit(*ring) != nullptr && !std::exchange(leads_, true)) tasks_.Spawn(Lead());
  if (std::ranges::any_of(ring->state().buckets, HasLocalTablets) && !std::exchange(watches_, true))
    tasks_.Spawn(Watch());
}

Task<void> SplitDriver::Watch() {
  const ShardEnvironment& env = parts_.env;
  StateVersion seen;
  for (MonotonicTime next_check;;) {
    co_await SleepUntil(env.executor, env.clock.Now() + kSplitPollInterval);
    const RingPtr ring = parts_.ring();
    const ClusterState& state = ring->state();
    if (parts_.stopped || std::ranges::none_of(state.buckets, HasLocalTablets)) break;
    if (const Bucket* const splitting = FindSplittingBucket(state); splitting != nullptr) {
      wanted_ = StatusWithoutLeader(parts_, *ring, *splitting);
      continue;
    }
    if (const std::optional<Candidate> last = std::exchange(begun_, std::nullopt); last.has_value()) {
      const Bucket* const bucket = state.FindBucket(last->bucket);
      if (bucket != nullptr && bucket->tablets.Uses(last->tablet.partition)) {
        wanted_ = SplitStatus{bucket->name, last->tablet};
        wanted_->progress.waits_for = "its last split was cancelled a moment ago";
        co_await SleepUntil(env.executor, env.clock.Now() + kPauseAfterCancelledSplit);
        wanted_.reset();
        continue;
      }
    }
    const bool has_news = state.moves.empty() && std::exchange(seen, state.version) != state.version;
    if (!has_news && env.clock.Now() < next_check) continue;
    next_check = env.clock.Now() + kSplitRetryPause;
    co_await CheckTablets(ring);
  }
  wanted_.reset();
  large_.Forget();
  watches_ = false;
}

Task<void> SplitDriver::CheckTablets(RingPtr ring) {
  co_await large_.Update(ring);
  std::vector<Candidate> candidates = FindTooLarge();
  const bool watches_balance = WatchesBalance(ring->state());
  absl::Status ready;
  if (watches_balance || !candidates.empty()) ready = co_await LearnShards(ring);
  if (watches_balance) std::ranges::copy(FindTooCoarse(ring->state()), std::back_inserter(candidates));
  Task<void> beginning = BeginOneOf(ring, std::move(candidates), std::move(ready));
  co_await beginning;
}

bool SplitDriver::WatchesBalance(const ClusterState& state) const {
  const auto first = std::ranges::find_if(state.members, &Member::MayOwn);
  return follows_cluster_ && state.moves.empty() && first != state.members.end() && first->id == parts_.self;
}

Task<absl::Status> SplitDriver::LearnShards(RingPtr ring) {
  if (shards_in_ == ring->version() || ring->state().level < kLevelOfUnevenSplits) co_return absl::OkStatus();
  if (absl::Status alive = parts_.CheckAllAlive(); !alive.ok()) co_return alive;
  const SwapCall call{.step = SwapStep::kShards, .source = BucketId()};
  std::map<MemberId, Completion<absl::StatusOr<SwapAnswer>>> answers;
  for (const Member& member : ring->state().members) {
    if (member.MayOwn())
      answers[member.id] = parts_.Ask(member.id, call, parts_.env.clock.Now() + kCapacityCheckTimeout);
  }
  for (const auto& [member, asking] : answers) {
    const absl::StatusOr<SwapAnswer> answer = co_await asking;
    if (!answer.ok()) co_return answer.status();
    shards_.Set(member, static_cast<int>(std::clamp<uint64_t>(answer->left, 1, kShardsOfMemberMax)));
  }
  shards_in_ = ring->version();
  coarse_in_ = StateVersion();
  co_return absl::OkStatus();
}

// Returns the largest tablet of each bucket, among the tablets that a split can make smaller.
std::vector<SplitDriver::Candidate> SplitDriver::FindTooLarge() const {
  std::vector<Candidate> candidates;
  for (const LargeTablets::Finding& found : large_.findings()) {
    if (!found.middle.has_value() || std::ranges::count(candidates, found.bucket, &Candidate::bucket) > 0) continue;
    candidates.push_back({found.bucket, found.tablet, SplitGoal::kSmallerTablets, *found.middle});
  }
  return candidates;
}

std::vector<LargeSlot> SplitDriver::LargeSlots() const {
  std::vector<LargeSlot> slots;
  for (const LargeTablets::Finding& found : large_.findings()) {
    if (found.large_slot.has_value()) slots.push_back(*found.large_slot);
  }
  return slots;
}

const std::vector<SplitDriver::Candidate>& SplitDriver::FindTooCoarse(const ClusterState& state) {
  if (std::exchange(coarse_in_, state.version) == state.version) return coarse_;
  coarse_.clear();
  const SplitNeed need(state, shards_);
  for (const Bucket& bucket : state.buckets) {
    const std::optional<Tablet> tablet = bucket.shared() ? std::nullopt : need.TooCoarse(bucket.tablets);
    if (tablet.has_value()) coarse_.push_back({bucket.id, *tablet, SplitGoal::kEvenLoad});
  }
  return coarse_;
}

Task<void> SplitDriver::BeginOneOf(RingPtr ring, std::vector<Candidate> candidates, absl::Status ready) {
  std::optional<SplitStatus> waiting;
  if (const std::vector<LargeSlot> slots = LargeSlots(); candidates.empty() && !slots.empty()) {
    waiting = SplitStatus{slots.front().bucket, {slots.front().slot, slots.front().slot, {}}};
    waiting->progress.waits_for = "a single slot can't split: use more hash tags";
  }
  for (const Candidate& candidate : candidates) {
    absl::Status begun = CheckMaySplit(ring->state(), *ring->state().FindBucket(candidate.bucket));
    begun.Update(parts_.CheckAllAlive());
    begun.Update(ready);
    if (begun.ok()) begun = co_await Begin(ring, candidate);
    if (begun.ok()) begun_ = candidate;
    if (begun.ok() || absl::IsAborted(begun)) break;
    if (!waiting.has_value()) {
      waiting = SplitStatus{ring->state().FindBucket(candidate.bucket)->name, candidate.tablet};
      waiting->progress.waits_for = std::string(begun.message());
    }
    if (!absl::IsFailedPrecondition(begun)) break;  // The error would stop the other candidates too.
  }
  if (waiting.has_value() && !wanted_.has_value()) {
    parts_.env.tracer.Event(Severity::kInfo, "SplitWaits",
                            {{"tablet", TabletInWords(*waiting)}, {"why", waiting->progress.waits_for}});
  }
  wanted_ = std::move(waiting);
}

Task<absl::Status> SplitDriver::Begin(RingPtr ring, Candidate candidate) {
  const Bucket& bucket = *ring->state().FindBucket(candidate.bucket);
  const absl::StatusOr<ClusterState> next =
      BeginSplit(ring->state(), bucket.id, candidate.tablet.partition, shards_, candidate.goal, candidate.middle);
  if (!next.ok()) co_return next.status();
  const absl::Status status = co_await CheckCapacity(ring, *next->FindSplit(), !bucket.cache.has_value());
  if (!status.ok()) co_return status;
  const Completion<absl::Status> proposing =
      parts_.Propose([next](const ClusterState& state) -> absl::StatusOr<ClusterState> {
        if (state.version != next->version) return absl::AbortedError("the cluster state has changed meanwhile");
        return *next;
      });
  co_return co_await proposing;
}

// Checks that all members are ready, and that the targets' owners have disk space. Either target may get all the
// source's bytes.
Task<absl::Status> SplitDriver::CheckCapacity(RingPtr ring, TabletSplit split, bool needs_disk) const {
  const MonotonicTime deadline = parts_.env.clock.Now() + kCapacityCheckTimeout;
  SwapCall call{.step = SwapStep::kCheckDisk, .source = BucketId(), .partition = split.source.partition};
  Task<absl::Status> asking = parts_.AskAll(call, deadline);
  if (absl::Status ready = co_await asking; !ready.ok() || !needs_disk) co_return ready;
  const auto measuring = parts_.Ask(ring->Owners(split.source.partition).front(), call, deadline);
  absl::StatusOr<SwapAnswer> answer = co_await measuring;
  if (!answer.ok()) co_return answer.status();
  call.taken = std::max<uint64_t>(answer->left, 1);
  for (const Member& member : ring->state().members) {
    if (!ring->IsOwner(split.low, member.id) && !ring->IsOwner(split.high, member.id)) continue;
    const auto checking = parts_.Ask(member.id, call, deadline);
    answer = co_await checking;
    if (!answer.ok()) break;
  }
  co_return answer.status();
}

const Bucket* SplitDriver::ToSplit(const Ring& ring) const {
  const Bucket* const bucket = FindSplittingBucket(ring.state());
  if (parts_.stopped || bucket == nullptr) return nullptr;
  const std::span<const MemberId> owners = ring.Owners(bucket->tablets.split()->source.partition);
  return !owners.empty() && owners.front() == parts_.self ? bucket : nullptr;
}

Task<void> SplitDriver::Lead() {
  const ShardEnvironment& env = parts_.env;
  // Even the first attempt sleeps, for zero time, so that the shards get the new cluster state before the attempt
  // starts.
  for (Duration pause{0};;) {
    co_await SleepUntil(env.executor, env.clock.Now() + pause);
    const RingPtr ring = parts_.ring();
    const Bucket* const bucket = ToSplit(*ring);
    if (bucket == nullptr) break;
    const TabletSplit& split = *bucket->tablets.split();
    if (!led_.has_value() || led_->tablet != split.source) {
      led_ = SplitStatus{bucket->name, split.source, /*has_begun=*/true};
      env.tracer.Event(Severity::kInfo, "SplitBegun", {{"tablet", TabletInWords(*led_)}});
    }
    CopyAttempt attempt({parts_, *bucket}, &led_->progress);
    const absl::Status ended = co_await attempt.Run();
    const absl::Status all_alive = ended.ok() ? ended : parts_.CheckAllAlive();
    led_->progress.waits_for = std::string(all_alive.ok() ? ended.message() : all_alive.message());
    pause = ended.ok() ? Duration{0} : kTimeBetweenAttempts;
    if (ended.ok()) {
      ++metrics_.completed;
      env.tracer.Event(Severity::kInfo, "TabletSplit",
                       {{"tablet", TabletInWords(*led_)}, {"records", led_->progress.records}});
    } else if (absl::IsResourceExhausted(ended)) {
      const Completion<absl::Status> cancelling =
          parts_.Propose([low = split.low](const ClusterState& state) { return CancelSplit(state, low); });
      const absl::Status cancelled = co_await cancelling;
      if (!cancelled.ok()) continue;
      ++metrics_.cancelled;
      env.tracer.Event(Severity::kWarning, "SplitCancelled",
                       {{"tablet", TabletInWords(*led_)}, {"why", led_->progress.waits_for}});
    }
  }
  led_.reset();
  leads_ = false;
}

// Resumes a tablet that has been paused for longer than kPauseTimeMax, in case the node that leads the split is gone.
// This is safe at any time: the split completes only if this same pause is still in effect (T47).
Task<void> SplitDriver::EndIfLeft(TabletSplit paused) {
  const ShardEnvironment& env = parts_.env;
  for (Duration wait = kPauseTimeMax;; wait = kTimeBetweenAttempts) {
    co_await SleepUntil(env.executor, env.clock.Now() + wait);
    const RingPtr ring = parts_.ring();
    const TabletSplit* const split = ring->state().FindSplit();
    if (parts_.stopped || split == nullptr || *split != paused) break;
    [[maybe_unused]] const absl::StatusOr<bool> ended =
        co_await parts_.EndTabletPause(paused.low, paused.pause, /*completes=*/false);
  }
  watched_pauses_.erase(paused.pause);
}

}  // namespace henge
