// The reads of the engine: by key and by page.
#include <rocksdb/db.h>
#include <rocksdb/options.h>

#include <algorithm>
#include <utility>

#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/model/ring/bucket.h"
#include "storage/model/entry.h"
#include "storage/records/key_format.h"
#include "storage/records/stored_record.h"
#include "storage/rocksdb/database/page_cache_reads.h"
#include "storage/rocksdb/database/range_reader.h"
#include "storage/rocksdb/database/rocks_status.h"
#include "storage/rocksdb/database/space_reclaimer.h"
#include "storage/rocksdb/page_answers.h"
#include "storage/rocksdb/rocks_engine.h"

namespace henge {
namespace {

// The kinds of work of the read workers (records, ranges, looks at the disk) and of the scan worker (the others).
enum class ReadKind { kRecords, kPage, kSeek, kLeaf, kDiskLook };

// A worker reads its keys one after another. A read of more keys is divided among the workers.
constexpr size_t kKeysPerJob = 2;
// A search reads this much before it answers, so that the other scans don't wait for long.
constexpr size_t kSeekBytesMax = size_t{4} << 20;

// ReadCached returns all its records together, and the loop does nothing else meanwhile.
constexpr size_t kCachedBytesMax = size_t{8} << 20;
constexpr size_t kNeverPutOffBytes = size_t{4} << 10;

size_t RecordBytes(const StoreEngine::ReadResult& result) {
  return result.ok() && result->has_value() ? (*result)->object.size() : 0;
}

struct ReadWork : WorkItem {
  explicit ReadWork(ReadKind kind_in) : kind(kind_in) {}
  const ReadKind kind;
};

void SeekToBucket(const RangeReader& at, BucketId bucket) {
  while (at->Valid() && at->key().size() >= kStorageKeyHeaderBytes) {
    const std::string_view key = at->key().ToStringView();
    if (BucketOfKey(key) == bucket) return;
    if (BucketOfKey(key) == kPromiseBucket) {
      at->Next();
      continue;
    }
    const BucketId next = BucketOfKey(key) < bucket ? bucket : kPromiseBucket;
    at->Seek(LeafKey(LeafOfKey(key)) + StorageKey({PartitionId(0), next, ""}).substr(kLeafKeyBytes));
  }
}

// Moves on to the next record that may have `wanted` behind its segment. In a small store a step beats a seek.
void SeekToWanted(const RangeReader& at, const std::string& wanted) {
  const std::string segment(at->key().data(), kLeafKeyBytes);
  at->Next();
  if (!at->Valid() || !at->key().starts_with(segment)) return;
  const std::string_view rest = at->key().ToStringView().substr(kLeafKeyBytes);
  if (!rest.starts_with(wanted)) at->Seek(rest < wanted ? segment + wanted : SegmentEnd(LeafOfKey(segment)));
}

// In each segment the pages of collections follow all keys, and only a promise and entries may follow them.
void SeekPastPages(const RangeReader& at) {
  while (at->Valid() && at->key().size() >= kStorageKeyHeaderBytes) {
    const std::string_view key = at->key().ToStringView();
    if (IsSlot(BucketOfKey(key), key.substr(kStorageKeyHeaderBytes))) {
      at->Next();
      continue;
    }
    if (!IsPageBucket(BucketOfKey(key))) return;
    at->Seek(LeafKey(LeafOfKey(key)).append(kStorageKeyHeaderBytes - kLeafKeyBytes, '\xff'));
  }
}

}  // namespace

// Some keys of one call of ReadBlocking. The job that ends last answers the call.
struct RocksEngine::ReadJob : ReadWork {
  struct Call {
    explicit Call(const UndeliveredBytes& all) : bytes(all) {}
    UndeliveredBytes::Part bytes;  // of `results`
    std::vector<RecordKey> keys;
    std::vector<ReadResult> results;  // each job writes those of its keys
    std::atomic<size_t> jobs_open{0};
    Executor* loop = nullptr;
    ReadDone done;
  };
  ReadJob() : ReadWork(ReadKind::kRecords) {}
  std::shared_ptr<Call> call;
  size_t begin = 0;
  size_t end = 0;
};

struct RocksEngine::ScanJob : ReadWork {
  ScanJob(PartitionId of, std::string after, size_t bytes, Executor& on, ScanDone then)
      : ReadWork(ReadKind::kPage),
        partition(of),
        cursor(std::move(after)),
        bytes_max(bytes),
        loop(&on),
        done(std::move(then)) {}
  PartitionId partition;
  std::string cursor;
  size_t bytes_max = 0;
  Executor* loop = nullptr;
  ScanDone done;
  bool skips_pages = false;
  BucketId only;
  std::shared_ptr<const rocksdb::Snapshot> snapshot;
  std::vector<RecordKey> keys;
  std::optional<RecordRange> range;
};

struct RocksEngine::SeekJob : ReadWork {
  SeekJob() : ReadWork(ReadKind::kSeek) {}
  PartitionId from;
  BucketId bucket;
  std::string wanted;  // of storage keys, after partition and segment
  Executor* loop = nullptr;
  SeekDone done;
};

struct RocksEngine::LeafJob : ReadWork {
  LeafJob() : ReadWork(ReadKind::kLeaf) {}
  LeafId leaf;
  std::optional<RecordKey> after;
  size_t bytes_max = 0;
  Executor* loop = nullptr;
  LeafDone done;
};

struct RocksEngine::LookJob : ReadWork {
  LookJob() : ReadWork(ReadKind::kDiskLook) {}
};

std::vector<StoreEngine::ReadResult> RocksEngine::ReadCached(std::span<const RecordKey* const> keys) {
  uses_.fetch_add(1, std::memory_order_relaxed);
  std::vector<ReadResult> results;
  results.reserve(keys.size());
  std::string storage_key;
  size_t bytes = 0;
  while (results.size() < keys.size() && bytes < kCachedBytesMax) {
    results.push_back(ReadRecord(*keys[results.size()], Blocking::kNo, &storage_key));
    bytes += RecordBytes(results.back());
  }
  if (results.size() < keys.size()) results.resize(keys.size(), absl::UnavailableError("left to the read workers"));
  return results;
}

// Never with MultiGet. In RocksDB 7.8 it reads from the disk in spite of the tier. And if one key of its batch fails,
// it answers the others with the place of a large value instead of the value.
StoreEngine::ReadResult RocksEngine::ReadRecord(const RecordKey& key, Blocking blocking, std::string* storage_key,
                                                const rocksdb::Snapshot* snapshot) {
  storage_key->clear();
  AppendStorageKey(key, storage_key);
  rocksdb::ReadOptions options;
  options.snapshot = snapshot;
  std::optional<OnlyPageCache> page_cache;
  if (blocking == Blocking::kYes) {
    if (snapshot == nullptr) ++figures_.worker_reads;
  } else if (parts_.page_cache_env != nullptr) {
    page_cache.emplace();
  } else {
    options.read_tier = rocksdb::kBlockCacheTier;
  }
  rocksdb::PinnableSlice value;
  rocksdb::Status status = parts_.db->Get(options, parts_.db->DefaultColumnFamily(), *storage_key, &value);
  // If a table that may hold the key is not open, RocksDB answers "found" with no bytes. No record is empty.
  if (blocking == Blocking::kNo && status.ok() && value.empty()) {
    status = rocksdb::Status::Incomplete("the table is not open");
  }
  if (page_cache.has_value() && page_cache->missed()) return absl::UnavailableError("needs the disk");
  if (status.IsNotFound() || (status.ok() && parts_.generations->Hides(*storage_key, value.ToStringView())))
    return std::nullopt;
  absl::StatusOr<StoredRecord> record =
      status.ok() ? DecodeStoredRecord(*storage_key, value.ToStringView())
                  : ReadStatus(status, status.IsIncomplete() ? "needs the disk" : "can't read a record");
  if (record.ok()) return *std::move(record);
  if (absl::IsDataLoss(record.status())) CountBroken(key, record.status());
  return std::move(record).status();
}

absl::Status RocksEngine::ReadStatus(const rocksdb::Status& status, std::string_view doing) {
  absl::Status mapped = FromRocksRead(status, doing);
  if (absl::IsDataLoss(mapped)) ++figures_.unreadable;
  return mapped;
}

void RocksEngine::CountBroken(const RecordKey& key, const absl::Status& why) {
  ++figures_.quarantined;
  tracer_.Event(Severity::kAlarm, "RecordBroken",
                {{"partition", uint64_t{key.partition.value()}},
                 {"key_hash", Hash64(key.key)},
                 {"why", std::string(why.message())}});
}

void RocksEngine::ReadBlocking(std::vector<RecordKey> keys, Executor& loop, ReadDone done) {
  uses_.fetch_add(1, std::memory_order_relaxed);
  const size_t count = keys.size();
  const size_t jobs = std::clamp<size_t>((count + kKeysPerJob - 1) / kKeysPerJob, 1, read_workers());
  auto call = std::make_shared<ReadJob::Call>(undelivered_);
  call->keys = std::move(keys);
  call->results.resize(count);
  call->jobs_open.store(jobs, std::memory_order_relaxed);
  call->loop = &loop;
  call->done = std::move(done);
  for (size_t i = 0; i < jobs; ++i) {
    auto job = std::make_unique<ReadJob>();
    job->call = call;
    job->begin = count * i / jobs;
    job->end = count * (i + 1) / jobs;
    parts_.read_worker->Submit(std::move(job));
  }
}

void RocksEngine::RunReadJob(ReadJob& job) {
  ReadJob::Call& call = *job.call;
  std::string storage_key;
  size_t next = job.begin;
  // The first key is always tried, so that a small record needn't wait for room.
  for (; next < job.end && (next == job.begin || !undelivered_.full()); ++next) {
    ReadResult result = ReadRecord(call.keys[next], Blocking::kYes, &storage_key);
    const size_t bytes = RecordBytes(result);
    if (bytes > kNeverPutOffBytes && undelivered_.full()) break;
    call.bytes.Add(bytes);
    call.results[next] = std::move(result);
  }
  if (next < job.end) {
    std::fill_n(&call.results[next], job.end - next, absl::AbortedError("too many bytes wait for the loops"));
  }
  // The job gives the call up now, because its bytes count until nobody holds it.
  std::shared_ptr<ReadJob::Call> held = std::move(job.call);
  if (call.jobs_open.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
  call.loop->Post([done = std::move(call.done), held = std::move(held)]() mutable { done(std::move(held->results)); });
}

void RocksEngine::Scan(PartitionId partition, std::string cursor, size_t bytes_max, Executor& loop, ScanDone done) {
  uses_.fetch_add(1, std::memory_order_relaxed);
  parts_.scan_worker->Submit(std::make_unique<ScanJob>(partition, std::move(cursor), bytes_max, loop, std::move(done)));
}

void RocksEngine::ScanForMove(PartitionId partition, std::string cursor, size_t bytes_max, Executor& loop,
                              ScanDone done) {
  uses_.fetch_add(1, std::memory_order_relaxed);
  BatchWorker& worker = parts_.move_worker != nullptr ? *parts_.move_worker : *parts_.scan_worker;
  worker.Submit(std::make_unique<ScanJob>(partition, std::move(cursor), bytes_max, loop, std::move(done)));
}

void RocksEngine::ScanKeys(PartitionId partition, BucketId only, std::string cursor, size_t bytes_max, Executor& loop,
                           ScanDone done) {
  uses_.fetch_add(1, std::memory_order_relaxed);
  auto job = std::make_unique<ScanJob>(partition, std::move(cursor), bytes_max, loop, std::move(done));
  job->skips_pages = true;
  job->only = only;
  parts_.scan_worker->Submit(std::move(job));
}

// A client waits for it as for a get, so it doesn't queue behind the pages of moves and exports.
void RocksEngine::ReadRange(PartitionId partition, const RecordRange& range, size_t bytes_max, Executor& loop,
                            ScanDone done) {
  uses_.fetch_add(1, std::memory_order_relaxed);
  auto job = std::make_unique<ScanJob>(partition, "", bytes_max, loop, std::move(done));
  job->range = range;
  parts_.read_worker->Submit(std::move(job));
}

void RocksEngine::ReadSnapshot(SnapshotRead read, Executor& loop, ScanDone done) {
  uses_.fetch_add(1, std::memory_order_relaxed);
  auto job = std::make_unique<ScanJob>(read.partition, std::move(read.cursor), read.bytes_max, loop, std::move(done));
  job->snapshot = std::static_pointer_cast<const rocksdb::Snapshot>(read.snapshot);
  job->keys = std::move(read.keys);
  parts_.scan_worker->Submit(std::move(job));
}

absl::StatusOr<StoreEngine::Page> RocksEngine::ReadNamed(ScanJob& job) {
  Page page;
  std::string storage_key;
  for (size_t i = 0, bytes = 0; i < job.keys.size() && bytes < job.bytes_max; ++i) {
    ReadResult record = ReadRecord(job.keys[i], Blocking::kYes, &storage_key, job.snapshot.get());
    if (!record.ok()) return record.status();
    bytes += RecordBytes(record);
    page.items.emplace_back(std::move(job.keys[i]), std::move(*record).value_or(StoredRecord()));
  }
  return page;
}

void RocksEngine::Seek(PartitionId from, BucketId bucket, std::string prefix, Executor& loop, SeekDone done) {
  uses_.fetch_add(1, std::memory_order_relaxed);
  auto job = std::make_unique<SeekJob>();
  job->from = from;
  job->bucket = bucket;
  job->wanted = StorageKey({from, bucket, std::move(prefix)}).substr(kLeafKeyBytes);
  job->loop = &loop;
  job->done = std::move(done);
  parts_.scan_worker->Submit(std::move(job));
}

void RocksEngine::ScanLeaf(LeafId leaf, std::optional<RecordKey> after, size_t bytes_max, Executor& loop,
                           LeafDone done) {
  auto job = std::make_unique<LeafJob>();
  job->leaf = leaf;
  job->after = std::move(after);
  job->bytes_max = bytes_max;
  job->loop = &loop;
  job->done = std::move(done);
  parts_.scan_worker->Submit(std::move(job));
}

DiskClass RocksEngine::disk_class() const {
  // Without commits no other worker looks at the disk, and writes would still be refused after space is free again.
  if (parts_.disk->ClaimDue()) parts_.read_worker->Submit(std::make_unique<LookJob>());
  return parts_.disk->Class();
}

void RocksEngine::RunReads(std::vector<std::unique_ptr<WorkItem>> work) {
  PageAnswers pages;
  for (std::unique_ptr<WorkItem>& item : work) {
    const ReadKind kind = static_cast<ReadWork&>(*item).kind;
    if (kind != ReadKind::kPage) pages.Post();
    switch (kind) {
      case ReadKind::kRecords:
        RunReadJob(static_cast<ReadJob&>(*item));
        break;
      case ReadKind::kPage: {
        auto& job = static_cast<ScanJob&>(*item);
        absl::StatusOr<Page> page = job.keys.empty() ? ReadPage(job) : ReadNamed(job);
        pages.Add(job.loop, std::move(job.done), std::move(page));
        break;
      }
      case ReadKind::kSeek: {
        auto& job = static_cast<SeekJob&>(*item);
        job.loop->Post([done = std::move(job.done), found = FindPartition(job)]() mutable { done(std::move(found)); });
        break;
      }
      case ReadKind::kLeaf: {
        auto& job = static_cast<LeafJob&>(*item);
        absl::StatusOr<LeafPage> page = ReadLeafPage(job);
        job.loop->Post([done = std::move(job.done), page = std::move(page)]() mutable { done(std::move(page)); });
        break;
      }
      case ReadKind::kDiskLook:
        parts_.disk->Look();
        parts_.space->Consider();
        break;
    }
  }
  pages.Post();
}

absl::StatusOr<StoreEngine::Page> RocksEngine::ReadPage(const ScanJob& job) {
  if (job.range.has_value()) return ReadRangePage(job.partition, *job.range, job.bytes_max);
  std::string begin = PartitionBegin(job.partition);
  std::string end = PartitionEnd(job.partition);
  if (!job.cursor.empty() && (job.cursor < begin || job.cursor >= end)) {
    return absl::InvalidArgumentError("the cursor is not of this partition: start the scan of it without one");
  }
  const RangeReader at(*parts_.db, end, job.snapshot.get());
  Page page;
  page.cursor = job.cursor;
  // Else the scan would pass all records of a dropped partition that compactions have left.
  page.done = parts_.generations->Of(job.partition) != 0 && tree_key_ != ClusterId{} &&
              leaves_.NewestRoot(job.partition) == 0 && !IsIngesting();
  if (page.done) return page;
  size_t bytes = 0;
  at->Seek(job.cursor.empty() ? begin : job.cursor + '\0');
  // A scan of the cluster can't go on after a page that holds nothing, so that the page goes on behind broken records.
  for (;; at->Next()) {
    if (job.only != BucketId()) SeekToBucket(at, job.only);
    if (job.skips_pages) SeekPastPages(at);
    if (!at->Valid() || (bytes >= job.bytes_max && !page.items.empty())) break;
    std::string_view storage_key = at->key().ToStringView();
    if (parts_.generations->Hides(storage_key, at->value().ToStringView())) continue;
    bytes += storage_key.size() + at->value().size();
    page.cursor = storage_key;
    absl::StatusOr<RecordKey> key = ParseStorageKey(storage_key);
    absl::StatusOr<StoredRecord> record = DecodeStoredRecord(storage_key, at->value().ToStringView());
    if (key.ok() && record.ok()) {
      page.items.emplace_back(*std::move(key), *std::move(record));
    } else {
      RecordKey broken = key.ok() ? *key : RecordKey{job.partition, BucketId(), std::string(storage_key)};
      CountBroken(broken, key.ok() ? record.status() : key.status());
    }
  }
  if (!at->status().ok()) return ReadStatus(at->status(), "can't scan a partition");
  page.done = !at->Valid();
  return page;
}

absl::StatusOr<int> RocksEngine::FindPartition(const SeekJob& job) {
  const BucketPlaces places = LearnPlaces(job.bucket, kSeekBytesMax);
  const RangeReader at(*parts_.db, PartitionEnd(PartitionId(kPartitionCount - 1)));
  at->Seek(PartitionBegin(job.from));
  for (size_t bytes = 0; at->Valid();) {
    const std::string_view storage_key = at->key().ToStringView();
    if (storage_key.size() < kStorageKeyHeaderBytes) return job.from.value();  // broken: the scan reports it
    const int partition = LeafOfKey(storage_key).partition.value();
    if (const int next = places.Next(partition); next > partition) {
      if (next == kPartitionCount) return next;
      at->Seek(PartitionBegin(PartitionId(static_cast<uint16_t>(next))));
      continue;
    }
    bytes += storage_key.size() + at->value().size();
    if (storage_key.substr(kLeafKeyBytes).starts_with(job.wanted) || bytes >= kSeekBytesMax) return partition;
    SeekToWanted(at, job.wanted);
  }
  if (!at->status().ok()) return ReadStatus(at->status(), "can't look for the next record");
  return kPartitionCount;
}

absl::StatusOr<StoreEngine::LeafPage> RocksEngine::ReadLeafPage(const LeafJob& job) {
  if (tree_key_ == ClusterId{}) return absl::FailedPreconditionError("this store has no Merkle trees yet");
  const RangeReader at(*parts_.db, SegmentEnd(job.leaf));
  LeafPage page;
  size_t bytes = 0;
  at->Seek(job.after.has_value() ? StorageKey(*job.after) + '\0' : SegmentBegin(job.leaf));
  for (; at->Valid() && bytes < job.bytes_max; at->Next()) {
    if (parts_.generations->Hides(at->key().ToStringView(), at->value().ToStringView())) continue;
    bytes += at->key().size() + sizeof(uint64_t);
    std::optional<LeafRecord> record = HashStored(at->key().ToStringView(), at->value().ToStringView());
    if (record.has_value()) page.records.push_back(*std::move(record));
  }
  if (!at->status().ok()) return ReadStatus(at->status(), "can't scan a leaf");
  page.done = !at->Valid();
  return page;
}

std::optional<RocksEngine::KeyedRecord> RocksEngine::ParseStored(std::string_view storage_key, std::string_view value) {
  if (parts_.generations->Hides(storage_key, value)) return std::nullopt;
  absl::StatusOr<RecordKey> key = ParseStorageKey(storage_key);
  if (!key.ok()) {
    CountBroken(RecordKey{PartitionId(0), BucketId(0), std::string(storage_key)}, key.status());
    return std::nullopt;
  }
  absl::StatusOr<StoredRecord> record = DecodeStoredRecord(storage_key, value);
  if (!record.ok()) {
    CountBroken(*key, record.status());
    return std::nullopt;
  }
  return KeyedRecord{*std::move(key), *std::move(record)};
}

std::optional<LeafRecord> RocksEngine::HashStored(std::string_view storage_key, std::string_view value) {
  std::optional<KeyedRecord> stored = ParseStored(storage_key, value);
  if (!stored.has_value()) return std::nullopt;
  RecordKey& key = stored->key;
  const uint64_t hash = RecordHash(tree_key_, key.bucket, key.key, stored->record.object);
  return LeafRecord{key.bucket, std::move(key.key), hash};
}

}  // namespace henge
