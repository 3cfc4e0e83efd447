#include "replica/reaping/dropped_records.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "core/base/limits.h"
#include "core/model/trees/merkle.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

// While it has to keep up, it erases so many times as fast as records arrive.
constexpr double kPaceOfFlushes = 3;
// A step of erasures may take a turn of a busy loop and a commit, so it then has the records of so many seconds.
constexpr double kErasureStepSeconds = 0.02;

}  // namespace

DroppedRecords::DroppedRecords(DroppedRecordsOptions options, AntiEntropyPlace place, ShardEnvironment environment,
                               StoreEngine& engine, Replica& replica, BackgroundBudget& budget, RingPtr ring)
    : options_(options),
      place_(place),
      env_(environment),
      engine_(engine),
      replica_(replica),
      budget_(budget),
      ring_(std::move(ring)) {}

void DroppedRecords::UpdateRing(RingPtr ring) {
  ring_ = std::move(ring);
  Consider();
}

std::vector<BucketId> DroppedRecords::WithRecords() const {
  std::vector<BucketId> buckets;
  for (const BucketKeys& keys : engine_.CountKeys(env_.clock.WallNow().time_since_epoch().count())) {
    if (keys.records > 0 && ring_->state().IsDropped(keys.bucket)) buckets.push_back(keys.bucket);
  }
  return buckets;
}

void DroppedRecords::Consider() {
  if (stopped_) return;
  for (BucketId bucket : WithRecords()) wanted_ |= noticed_.insert(bucket).second;
  if (wanted_ && tasks_.running() == 0) tasks_.Spawn(Run());
  const auto has_split = [](const Bucket& bucket) { return !bucket.tablets.former().empty(); };
  if (std::ranges::any_of(ring_->state().buckets, has_split) && tablet_tasks_.running() == 0)
    tablet_tasks_.Spawn(EraseFormerTablets());
}

std::set<PartitionId> DroppedRecords::FormerWithRecords() const {
  std::set<PartitionId> partitions;
  for (const Bucket& bucket : ring_->state().buckets) {
    for (const Tablet& tablet : bucket.tablets.former()) {
      if (tablet.partition.value() % place_.shards != place_.shard) continue;
      for (const BucketId id : {bucket.id, PageBucketOf(bucket.id)}) {
        if (engine_.CountKeysIn(id, tablet.partition, /*now_ms=*/0).records > 0) partitions.insert(tablet.partition);
      }
    }
  }
  return partitions;
}

// It looks only after the delay, since the last copies of a cancelled split may still be on their way to the disk.
Task<void> DroppedRecords::EraseFormerTablets() {
  for (Duration pause = options_.delay; !stopped_;) {
    const StateVersion version = ring_->version();
    co_await SleepUntil(env_.executor, env_.clock.Now() + pause);
    const std::set<PartitionId> partitions = FormerWithRecords();
    bool some_stay = false;
    for (const PartitionId partition : partitions) {
      const bool gone = co_await EraseIn(partition);
      if (!gone && FormerWithRecords().contains(partition)) some_stay = true;
    }
    if (!some_stay && ring_->version() == version) break;
    // The first retries come soon, since the pass for dropped buckets may only have been in the way.
    pause = some_stay ? std::min(2 * pause, options_.retry_time) : options_.delay;
  }
}

Task<void> DroppedRecords::Run() {
  std::vector<PartitionId> left;
  while (!stopped_ && (wanted_ || !left.empty())) {
    const bool all = std::exchange(wanted_, false);
    co_await SleepUntil(env_.executor, env_.clock.Now() + (all ? options_.delay : options_.retry_time));
    if (all) {
      left.clear();
      for (uint32_t p = place_.shard; p < kPartitionCount; p += place_.shards)
        left.emplace_back(static_cast<uint16_t>(p));
    }
    left = co_await Pass(std::move(left));
    if (WithRecords().empty()) left.clear();  // anti-entropy or a move was faster
  }
}

Task<std::vector<PartitionId>> DroppedRecords::Pass(std::vector<PartitionId> partitions) {
  std::vector<PartitionId> left;
  std::map<BucketId, int> next_places;
  int next = 0;
  for (PartitionId partition : partitions) {
    if (stopped_) break;
    if (partition.value() < next || engine_.ReadRoot(partition) == 0) continue;
    next = co_await NextPlace(partition, &next_places);
    if (next != partition.value()) continue;
    const bool gone = co_await EraseIn(partition);
    if (!gone) left.push_back(partition);
  }
  co_return left;
}

