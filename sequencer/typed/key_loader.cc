#include "sequencer/typed/key_loader.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/model/messages/ballots.h"
#include "core/model/ring/stored_key.h"
#include "core/runtime/timer_await.h"
#include "redis/model/types/text_pieces.h"
#include "sequencer/typed/alone_round.h"

namespace henge {
namespace {

// Replicas store a batch at different times, so another replica's Merkle root is compared with this many recent roots
// of this node.
constexpr size_t kOwnRootsKept = 4;
// A collection is read by this many concurrent tasks, so that the disks work while the loop builds the index.
constexpr int kPageLanes = 2;
// The loading of a collection yields to the loop after this many pages, so that other keys aren't held up.
constexpr size_t kPagesOfTurn = 8;

// Returns the unread pages from `next` on, as many as one load takes, and advances `next` past them.
std::vector<RecordLoad> UnreadPages(const LoadedKeyPtr& key, PageNumber* next) {
  std::vector<RecordLoad> pages;
  HENGE_CHECK(key->collection != nullptr);
  const absl::btree_set<PageNumber>& unread = key->collection->unread();
  for (auto at = unread.lower_bound(*next); at != unread.end() && pages.size() < kLoadKeysMax; ++at) {
    pages.push_back({key, *at});
    *next = *at + 1;
  }
  return pages;
}

// Merges the copies of one record as a replica would, so a newer copy replaces an older one.
absl::StatusOr<Object> MergeCopies(RecordLoad* load) {
  Object all;
  for (const std::string& bytes : std::exchange(load->objects, {})) {
    if (bytes.empty()) continue;
    HENGE_ASSIGN_OR_RETURN(Object copy, Object::Decode(bytes));
    load->has_record = true;
    load->has_value = load->has_value || !std::ranges::all_of(copy.siblings(), &Sibling::tombstone);
    all.Merge(std::move(copy));
  }
  return all;
}

}  // namespace

StatusCompletion KeyLoader::Load(std::span<const LoadedKeyPtr> keys) {
  const auto begin = [self = shared_from_this()] {
    if (self->waiting_.empty()) return;
    self->tenure_->tasks.Spawn(
        self->LoadWanted(self, std::exchange(self->wanted_, {}), std::exchange(self->waiting_, {})));
  };
  while (!waiting_.empty() && wanted_.size() + keys.size() > kLoadKeysMax) begin();
  if (waiting_.empty()) tenure_->core.env.executor.AtTurnEnd(TurnPhase::kRead, begin);
  for (const LoadedKeyPtr& key : keys) wanted_.push_back({key});
  return waiting_.emplace_back();
}

Task<void> KeyLoader::LoadWanted([[maybe_unused]] KeyLoaderPtr self, std::vector<RecordLoad> heads,
                                 StatusCompletions waiting) {
  std::vector<LoadedKeyPtr> cached;
  for (const RecordLoad& head : heads) {
    if (head.key->in_cache && std::ranges::count(cached, head.key) == 0) cached.push_back(head.key);
  }
  if (std::erase_if(heads, [](const RecordLoad& head) { return head.key->in_cache; }) > 0) {
    Task<absl::Status> fetching = tenure_->caches.Fetch(std::move(cached), {});
    const absl::Status fetched = co_await fetching;
    if (!fetched.ok() || heads.empty()) co_return TellAll(&waiting, fetched);
  }
  Task<absl::StatusOr<Era>> loading = LoadRecords(heads, {});
  const absl::StatusOr<Era> loaded = co_await loading;
  TellAll(&waiting, loaded.status());
}

StatusCompletion KeyLoader::LoadPages(const LoadedKeyPtr& key) {
  PageLoad& load = page_loads_[key->key];
  StatusCompletion loaded = load.waiting.emplace_back();
  if (load.lanes > 0) return loaded;
  load.lanes = kPageLanes;
  for (int i = 0; i < kPageLanes; ++i) tenure_->tasks.Spawn(RunLane(shared_from_this(), key, &load));
  return loaded;
}

Task<void> KeyLoader::RunLane([[maybe_unused]] KeyLoaderPtr self, LoadedKeyPtr key, PageLoad* load) {
  while (load->status.ok() && key->ready && !tenure_->keys.IsLoaded(*key)) {
    std::vector<RecordLoad> pages = UnreadPages(key, &load->next);
    if (pages.empty()) break;
    Task<absl::StatusOr<Era>> loading = LoadRecords(pages, {});
    const absl::StatusOr<Era> loaded = co_await loading;
    load->status.Update(loaded.status());
  }
  HENGE_CHECK(load->lanes > 0);
  if (--load->lanes > 0) co_return;
  PageLoad ended = std::move(page_loads_.extract(key->key).mapped());
  TellAll(&ended.waiting, ended.status);
}

Task<absl::Status> KeyLoader::LoadForLongJob(LoadedKeyPtr key) {
  tenure_->HoldBatches();
  std::vector<RecordLoad> records(1, {key});
  for (PageNumber next = 1; !records.empty();) {
    Task<absl::StatusOr<Era>> loading = LoadRecords(records, {}, /*awaits_capacity=*/false);
    const absl::StatusOr<Era> loaded = co_await loading;
    if (!loaded.ok() || !key->ready || tenure_->keys.IsLoaded(*key)) co_return loaded.status();
    records = UnreadPages(key, &next);
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<Era>> KeyLoader::LoadRecords(std::span<RecordLoad> records, Witnesses witnesses,
                                                 bool awaits_capacity) {
  if (absl::Status holds = tenure_->Check(); !holds.ok()) co_return holds;
  SequencerCore& core = tenure_->core;
  const PartitionId partition = tenure_->partition();
  [[maybe_unused]] const RequestAges::Token age = core.reaping.requests.Begin();
  std::vector<RecordKey> names;
  names.reserve(records.size());
  for (RecordLoad& record : records) {
    const LoadedKey& key = *record.key;
    record.changes = record.page == 0 ? key.changes : key.collection == nullptr ? 0 : key.collection->news();
    names.push_back(PageKey(key.key, record.page));
  }
  Completion<absl::StatusOr<std::vector<std::string>>> reading;
  core.batches.ReadAll({partition, core.ring->Epoch(partition), core.reaping.eras.Now(partition)}, std::move(names),
                       [reading](auto read) mutable { reading.Set(std::move(read)); });
  absl::StatusOr<std::vector<std::string>> own = co_await reading;
  if (!own.ok()) co_return own.status();
  const bool asks = !caught_up_ || !witnesses.members.empty();
  for (size_t i = 0; i < records.size(); ++i) {
    records[i].objects.push_back(std::move((*own)[i]));
    ++(records[i].page != 0 ? core.metrics.page_loads : asks ? core.metrics.loads_shared : core.metrics.loads_local);
  }
  absl::StatusOr<Era> floor = Era();
  if (asks) floor = co_await AskHolders(records, std::move(witnesses));
  // Another replica's copy may include changes from another site (a cut) that the keys in memory don't have yet. The
  // load waits until that cut is applied, so that no client sees only a part of it (S31).
  if (awaits_capacity && std::ranges::any_of(records, [](const RecordLoad& one) { return one.objects.size() > 1; })) {
    const StatusCompletion applying = tenure_->AwaitArrivals();
    if (absl::Status applied = co_await applying; !applied.ok()) co_return applied;
  }
  absl::Status status = floor.ok() ? tenure_->Check() : floor.status();
  for (size_t i = 0; i < records.size() && status.ok(); ++i) {
    // When a long string has replaced a collection, the collection's pages are empty. They are all repaired in one
    // batch, because each batch for the key also carries the long string.
    const LoadedKey& key = *records[i].key;
    const bool shares_batch =
        i > 0 && records[i - 1].key.get() == &key && key.head.string.text().size() > kPieceBytes && !HasPieces(key);
    const bool pauses = !shares_batch && records[i].page != 0 && (i + 1) % kPagesOfTurn == 0;
    if (pauses) co_await SleepUntil(core.env.executor, core.env.clock.Now());
    if (pauses) status = tenure_->Check();
    if (awaits_capacity && !shares_batch && !tenure_->HasCapacity()) status = co_await tenure_->AwaitCapacity();
    if (status.ok()) status = Install(&records[i]);
  }
  tenure_->keys.Trim();
  if (!status.ok()) co_return status;
  co_return floor;
}

Task<absl::StatusOr<Era>> KeyLoader::AskHolders(std::span<RecordLoad> records, Witnesses witnesses) {
  Era floor(UINT32_MAX);
  for (std::span<RecordLoad> rest = records; !rest.empty();) {
    if (absl::Status holds = tenure_->Check(); !holds.ok()) co_return holds;
    LoadRequest load;
    const std::span<RecordLoad> asked = rest.first(std::min(rest.size(), kLoadKeysMax));
    for (const RecordLoad& loading : asked) {
      load.keys.push_back(PageKey(loading.key->key, loading.page));
      load.digests.push_back(ObjectDigest(loading.objects[0]));
    }
    VoteRequest request = tenure_->Vote(VoteKind::kLoad, load.Encode());
    Votes votes;
    if (tenure_->alone()) {
      votes = co_await AskInReach(&tenure_->core, std::move(request), tenure_->rejoined);
    } else {
      const Completion<Votes> round =
          VoteRound::Start(tenure_->core, std::move(request), {.required = witnesses.members});
      votes = co_await round;
    }
    if (!votes.status.ok() && (votes.refused || witnesses.members.empty())) tenure_->End(votes.promised);
    const absl::StatusOr<size_t> taken = TakeAnswers(votes, witnesses, asked, &floor);
    if (!taken.ok()) co_return taken.status();
    rest = rest.subspan(*taken);
  }
  co_return floor;
}

absl::StatusOr<size_t> KeyLoader::TakeAnswers(const Votes& votes, const Witnesses& witnesses,
                                              std::span<RecordLoad> records, Era* floor) {
  HENGE_RETURN_IF_ERROR(votes.status);
  const MonotonicTime now = tenure_->core.env.clock.Now();
  size_t count = records.size();
  std::vector<uint64_t> roots;
  for (const auto& [member, vote] : votes.answers) {
    if (witnesses.since.has_value() && !vote.whole && now - vote.remembers > *witnesses.since &&
        votes.ring->IsOwner(tenure_->partition(), member) && std::ranges::count(witnesses.members, member) > 0) {
      return absl::UnavailableError(absl::StrCat(votes.ring->state().NameOf(member), " may have lost its disk"));
    }
    HENGE_ASSIGN_OR_RETURN(LoadReply reply, LoadReply::Decode(vote.object));
    roots.push_back(reply.root);
    *floor = std::min(*floor, vote.whole ? reply.floor : Era());
    count = std::min(count, reply.objects.size());
    for (size_t i = 0; i < count; ++i) {
      if (reply.objects[i].has_value()) records[i].objects.push_back(*std::move(reply.objects[i]));
    }
  }
  if (!tenure_->alone()) CompareRoots(votes, roots);
  return count;
}

absl::Status KeyLoader::Install(RecordLoad* load) {
  LoadedKey& key = *load->key;
  if (load->page > key.head.pages) return absl::OkStatus();
  const bool differs = load->objects.size() > 1;
  const bool is_first = load->page == 0 && !key.rewritten && key.batch == 0 && tenure_->uses_entries();
  if (is_first) key.stored = tenure_->core.batches.Summarize(key.key, load->objects[0]);
  const absl::StatusOr<Object> record = MergeCopies(load);
  const absl::StatusOr<bool> is_new = !record.ok()      ? record.status()
                                      : load->page == 0 ? InstallHead(*load, *record)
                                                        : key.collection->Absorb(load->page, *record, load->changes);
  if (!is_new.ok()) key.ready = false;
  // In a shared bucket, the merge of concurrent versions isn't written back as a new version. If two sites each did
  // that, their new versions would be concurrent again, and the sites would exchange them forever (S24).
  if (is_new.ok() && (differs || key.has_ended_life || (*is_new && !tenure_->IsShared(key.key.bucket)))) {
    if (load->page != 0) key.collection->Rewrite(load->page);
    tenure_->AddKey(load->key, /*stores=*/false);
  } else {
    tenure_->keys.Recount(key);
  }
  return is_new.status();
}

absl::StatusOr<bool> KeyLoader::InstallHead(const RecordLoad& load, const Object& record) {
  LoadedKey& key = *load.key;
  HENGE_ASSIGN_OR_RETURN(const bool joined, AbsorbHead(key, record, TypedKey::Pages::kReadAgain));
  key.ready = key.ready || key.changes == load.changes;
  return joined;
}

absl::StatusOr<bool> KeyLoader::AbsorbHead(LoadedKey& key, const Object& record, TypedKey::Pages pages) {
  SequencerCore& core = tenure_->core;
  const bool is_news = !key.vv.Covers(record.vv());
  HENGE_ASSIGN_OR_RETURN(const TypedKey::Absorbed absorbed,
                         key.AbsorbHead(record, core.env.clock.WallNow().time_since_epoch().count(), pages));
  if (absorbed.type_conflict) {
    ++core.metrics.type_conflicts;
    core.env.tracer.Event(Severity::kDebug, "TypeConflict", {{"key", key.key.key}});
  }
  if (is_news && key.head.pages > 0) {
    // The era (the number of a round of tombstone collection) in which the head was written is capped at the latest
    // possible one. Another member may be one era ahead of this node, and another site may have begun any round that is
    // known here. An even later era can only come from a backup of another cluster.
    const PartitionEras& eras = core.reaping.eras.Of(tenure_->partition());
    const uint32_t latest = tenure_->IsShared(key.key.bucket) ? eras.known.value() : eras.era.value() + 1;
    key.paged_before = Era(std::min(key.head.written.value(), latest) + 1);
  }
  return absorbed.joined;
}

void KeyLoader::TakeArrival(const RecordKey& name, const Object& record) {
  PageNumber page = 0;
  LoadedKey* const key = tenure_->keys.PeekOfRecord(name, &page);
  if (!IsPageBucket(name.bucket) && name.bucket != kPromiseBucket) tenure_->keys.NoteArrival(name);
  if (key != nullptr && !JoinInPlace(*key, page, record)) tenure_->keys.OnWrite(name, record);
}

bool KeyLoader::JoinInPlace(LoadedKey& key, PageNumber page, const Object& record) {
  // No record is merged into a loaded key while a long job has reserved the partition, because that job may have to
  // undo its writes.
  if (key.tenure != tenure_->id() || !key.ready || tenure_->is_reserved() || page > key.head.pages) return false;
  if (page == 0) {
    if (!AbsorbHead(key, record, TypedKey::Pages::kKeep).ok()) return false;
  } else {
    Collection& collection = *key.collection;
    // The first read of a page must also ask the other replicas, unless this replica is known to have everything that a
    // majority has (T2).
    if (collection.unread().contains(page) && (!caught_up_ || tenure_->keys.IsTooLarge(key))) return false;
    if (!collection.Absorb(page, record, collection.news()).ok()) return false;
  }
  key.rewritten = true;
  key.FindRecord(page)->stored.reset();
  if (key.has_ended_life && tenure_->Check().ok())
    tenure_->AddKey(tenure_->keys.Of(key.key, key.tenure), /*stores=*/false);
  tenure_->keys.Recount(key);
  return true;
}

void KeyLoader::CompareRoots(const Votes& votes, std::span<const uint64_t> roots) {
  if (own_roots_.size() == kOwnRootsKept) own_roots_.erase(own_roots_.begin());
  own_roots_.push_back(tenure_->core.batches.Root(tenure_->partition()));
  std::vector<MemberId> equal = {tenure_->core.self};
  for (size_t i = 0; i < roots.size(); ++i) {
    const Votes::Answer& answer = votes.answers[i];
    if (answer.reply.whole && std::ranges::count(own_roots_, roots[i]) > 0) equal.push_back(answer.member);
  }
  caught_up_ = caught_up_ || IsQuorum(*votes.ring, tenure_->partition(), equal, equal);
}

void KeyLoader::DoubtOwnCopy() {
  caught_up_ = false;
  own_roots_.clear();
}

Task<absl::Status> KeyLoader::ShareCached(std::vector<RecordKey> keys, CacheDoubts doubts) {
  while (tenure_->Check().ok() && !keys.empty()) {
    std::vector<LoadedKeyPtr> page;
    for (; !keys.empty() && page.size() < kLoadKeysMax; keys.pop_back()) {
      if (tenure_->core.voter.caches().Of(keys.back().bucket) == nullptr) continue;
      const LoadedKeyPtr& key = tenure_->keys.Of(keys.back(), tenure_->id());
      tenure_->caches.Open(key);
      if (!key->ready) page.push_back(key);
    }
    Task<absl::Status> fetching = tenure_->caches.Fetch(std::move(page), doubts);
    if (absl::Status fetched = co_await fetching; !fetched.ok()) co_return fetched;
  }
  co_return tenure_->Check();
}

Task<absl::Status> KeyLoader::Share(std::vector<RecordKey> keys, Witnesses witnesses) {
  absl::Status status = tenure_->Check();
  if (keys.empty()) co_return status;
  // A bucket that this node has yet to learn of may or may not be a cache, so its keys can't be loaded.
  const auto is_ahead = [this](const RecordKey& key) {
    return ListedBucketOf(key.bucket) >= tenure_->core.ring->state().next_bucket_id;
  };
  if (std::ranges::any_of(keys, is_ahead)) co_return absl::AbortedError("this node has yet to learn of a bucket");
  const auto is_cached = [this](const RecordKey& key) {
    return tenure_->core.voter.caches().Of(key.bucket) != nullptr;
  };
  std::vector<RecordKey> cached;
  std::ranges::copy_if(keys, std::back_inserter(cached), is_cached);
  if (std::erase_if(keys, is_cached) > 0) {
    Task<absl::Status> sharing = ShareCached(std::move(cached), std::move(witnesses.of_caches));
    status = co_await sharing;
  }
  while (status.ok() && !keys.empty()) {
    std::vector<RecordLoad> records;
    for (; !keys.empty() && records.size() + 1 < kLoadKeysMax; keys.pop_back()) {
      const std::optional<PageName> name = ParsePageKey(keys.back());
      if (!name.has_value()) continue;
      const LoadedKeyPtr key = tenure_->keys.Of(name->head, tenure_->id());
      if (std::ranges::count(records, key, &RecordLoad::key) == 0) records.push_back({key});
      if (name->page != 0) records.push_back({key, name->page});
    }
    const absl::StatusOr<Era> loaded = co_await LoadRecords(records, witnesses);
    status = loaded.ok() ? tenure_->Check() : loaded.status();
  }
  if (!status.ok()) co_return status;
  const StatusCompletion committed = tenure_->Commit();
  co_return co_await committed;
}

}  // namespace henge
