#include "sequencer/typed/tenure_caches.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/check.h"
#include "core/model/messages/ballots.h"
#include "core/runtime/timer_await.h"
#include "redis/model/types/cache_item.h"
#include "sequencer/typed/tenure.h"

namespace henge {
namespace {

// After all pages of a collection were resent to a replica (a refill), the next refill waits this many times as long as
// that one took. The replica may have no memory for the collection, and would then ask again and again.
constexpr int kRefillPauseFactor = 4;
constexpr Duration kRefillPauseMin = std::chrono::milliseconds(250);

void ForgetValue(LoadedKey& key) {
  key.collection.reset();
  key.head = Head();
  key.ready = key.held_in_pages = false;
}

// Unpacks the patch's pages into `key`, and advances `next` past them. Returns false unless they continue at `next`.
bool UnpackPages(const CachePatch& patch, const HeadWrite& write, uint32_t* next, LoadedKey* key) {
  for (const CachePage& page : patch.pages) {
    if (page.number != (*next)++ || !UnpackPage(page.members, page.number, write, key)) return false;
  }
  return !patch.pages.empty();
}

CachePatch TakePatch(LoadedKey& key) {
  Collection& collection = *key.collection;
  CachePatch patch{.base = key.held_in_pages ? key.ballot : 0, .count = collection.live_pages()};
  for (PageNumber number = 0; patch.base == 0 && number < patch.count; ++number) collection.Rewrite(number);
  const PageNumber first = collection.has_changed_head() ? 0 : 1;
  collection.TakeChanges([&](PageNumber number, TypedRecord&, std::span<const Element::Ptr>) {
    if (number >= first && number < patch.count) patch.pages.push_back({number, PackPage(collection, number)});
  });
  return patch;
}

CacheChange TakeChange(LoadedKey& key, uint64_t ballot) {
  CacheChange change{.key = key.key.key,
                     .expires_at_ms = std::max<int64_t>(key.head.expires_at_ms(), 0),
                     .frequency = key.frequency,
                     .is_new = std::exchange(key.is_new, false)};
  if (key.UsesPages()) {
    change.item = PackPagedItem(key, key.marks);
    change.patch = TakePatch(key);
  } else {
    change.item = PackItem(key, key.marks);
    key.TakeChanges([](PageNumber, TypedRecord&, std::span<const Element::Ptr>) {});
  }
  key.held_in_pages = key.UsesPages();
  key.ballot = ballot;
  return change;
}

}  // namespace

bool TenureCaches::knows_pages() const { return tenure_.core.ring->state().level >= kLevelOfCachePages; }

TenureCaches::OfCache& TenureCaches::StateOf(BucketId bucket) {
  auto* const known = std::ranges::find(caches_, bucket, &OfCache::bucket);
  return known != caches_.end() ? *known : caches_.emplace_back(OfCache{bucket});
}

uint64_t TenureCaches::NextBallot() { return tenure_.terms.NextBallot(tenure_.partition()); }

// The highest bits below the sign bit count how often the cache's keys were moved to other partitions. That keeps the
// CAS values distinct from those that the cache's former partitions gave out.
uint64_t TenureCaches::NextCas(const Bucket& cache) {
  constexpr int kConversionsShift = 55;
  // This node has lost its term during a long job. That job will be undone, so any value will do.
  if (tenure_.is_reserved() && !tenure_.Check().ok()) return 0;
  return NextBallot() + (uint64_t{static_cast<uint8_t>(cache.conversions)} << kConversionsShift);
}

const CacheEntry* TenureCaches::OwnCopy(const RecordKey& key) {
  HeldCache* const cache = tenure_.core.voter.caches().Of(key.bucket);
  const CacheEntry* const entry = cache == nullptr ? nullptr : cache->table.Find(tenure_.partition(), key.key);
  return entry != nullptr && entry->ballot >= StateOf(key.bucket).flushed_at ? entry : nullptr;
}

HeadWrite TenureCaches::WriteOfLoad() const {
  return {tenure_.writer(), tenure_.core.env.clock.WallNow().time_since_epoch().count()};
}

void TenureCaches::Fill(LoadedKey& key, std::string_view item, int64_t expires_at_ms) {
  UnpackItem(item, WriteOfLoad(), expires_at_ms, &key, &key.marks);
  key.ready = true;
  tenure_.keys.Recount(key);
}

// A key with a write in flight stays loaded and ready, so it is never reloaded from this node's cache while that cache
// still lacks the write.
void TenureCaches::Open(const LoadedKeyPtr& key, bool doubts_miss) {
  if (loads_.contains(key->key)) return;
  const OfCache& state = StateOf(key->key.bucket);
  const CacheEntry* const entry = OwnCopy(key->key);
  const bool evicted = entry == nullptr && key.use_count() == 1 && (doubts_miss || key->type() != KeyType::kNone);
  if (std::exchange(key->flushed_at, state.flushed_at) != state.flushed_at || evicted) ForgetValue(*key);
  key->in_cache = true;
  key->may_use_pages = key->may_use_pages || knows_pages();
  if (key->ready) return;
  if (entry == nullptr && !state.fetches && !doubts_miss) return Fill(*key, "", 0);
  if (entry == nullptr || TermOf(entry->ballot) != tenure_.term()) return tenure_.keys.Recount(*key);
  key->ballot = entry->ballot;
  if (entry->pages() == nullptr) return Fill(*key, entry->item(), entry->expires_at_ms);
  const size_t step_bytes = tenure_.core.voter.caches().Of(state.bucket)->table.step_bytes();
  if (entry->pages()->memory() <= step_bytes) {
    Fill(*key, entry->item(), entry->expires_at_ms);
    key->held_in_pages = key->may_use_pages = true;
    const CachePatch all = tenure_.core.voter.caches().PagesOf({tenure_.core.self, key->key, entry->ballot});
    if (uint32_t next = 0; !UnpackPages(all, WriteOfLoad(), &next, key.get())) ForgetValue(*key);
  }
  tenure_.keys.Recount(*key);
}

Task<absl::Status> TenureCaches::Fetch(std::vector<LoadedKeyPtr> keys, CacheDoubts doubts) {
  for (std::span<const LoadedKeyPtr> rest = keys; !rest.empty();) {
    if (absl::Status holds = tenure_.Check(); !holds.ok()) co_return holds;
    CacheKeys asked;
    for (const LoadedKeyPtr& key : rest) {
      HeldCache* const cache = tenure_.core.voter.caches().Of(key->key.bucket);
      const CacheEntry* const own = cache == nullptr ? nullptr : cache->table.Find(tenure_.partition(), key->key.key);
      if (cache != nullptr) cache->table.NoteFetch(tenure_.partition());
      asked.keys.push_back({key->key, own == nullptr ? 0 : own->ballot});
    }
    const Completion<Votes> round =
        VoteRound::Start(tenure_.core, tenure_.Vote(VoteKind::kFetch, asked.Encode()), {.lingers = true});
    const Votes votes = co_await round;
    if (!votes.status.ok()) {
      tenure_.End(votes.promised);
      co_return votes.status;
    }
    size_t count = rest.size();
    std::vector<CacheCopies> answers;
    for (const Votes::Answer& answer : votes.answers) {
      absl::StatusOr<CacheCopies> copies = CacheCopies::Decode(answer.reply.object);
      if (!copies.ok()) co_return copies.status();
      count = std::min(count, answers.emplace_back(*std::move(copies)).copies.size());
    }
    std::vector<const CacheCopy*> of_key(answers.size());
    for (size_t i = 0; i < count; ++i) {
      for (size_t a = 0; a < answers.size(); ++a) of_key[a] = &answers[a].copies[i];
      if (rest[i]->ready) continue;
      Task<absl::Status> installing = Install(rest[i], Choose(*rest[i], votes, of_key, doubts), !doubts.empty());
      if (absl::Status installed = co_await installing; !installed.ok()) co_return installed;
    }
    rest = rest.subspan(count);
  }
  co_return absl::OkStatus();
}

TenureCaches::Source TenureCaches::Choose(const LoadedKey& key, const Votes& votes,
                                          std::span<const CacheCopy* const> copies, const CacheDoubts& doubts) {
  if (const CacheEntry* const own = OwnCopy(key.key); own != nullptr && TermOf(own->ballot) == tenure_.term())
    return {tenure_.core.self, {own->ballot, own->expires_at_ms, std::string(own->item())}, /*is_written=*/true};
  HENGE_CHECK(!copies.empty() && copies.size() == votes.answers.size());
  OfCache& state = StateOf(key.key.bucket);
  const std::span<const MemberId> owners = votes.ring->Owners(tenure_.partition());
  const size_t quorum = QuorumOf(*votes.ring, tenure_.partition());
  const auto order = [](const CacheCopy* copy) { return std::pair(copy->ballot, copy->item.size()); };
  const auto newest = static_cast<size_t>(std::ranges::max_element(copies, {}, order) - copies.begin());
  size_t holding = 0;
  size_t witnessing = 0;
  size_t with_older = 0;
  for (size_t i = 0; i < copies.size(); ++i) {
    const auto& [member, reply] = votes.answers[i];
    if (!reply.whole || std::ranges::count(owners, member) == 0) continue;
    if (member != tenure_.core.self && copies[i]->has_older) ++with_older;
    if (copies[i]->ballot == 0) continue;
    ++holding;
    witnessing += std::ranges::count(doubts.witnesses, member);
  }
  // An owner that was merely too slow to answer may also hold keys that earlier sequencers wrote.
  const auto is_late = [&](MemberId owner) {
    return std::ranges::count(votes.answers, owner, &Votes::Answer::member) == 0 &&
           !tenure_.core.reach.IsSilent(owner, PeerReach::kSilence, tenure_.core.env.clock.Now());
  };
  if (doubts.empty() && with_older + std::ranges::count_if(owners, is_late) < quorum) state.fetches = false;
  const auto doubted = doubts.ballots.find(key.key);
  const uint64_t ballot_min = std::max(state.flushed_at, doubted == doubts.ballots.end() ? 0 : doubted->second);
  if (holding < quorum || witnessing != doubts.witnesses.size() || copies[newest]->ballot < ballot_min) return {};
  return {votes.answers[newest].member, *copies[newest]};
}

Task<absl::Status> TenureCaches::Install(LoadedKeyPtr key, Source source, bool in_doubt) {
  for (;;) {
    if (absl::Status capacity = co_await tenure_.AwaitCapacity(); !capacity.ok()) co_return capacity;
    if (!loads_.contains(key->key)) break;
    const StatusCompletion other_load = loads_[key->key].emplace_back();
    if (absl::Status loaded = co_await other_load; !loaded.ok()) co_return loaded;
  }
  const uint64_t flushed_at = StateOf(key->key.bucket).flushed_at;
  if (key->ready || key->flushed_at != flushed_at) co_return absl::OkStatus();
  if (source.copy.ballot < flushed_at) source = {};
  key->ballot = source.copy.ballot;
  if (IsPagedItem(source.copy.item)) {
    loads_.try_emplace(key->key);
    Task<absl::StatusOr<bool>> loading = LoadPages(key, source);
    const absl::StatusOr<bool> whole = co_await loading;
    tenure_.core.env.executor.Post(
        [waiting = std::move(loads_.extract(key->key).mapped()), status = whole.status()]() mutable {
          for (StatusCompletion& one : waiting) one.Set(status);
        });
    if (!whole.value_or(false)) ForgetValue(*key);
    if (!whole.ok()) co_return whole.status();
    key->ready = true;
    tenure_.keys.Recount(*key);
  } else {
    Fill(*key, source.copy.item, source.copy.expires_at_ms);
  }
  if (source.is_written) co_return absl::OkStatus();
  key->is_new = in_doubt;
  if (key->type() != KeyType::kNone || in_doubt) tenure_.AddKey(key, /*stores=*/false);
  co_return absl::OkStatus();
}

// The key isn't ready, so nobody writes it during the load. If the cache is flushed meanwhile, the stale value does no
// harm: no batch includes the key, and the next Open() discards the value.
Task<absl::StatusOr<bool>> TenureCaches::LoadPages(LoadedKeyPtr key, Source source) {
  UnpackItem(source.copy.item, WriteOfLoad(), source.copy.expires_at_ms, key.get(), &key->marks);
  key->held_in_pages = key->may_use_pages = true;
  CachePageQuestion question{source.holder, key->key, source.copy.ballot};
  for (;;) {
    Task<absl::StatusOr<CachePatch>> asking = AskForPages(question);
    const absl::StatusOr<CachePatch> patch = co_await asking;
    if (!patch.ok()) co_return patch.status();
    if (absl::Status capacity = co_await tenure_.AwaitCapacity(); !capacity.ok()) co_return capacity;
    if (!UnpackPages(*patch, WriteOfLoad(), &question.first, key.get())) co_return false;
    if (question.first == patch->count) co_return true;
  }
}

// Even when this node reads the pages from its own copy, the other replicas are told that it is alive. Otherwise they
// might elect another sequencer during a long load.
Task<absl::StatusOr<CachePatch>> TenureCaches::AskForPages(CachePageQuestion question) {
  SequencerCore& core = tenure_.core;
  if (question.holder == core.self) {
    tenure_.ConfirmSoon();
    co_await SleepUntil(core.env.executor, core.env.clock.Now() + Duration{1});
    co_return core.voter.caches().PagesOf(question);
  }
  const Completion<Votes> round =
      VoteRound::Start(core, tenure_.Vote(VoteKind::kFetchPages, question.Encode()), {.required = {question.holder}});
  const Votes votes = co_await round;
  if (!votes.status.ok() && votes.refused) tenure_.End(votes.promised);
  if (!votes.status.ok()) co_return votes.status;
  co_return CachePatch::Decode(std::ranges::find(votes.answers, question.holder, &Votes::Answer::member)->reply.object);
}

absl::AnyInvocable<void(std::string_view)> TenureCaches::RefillerFor(const CacheBatch& batch) {
  const auto has_patch = [](const CacheWrites& writes) {
    return std::ranges::any_of(writes.changes, [](const CacheChange& change) { return change.patch.count > 0; });
  };
  if (std::ranges::none_of(batch.writes, has_patch)) return nullptr;
  return [tenure = tenure_.shared_from_this()](std::string_view bytes) {
    const absl::StatusOr<CacheKeys> lacking = CacheKeys::Decode(bytes, tenure->partition());
    if (!lacking.ok()) return;
    for (const auto& [name, ballot] : lacking->keys) tenure->caches.BeginRefill(name, ballot);
  };
}

void TenureCaches::BeginRefill(const RecordKey& name, uint64_t ballot) {
  if (!tenure_.Check().ok() || TermOf(ballot) != tenure_.term()) return;
  const auto [refill, is_new] = refills_.try_emplace(name);
  refill->second = std::max(refill->second, ballot);
  if (is_new) tenure_.tasks.Spawn(Refill(tenure_.shared_from_this(), tenure_.keys.Of(name, tenure_.id())));
}

// The key stays loaded while its pages are resent. It couldn't be reloaded if this node's own cache is the replica that
// lacks pages.
Task<void> TenureCaches::Refill([[maybe_unused]] std::shared_ptr<Tenure> tenure, LoadedKeyPtr key) {
  const ShardEnvironment& env = tenure_.core.env;
  while (refills_.at(key->key) > key->refilled_at) {
    const MonotonicTime begun = env.clock.Now();
    Task<bool> rewriting = RewritePages(key);
    const bool rewritten = co_await rewriting;
    if (!rewritten) break;
    key->refilled_at = key->ballot;
    const MonotonicTime now = env.clock.Now();
    co_await SleepUntil(env.executor, now + std::max(kRefillPauseMin, kRefillPauseFactor * (now - begun)));
  }
  refills_.erase(key->key);
}

Task<bool> TenureCaches::RewritePages(LoadedKeyPtr key) {
  SequencerCore& core = tenure_.core;
  for (PageNumber next = 0;;) {
    const absl::Status capacity = co_await tenure_.AwaitCapacity();
    const HeldCache* const cache = core.voter.caches().Of(key->key.bucket);
    if (!capacity.ok() || cache == nullptr || core.ring->state().IsDropped(key->key.bucket, tenure_.partition()))
      co_return false;
    Open(key);
    if (!key->ready) {
      Task<absl::Status> fetching = Fetch({key}, {});
      if (const absl::Status fetched = co_await fetching; !fetched.ok()) co_return false;
      continue;
    }
    if (!key->UsesPages()) co_return false;
    Collection& collection = *key->collection;
    for (size_t bytes = 0; next < collection.live_pages() && bytes <= cache->table.step_bytes(); ++next) {
      collection.Rewrite(next);
      bytes += CachePages::kPageBytes + collection.BytesOf(next);
    }
    const bool is_last = next >= collection.live_pages();
    tenure_.AddKey(key, /*stores=*/false);
    const MonotonicTime sent = core.env.clock.Now();
    const StatusCompletion committing = tenure_.Commit();
    const absl::Status committed = co_await committing;
    if (is_last || !committed.ok()) co_return committed.ok();
    // The pause lets the replica that needs the pages keep up, since it may be slower than the majority.
    const MonotonicTime now = core.env.clock.Now();
    co_await SleepUntil(core.env.executor, now + (now - sent));
  }
}

void TenureCaches::NoteNewProcesses() {
  const HolderProcesses& processes = tenure_.core.processes;
  const uint64_t seen = std::exchange(processes_seen_, processes.changes());
  if (seen == processes_seen_) return;
  for (const MemberId owner : tenure_.core.ring->Owners(tenure_.partition())) {
    if (processes.Of(owner).change > seen) restarted_at_ = NextBallot();
  }
}

void TenureCaches::Close(const LoadedKeyPtr& key, Usage usage) {
  NoteNewProcesses();
  const bool exists = key->type() != KeyType::kNone;
  // A write command that finds the key absent still replicates a delete. Other replicas may have the key, and their old
  // value must not come back (T27).
  const bool changes = usage.written || (usage.by_mutation && !exists);
  key->is_new = key->is_new || changes;
  if (changes || (exists && (usage.resent || key->ballot < restarted_at_))) tenure_.AddKey(key, /*stores=*/false);
  CacheHolder& holder = tenure_.core.voter.caches();
  CacheTable& table = holder.Of(key->key.bucket)->table;
  CacheEntry* const entry = exists && (usage.read || changes) ? table.Find(tenure_.partition(), key->key.key) : nullptr;
  if (entry == nullptr) return;
  const CacheTick now = holder.now().tick;
  entry->was_read = entry->was_read || usage.read;
  const bool tells = table.Use(*entry, now);
  key->frequency = entry->FrequencyAt(now);
  if (!tells || changes) return;
  touches_.keys.push_back({key->key, key->frequency});
  tenure_.ConfirmSoon();
}

uint64_t TenureCaches::Flush(BucketId bucket) {
  OfCache& state = StateOf(bucket);
  state.fetches = false;
  state.flushes = true;
  return state.flushed_at = NextBallot();
}

CacheBatch TenureCaches::TakeBatch(std::span<const LoadedKeyPtr> keys) {
  CacheBatch batch;
  if (caches_.empty()) return batch;
  NoteNewProcesses();
  batch.ballot = NextBallot();
  for (OfCache& state : caches_) {
    CacheWrites writes{state.bucket, std::exchange(state.flushes, false)};
    for (const LoadedKeyPtr& key : keys) {
      if (key->key.bucket != state.bucket || key->flushed_at != state.flushed_at) continue;
      writes.changes.push_back(TakeChange(*key, batch.ballot));
      if (IsCollection(key->type()) || key->head.pages == 0) continue;
      // The emptied collection drops its pages. Otherwise, when the key next gets a member, it would have all those
      // empty pages again.
      key->collection.reset();
      key->head.pages = 0;
      tenure_.keys.Recount(*key);
    }
    if (!writes.flushes && writes.changes.empty()) continue;
    const uint64_t previous = std::exchange(state.written_at, batch.ballot);
    if (tenure_.core.ring->state().level >= kLevelOfCacheGaps) writes.previous = previous;
    batch.writes.push_back(std::move(writes));
  }
  SequencerCore& core = tenure_.core;
  for (const MemberId owner : core.ring->Owners(tenure_.partition())) {
    batch.processes.push_back(owner == core.self ? core.voter.caches().process() : core.processes.Of(owner).process);
  }
  return batch;
}

std::optional<std::string> TenureCaches::TakeTouches() {
  if (caches_.empty()) return std::nullopt;
  SequencerCore& core = tenure_.core;
  const std::span<const MemberId> owners = core.ring->Owners(tenure_.partition());
  if (touches_.keys.empty() && !core.processes.TakeTurnToAskAll(owners, core.env.clock.Now())) return std::nullopt;
  return std::exchange(touches_, {}).Encode();
}

}  // namespace henge