Task<int> DroppedRecords::NextPlace(PartitionId from, std::map<BucketId, int>* next_places) {
  int first = kPartitionCount;
  for (const BucketId bucket : WithRecords()) {
    if (stopped_ || first == from.value()) break;
    int& next = next_places->try_emplace(bucket, -1).first->second;
    if (next < from.value()) {
      Completion<absl::StatusOr<int>> seek;
      engine_.Seek(from, bucket, "", env_.executor,
                   [seek](absl::StatusOr<int> found) mutable { seek.Set(std::move(found)); });
      const absl::StatusOr<int> found = co_await seek;
      next = found.value_or(from.value());  // The read of the partition meets the error again.
    }
    first = std::min(first, next);
  }
  co_return first;
}

Task<bool> DroppedRecords::EraseIn(PartitionId partition) {
  bool all_gone = true;
  std::string cursor;
  for (bool done = false; !done;) {
    if (stopped_) co_return false;
    Completion<absl::StatusOr<StoreEngine::Page>> read;
    engine_.Scan(partition, std::move(cursor), options_.page_bytes, env_.executor,
                 [read](absl::StatusOr<StoreEngine::Page> page) mutable { read.Set(std::move(page)); });
    absl::StatusOr<StoreEngine::Page> page = co_await read;
    if (!page.ok()) co_return false;
    uint64_t bytes = 0;
    std::vector<LeafRecord> dropped;
    for (const auto& [key, stored] : page->items) {
      bytes += key.key.size() + stored.object.size();
      if (!ring_->state().IsDropped(key.bucket, key.partition)) continue;
      dropped.push_back({key.bucket, key.key, RecordHash(engine_.tree_key(), key.bucket, key.key, stored.object)});
    }
    co_await Pay(bytes);
    const bool gone = co_await Erase(partition, std::move(dropped), bytes / std::max<size_t>(page->items.size(), 1));
    all_gone = all_gone && gone;
    cursor = std::move(page->cursor);
    done = page->done;
  }
  co_return all_gone;
}

Task<bool> DroppedRecords::Erase(PartitionId partition, std::vector<LeafRecord> records, uint64_t record_bytes) {
  bool all_gone = true;
  for (size_t begin = 0, step = 0; begin < records.size(); begin += step) {
    KeepUp(record_bytes);
    step = std::max(options_.records_at_once, static_cast<size_t>(erasures_per_second_min_ * kErasureStepSeconds));
    std::vector<Completion<bool>> erasures(std::min(step, records.size() - begin));
    co_await Pay(erasures.size() * kDeletionPriceBytes);
    if (stopped_) co_return false;
    for (size_t i = 0; i < erasures.size(); ++i) {
      LeafRecord& record = records[begin + i];
      replica_.Erase({partition, record.bucket, std::move(record.key)}, record.hash, Sync::kLater,
                     [done = erasures[i]](absl::StatusOr<bool> gone) mutable { done.Set(gone.ok() && *gone); });
    }
    for (Completion<bool>& erasure : erasures) {
      const bool gone = co_await erasure;
      figures_.erased += gone ? 1 : 0;
      all_gone = all_gone && gone;
    }
  }
  co_return all_gone;
}

// One dropped bucket may wait for a quiet time. But a database that is flushed again and again would fill the disk.
void DroppedRecords::KeepUp(uint64_t record_bytes) {
  if (!inflow_.WantsCounts(env_.clock.Now())) return;
  std::map<BucketId, uint64_t> records;
  std::set<BucketId> dropped;
  for (const BucketKeys& keys : engine_.CountKeys(env_.clock.WallNow().time_since_epoch().count())) {
    records[keys.bucket] = keys.records;
    if (keys.records > 0 && ring_->state().IsDropped(keys.bucket)) dropped.insert(ListedBucketOf(keys.bucket));
  }
  inflow_.NoteCounts(std::move(records), env_.clock.Now());
  erasures_per_second_min_ = dropped.size() > 1 ? kPaceOfFlushes * inflow_.per_second() : 0;
  budget_.KeepUpWith(erasures_per_second_min_ * static_cast<double>(kDeletionPriceBytes + record_bytes));
}

Task<void> DroppedRecords::Pay(uint64_t bytes) {
  const Duration wait = budget_.Take(bytes, env_.clock.Now());
  if (wait > Duration{0}) co_await SleepUntil(env_.executor, env_.clock.Now() + wait);
}

}  // namespace henge
