// The part of RocksEngine that ingests copied records as whole table files, bypassing the log and the memtable (P45).
//
// The table worker writes the file. RocksDB can't ingest it atomically with the changes of the Merkle leaves and the
// key counts. So the commit worker first stores those changes in a metadata entry. After a crash, the next start uses
// that entry to complete the ingestion (P29).
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/sst_file_writer.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "storage/records/commit_job.h"
#include "storage/rocksdb/batch_parts.h"
#include "storage/rocksdb/database/range_reader.h"
#include "storage/rocksdb/database/rocks_status.h"
#include "storage/rocksdb/database/space_reclaimer.h"
#include "storage/rocksdb/rocks_engine.h"

namespace henge {
namespace {

constexpr char kIngestionName[] = "ingestion";
constexpr char kIncomingPrefix[] = "incoming-";

// Returns whether the store has no visible record under `storage_key`. Callers ask in ascending order and most keys are
// absent, so one iterator costs less than a lookup per key. After a read error it returns false, and the record is
// merged in the ordinary way.
bool LacksRow(const RangeReader& stored, const std::string& storage_key, const Generations& generations) {
  const auto is_before = [&] { return stored->Valid() && stored->key().compare(storage_key) < 0; };
  if (is_before()) stored->Next();
  if (is_before()) stored->Seek(storage_key);
  if (!stored->Valid()) return stored->status().ok();
  return stored->key() != storage_key || generations.Hides(storage_key, stored->value().ToStringView());
}

}  // namespace

struct RocksEngine::TableJob : WorkItem {
  struct Row {
    std::string storage_key;
    TableRecord* record = nullptr;
  };

  // Encodes the row's record into `value`. The record's object is moved out and back to save a copy.
  void WriteValue(const Row& row, Generations& generations, std::string* value) const {
    StoredRecord stored{std::move(row.record->object), std::nullopt, now_ms};
    const RecordHeader header(row.storage_key, stored, generations.OfNewRecord(row.record->key.partition));
    value->assign(header.bytes()).append(stored.object);
    row.record->object = std::move(stored.object);
  }
  rocksdb::Status WriteFile(rocksdb::DB& db, Generations& generations) const;

