#include "coordinator/own_commands/cache_refill.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <set>
#include <span>

#include "coordinator/own_commands/own_commands.h"
#include "core/model/messages/ballots.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

constexpr Duration kRefillRetryPause = std::chrono::milliseconds(250);
// Once the refill has made no progress for this long, the node reports itself ready although cached keys are still
// missing.
constexpr Duration kRefillStallTime = std::chrono::seconds(10);
// Total time for which the refill of a cache waits for keys that it has asked the sequencers to resend. Some waiting is
// needed, because a large collection arrives after the sequencer's reply. The limit exists because a node with less
// memory than the others never holds all keys.
constexpr Duration kLateKeysTimeMax = std::chrono::seconds(30);
constexpr Duration kLateKeysPause = std::chrono::milliseconds(50);
// This node's copy of the cache counts as complete after this many polls of the members have found no missed writes. It
// takes two polls to see that a copy is stuck, and not just briefly behind.
constexpr int kQuietPolls = 2;
constexpr Duration kQuickPollPause = std::chrono::milliseconds(100);
constexpr Duration kPollPause = std::chrono::seconds(2);
// A node that keeps missing writes is overloaded. After this many consecutive passes of fetching missing keys, its copy
// counts as complete anyway. After each further pass the refill then sleeps for kPassRestFactor times the duration of
// the pass.
constexpr int kPassesInARowMax = 5;
constexpr int kPassRestFactor = 9;
constexpr size_t kResentKeysMax = 512;
// Replaces kResentKeysMax in a cluster of release 0.5. Its sequencers replicate all keys of a job in one message,
// however large the keys are.
constexpr size_t kResentKeysOfOlderMax = 16;

std::bitset<kPartitionCount> OwnedPartitionsOf(const Ring& ring, BucketId id, MemberId member) {
  std::bitset<kPartitionCount> owned;
  const Bucket* const cache = ring.state().FindBucket(id);
  for (size_t i = 0; cache != nullptr && i < cache->tablets.size(); ++i) {
    const PartitionId partition = cache->tablets[i].partition;
    owned[partition.value()] = ring.IsOwner(partition, member) && ring.Owners(partition).size() > 1;
  }
  return owned;
}

// Returns true for a cache that clients can use. A cache that a conversion is still filling has no name yet, and runs
// no commands.
bool IsServedCache(const Bucket* bucket) {
  return bucket != nullptr && bucket->cache.has_value() && !bucket->name.empty();
}

}  // namespace

void CacheRefill::UpdateRing(RingPtr ring) {
  const RingPtr before = std::exchange(ring_, std::move(ring));
  for (const Bucket& bucket : ring_->state().buckets) {
    if (!IsServedCache(&bucket)) continue;
    std::bitset<kPartitionCount> gained = OwnedPartitionsOf(*ring_, bucket.id, parts_.self);
    if (before != nullptr) gained &= ~OwnedPartitionsOf(*before, bucket.id, parts_.self);
    if (gained.none()) continue;
    const auto [progress, is_new] = running_.try_emplace(bucket.id);
    progress->second.due |= gained;
    progress->second.quiet_polls = 0;
    progress->second.advanced_at = parts_.env.clock.Now();
    if (is_new) tasks_.Spawn(Refill(bucket.id));
  }
}

bool CacheRefill::IsCopying() const {
  const MonotonicTime now = parts_.env.clock.Now();
  return std::ranges::any_of(running_, [now](const auto& one) {
    const Progress& progress = one.second;
    return progress.quiet_polls < kQuietPolls && progress.passes <= kPassesInARowMax &&
           now < progress.advanced_at + kRefillStallTime;
  });
}

const Bucket* CacheRefill::FindCache(BucketId id) const {
  const Bucket* const bucket = ring_->state().FindBucket(id);
  return !stopped_ && IsServedCache(bucket) ? bucket : nullptr;
}

Task<void> CacheRefill::Refill(BucketId id) {
  const ShardEnvironment& env = parts_.env;
  Progress& progress = running_.at(id);
  for (Duration pause = kQuickPollPause;;) {
    co_await SleepUntil(env.executor, env.clock.Now() + pause);
    if (FindCache(id) == nullptr) break;
    co_await Poll(id);
    if (progress.due.none()) {
      progress.quiet_polls = std::min(progress.quiet_polls + 1, kQuietPolls);
      if (progress.quiet_polls == kQuietPolls) {
        progress.passes = 0;
        progress.waited = Duration{0};
      }
      pause = progress.quiet_polls == kQuietPolls ? kPollPause : kQuickPollPause;
      continue;
    }
    const MonotonicTime begun = env.clock.Now();
    if (std::exchange(progress.quiet_polls, 0) == kQuietPolls) progress.advanced_at = begun;
    progress.passes = std::min(progress.passes, kPassesInARowMax) + 1;
    co_await RunPass(id);
    pause = kQuickPollPause;
    if (progress.passes > kPassesInARowMax) pause = std::max(kPollPause, kPassRestFactor * (env.clock.Now() - begun));
  }
  running_.erase(id);
}

