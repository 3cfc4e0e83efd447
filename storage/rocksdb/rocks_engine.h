// StoreEngine over one RocksDB. Internal to storage.
//
// Thread-safe: the loops call it, and workers do the blocking work. A batch enters the memtable only after its
// log record is synced, so every read returns durable records.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "storage/records/bucket_places.h"
#include "storage/records/generations.h"
#include "storage/records/leaf_table.h"
#include "storage/records/partition_sizes.h"
#include "storage/records/store_engine.h"
#include "storage/records/tablet_counts.h"
#include "storage/records/undelivered_bytes.h"
#include "storage/rocksdb/database/rocks_base.h"
#include "storage/rocksdb/shared_places.h"

namespace henge {

struct CommitJob;

class RocksEngine final : public StoreEngine {
 public:
  using Parts = RocksBase;

  RocksEngine(Parts parts, Tracer& tracer);
  ~RocksEngine() override;

  // Reads the store's id, or draws it in an empty store. Then starts the workers.
  absl::Status Start(rocksdb::Env& env, WorkerFactory& workers);

  StoreId store_id() const override { return store_id_; }
  std::vector<ReadResult> ReadCached(std::span<const RecordKey* const> keys) override;
  void ReadBlocking(std::vector<RecordKey> keys, Executor& loop, ReadDone done) override;
  void Commit(std::vector<CommitItem> items, Executor& loop, CommitDone done) override;
  void Scan(PartitionId partition, std::string cursor, size_t bytes_max, Executor& loop, ScanDone done) override;
  void ScanForMove(PartitionId partition, std::string cursor, size_t bytes_max, Executor& loop, ScanDone done) override;
  void ScanKeys(PartitionId partition, BucketId only, std::string cursor, size_t bytes_max, Executor& loop,
                ScanDone done) override;
  void ReadRange(PartitionId partition, const RecordRange& range, size_t bytes_max, Executor& loop,
                 ScanDone done) override;
  void Seek(PartitionId from, BucketId bucket, std::string prefix, Executor& loop, SeekDone done) override;
  void TakeSnapshot(Executor& loop, absl::AnyInvocable<void(Snapshot)> done) override;
  void ReadSnapshot(SnapshotRead read, Executor& loop, ScanDone done) override;
  absl::Status OpenTrees(ClusterId cluster) override;
  ClusterId tree_key() const override { return tree_key_; }
  uint64_t ReadRoot(PartitionId partition) const override { return leaves_.Root(partition); }
  std::optional<uint64_t> ReadNewestRoot(PartitionId partition) const override { return leaves_.NewestRoot(partition); }
  PartitionTree ReadTree(PartitionId partition) const override { return leaves_.Tree(partition); }
  void ScanLeaf(LeafId leaf, std::optional<RecordKey> after, size_t bytes_max, Executor& loop, LeafDone done) override;
  void RewriteLeaf(LeafId leaf, Executor& loop, RewriteDone done) override;
  void DropLeaf(LeafId leaf, uint64_t hash, Executor& loop, DropDone done) override;
  uint64_t ReadLeaf(LeafId leaf) const override { return leaves_.Leaf(leaf); }
  TableRoom table_room() const override;
  void Ingest(std::vector<TableRecord> records, int64_t now_ms, Executor& loop, TableDone done) override;
  bool IsIngesting() const override { return ingesting_.load() > 0; }
  void DropPartition(WholePartition whole, Executor& loop, DropDone done) override;
  uint64_t EstimateBytes(PartitionId partition) const override;
  absl::StatusOr<std::optional<std::string>> ReadMeta(std::string_view name) override;
  absl::Status WriteMeta(std::string_view name, std::string_view value) override;
  void CommitMeta(std::string name, std::string value, Executor& loop, MetaDone done) override;
  void CommitNotes(NoteChanges changes, Sync sync, Executor& loop, MetaDone done) override;
  absl::Status WriteNotes(const NoteChanges& changes) override;
  absl::StatusOr<std::vector<std::pair<std::string, std::string>>> ReadNotes(std::string_view prefix) override;
  ReleaseLevel level() const override { return parts_.dir->level(); }
  absl::Status WriteLevel(ReleaseLevel level) override;
  void CommitLevel(ReleaseLevel level, Executor& loop, MetaDone done) override;
  std::vector<BucketKeys> CountKeys(int64_t now_ms) const override;
  BucketKeys CountKeysIn(BucketId bucket, PartitionId partition, int64_t now_ms) const override {
    return tablet_counts_.At(bucket, partition, now_ms);
  }
  void RestIfIdle() override;
  DiskClass disk_class() const override;
  StoreFigures figures() const override;
  absl::Status health() const override { return parts_.sticky->Get(); }
  absl::Status Link(const std::string& folder) { return LinkRocksBase(parts_, folder); }  // storage/hints/store_link.h
  absl::Status Close() override {
    CloseSizes();
    return CloseRocksBase(parts_);
  }

 private:
  struct ReadJob;
  struct ScanJob;
  struct SeekJob;
  struct LookJob;
  struct LeafJob;
  struct TableJob;
  struct LeafChange {
    LeafId leaf;
    uint64_t hash = 0;  // after the change
  };
  struct KeyedRecord {
    RecordKey key;
    StoredRecord record;
  };