  std::vector<TableRecord> records;
  int64_t now_ms = 0;
  Executor* loop = nullptr;
  TableDone done;
  // The table file's path. It is empty in a deterministic store, which can't wait for an ingestion's memtable flush.
  std::string path;
  std::vector<Row> rows;           // The records that the store lacks, in ascending key order.
  std::vector<LeafChange> deltas;  // What `rows` add to the hashes of the Merkle leaves, in ascending order.
};

rocksdb::Status RocksEngine::TableJob::WriteFile(rocksdb::DB& db, Generations& generations) const {
  rocksdb::Options options = db.GetOptions();
  options.compression_per_level.resize(1);  // Compress as in the first level.
  rocksdb::EnvOptions file_options(options);
  file_options.rate_limiter = nullptr;  // The rate limit for moving partitions has already paced these bytes.
  rocksdb::SstFileWriter file(file_options, options, db.DefaultColumnFamily(), /*invalidate_page_cache=*/false);
  rocksdb::Status status = file.Open(path);
  std::string value;
  for (size_t i = 0; i < rows.size() && status.ok(); ++i) {
    WriteValue(rows[i], generations, &value);
    status = file.Put(rows[i].storage_key, value);
  }
  return status.ok() ? file.Finish() : status;
}

void RocksEngine::StartTableWorker(WorkerFactory& workers) {
  if (parts_.flush_bytes != 0) return;
  parts_.table_worker = workers.MakeWorker("table", [this](std::vector<std::unique_ptr<WorkItem>> work) {
    for (std::unique_ptr<WorkItem>& item : work) {
      std::unique_ptr<TableJob> job(static_cast<TableJob*>(item.release()));
      absl::Status prepared = PrepareTable(*job);
      FinishTable(std::move(job), std::move(prepared));
    }
  });
}

void RocksEngine::Ingest(std::vector<TableRecord> records, int64_t now_ms, Executor& loop, TableDone done) {
  uses_.fetch_add(1, std::memory_order_relaxed);
  ++ingesting_;
  auto job = std::make_unique<TableJob>();
  job->records = std::move(records);
  job->now_ms = now_ms;
  job->loop = &loop;
  job->done = std::move(done);
  if (parts_.table_worker == nullptr) return FinishTable(std::move(job), absl::OkStatus());
  job->path = absl::StrCat(parts_.dir->path(), "/", kIncomingPrefix, ++tables_begun_);
  parts_.table_worker->Submit(std::move(job));
}

void RocksEngine::FinishTable(std::unique_ptr<TableJob> job, absl::Status prepared) {
  auto commit = std::make_unique<CommitJob>(std::vector<CommitItem>(), nullptr, nullptr);
  commit->step = [this, job = std::move(job), status = std::move(prepared)]() mutable {
    if (job->path.empty()) status = PrepareTable(*job);
    if (status.ok() && !job->rows.empty()) status = AddTable(*job);
    // A failure to delete the file is harmless: the next start removes it.
    if (!job->path.empty()) parts_.db->GetEnv()->DeleteFile(job->path).PermitUncheckedError();
    --ingesting_;
    Executor& loop = *job->loop;
    loop.Post([job = std::move(job), status = std::move(status)]() mutable {
      job->done(std::move(status), std::move(job->records));
    });
  };
  parts_.commit_worker->Submit(std::move(commit));
}

absl::Status RocksEngine::PrepareTable(TableJob& job) {
  HENGE_RETURN_IF_ERROR(parts_.sticky->Get());
  if (table_room() == TableRoom::kNever) return absl::FailedPreconditionError("this store takes no tables yet");
  std::vector<TableJob::Row> all;
  all.reserve(job.records.size());
  for (TableRecord& record : job.records) {
    if (!record.is_left) all.push_back({StorageKey(record.key), &record});
  }
  std::ranges::sort(all, {}, &TableJob::Row::storage_key);
  std::optional<RangeReader> stored;
  for (auto next = all.begin(); next != all.end(); ++next) {
    TableJob::Row& row = *next;
    TableRecord& record = *row.record;
    if (next == all.begin() || std::prev(next)->record->key.partition != record.key.partition) {
      const auto is_beside = [&record](const auto& other) {
        return other.record->key.partition == record.key.partition;
      };
      stored.emplace(*parts_.db, std::prev(std::partition_point(next, all.end(), is_beside))->storage_key + '\0');
      (*stored)->Seek(row.storage_key);
    }
    const bool lacks = LacksRow(*stored, row.storage_key, *parts_.generations);
    record.is_left = !lacks || (!job.rows.empty() && job.rows.back().storage_key == row.storage_key);
    if (record.is_left) continue;
    const LeafId leaf = LeafOfKey(row.storage_key);
    if (job.deltas.empty() || job.deltas.back().leaf != leaf) job.deltas.push_back({leaf, 0});
    job.deltas.back().hash ^= RecordHash(tree_key_, record.key.bucket, record.key.key, record.object);
    job.rows.push_back(std::move(row));
  }
  if (job.path.empty() || job.rows.empty()) return absl::OkStatus();
  return FromRocks(job.WriteFile(*parts_.db, *parts_.generations), "can't write a table of copied records");
}

absl::Status RocksEngine::AddTable(TableJob& job) {
  HENGE_RETURN_IF_ERROR(parts_.sticky->Get());
  rocksdb::WriteBatch batch;
  rocksdb::Status filled;
  KeyCounts counts = counts_;
  std::set<BucketId> recounted;
  TabletCounts::Counts of_tablets;
  std::vector<const RecordKey*> keys;
  size_t bytes = 0;
  std::string value;
  for (const TableJob::Row& row : job.rows) {
    const RecordKey& key = *keys.emplace_back(&row.record->key);
    counts.Apply(*recounted.insert(key.bucket).first, {.before = KeyKind(), .after = row.record->kind}, job.now_ms);
    const size_t added_bytes = key.key.size() + row.record->object.size();
    tablet_counts_.Apply(key, {{KeyKind(), row.record->kind}, added_bytes}, job.now_ms, &of_tablets);
    bytes += added_bytes;
    if (!job.path.empty() || !filled.ok()) continue;
    job.WriteValue(row, *parts_.generations, &value);
    filled = batch.Put(row.storage_key, value);
  }
  for (const auto& [leaf, delta] : job.deltas) {
    if (filled.ok()) filled = PutLeaf(leaf, leaves_.Leaf(leaf) ^ delta, leaves_family(), &batch);
  }
  for (const BucketId bucket : recounted) {
    if (filled.ok()) filled = PutMeta(KeyCountsName(bucket), counts.Encode(bucket), &batch);
  }
  if (filled.ok()) filled = PutTabletCounts(of_tablets, &batch);
  // Store which partitions each bucket has records in, before the ingestion. If that then fails, a listed partition
  // without records does no harm.
  for (const auto& [name, note] : NotePlaces(keys)) HENGE_RETURN_IF_ERROR(WriteMeta(name, note));
  if (!job.path.empty() && filled.ok()) HENGE_RETURN_IF_ERROR(IngestFile(job, &batch));
  HENGE_RETURN_IF_ERROR(WriteGroup(parts_, filled, &batch, batch.GetDataSize()));
  for (const auto& [leaf, delta] : job.deltas) leaves_.Set(leaf, leaves_.Leaf(leaf) ^ delta);
  for (const TableJob::Row& row : job.rows) {
    sizes_.Add(row.record->key.partition, std::ssize(row.record->key.key) + std::ssize(row.record->object));
  }
  counts_ = std::move(counts);
  tablet_counts_.Publish(std::move(of_tablets));
  shown_counts_.store(std::make_shared<const KeyCounts>(counts_));
  ++figures_.tables;
  figures_.table_bytes += bytes;
  parts_.space->NoteWrite(bytes, 0);
  return sizes_.HasChangedMuch() ? StoreSizes() : absl::OkStatus();
}

// Ingests the job's file. It first saves `rest`, the write batch that must follow the file, in a metadata entry for
// crash recovery. The entry also names the file's first key (`witness`): the store has that key if and only if the
// ingestion took place.
absl::Status RocksEngine::IngestFile(const TableJob& job, rocksdb::WriteBatch* rest) {
  HENGE_CHECK(!job.rows.empty());
  const std::string& witness = job.rows.front().storage_key;
  rocksdb::WriteBatch intent;
  rocksdb::Status status = rest->Delete(MetaKey(kIngestionName));
  std::string note;
  ByteWriter(&note).String(witness);
  if (status.ok()) status = PutMeta(kIngestionName, note.append(rest->Data()), &intent);
  // This deletion makes the file overlap the newest table, so RocksDB ingests it at the first level. In the last level,
  // no compaction would ever merge it.
  if (status.ok()) status = intent.Delete(witness);
  HENGE_RETURN_IF_ERROR(WriteGroup(parts_, status, &intent, intent.GetDataSize()));
  rocksdb::IngestExternalFileOptions options;
  options.move_files = true;
  options.write_global_seqno = false;
  options.verify_checksums_before_ingest = true;
  status = parts_.db->IngestExternalFile({job.path}, options);
  if (status.ok()) return absl::OkStatus();
  HENGE_RETURN_IF_ERROR(parts_.sticky->Get());
  std::string value;
  if (!parts_.db->Get(rocksdb::ReadOptions(), witness, &value).IsNotFound()) {
    parts_.sticky->Fail(FatalStatus(status, "the store can't add a table of copied records"));
    return parts_.sticky->Get();
  }
  HENGE_RETURN_IF_ERROR(WriteMeta(kIngestionName, ""));
  return FromRocksRead(status, "can't add a table of copied records");
}

absl::Status RocksEngine::RecoverTables(rocksdb::Env& env) {
  if (level() < kLevelOfTables) return absl::OkStatus();
  std::vector<std::string> names;
  rocksdb::Status status = env.GetChildren(parts_.dir->path(), &names);
  for (const std::string& name : names) {
    if (status.ok() && absl::StartsWith(name, kIncomingPrefix))
      status = env.DeleteFile(absl::StrCat(parts_.dir->path(), "/", name));
  }
  HENGE_RETURN_IF_ERROR(FromRocks(status, "can't remove the tables of an interrupted copy"));
  HENGE_ASSIGN_OR_RETURN(const std::optional<std::string> note, ReadMeta(kIngestionName));
  if (note.value_or("").empty()) return absl::OkStatus();
  ByteReader in(*note);
  std::string value;
  status = parts_.db->Get(rocksdb::ReadOptions(), in.String(), &value);
  if (status.IsNotFound()) return WriteMeta(kIngestionName, "");
  HENGE_RETURN_IF_ERROR(ReadStatus(status, "can't read the last table of copied records"));
  rocksdb::WriteBatch rest{std::string(in.Raw(in.remaining()))};
  return WriteSynced(parts_, &rest);
}

}  // namespace henge