Completion<CacheAnswers> CacheRefill::Ask(const CacheQuestion& question) const {
  Completion<CacheAnswers> asking;
  parts_.cluster.AskCaches(question, [asking](CacheAnswers answers) mutable { asking.Set(std::move(answers)); });
  return asking;
}

Task<void> CacheRefill::Poll(BucketId id) {
  Progress& progress = running_.at(id);
  if (std::erase_if(progress.skipped_owners, parts_.is_alive) > 0) {
    progress.skipped_owners.clear();
    progress.due |= std::exchange(progress.skipped, {});
  }
  if (ring_->state().level < kLevelOfCacheGaps) co_return;
  const MonotonicTime now = parts_.env.clock.Now();
  CacheQuestion question{.bucket = id, .recent_s = UINT32_MAX};
  // kPollPause is added as a margin for the rounding to seconds, and for the question's time in flight.
  if (progress.polled_at.has_value())
    question.recent_s = static_cast<uint32_t>((now - *progress.polled_at + kPollPause) / std::chrono::seconds(1));
  const Completion<CacheAnswers> asking = Ask(question);
  const CacheAnswers answers = co_await asking;
  std::set<MemberId> answering;
  for (const auto& [member, contents] : answers) {
    answering.insert(member);
    for (const CacheProgress& one : contents.recent) {
      if (!ring_->IsOwner(one.partition, parts_.self) || !ring_->IsOwner(one.partition, member)) continue;
      member == parts_.self ? progress.gaps.NoteOwn(one) : progress.gaps.NoteOfOther(one);
    }
  }
  // A member that has just returned has not reported the writes from the time when it didn't answer. The next poll
  // therefore asks about all partitions, and not only the recently written ones.
  const bool has_newcomer = progress.polled_at.has_value() && !std::ranges::includes(progress.answering, answering);
  progress.polled_at = has_newcomer ? std::nullopt : std::optional(now);
  progress.answering = std::move(answering);
  progress.due |= progress.gaps.EndRound();
}

Task<void> CacheRefill::RunPass(BucketId id) {
  const ShardEnvironment& env = parts_.env;
  Progress& progress = running_.at(id);
  const std::bitset<kPartitionCount> partitions = std::exchange(progress.due, {});
  for (uint32_t segment = 0; segment < kRingSegments && FindCache(id) != nullptr;) {
    if (const uint32_t partition = segment / kPartitionSegments; !partitions[partition]) {
      segment = (partition + 1) * kPartitionSegments;
      continue;
    }
    const absl::StatusOr<uint32_t> next = co_await CopyPage(id, segment);
    if (next.ok()) {
      segment = *next;
      progress.advanced_at = env.clock.Now();
      continue;
    }
    env.tracer.Event(Severity::kDebug, "CacheRefillFailed", {{"why", std::string(next.status().message())}});
    co_await SleepUntil(env.executor, env.clock.Now() + kRefillRetryPause);
  }
}

// The reply to Resend() says only that a majority of the replicas has the keys. The members' lists of keys are
// therefore compared again, until this node has the keys too.
Task<absl::StatusOr<uint32_t>> CacheRefill::CopyPage(BucketId id, uint32_t segment) {
  const ShardEnvironment& env = parts_.env;
  Progress& progress = running_.at(id);
  absl::StatusOr<Page> page = co_await ListMissing(id, segment);
  if (!page.ok()) co_return page.status();
  uint32_t end = page->end;
  for (Duration pause{0}; !page->missing.empty(); pause = std::min(2 * pause + kLateKeysPause, kRefillStallTime / 4)) {
    const MonotonicTime begun = env.clock.Now();
    const absl::StatusOr<std::vector<std::string>> sent = co_await Resend(id, std::move(page->missing));
    if (!sent.ok()) co_return sent.status();
    // A key that a majority of the owners lists is awaited even if it was not resent: a sequencer reports a key as
    // absent if one of its replicas answers slowly.
    std::set<std::string> awaited = std::move(page->of_majority);
    awaited.insert(sent->begin(), sent->end());
    if (awaited.empty() || progress.waited >= kLateKeysTimeMax) break;
    co_await SleepUntil(env.executor, env.clock.Now() + pause);
    page = co_await ListMissing(id, segment);
    if (!page.ok()) co_return page.status();
    end = std::min(end, page->end);
    // A missing key that is not in `awaited` was written after the first comparison, so it is already on its way to
    // this node.
    std::erase_if(page->missing, [&awaited](const std::string& key) { return !awaited.contains(key); });
    if (pause > Duration{0}) progress.waited += env.clock.Now() - begun;
    progress.advanced_at = env.clock.Now();
  }
  co_return end;
}