  enum class Blocking { kNo, kYes };
  rocksdb::ColumnFamilyHandle* leaves_family() const { return parts_.leaves.get(); }
  // `storage_key` is a buffer for the key's bytes.
  ReadResult ReadRecord(const RecordKey& key, Blocking blocking, std::string* storage_key,
                        const rocksdb::Snapshot* snapshot = nullptr);
  // FromRocksRead, and counts a block that can't be read.
  absl::Status ReadStatus(const rocksdb::Status& status, std::string_view doing);
  absl::StatusOr<Page> ReadPage(const ScanJob& job);
  absl::StatusOr<Page> ReadNamed(ScanJob& job);
  absl::StatusOr<Page> ReadRangePage(PartitionId partition, const RecordRange& range, size_t bytes_max);
  absl::StatusOr<int> FindPartition(const SeekJob& job);
  // The places of a bucket, from its note at first. With their mutex held.
  BucketPlaces& PlacesOf(BucketId bucket);
  // Notes where these records lie. Returns the notes to store with them, by their names.
  std::vector<std::pair<std::string, std::string>> NotePlaces(std::span<const RecordKey* const> keys);
  // Reads about `bytes_max` of the partitions that are not known yet, and returns all that is known then.
  BucketPlaces LearnPlaces(BucketId bucket, size_t bytes_max);
  absl::StatusOr<LeafPage> ReadLeafPage(const LeafJob& job);
  // A stored record, or its hash; nullopt for a dropped one, and for a broken one, which is counted.
  std::optional<KeyedRecord> ParseStored(std::string_view storage_key, std::string_view value);
  std::optional<LeafRecord> HashStored(std::string_view storage_key, std::string_view value);
  // Adds a record to its leaf and to the key counts, while these are computed again.
  void TakeUp(std::string_view storage_key, std::string_view value);

  void RunCommits(std::vector<std::unique_ptr<WorkItem>> work);
  absl::Status WriteJobs(std::span<CommitJob* const> jobs, size_t bytes);
  // Finds the records that the store lacks, and writes their file. On the table worker, if there is one.
  absl::Status PrepareTable(TableJob& job);
  // The rest, on the commit worker.
  absl::Status AddTable(TableJob& job);
  absl::Status IngestFile(const TableJob& job, rocksdb::WriteBatch* rest);
  // At the start: completes an ingestion that a crash has interrupted, and removes the files of others.
  absl::Status RecoverTables(rocksdb::Env& env);
  void StartTableWorker(WorkerFactory& workers);
  void FinishTable(std::unique_ptr<TableJob> job, absl::Status prepared);
  absl::Status LoadGenerations();
  bool HasBlobFiles() const;
  void DropPartitions(std::span<CommitJob* const> jobs);
  absl::Status WriteDrops(std::span<const WholePartition* const> partitions);
  absl::StatusOr<uint64_t> Rewrite(LeafId leaf);
  absl::StatusOr<bool> Drop(LeafId leaf, uint64_t hash);
  void DeleteReadable(LeafId leaf, rocksdb::WriteBatch* batch);
  // The hash of a leaf from its readable records.
  absl::StatusOr<uint64_t> HashOfLeaf(LeafId leaf);
  absl::Status LoadOrMakeTrees(ClusterId cluster);
  absl::Status LoadTrees();
  absl::Status LoadCounts();
  absl::Status StoreCounts();
  rocksdb::Status PutTabletCounts(const TabletCounts::Counts& changed, rocksdb::WriteBatch* batch) const;
  absl::Status MakeTrees();
  absl::Status EmptyLeaves();
  void ScanForTrees();
  void StartSizeWorker(WorkerFactory& workers);
  // Loads the partitions' sizes, or has the size worker measure them.
  void OpenSizes(bool has_records);
  void MeasureSizes();
  // Returns the sizes as far as the tables tell them, without reading a record.
  std::vector<uint64_t> GuessSizes(const std::vector<PartitionId>& partitions) const;
  rocksdb::Status PutSizes(rocksdb::WriteBatch* batch);
  absl::Status StoreSizes();
  // Ends the measuring, and has the commit worker store the sizes.
  void CloseSizes();
  void Rest();
  size_t read_workers() const;
  // On the read workers and on the scan worker.
  void RunReads(std::vector<std::unique_ptr<WorkItem>> work);
  void RunReadJob(ReadJob& job);
  void CountBroken(const RecordKey& key, const absl::Status& why);
  absl::Status StartStoreId(rocksdb::Env& env);

  Parts parts_;
  Tracer& tracer_;
  StoreId store_id_;

  StoreFigures figures_;
  UndeliveredBytes undelivered_;  // of ReadBlocking

  ClusterId tree_key_;  // set before the loops run
  LeafTable leaves_;
  KeyCounts counts_;                                            // the commit worker's
  std::atomic<std::shared_ptr<const KeyCounts>> shown_counts_;  // as of the last batch; null: none yet
  TabletCounts tablet_counts_;
  PartitionSizes sizes_;
  std::unique_ptr<BatchWorker> size_worker_;  // null in a deterministic store
  std::atomic<bool> is_closing_{false};

  SharedPlaces places_;

  std::atomic<int> ingesting_{0};
  std::atomic<uint64_t> tables_begun_{0};
  std::atomic<uint64_t> uses_{0};          // calls of the loops
  std::atomic<uint64_t> uses_at_rest_{0};  // as of the last RestIfIdle
  std::atomic<bool> resting_{true};        // memory was given back, and no loop has called since

  size_t bytes_since_rest_ = 0;  // the commit worker's
};

}  // namespace henge
