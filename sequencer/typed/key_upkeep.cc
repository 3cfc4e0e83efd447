#include "sequencer/typed/key_upkeep.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/model/messages/ballots.h"
#include "core/model/ring/stored_key.h"
#include "core/runtime/timer_await.h"
#include "redis/model/types/text_pieces.h"
#include "sequencer/typed/key_loader.h"

namespace henge {
namespace {

constexpr size_t kUpkeepKeysMax = 65'536;
// The pause between two passes over the queued keys. Without it, a busy list that serves as a queue would free a page
// with each pop.
constexpr Duration kUpkeepPause = std::chrono::seconds(1);
// After an owner has failed to answer, the work that must read from all owners pauses for this long.
constexpr Duration kSettlePause = std::chrono::seconds(5);
// Writing an empty page takes about as long as writing this many bytes of a string, not counting the page's key.
constexpr size_t kWeightOfEmptyPageBytes = 1024;

// Returns how many extra pages one step may process. If a string has replaced a collection, every batch that empties
// the old pages carries the whole string. So the longer the string, the more pages should share a batch.
size_t FurtherPagesOfStep(const LoadedKey& key) {
  return HasPieces(key) ? 0 : key.head.string.text().size() / (kWeightOfEmptyPageBytes + key.key.key.size());
}

// Returns whether the key has expired but still keeps its contents in pages. Such a key must be cleared, because
// tombstone collection erases only keys without pages.
bool AwaitsClear(const LoadedKey& key) {
  return key.ready && key.head.lapsed && key.head.pages > 0 && key.HeldType() != KeyType::kNone;
}

bool NeedsUpkeep(const LoadedKey& key) {
  if (AwaitsClear(key)) return true;
  if (!key.ready || !key.complete()) return false;
  if (key.head.pages == 0) return key.head.IsCrowded();
  const Collection& collection = *key.collection;
  return key.head.IsCrowded() || collection.NeedsSweep() || collection.HasCrowdedPages() ||
         collection.IsEmpty(key.head.pages);
}

}  // namespace

void KeyUpkeep::Consider(const LoadedKeyPtr& key) {
  if (key->in_upkeep || !NeedsUpkeep(*key) || wanted_.size() >= kUpkeepKeysMax) return;
  key->in_upkeep = true;
  wanted_.push_back(key);
  if (!std::exchange(running_, true)) loader_.tenure().tasks.Spawn(Run(loader_.shared_from_this()));
}

void KeyUpkeep::MintJoins(const LoadedKeyPtr& key) {
  Tenure& tenure = loader_.tenure();
  if (!key->ready || !key->complete() || !tenure.core.local.AdmitWrite(/*tombstone=*/true).ok()) return;
  size_t pages = 0;
  for (PageNumber page = 1; page <= key->head.pages && pages < kLoadKeysMax; ++page) {
    if (!key->FindRecord(page)->unjoined) continue;
    key->collection->Rewrite(page);
    ++pages;
  }
  if (pages > 0 || key->unjoined) tenure.AddKey(key, /*stores=*/false);
}

Task<void> KeyUpkeep::Run([[maybe_unused]] KeyLoaderPtr owner) {
  Tenure& tenure = loader_.tenure();
  const ShardEnvironment& env = tenure.core.env;
  for (Duration pause{0};; pause = due_.empty() ? kUpkeepPause : Duration{0}) {
    co_await SleepUntil(env.executor, env.clock.Now() + pause);
    if (due_.empty()) due_.swap(wanted_);
    if (due_.empty() || tenure.core.draining || !tenure.Check().ok()) break;
    co_await Step();
  }
  running_ = false;
}

Task<void> KeyUpkeep::Step() {
  Tenure& tenure = loader_.tenure();
  SequencerCore& core = tenure.core;
  // The open batch commits first: Settle() reads the pages from all owners, which must have received the latest changes
  // by then.
  const StatusCompletion committed = tenure.Commit();
  absl::Status status = co_await committed;
  if (!status.ok() || !tenure.Check().ok()) co_return;
  const bool may_write = core.local.AdmitWrite(/*tombstone=*/true).ok();
  const bool may_read =
      !tenure.alone() && core.ring->MoveOf(tenure.partition()) == nullptr && core.env.clock.Now() >= next_read_;
  std::vector<RecordLoad> records;
  std::vector<LoadedKeyPtr> swept;
  for (size_t pages = 0; !due_.empty() && records.size() + pages + 1 < kLoadKeysMax && tenure.HasCapacity();) {
    const LoadedKeyPtr key = due_.back().lock();
    due_.pop_back();
    if (key != nullptr) key->in_upkeep = false;
    if (key == nullptr || !may_write || !NeedsUpkeep(*key)) continue;
    if (core.ring->state().IsDropped(key->key.bucket, tenure.partition())) continue;
    const size_t capacity = kLoadKeysMax - 1 - records.size() - pages + FurtherPagesOfStep(*key);
    if (key->head.pages > 0 && key->complete() && key->collection->NeedsSweep()) {
      const size_t count = key->collection->Sweep(capacity);
      if (count > 0) tenure.AddKey(key, /*stores=*/false);
      core.metrics.pages_swept += count;
      pages += count;
      swept.push_back(key);
    } else if (may_read) {
      ChooseRecords(key, capacity, &records);
    }
  }
  for (const LoadedKeyPtr& key : swept) key->collection->NeedsSweep() ? due_.push_back(key) : Consider(key);
  if (!records.empty()) status = co_await Settle(records);
  if (!status.ok()) next_read_ = core.env.clock.Now() + kSettlePause;
}

void KeyUpkeep::ChooseRecords(const LoadedKeyPtr& key, size_t pages, std::vector<RecordLoad>* records) {
  const Era floor = loader_.tenure().FloorOf(key->key.bucket);
  if (AwaitsClear(*key) && floor < key->paged_before) return AskForRound(key->key.bucket);
  const size_t first = records->size();
  records->push_back({key});
  if (AwaitsClear(*key)) return;
  bool needs_round = key->head.IsCrowded() && floor <= key->head.settled.first;
  const bool folds_head = key->head.IsCrowded() && !needs_round;
  if (key->head.pages > 0) {
    Collection& collection = *key->collection;
    needs_round = needs_round || (collection.IsEmpty(key->head.pages) && floor < key->paged_before);
    for (PageNumber page = key->head.pages; pages > 0 && floor >= key->paged_before && collection.IsSpare(page);
         --pages) {
      records->push_back({key, page--});
    }
    for (const PageNumber page : collection.TakeCrowdedPages(pages)) {
      const bool folds = floor > collection.HeadOf(page).settled.first;
      if (folds) records->push_back({key, page});
      needs_round = needs_round || !folds;
    }
  }
  if (!folds_head && records->size() == first + 1) records->pop_back();
  if (needs_round) AskForRound(key->key.bucket);
}

// Reads the records from all owners, and passes each to SettleRecord(). An owner accepts no write from an era below its
// floor (P22). So the replies together contain every write from below the lowest floor, and no further one can arrive.
Task<absl::Status> KeyUpkeep::Settle(std::span<RecordLoad> records) {
  Tenure& tenure = loader_.tenure();
  KeyLoader::Witnesses all{.members = HoldersOf(*tenure.core.ring, tenure.partition())};
  const auto shared =
      std::ranges::find_if(records, [&](const RecordLoad& one) { return tenure.IsShared(one.key->key.bucket); });
  const Era joint = shared == records.end() ? Era() : tenure.FloorOf(shared->key->key.bucket);
  const absl::StatusOr<Era> floor = co_await loader_.LoadRecords(records, std::move(all));
  if (!floor.ok()) co_return floor.status();
  bool changed = false;
  // The key whose last page was just released. Releasing more of its pages needs no free space in the open batch: the
  // batch already has the key's main record, which is all that changes.
  const LoadedKey* releasing = nullptr;
  for (const RecordLoad& record : records) {
    if (record.key.get() != releasing) {
      if (absl::Status capacity = co_await loader_.tenure().AwaitCapacity(); !capacity.ok()) co_return capacity;
    }
    const BucketId bucket = record.key->key.bucket;
    changed =
        SettleRecord(record, tenure.IsShared(bucket) ? std::min({*floor, joint, tenure.FloorOf(bucket)}) : *floor);
    if (changed) tenure.AddKey(record.key, /*stores=*/false);
    releasing = changed && record.page > record.key->head.pages ? record.key.get() : nullptr;
    // The load may have rewritten the last page for an owner that was behind, so the key is considered again.
    if (!changed && record.page != 0 && record.page == record.key->head.pages) Consider(record.key);
  }
  // If the last key has changed, it is queued again. It is the only key that may have had more records than fitted into
  // this step.
  if (changed) due_.push_back(records.back().key);
  co_return absl::OkStatus();
}

bool KeyUpkeep::SettleRecord(const RecordLoad& record, Era floor) {
  Tenure& tenure = loader_.tenure();
  LoadedKey& key = *record.key;
  // The expired key can be cleared for good: no owner has a write that extends its expiry, and no such write can still
  // arrive.
  if (record.page == 0 && AwaitsClear(key) && floor >= key.paged_before) {
    key.Expire({.writer = tenure.WriterOf(key.key.bucket)});
    key.collection->Keep();
    Consider(record.key);
    return true;
  }
  if (!key.ready || !key.complete() || record.page > key.head.pages) return false;
  // In a shared bucket, a page is released only once its record is erased. If the page were used again before that, it
  // would forget which members were removed, and another site may have missed those removals (S27).
  const bool is_gone = tenure.IsShared(key.key.bucket) ? !record.has_record : !record.has_value;
  if (record.page != 0 && record.page == key.head.pages && is_gone && floor >= key.paged_before &&
      key.collection->IsSpare(record.page)) {
    key.collection->ReleaseLastPage();
    if (key.head.pages == 0) tenure.core.env.tracer.Event(Severity::kDebug, "PagesReleased", {});
    return true;
  }
  if (!key.Fold(record.page, std::min(floor, tenure.WriterOf(key.key.bucket).era))) return false;
  ++tenure.core.metrics.folds;
  tenure.core.env.tracer.Event(Severity::kDebug, "SubtotalsFolded", {});
  return true;
}

// Writes a tombstone under a random key, so that a round of tombstone collection begins in the partition and raises its
// floor. The tombstone covers no version, so it wouldn't hide a client's key of the same name.
void KeyUpkeep::AskForRound(BucketId bucket) {
  Tenure& tenure = loader_.tenure();
  const Era era = tenure.WriterOf(bucket).era;
  if (std::exchange(tenure.IsShared(bucket) ? asked_jointly_in_ : asked_in_, era) == era) return;
  const Bucket* const known = tenure.core.ring->state().FindBucket(bucket);
  if (known == nullptr) return;
  const RecordKey name = NumberedKeyIn(*known, tenure.partition(), tenure.core.env.random.Next64());
  tenure.AddKey(tenure.keys.Of(name, tenure.id()), /*stores=*/false);
}

}  // namespace henge