Task<absl::StatusOr<CacheRefill::Page>> CacheRefill::ListMissing(BucketId id, uint32_t segment) {
  const Completion<CacheAnswers> asking = Ask({id, segment, CacheQuestion::kKeysMax});
  CacheAnswers answers = co_await asking;
  const Bucket* const cache = FindCache(id);
  if (cache == nullptr) co_return absl::NotFoundError("the cache was dropped");
  Page page{.missing = {}, .end = kRingSegments};
  for (const auto& [member, contents] : answers) page.end = std::min(page.end, contents.end);
  if (page.end <= segment) co_return absl::DataLossError("a member's list of a cache's keys ends before it begins");
  const auto is_own = [&](PartitionId one) { return cache->tablets.Uses(one) && ring_->IsOwner(one, parts_.self); };
  for (uint32_t number = segment / kPartitionSegments; number * kPartitionSegments < page.end; ++number) {
    const PartitionId partition(static_cast<uint16_t>(number));
    if (!is_own(partition)) continue;
    if (absl::Status answered = CheckOwnersAnswered(partition, answers, &running_.at(id)); !answered.ok())
      co_return answered;
  }
  const std::vector<std::string>& own_keys = answers[parts_.self].keys;
  const std::set<std::string_view> held(own_keys.begin(), own_keys.end());
  // Maps each missing key to the number of owners that hold it.
  std::map<std::pair<uint32_t, std::string_view>, size_t> missing;
  for (const auto& [member, contents] : answers) {
    for (const std::string& key : contents.keys) {
      const PartitionId partition = PartitionOf(key);
      if (held.contains(key) || !is_own(partition)) continue;
      const uint32_t at = RingSegmentOf(RecordKey{partition, id, key});
      if (at >= segment && at < page.end)
        missing[{at, ClientKey(*cache, key)}] += ring_->IsOwner(partition, member) ? 1 : 0;
    }
  }
  for (const auto& [place, holders] : missing) {
    const std::string& key = page.missing.emplace_back(place.second);
    const PartitionId partition(static_cast<uint16_t>(place.first / kPartitionSegments));
    if (holders >= QuorumOf(*ring_, partition)) page.of_majority.insert(key);
  }
  co_return page;
}

absl::Status CacheRefill::CheckOwnersAnswered(PartitionId partition, const CacheAnswers& answers,
                                              Progress* progress) const {
  size_t answered = 0;
  for (const MemberId owner : ring_->Owners(partition)) {
    if (answers.contains(owner)) {
      ++answered;
    } else if (owner == parts_.self || parts_.is_alive(owner)) {
      return absl::UnavailableError("an owner of the cache has not answered");
    } else {
      progress->skipped_owners.insert(owner);
      progress->skipped.set(partition.value());
    }
  }
  if (answered >= QuorumOf(*ring_, partition)) return absl::OkStatus();
  return absl::UnavailableError("too few owners of the cache answer");
}

Task<absl::StatusOr<std::vector<std::string>>> CacheRefill::Resend(BucketId id, std::vector<std::string> keys) {
  std::vector<std::string> existing;
  for (std::span<const std::string> rest = keys; !rest.empty();) {
    const Bucket* const cache = FindCache(id);
    if (cache == nullptr) co_return absl::NotFoundError("the cache was dropped");
    const size_t most = ring_->state().level >= kLevelOfWatchUses ? kResentKeysMax : kResentKeysOfOlderMax;
    const std::span<const std::string> some = rest.first(std::min(most, rest.size()));
    absl::StatusOr<std::vector<std::string>> sent = co_await ResendCachedKeys(&parts_.dispatcher, cache->name, some);
    if (!sent.ok()) co_return sent.status();
    std::ranges::move(*sent, std::back_inserter(existing));
    rest = rest.subspan(some.size());
    running_.at(id).advanced_at = parts_.env.clock.Now();
  }
  co_return existing;
}

}  // namespace henge
