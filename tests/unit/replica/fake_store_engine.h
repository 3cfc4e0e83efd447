// A store in memory. Switches make it slow, or make it fail in each way in which a real one can.
#pragma once

#include <gtest/gtest.h>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "storage/records/store_engine.h"
#include "tests/unit/coordinator/fakes.h"

namespace henge::node_test {

class FakeStoreEngine final : public StoreEngine {
 public:
  FakeStoreEngine(Executor& loop, StoreId id) : loop_(loop), id_(id) {}

  StoreId store_id() const override { return id_; }
  std::vector<ReadResult> ReadCached(std::span<const RecordKey* const> keys) override;
  void ReadBlocking(std::vector<RecordKey> keys, Executor& loop, ReadDone done) override;
  void Commit(std::vector<CommitItem> items, Executor& loop, CommitDone done) override;
  void Scan(PartitionId partition, std::string cursor, size_t bytes_max, Executor& loop, ScanDone done) override;
  void Ingest(std::vector<TableRecord>, int64_t, Executor&, TableDone) override { ADD_FAILURE() << "a table"; }
  void DropPartition(WholePartition, Executor&, DropDone) override { ADD_FAILURE() << "a drop"; }
  void ScanKeys(PartitionId partition, BucketId only, std::string cursor, size_t bytes_max, Executor& loop,
                ScanDone done) override;
  void Seek(PartitionId from, BucketId bucket, std::string prefix, Executor& loop, SeekDone done) override;
  absl::Status OpenTrees(ClusterId cluster) override;
  ClusterId tree_key() const override { return tree_key_; }
  uint64_t ReadRoot(PartitionId partition) const override { return ReadTree(partition).root(); }
  // Computed from `records`, so tests may change those directly.
  PartitionTree ReadTree(PartitionId partition) const override;
  void ScanLeaf(LeafId leaf, std::optional<RecordKey> after, size_t bytes_max, Executor& loop, LeafDone done) override;
  void RewriteLeaf(LeafId leaf, Executor& loop, RewriteDone done) override;
  void DropLeaf(LeafId leaf, uint64_t hash, Executor& loop, DropDone done) override;
  absl::StatusOr<std::optional<std::string>> ReadMeta(std::string_view name) override;
  absl::Status WriteMeta(std::string_view name, std::string_view value) override;
  void CommitMeta(std::string name, std::string value, Executor& loop, MetaDone done) override;
  ReleaseLevel level() const override { return level_; }
  absl::Status WriteLevel(ReleaseLevel level) override;
  void CommitNotes(NoteChanges /*changes*/, Sync /*sync*/, Executor& loop, MetaDone done) override {
    loop.Post([status = WriteNotes({}), done = std::move(done)]() mutable { done(status); });
  }
  absl::Status WriteNotes(const NoteChanges& /*changes*/) override {
    return absl::UnimplementedError("the fake store keeps no journal");
  }
  absl::StatusOr<std::vector<std::pair<std::string, std::string>>> ReadNotes(std::string_view /*prefix*/) override {
    return std::vector<std::pair<std::string, std::string>>();
  }
  void CommitLevel(ReleaseLevel level, Executor& loop, MetaDone done) override;
  std::vector<BucketKeys> CountKeys(int64_t now_ms) const override;  // only counts records
  DiskClass disk_class() const override { return disk; }
  StoreFigures figures() const override { return {}; }
  absl::Status health() const override { return broken; }
  absl::Status Close() override { return absl::OkStatus(); }

  // Makes the held commits durable, or fails them.
  void ReleaseCommits();
  void ReleaseReads();

  bool hold_commits = false;
  bool on_disk = false;  // reads wait for ReleaseReads
  int scans = 0;         // of pages of partitions
  int leaf_scans = 0;
  std::vector<BucketKeys> counted;  // what CountKeys() answers, unless it is empty
  DiskClass disk = DiskClass::kPlenty;
  absl::Status broken;                        // the sticky status
  absl::Status commit_error;                  // of the next commits
  absl::Status scan_error;                    // of the next scans of partitions
  std::set<std::string> unreadable;           // keys
  bool mended_by_writing = false;             // `unreadable` keys are readable after a write
  std::set<LeafId> unreadable_leaves;         // for scans: a block is broken
  std::map<LeafId, uint64_t> drift;           // the error of each wrong leaf, until it is rewritten
  std::map<RecordKey, StoredRecord> records;  // durable
  int commits = 0;
  int syncs = 0;       // commits that had to be durable at once
  bool synced = true;  // the last commit was one of them

 private:
  ReadResult ReadOne(const RecordKey& key) const;

  Executor& loop_;
  StoreId id_;
  ClusterId tree_key_;
  std::map<std::string, std::string> meta_;
  ReleaseLevel level_ = kLevelFirst;
  std::vector<Closure> held_commits_;
  std::vector<Closure> held_reads_;
};

inline RecordKey Key(std::string key) {
  const PartitionId partition = PartitionOf(key);
  return {partition, BucketId(1), std::move(key)};
}

}  // namespace henge::node_test
