// The reads of the engine: by key, by page, and of metadata.
#include <rocksdb/db.h>
#include <rocksdb/options.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/base/text.h"
#include "storage/key_format.h"
#include "storage/range_reader.h"
#include "storage/rocks_engine.h"
#include "storage/rocks_status.h"
#include "storage/stored_record.h"

namespace henge {
namespace {

// The kinds of work of the read workers (records, looks at the disk) and of the scan worker (the others).
enum class ReadKind { kRecords, kPage, kSeek, kLeaf, kDiskLook };

// A worker reads its keys one after another. A read of more keys is divided among the workers.
constexpr size_t kKeysPerJob = 2;
// A search reads this much before it answers, so that the other scans don't wait for long.
constexpr size_t kSeekBytesMax = size_t{4} << 20;
// So many pages are answered together, but the first ones must not wait for long.
constexpr size_t kPagesTogetherMax = 16;
constexpr size_t kPagesTogetherBytesMax = size_t{256} << 10;

struct ReadWork : WorkItem {
  explicit ReadWork(ReadKind kind_in) : kind(kind_in) {}
  const ReadKind kind;
};

// The pages on their way to the loops. A scan asks for many small ones at once. Each post may wake a loop, which then
// sends that answer as a message of its own.
class PageAnswers {
 public:
  void Add(Executor* loop, StoreEngine::ScanDone done, absl::StatusOr<StoreEngine::Page> page) {
    if (page.ok()) {
      for (const auto& item : page->items) bytes_ += item.second.object.size();
    }
    OfLoop* mine = nullptr;
    for (OfLoop& one : loops_) {
      if (one.loop == loop) mine = &one;
    }
    if (mine == nullptr) mine = &loops_.emplace_back(OfLoop{loop, {}});
    mine->answers.push_back({std::move(done), std::move(page)});
    if (++pages_ >= kPagesTogetherMax || bytes_ >= kPagesTogetherBytesMax) Post();
  }

  void Post() {
    for (OfLoop& one : loops_) {
      one.loop->Post([answers = std::move(one.answers)]() mutable {
        for (Answer& answer : answers) answer.done(std::move(answer.page));
      });
    }
    loops_.clear();
    pages_ = 0;
    bytes_ = 0;
  }

 private:
  struct Answer {
    StoreEngine::ScanDone done;
    absl::StatusOr<StoreEngine::Page> page;
  };
  struct OfLoop {
    Executor* loop;
    std::vector<Answer> answers;
  };

