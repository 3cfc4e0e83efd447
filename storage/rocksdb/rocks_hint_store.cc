// Opening, reading and closing; the commits are in rocks_hint_commit.cc.
#include "storage/rocksdb/rocks_hint_store.h"

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/options.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "storage/hints/hint_format.h"
#include "storage/rocksdb/damaged_hints.h"
#include "storage/rocksdb/database/range_reader.h"
#include "storage/rocksdb/database/rocks_status.h"
#include "storage/rocksdb/database/space_reclaimer.h"

namespace henge {
namespace {

constexpr size_t kCacheBytesMax = size_t{8} << 20;
constexpr size_t kWriteBufferBytesMax = size_t{8} << 20;
constexpr int kWriteBuffers = 2;
constexpr size_t kAsideBatchBytesMax = size_t{4} << 20;

// Returns the next partition of the shard from which `at` can go on behind a damaged one, or one that is past all.
int PartitionBehind(const HintStore::PageQuery& query, int damaged, RangeReader& at) {
  return FindReadable(damaged, query.shards, [&query, &at](int partition) {
    if (partition >= kPartitionCount) return true;
    at.Renew();
    at->Seek(HintRangeBegin(query.target, static_cast<uint32_t>(partition)));
    return at->Valid() || at->status().ok();
  });
}

absl::Status CantRead(const RocksBase& base, const rocksdb::Status& why) {
  return FromRocksRead(why, absl::StrCat("the hints in ", base.dir->path(), " can't be read"));
}

absl::StatusOr<std::unique_ptr<HintStore>> OpenOnce(const StoreOptions& options, WorkerFactory& workers, Tracer& tracer,
                                                    std::function<void(absl::Status)> on_fatal) {
  HENGE_ASSIGN_OR_RETURN(RocksBase base,
                         OpenRocksBase(options, RocksFamilies::kDefaultOnly, tracer, std::move(on_fatal)));
  HENGE_RETURN_IF_ERROR(SaveHints(options, base, tracer));
  std::shared_ptr<StickyStatus> sticky = base.sticky;
  auto store = std::make_unique<RocksHintStore>(std::move(base), tracer);
  HENGE_RETURN_IF_ERROR(store->Start(workers));
  HENGE_RETURN_IF_ERROR(sticky->Get());  // without a report: the caller may begin a new store
  sticky->Arm();
  HENGE_RETURN_IF_ERROR(sticky->Get());
  return store;
}

}  // namespace

// Reads keys if `read` is set, a page if `page` is set, and otherwise looks at the disk.
struct RocksHintStore::ReadWork : WorkItem {
  std::vector<HintKey> keys;
  ReadDone read;
  PageQuery query;
  PageDone page;
  Executor* loop = nullptr;
};

StoreOptions HintStoreOptions(const StoreOptions& data) {
  StoreOptions options = data;
  options.compaction_threads = 1;
  options.data_dir = absl::StrCat(data.data_dir, "/hints");
  options.block_cache_bytes = std::min(data.block_cache_bytes, kCacheBytesMax);
  options.write_buffer_bytes = std::min(data.write_buffer_bytes, kWriteBufferBytesMax);
  options.write_buffers_max = kWriteBuffers;
  options.open_files_max = data.hint_open_files_max;
  // The mark of the data's store speaks for both; this one keeps the first level.
  options.levels.oldest = kLevelFirst;
  // Halfway between the limit for puts and the limit for deletes.
  options.free_bytes_for_writes = (data.free_bytes_for_writes + data.free_bytes_for_control) / 2;
  return options;
}

absl::StatusOr<std::unique_ptr<HintStore>> OpenHintStore(StoreOptions options, WorkerFactory& workers, Tracer& tracer,
                                                         std::function<void(absl::Status)> on_fatal) {
  absl::StatusOr<std::unique_ptr<HintStore>> opened = OpenOnce(options, workers, tracer, on_fatal);
  if (!absl::IsDataLoss(opened.status())) return opened;
  HENGE_RETURN_IF_ERROR(SetHintsAside(options, opened.status(), tracer));
  return OpenOnce(options, workers, tracer, std::move(on_fatal));
}

RocksHintStore::RocksHintStore(RocksBase base, Tracer& tracer) : base_(std::move(base)), tracer_(tracer) {}

RocksHintStore::~RocksHintStore() {
  absl::Status status = Close();
  if (!status.ok()) tracer_.Event(Severity::kWarning, "StoreCloseFailed", {{"status", status.ToString()}});
}

absl::Status RocksHintStore::Start(WorkerFactory& workers) {
  HENGE_RETURN_IF_ERROR(TakeCensus());
  HENGE_RETURN_IF_ERROR(ReadMarks());
  base_.disk->Look();
  base_.commit_worker = workers.MakeWorker("hint-commit", [this](auto work) { RunCommits(std::move(work)); });
  base_.read_worker = workers.MakeWorker("hint-read", [this](auto work) { RunReads(std::move(work)); });
  base_.space->Start(base_, workers);
  base_.space->NoteReady(hints_.load() + marks_.size());
  return absl::OkStatus();
}

absl::Status RocksHintStore::TakeCensus() {
  rocksdb::WriteBatch aside;
  std::map<std::pair<MemberId, PartitionId>, Census> census;
  const RangeReader at(*base_.db, MarksBegin());
  for (at->SeekToFirst(); at->Valid(); at->Next()) {
    const std::string_view key_bytes = at->key().ToStringView();
    absl::StatusOr<HintKey> key = DecodeHintKey(key_bytes);
    const absl::StatusOr<StoredHint> hint =
        key.ok() ? DecodeStoredHint(key_bytes, at->value().ToStringView()) : absl::StatusOr<StoredHint>(key.status());
    if (!hint.ok()) {
      SayBroken(key.value_or(HintKey()), hint.status());
      rocksdb::Status status = aside.Put(AsideKey(key_bytes), at->value());
      if (status.ok()) status = aside.Delete(at->key());
      if (!status.ok()) return FromRocks(status, "can't set a broken hint aside");
      if (aside.GetDataSize() < kAsideBatchBytesMax) continue;
      HENGE_RETURN_IF_ERROR(WriteSynced(base_, &aside));
      aside.Clear();
      continue;
    }
    Census& entry = census[{key->target, key->record.partition}];
    entry.target = key->target;
    entry.partition = key->record.partition;
    entry.oldest_ms = entry.count == 0 ? hint->stored_at_ms : std::min(entry.oldest_ms, hint->stored_at_ms);
    ++entry.count;
    entry.bytes += key_bytes.size() + at->value().size();
  }
  if (!at->status().ok()) return CantRead(base_, at->status());
  for (const auto& [where, entry] : census) {
    hints_ += entry.count;
    bytes_ += entry.bytes;
    census_.push_back(entry);
  }
  return aside.Count() == 0 ? absl::OkStatus() : WriteSynced(base_, &aside);
}

// There are at most 16,384 rows of dirty marks.
absl::Status RocksHintStore::ReadMarks() {
  rocksdb::WriteBatch mended;
  const RangeReader at(*base_.db, AsideBegin());
  for (at->Seek(MarksBegin()); at->Valid(); at->Next()) {
    const std::string_view key = at->key().ToStringView();
    const absl::StatusOr<PartitionId> partition = DecodeMarksKey(key);
    if (!partition.ok()) {
      SayBroken(HintKey(), partition.status());
      rocksdb::Status status = mended.Put(AsideKey(key), at->value());
      if (status.ok()) status = mended.Delete(at->key());
      if (!status.ok()) return FromRocks(status, "can't set broken dirty marks aside");
      continue;
    }
    absl::StatusOr<MarkedPartition> marks = DecodeMarks(key, at->value().ToStringView());
    if (!marks.ok()) {
      marks = MarksBroken(*partition, marks.status());
      rocksdb::Status status = mended.Put(at->key(), EncodeMarks(key, *marks));
      if (!status.ok()) return FromRocks(status, "can't replace broken dirty marks");
    }
    marks_[*partition] = *std::move(marks);
  }
  if (!at->status().ok()) return CantRead(base_, at->status());
  return mended.Count() == 0 ? absl::OkStatus() : WriteSynced(base_, &mended);
}

MarkedPartition RocksHintStore::MarksBroken(PartitionId partition, const absl::Status& why) {
  set_aside_.fetch_add(1, std::memory_order_relaxed);
  tracer_.Event(Severity::kAlarm, "MarksBroken",
                {{"partition", uint64_t{partition.value()}}, {"why", std::string(why.message())}});
  MarkedPartition all;
  all.segments.set();
  return all;
}

void RocksHintStore::SayBroken(const HintKey& key, const absl::Status& why) {
  set_aside_.fetch_add(1, std::memory_order_relaxed);
  tracer_.Event(Severity::kAlarm, "HintBroken",
                {{"target", uint64_t{key.target.value()}},
                 {"partition", uint64_t{key.record.partition.value()}},
                 {"key_hash", Hash64(key.record.key)},
                 {"why", std::string(why.message())}});
}

void RocksHintStore::Read(std::vector<HintKey> keys, Executor& loop, ReadDone done) {
  auto work = std::make_unique<ReadWork>();
  work->keys = std::move(keys);
  work->read = std::move(done);
  work->loop = &loop;
  base_.read_worker->Submit(std::move(work));
}

void RocksHintStore::ReadPage(PageQuery query, Executor& loop, PageDone done) {
  auto work = std::make_unique<ReadWork>();
  work->query = std::move(query);
  work->page = std::move(done);
  work->loop = &loop;
  base_.read_worker->Submit(std::move(work));
}

DiskClass RocksHintStore::disk_class() const {
  if (base_.disk->ClaimDue()) base_.read_worker->Submit(std::make_unique<ReadWork>());
  return base_.disk->Class();
}

void RocksHintStore::RunReads(std::vector<std::unique_ptr<WorkItem>> work) {
  for (std::unique_ptr<WorkItem>& item : work) {
    auto& job = static_cast<ReadWork&>(*item);
    if (job.read) {
      RunRead(std::move(item));
    } else if (job.page) {
      absl::StatusOr<Page> page = PageNow(job.query);
      job.loop->Post([done = std::move(job.page), page = std::move(page)]() mutable { done(std::move(page)); });
    } else {
      base_.disk->Look();
      base_.space->Consider();
    }
  }
}

void RocksHintStore::RunRead(std::unique_ptr<WorkItem> item) {
  auto& job = static_cast<ReadWork&>(*item);
  Executor& loop = *job.loop;
  if (undelivered_.full()) {
    // The job comes back once its loop has taken the answers before it.
    loop.Post([this, alive = std::weak_ptr<bool>(alive_), item = std::move(item)]() mutable {
      if (!alive.expired()) base_.read_worker->Submit(std::move(item));
    });
    return;
  }
  std::vector<ReadResult> results = ReadNow(job.keys);
  auto bytes = std::make_unique<UndeliveredBytes::Part>(undelivered_);
  for (const ReadResult& result : results) {
    if (result.ok() && result->has_value()) bytes->Add((*result)->object.size());
  }
  loop.Post([done = std::move(job.read), results = std::move(results), bytes = std::move(bytes)]() mutable {
    done(std::move(results));
  });
}

std::vector<HintStore::ReadResult> RocksHintStore::ReadNow(const std::vector<HintKey>& keys) {
  std::vector<ReadResult> results;
  results.reserve(keys.size());
  for (const HintKey& key : keys) {
    const std::string key_bytes = EncodeHintKey(key);
    rocksdb::PinnableSlice value;
    rocksdb::Status status = base_.db->Get(rocksdb::ReadOptions(), base_.db->DefaultColumnFamily(), key_bytes, &value);
    if (status.IsNotFound()) {
      results.emplace_back(std::nullopt);
    } else if (!status.ok()) {
      results.emplace_back(FromRocksRead(status, "can't read a hint"));
    } else {
      absl::StatusOr<StoredHint> hint = DecodeStoredHint(key_bytes, value.ToStringView());
      results.push_back(hint.ok() ? ReadResult(*std::move(hint)) : ReadResult(std::move(hint).status()));
    }
  }
  return results;
}

absl::StatusOr<HintStore::Page> RocksHintStore::PageNow(const PageQuery& query) {
  if (query.range.has_value()) return RangeNow(*query.range, query.bytes_max);
  RangeReader at(*base_.db, HintRangeEnd(query.target));
  const absl::StatusOr<HintKey> last = DecodeHintKey(query.cursor);
  int partition = last.ok() ? last->record.partition.value() : query.shard;  // always one of the shard
  Page page;
  page.cursor = query.cursor;
  size_t bytes = 0;
  const auto begin = [&] { return HintRangeBegin(query.target, static_cast<uint32_t>(partition)); };
  at->Seek(last.ok() ? query.cursor + '\0' : begin());
  while (partition < kPartitionCount && bytes < query.bytes_max && page.items.size() < query.items_max) {
    if (!at->Valid()) {
      const absl::Status status = FromRocksRead(at->status(), "can't read the hints for a member");
      if (status.ok()) break;
      if (!absl::IsDataLoss(status)) return status;
      const PartitionId first(static_cast<uint16_t>(partition));
      if (!page.damage.has_value()) page.damage = Damage{first, first, std::string(status.message())};
      partition = PartitionBehind(query, partition, at);
      page.damage->last = PartitionId(static_cast<uint16_t>(std::min(partition, kPartitionCount) - 1));
      at.Renew();
      at->Seek(begin());
      continue;
    }
    const std::string_view key_bytes = at->key().ToStringView();
    absl::StatusOr<HintKey> key = DecodeHintKey(key_bytes);
    if (!key.ok()) {
      at->Next();
      continue;
    }
    partition = key->record.partition.value();
    if (partition % query.shards != query.shard) {
      // The partition belongs to another shard: skip to the next one of this shard.
      partition += (query.shard - partition % query.shards + query.shards) % query.shards;
      at->Seek(begin());
      continue;
    }
    page.cursor = std::string(key_bytes);
    bytes += key_bytes.size() + at->value().size();
    absl::StatusOr<StoredHint> hint = DecodeStoredHint(key_bytes, at->value().ToStringView());
    if (hint.ok()) {
      page.items.emplace_back(*std::move(key), *std::move(hint));
    } else {
      page.broken.push_back(*std::move(key));
    }
    at->Next();
  }
  page.done = partition >= kPartitionCount || (!at->Valid() && at->status().ok());
  return page;
}

HintStoreFigures RocksHintStore::figures() const {
  return {.hints = hints_.load(std::memory_order_relaxed),
          .bytes = bytes_.load(std::memory_order_relaxed),
          .commits = commits_.load(std::memory_order_relaxed),
          .set_aside = set_aside_.load(std::memory_order_relaxed)};
}

}  // namespace henge
