// HintStore over one RocksDB. Internal to storage.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "storage/hints/hint_store.h"
#include "storage/records/undelivered_bytes.h"
#include "storage/rocksdb/database/rocks_base.h"

namespace henge {

class RocksHintStore final : public HintStore {
 public:
  RocksHintStore(RocksBase base, Tracer& tracer);
  ~RocksHintStore() override;

  // Counts the stored hints, then starts the workers.
  absl::Status Start(WorkerFactory& workers);

  void Read(std::vector<HintKey> keys, Executor& loop, ReadDone done) override;
  void ReadPage(PageQuery query, Executor& loop, PageDone done) override;
  void Commit(std::vector<HintChange> changes, Executor& loop, CommitDone done) override;
  const std::vector<Census>& census() const override { return census_; }
  const std::map<PartitionId, MarkedPartition>& marks() const override { return marks_; }
  DiskClass disk_class() const override;
  HintStoreFigures figures() const override;
  absl::Status health() const override { return base_.sticky->Get(); }
  absl::Status Link(const std::string& folder) { return LinkRocksBase(base_, folder); }  // storage/hints/store_link.h
  absl::Status Close() override { return CloseRocksBase(base_); }

 private:
  struct ReadWork;
  struct CommitWork;
  class Group;

  absl::Status TakeCensus();
  absl::Status ReadMarks();
  // Reports unreadable dirty marks, and returns marks of all segments in their place.
  MarkedPartition MarksBroken(PartitionId partition, const absl::Status& why);
  void SayBroken(const HintKey& key, const absl::Status& why);
  std::vector<ReadResult> ReadNow(const std::vector<HintKey>& keys);
  absl::StatusOr<Page> PageNow(const PageQuery& query);
  absl::StatusOr<Page> RangeNow(const RangeQuery& query, size_t bytes_max);
  void RunReads(std::vector<std::unique_ptr<WorkItem>> work);
  void RunRead(std::unique_ptr<WorkItem> item);
  void RunCommits(std::vector<std::unique_ptr<WorkItem>> work);
  void CommitGroup(std::span<CommitWork* const> jobs);

  RocksBase base_;
  Tracer& tracer_;
  std::vector<Census> census_;
  std::map<PartitionId, MarkedPartition> marks_;  // as of the open
  std::atomic<uint64_t> hints_{0};
  std::atomic<uint64_t> bytes_{0};
  std::atomic<uint64_t> commits_{0};
  std::atomic<uint64_t> set_aside_{0};
  UndeliveredBytes undelivered_;  // of Read
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace henge
