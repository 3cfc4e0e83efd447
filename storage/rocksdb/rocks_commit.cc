// The commit worker of the engine: all jobs that have gathered become one WriteBatch, one log record and at most
// one sync.
#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <rocksdb/version.h>
#if ROCKSDB_MAJOR >= 8
#include <rocksdb/advanced_cache.h>
#endif

#include <algorithm>
#include <set>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "core/base/byte_codec.h"
#include "core/base/status_macros.h"
#include "storage/records/commit_job.h"
#include "storage/records/key_format.h"
#include "storage/records/stored_record.h"
#include "storage/rocksdb/batch_parts.h"
#include "storage/rocksdb/database/rocks_status.h"
#include "storage/rocksdb/database/space_reclaimer.h"
#include "storage/rocksdb/rocks_engine.h"

namespace henge {
namespace {

// The limit of one group. It bounds the memory of one write, and the first jobs needn't wait for the last.
constexpr size_t kGroupBytesMax = size_t{8} << 20;
// The overhead of a record in a WriteBatch of RocksDB: its type and two lengths.
constexpr size_t kBatchRecordOverheadBytes = 16;
constexpr size_t kBatchHeaderBytes = 12;
// An idle store flushes its memtable only if it holds at least this much.
constexpr size_t kRestBytesMin = size_t{1} << 20;

// The records of a group in storage order, and what they add to the Merkle leaves. Of each key only the last record
// stays, because the group becomes durable as a whole or not at all. Sorted keys make the memtable's inserts faster.
// The deltas of replaced records count too: each delta leads from one record of the key to the next.
class SortedRecords {
 public:
  using Row = CommitJob::Row;
  struct Delta {
    LeafId leaf;
    uint64_t delta;
    bool from_scan;
  };

  explicit SortedRecords(std::span<CommitJob* const> jobs) {
    Merge(jobs);
    for (const Row* row : records_) {
      const LeafId leaf = LeafOfKey(row->storage_key);
      if (deltas_.empty() || deltas_.back().leaf != leaf) deltas_.push_back({leaf, 0, false});
      deltas_.back().delta ^= row->item->leaf_delta;
      deltas_.back().from_scan |= row->item->leaf_from_scan;
    }
    records_.erase(std::ranges::unique(records_, {}, &Row::storage_key).begin(), records_.end());
  }

  const std::vector<const Row*>& records() const { return records_; }
  // One for each leaf, in order.
  const std::vector<Delta>& deltas() const { return deltas_; }

 private:
  // Appends the rows of at least one job. Later jobs go first, so that the last record of a key is the one that stays.
  void Merge(std::span<CommitJob* const> jobs) {
    if (jobs.size() == 1) {
      records_.insert(records_.end(), jobs[0]->sorted_rows.begin(), jobs[0]->sorted_rows.end());
      return;
    }
    const auto begin = std::ssize(records_);
    Merge(jobs.subspan(jobs.size() / 2));
    const auto middle = std::ssize(records_);
    Merge(jobs.first(jobs.size() / 2));
    std::ranges::inplace_merge(records_.begin() + begin, records_.begin() + middle, records_.end(), {},
                               &Row::storage_key);
  }