  std::vector<OfLoop> loops_;  // in the order in which they asked
  size_t pages_ = 0;
  size_t bytes_ = 0;
};

}  // namespace

// Some keys of one call of ReadBlocking. The job that ends last answers the call.
struct RocksEngine::ReadJob : ReadWork {
  struct Call {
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
  ScanJob() : ReadWork(ReadKind::kPage) {}
  PartitionId partition;
  std::string cursor;
  size_t bytes_max = 0;
  Executor* loop = nullptr;
  ScanDone done;
};

struct RocksEngine::SeekJob : ReadWork {
  SeekJob() : ReadWork(ReadKind::kSeek) {}
  PartitionId from;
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
  return ReadRecords(keys, Blocking::kNo);
}

std::vector<StoreEngine::ReadResult> RocksEngine::ReadRecords(std::span<const RecordKey* const> keys,
                                                              Blocking blocking) {
  // All keys in one buffer: one allocation for the batch.
  std::string key_bytes;
  std::vector<size_t> ends;
  ends.reserve(keys.size());
  size_t total = 0;
  for (const RecordKey* key : keys) total += kStorageKeyHeaderBytes + key->key.size();
  key_bytes.reserve(total);
  for (const RecordKey* key : keys) {
    AppendStorageKey(*key, &key_bytes);
    ends.push_back(key_bytes.size());
  }
  std::vector<rocksdb::Slice> slices;
  slices.reserve(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) {
    size_t begin = i == 0 ? 0 : ends[i - 1];
    slices.emplace_back(key_bytes.data() + begin, ends[i] - begin);
  }

  std::vector<rocksdb::PinnableSlice> values(keys.size());
  std::vector<rocksdb::Status> statuses(keys.size());
  rocksdb::ReadOptions options;
  rocksdb::ColumnFamilyHandle* records = parts_.db->DefaultColumnFamily();
  if (blocking == Blocking::kYes) {
    parts_.db->MultiGet(options, records, keys.size(), slices.data(), values.data(), statuses.data());
  } else {
    // One by one: RocksDB 7.8's MultiGet reads data blocks from the disk in spite of the tier.
    options.read_tier = rocksdb::kBlockCacheTier;
    for (size_t i = 0; i < keys.size(); ++i) {
      statuses[i] = parts_.db->Get(options, records, slices[i], &values[i]);
      // If a table that may hold the key is not open, RocksDB answers "found" with no bytes. No record is empty.
      if (statuses[i].ok() && values[i].empty()) statuses[i] = rocksdb::Status::Incomplete("the table is not open");
    }
  }

  std::vector<ReadResult> results;
  results.reserve(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) {
    if (statuses[i].IsNotFound()) {
      results.emplace_back(std::nullopt);
      continue;
    }
    ReadResult result = std::nullopt;
    if (statuses[i].ok()) {
      absl::StatusOr<StoredRecord> record = DecodeStoredRecord(slices[i].ToStringView(), values[i].ToStringView());
      result = record.ok() ? ReadResult(*std::move(record)) : ReadResult(std::move(record).status());
    } else {
      result = FromRocksRead(statuses[i], statuses[i].IsIncomplete() ? "needs the disk" : "can't read a record");
    }
    if (absl::IsDataLoss(result.status())) CountBroken(*keys[i], result.status());
    results.push_back(std::move(result));
  }
  return results;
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
  auto call = std::make_shared<ReadJob::Call>();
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
  std::vector<const RecordKey*> keys;
  keys.reserve(job.end - job.begin);
  for (size_t i = job.begin; i < job.end; ++i) keys.push_back(&call.keys[i]);
  std::vector<ReadResult> results = ReadRecords(keys, Blocking::kYes);
  std::ranges::move(results, call.results.begin() + static_cast<ptrdiff_t>(job.begin));
  if (call.jobs_open.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
  call.loop->Post([done = std::move(call.done), all = std::move(call.results)]() mutable { done(std::move(all)); });
}

void RocksEngine::Scan(PartitionId partition, std::string cursor, size_t bytes_max, Executor& loop, ScanDone done) {
  uses_.fetch_add(1, std::memory_order_relaxed);
  auto job = std::make_unique<ScanJob>();
  job->partition = partition;
  job->cursor = std::move(cursor);
  job->bytes_max = bytes_max;
  job->loop = &loop;
  job->done = std::move(done);
  parts_.scan_worker->Submit(std::move(job));
}

void RocksEngine::Seek(PartitionId from, BucketId bucket, std::string prefix, Executor& loop, SeekDone done) {
  uses_.fetch_add(1, std::memory_order_relaxed);
  auto job = std::make_unique<SeekJob>();
  job->from = from;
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
        absl::StatusOr<Page> page = ReadPage(job);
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
        break;
    }
  }
  pages.Post();
}

absl::StatusOr<StoreEngine::Page> RocksEngine::ReadPage(const ScanJob& job) {
  std::string begin = PartitionBegin(job.partition);
  std::string end = PartitionEnd(job.partition);
  if (!job.cursor.empty() && (job.cursor < begin || job.cursor >= end)) {
    return absl::InvalidArgumentError("the cursor is not of this partition: start the scan of it without one");
  }
  const RangeReader at(*parts_.db, end);
  Page page;
  page.cursor = job.cursor;
  size_t bytes = 0;
  at->Seek(job.cursor.empty() ? begin : job.cursor + '\0');
  // A scan of the cluster can't go on after a page that holds nothing, so that the page goes on behind broken records.
  for (; at->Valid() && (bytes < job.bytes_max || page.items.empty()); at->Next()) {
    std::string_view storage_key = at->key().ToStringView();
    bytes += storage_key.size() + at->value().size();
    page.cursor = std::string(storage_key);
    absl::StatusOr<RecordKey> key = ParseStorageKey(storage_key);
    absl::StatusOr<StoredRecord> record = DecodeStoredRecord(storage_key, at->value().ToStringView());
    if (key.ok() && record.ok()) {
      page.items.emplace_back(*std::move(key), *std::move(record));
    } else {
      RecordKey broken = key.ok() ? *key : RecordKey{job.partition, BucketId(), std::string(storage_key)};
      CountBroken(broken, key.ok() ? record.status() : key.status());
    }
  }
  if (!at->status().ok()) return FromRocksRead(at->status(), "can't scan a partition");
  page.done = !at->Valid();
  return page;
}

absl::StatusOr<int> RocksEngine::FindPartition(const SeekJob& job) {
  const RangeReader at(*parts_.db, PartitionEnd(PartitionId(kPartitionCount - 1)));
  size_t bytes = 0;
  for (at->Seek(PartitionBegin(job.from)); at->Valid(); at->Next()) {
    const std::string_view storage_key = at->key().ToStringView();
    if (storage_key.size() < kStorageKeyHeaderBytes) return job.from.value();  // broken: the scan reports it
    const bool found = storage_key.substr(kLeafKeyBytes, job.wanted.size()) == job.wanted;
    bytes += storage_key.size() + at->value().size();
    if (found || bytes >= kSeekBytesMax) return LeafOfKey(storage_key).partition.value();
  }
  if (!at->status().ok()) return FromRocksRead(at->status(), "can't look for the next record");
  return kPartitionCount;
}

absl::StatusOr<StoreEngine::LeafPage> RocksEngine::ReadLeafPage(const LeafJob& job) {
  if (tree_key_ == ClusterId{}) return absl::FailedPreconditionError("this store has no Merkle trees yet");
  const RangeReader at(*parts_.db, SegmentEnd(job.leaf));
  LeafPage page;
  size_t bytes = 0;
  at->Seek(job.after.has_value() ? StorageKey(*job.after) + '\0' : SegmentBegin(job.leaf));
  for (; at->Valid() && bytes < job.bytes_max; at->Next()) {
    bytes += at->key().size() + sizeof(uint64_t);
    std::optional<LeafRecord> record = HashStored(at->key().ToStringView(), at->value().ToStringView());
    if (record.has_value()) page.records.push_back(*std::move(record));
  }
  if (!at->status().ok()) return FromRocksRead(at->status(), "can't scan a leaf");
  page.done = !at->Valid();
  return page;
}

std::optional<RocksEngine::KeyedRecord> RocksEngine::ParseStored(std::string_view storage_key, std::string_view value) {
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

absl::StatusOr<std::optional<std::string>> RocksEngine::ReadMeta(std::string_view name) {
  std::string key = MetaKey(name);
  std::string value;
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  rocksdb::Status status = parts_.db->Get(options, key, &value);
  if (status.IsNotFound()) return std::nullopt;
  if (!status.ok()) {
    const absl::Status why =
        FromRocksRead(status, absl::StrCat("can't read the store's metadata \"", AbslText(name), "\""));
    if (!absl::IsDataLoss(why)) return why;
    return absl::DataLossError(absl::StrCat(why.message(), ": ", kRebuildAdvice));
  }
  absl::StatusOr<StoredRecord> record = DecodeStoredRecord(key, value);
  if (!record.ok()) {
    return absl::DataLossError(
        absl::StrCat("the store's metadata \"", AbslText(name), "\" is damaged: ", kRebuildAdvice));
  }
  return std::move(record->object);
}

}  // namespace henge
