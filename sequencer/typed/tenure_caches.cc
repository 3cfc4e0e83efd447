#include "sequencer/typed/tenure_caches.h"

#include <algorithm>
#include <utility>

#include "core/model/messages/ballots.h"
#include "redis/model/types/cache_item.h"
#include "sequencer/typed/tenure.h"

namespace henge {

TenureCaches::OfCache& TenureCaches::StateOf(BucketId bucket) {
  auto* const known = std::ranges::find(caches_, bucket, &OfCache::bucket);
  return known != caches_.end() ? *known : caches_.emplace_back(OfCache{bucket});
}

uint64_t TenureCaches::NextBallot() { return tenure_.terms.NextBallot(tenure_.partition()); }

// The conversions take the highest bits of the term, except for the sign.
uint64_t TenureCaches::NextCas(const Bucket& cache) {
  constexpr int kConversionsShift = 55;
  return NextBallot() + (uint64_t{static_cast<uint8_t>(cache.conversions)} << kConversionsShift);
}

void TenureCaches::Fill(LoadedKey& key, std::string_view item, int64_t expires_at_ms) {
  const HeadWrite write{tenure_.writer(), tenure_.core.env.clock.WallNow().time_since_epoch().count()};
  UnpackItem(item, write, expires_at_ms, &key, &key.marks);
  key.ready = true;
  tenure_.keys.Recount(key);
}

// A key with a write in flight stays loaded and ready, so it is never read from a table.
void TenureCaches::Open(const LoadedKeyPtr& key) {
  const OfCache& state = StateOf(key->key.bucket);
  const CacheEntry* entry = tenure_.core.voter.caches().Of(state.bucket)->table.Find(tenure_.partition(), key->key.key);
  if (entry != nullptr && entry->ballot < state.flushed_at) entry = nullptr;
  const bool evicted = entry == nullptr && key.use_count() == 1 && key->type() != KeyType::kNone;
  if (std::exchange(key->flushed_at, state.flushed_at) != state.flushed_at || evicted) {
    key->collection.reset();
    key->head = Head();
    key->ready = false;
  }
  key->in_cache = true;
  if (key->ready) return;
  if (entry == nullptr && !state.fetches) return Fill(*key, "", 0);
  if (entry == nullptr || TermOf(entry->ballot) != tenure_.term()) return tenure_.keys.Recount(*key);
  key->ballot = entry->ballot;
  Fill(*key, entry->item(), entry->expires_at_ms);
}

Task<absl::Status> TenureCaches::Fetch(std::vector<LoadedKeyPtr> keys, std::vector<MemberId> witnesses) {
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
      if (absl::Status room = co_await tenure_.AwaitRoom(); !room.ok()) co_return room;
      for (size_t a = 0; a < answers.size(); ++a) of_key[a] = &answers[a].copies[i];
      Install(rest[i], votes, of_key, witnesses);
    }
    rest = rest.subspan(count);
  }
  co_return absl::OkStatus();
}

void TenureCaches::Install(const LoadedKeyPtr& key, const Votes& votes, std::span<const CacheCopy* const> copies,
                           std::span<const MemberId> witnesses) {
  OfCache& state = StateOf(key->key.bucket);
  if (key->ready || key->flushed_at != state.flushed_at) return;
  const std::span<const MemberId> owners = votes.ring->Owners(tenure_.partition());
  const size_t quorum = QuorumOf(*votes.ring, owners);
  const auto order = [](const CacheCopy* copy) { return std::pair(copy->ballot, copy->item.size()); };
  const CacheCopy& newest = **std::ranges::max_element(copies, {}, order);
  size_t holding = 0;
  size_t witnessing = 0;
  size_t with_older = 0;
  for (size_t i = 0; i < copies.size(); ++i) {
    const auto& [member, reply] = votes.answers[i];
    if (!reply.whole || std::ranges::count(owners, member) == 0) continue;
    if (member != tenure_.core.self && copies[i]->has_older) ++with_older;
    if (copies[i]->ballot == 0) continue;
    ++holding;
    witnessing += std::ranges::count(witnesses, member);
  }
  // An owner that was only slow may have them, too.
  const auto is_late = [&](MemberId owner) {
    return std::ranges::count(votes.answers, owner, &Votes::Answer::member) == 0 &&
           !tenure_.core.reach.IsSilent(owner, PeerReach::kSilence, tenure_.core.env.clock.Now());
  };
  if (witnesses.empty() && with_older + std::ranges::count_if(owners, is_late) < quorum) state.fetches = false;
  const bool hits = holding >= quorum && witnessing == witnesses.size();
  Fill(*key, hits ? std::string_view(newest.item) : "", newest.expires_at_ms);
  key->is_new = !witnesses.empty();
  if (hits || key->is_new) tenure_.AddKey(key, /*stores=*/false);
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
  // The others may hold a key that a write has found absent, and it must not come back (T27).
  const bool changes = usage.written || (usage.by_mutation && !exists);
  key->is_new = key->is_new || changes;
  if (changes || (exists && key->ballot < restarted_at_)) tenure_.AddKey(key, /*stores=*/false);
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
  StateOf(bucket) = {.bucket = bucket, .fetches = false, .flushes = true, .flushed_at = NextBallot()};
  return StateOf(bucket).flushed_at;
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
      key->TakeChanges([](PageNumber, TypedRecord&, std::span<const Element::Ptr>) {});
      key->ballot = batch.ballot;
      writes.changes.push_back({key->key.key, PackItem(*key, key->marks),
                                std::max<int64_t>(key->head.expires_at_ms(), 0), key->frequency,
                                std::exchange(key->is_new, false)});
    }
    if (writes.flushes || !writes.changes.empty()) batch.writes.push_back(std::move(writes));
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