  std::vector<const Row*> records_;
  std::vector<Delta> deltas_;
};

// The answers of one group to one loop, in the order of that loop's calls. One post delivers them all.
struct LoopAnswers {
  struct One {
    StoreEngine::CommitDone done;
    std::vector<CommitItem> items;
  };
  Executor* loop;
  std::vector<One> ones;
};

Sync SyncOf(std::span<CommitJob* const> jobs) {
  for (const CommitJob* job : jobs) {
    if (!job->meta_name.empty() || job->notes_sync == Sync::kNow) return Sync::kNow;
    for (const CommitItem& item : job->items) {
      if (item.sync == Sync::kNow) return Sync::kNow;
    }
  }
  return Sync::kLater;
}

void Answer(std::span<CommitJob* const> jobs, const absl::Status& status) {
  absl::InlinedVector<LoopAnswers, 4> answers;
  for (CommitJob* job : jobs) {
    LoopAnswers* mine = nullptr;
    for (LoopAnswers& candidate : answers) {
      if (candidate.loop == job->loop) mine = &candidate;
    }
    if (mine == nullptr) mine = &answers.emplace_back(LoopAnswers{job->loop, {}});
    mine->ones.push_back({std::move(job->done), std::move(job->items)});
  }
  for (LoopAnswers& answer : answers) {
    answer.loop->Post([ones = std::move(answer.ones), status]() mutable {
      for (LoopAnswers::One& one : ones) one.done(status, std::move(one.items));
    });
  }
}

// Puts everything that a group writes into one batch, so that no crash separates a record from its leaf (H54).
template <class Changes>
rocksdb::Status FillBatch(const SortedRecords& records, std::span<CommitJob* const> jobs, const Changes& leaves,
                          Generations& generations, rocksdb::ColumnFamilyHandle* family, rocksdb::WriteBatch* batch) {
  for (const CommitJob::Row* row : records.records()) {
    const StoredRecord& stored = row->item->record;
    const std::string_view storage_key = row->storage_key;
    // A drop may have come first, and would hide a record that names the generation before it.
    const uint32_t generation = generations.OfNewRecord(row->item->key.partition);
    const RecordHeader header =
        generation == row->generation ? row->header : RecordHeader(storage_key, stored, generation);
    const rocksdb::Slice key[] = {{storage_key.data(), storage_key.size()}};
    const rocksdb::Slice value[] = {{header.bytes().data(), header.bytes().size()}, stored.object};
    rocksdb::Status status = row->item->erase ? batch->Delete(key[0])
                                              : batch->Put(rocksdb::SliceParts(key, 1), rocksdb::SliceParts(value, 2));
    if (!status.ok()) return status;
  }
  for (const auto& change : leaves) {
    if (rocksdb::Status status = PutLeaf(change.leaf, change.hash, family, batch); !status.ok()) return status;
  }
  for (const CommitJob* job : jobs) {
    if (rocksdb::Status status = PutNotes(job->notes, batch); !status.ok()) return status;
    if (!job->items.empty() && job->items.front().notes != nullptr) {
      if (rocksdb::Status status = PutNotes(*job->items.front().notes, batch); !status.ok()) return status;
    }
    if (job->meta_name.empty()) continue;
    if (rocksdb::Status status = PutMeta(job->meta_name, job->meta_value, batch); !status.ok()) return status;
  }
  return rocksdb::Status::OK();
}

}  // namespace

CommitJob::CommitJob(std::vector<CommitItem> items_in, Executor* loop_in, StoreEngine::CommitDone done_in)
    : items(std::move(items_in)), loop(loop_in), done(std::move(done_in)) {
  waiting = static_cast<uint32_t>(items.size());
  urgent = !items.empty() && items.front().urgent;
  for (const CommitItem& item : items) {
    bytes += kBatchRecordOverheadBytes + kStorageKeyHeaderBytes + item.key.key.size() + RecordHeader::kBytesMax +
             item.record.object.size();
  }
  if (!items.empty() && items.front().notes != nullptr) bytes += BytesOfNotes(*items.front().notes);
}

void CommitJob::MakeRows(const Generations& generations) {
  for (const CommitItem& item : items) AppendStorageKey(item.key, &storage_keys);
  rows.reserve(items.size());
  sorted_rows.reserve(items.size());
  std::string_view rest = storage_keys;
  for (const CommitItem& item : items) {
    const std::string_view key = rest.substr(0, kStorageKeyHeaderBytes + item.key.key.size());
    rest.remove_prefix(key.size());
    const uint32_t generation = generations.Of(item.key.partition);
    rows.push_back({key, &item, generation, RecordHeader(key, item.record, generation)});
    sorted_rows.push_back(&rows.back());
  }
  std::ranges::sort(sorted_rows, [](const Row* a, const Row* b) {
    const int order = a->storage_key.compare(b->storage_key);
    return order != 0 ? order < 0 : a > b;
  });
}

void RocksEngine::Commit(std::vector<CommitItem> items, Executor& loop, CommitDone done) {
  uses_.fetch_add(1, std::memory_order_relaxed);
  for (const CommitItem& item : items) leaves_.Announce(item.key.partition, item.leaf_delta);
  auto job = std::make_unique<CommitJob>(std::move(items), &loop, std::move(done));
  job->MakeRows(*parts_.generations);
  parts_.commit_worker->Submit(std::move(job));
}

void RocksEngine::RestIfIdle() {
  const uint64_t uses = uses_.load(std::memory_order_relaxed);
  if (uses_at_rest_.exchange(uses, std::memory_order_relaxed) != uses) {
    resting_.store(false, std::memory_order_relaxed);
    return;
  }
  if (resting_.exchange(true, std::memory_order_relaxed)) return;
  auto job = std::make_unique<CommitJob>(std::vector<CommitItem>(), nullptr, nullptr);
  job->rest = true;
  parts_.commit_worker->Submit(std::move(job));
}

void RocksEngine::Rest() {
  parts_.cache->EraseUnRefEntries();
  if (bytes_since_rest_ < kRestBytesMin || !parts_.sticky->ok()) return;
  // A flush that finds no room would end the store, which can still be read.
  parts_.disk->Look();
  if (parts_.disk->Class() > DiskClass::kNoCopies) return;
  bytes_since_rest_ = 0;
  if (absl::Status status = BeginFlush(parts_); !status.ok()) {
    tracer_.Event(Severity::kError, "RestFailed", {{"status", status.ToString()}});
  }
}

void RocksEngine::CommitMeta(std::string name, std::string value, Executor& loop, MetaDone done) {
  auto job = std::make_unique<CommitJob>(
      std::vector<CommitItem>(), &loop,
      [done = std::move(done)](absl::Status status, std::vector<CommitItem>) mutable { done(std::move(status)); });
  job->bytes =
      kBatchRecordOverheadBytes + kStorageKeyHeaderBytes + name.size() + RecordHeader::kBytesMax + value.size();
  job->meta_name = std::move(name);
  job->meta_value = std::move(value);
  parts_.commit_worker->Submit(std::move(job));
}

void RocksEngine::CommitLevel(ReleaseLevel level, Executor& loop, MetaDone done) {
  auto job = std::make_unique<CommitJob>(
      std::vector<CommitItem>(), &loop,
      [done = std::move(done)](absl::Status status, std::vector<CommitItem>) mutable { done(std::move(status)); });
  job->level = level;
  parts_.commit_worker->Submit(std::move(job));
}

absl::Status RocksEngine::WriteLevel(ReleaseLevel level) {
  if (!parts_.sticky->ok()) return parts_.sticky->Get();
  if (absl::Status raised = parts_.dir->RaiseLevel(level); !raised.ok()) parts_.sticky->Fail(std::move(raised));
  return parts_.sticky->Get();
}

void RocksEngine::RewriteLeaf(LeafId leaf, Executor& loop, RewriteDone done) {
  auto job = std::make_unique<CommitJob>(std::vector<CommitItem>(), &loop, nullptr);
  job->rewrite = leaf;
  job->rewritten = std::move(done);
  parts_.commit_worker->Submit(std::move(job));
}

void RocksEngine::DropLeaf(LeafId leaf, uint64_t hash, Executor& loop, DropDone done) {
  auto job = std::make_unique<CommitJob>(std::vector<CommitItem>(), &loop, nullptr);
  job->drop = leaf;
  job->drop_hash = hash;
  job->dropped = std::move(done);
  parts_.commit_worker->Submit(std::move(job));
}

void RocksEngine::RunCommits(std::vector<std::unique_ptr<WorkItem>> work) {
  std::vector<CommitJob*> group;
  group.reserve(work.size());
  std::vector<CommitJob*> drops;
  size_t bytes = 0;
  auto finish_group = [&] {
    if (group.empty()) return;
    Answer(group, WriteJobs(group, bytes));
    group.clear();
    bytes = 0;
  };
  for (std::unique_ptr<WorkItem>& item : work) {
    auto* job = static_cast<CommitJob*>(item.get());
    if (job->rest) {
      Rest();
      continue;
    }
    // Nobody writes their partitions meanwhile, so they may wait for each other.
    if (job->whole.has_value()) {
      drops.push_back(job);
      continue;
    }
    if (job->step) {
      finish_group();
      job->step();
      continue;
    }
    if (job->rewrite.has_value()) {
      finish_group();
      job->loop->Post(
          [done = std::move(job->rewritten), result = Rewrite(*job->rewrite)]() mutable { done(std::move(result)); });
      continue;
    }
    if (job->level.has_value()) {
      finish_group();
      CommitJob* const only[] = {job};
      Answer(only, WriteLevel(*job->level));
      continue;
    }
    if (job->drop.has_value()) {
      finish_group();
      job->loop->Post([done = std::move(job->dropped), result = Drop(*job->drop, job->drop_hash)]() mutable {
        done(std::move(result));
      });
      continue;
    }
    if (bytes + job->bytes > kGroupBytesMax) finish_group();
    group.push_back(job);
    bytes += job->bytes;
  }
  finish_group();
  if (!drops.empty()) DropPartitions(drops);
  if (!parts_.disk->ClaimDue()) return;
  parts_.disk->Look();
  parts_.space->Consider();
}

absl::Status RocksEngine::WriteJobs(std::span<CommitJob* const> jobs, size_t bytes) {
  if (!parts_.sticky->ok()) return parts_.sticky->Get();
  SortedRecords records(jobs);
  std::vector<LeafChange> leaves;
  if (tree_key_ != ClusterId{}) {
    leaves.reserve(records.deltas().size());
    for (const auto& [leaf, delta, from_scan] : records.deltas()) {
      const absl::StatusOr<uint64_t> before = from_scan ? HashOfLeaf(leaf) : leaves_.Leaf(leaf);
      // A leaf with an unreadable block can't be scanned and keeps its hash. The hash is most likely right: the new
      // records are copies from other owners, equal to the lost ones.
      if (before.ok() && (*before ^ delta) != leaves_.Leaf(leaf)) leaves.push_back({leaf, *before ^ delta});
    }
    bytes += leaves.size() * (kBatchRecordOverheadBytes + kLeafKeyBytes + sizeof(uint64_t));
  }
  std::set<BucketId> recounted;
  TabletCounts::Counts of_tablets;
  uint64_t replaced_bytes = 0;
  std::vector<const RecordKey*> written;
  written.reserve(records.records().size());
  for (const CommitJob* job : jobs) {
    for (const CommitItem& item : job->items) {
      replaced_bytes += item.replaced_bytes;
      if (!item.erase) written.push_back(&item.key);
      const size_t added_bytes = item.erase ? 0 : item.key.key.size() + item.record.object.size();
      tablet_counts_.Apply(item.key, {item.keys, added_bytes, item.replaced_bytes}, item.record.written_at_ms,
                           &of_tablets);
      sizes_.Add(item.key.partition, static_cast<int64_t>(added_bytes) - static_cast<int64_t>(item.replaced_bytes));
      if (item.keys.before == item.keys.after) continue;
      counts_.Apply(item.key.bucket, item.keys, item.record.written_at_ms);
      recounted.insert(item.key.bucket);
    }
  }
  rocksdb::WriteBatch batch(bytes + kBatchHeaderBytes);
  rocksdb::Status filled = FillBatch(records, jobs, leaves, *parts_.generations, leaves_family(), &batch);
  for (const BucketId bucket : recounted) {
    if (filled.ok()) filled = PutMeta(KeyCountsName(bucket), counts_.Encode(bucket), &batch);
  }
  if (filled.ok()) filled = PutTabletCounts(of_tablets, &batch);
  if (filled.ok() && sizes_.HasChangedMuch()) filled = PutSizes(&batch);
  for (const auto& [name, note] : NotePlaces(written)) {
    if (filled.ok()) filled = PutMeta(name, note, &batch);
  }
  HENGE_RETURN_IF_ERROR(WriteGroup(parts_, filled, &batch, bytes, SyncOf(jobs)));
  for (const LeafChange& change : leaves) leaves_.SetAnnounced(change.leaf, change.hash);
  if (!recounted.empty()) shown_counts_.store(std::make_shared<const KeyCounts>(counts_));
  tablet_counts_.Publish(std::move(of_tablets));
  ++figures_.commits;
  figures_.records += records.records().size();
  bytes_since_rest_ += bytes;
  parts_.space->NoteWrite(batch.GetDataSize(), replaced_bytes);
  return absl::OkStatus();
}

absl::Status RocksEngine::WriteMeta(std::string_view name, std::string_view value) {
  if (!parts_.sticky->ok()) return parts_.sticky->Get();
  rocksdb::WriteBatch batch;
  rocksdb::Status status = PutMeta(name, value, &batch);
  if (!status.ok()) return FromRocks(status, "can't build a batch");
  return WriteSynced(parts_, &batch);
}

}  // namespace henge
