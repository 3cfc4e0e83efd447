// Erases the records of dropped buckets and of former tablets. Without it they would keep their space, and each move
// would compare them.
//
// Loop-affine, owned by the shard. No node takes or serves such a record again (P34), so each node erases its own
// without asking the others. It looks at the key counts of the store at the start and after each change of the ring. If
// they show such records, it reads those partitions of the shard once that have any. A crash may undo erasures; the
// counts then show these records again. Without such records there is no timer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "core/base/figures.h"
#include "core/model/ring/ring.h"
#include "core/model/trees/leaf_diff.h"
#include "core/runtime/environment.h"
#include "core/runtime/task_scope.h"
#include "replica/antientropy/anti_entropy_options.h"
#include "replica/background_budget.h"
#include "replica/model/record_inflow.h"
#include "replica/replica.h"
#include "storage/records/store_engine.h"

namespace henge {

struct DroppedRecordsOptions {
  // Before the first erasure. Meanwhile the last writes to the bucket end, and the other members learn of the drop.
  Duration delay = std::chrono::seconds(5);
  Duration retry_time = std::chrono::minutes(5);  // for partitions that could not be read or written
  size_t page_bytes = size_t{64} << 10;
  size_t records_at_once = 16;  // clients' requests wait while they are erased; more if it has to keep up
};

struct DroppedRecordsFigures : FigureSet {
  Counter erased{this, "henge_dropped_records_erased_total", "Records of dropped buckets that were erased here (P34)."};
};

class DroppedRecords {
 public:
  DroppedRecords(DroppedRecordsOptions options, AntiEntropyPlace place, ShardEnvironment environment,
                 StoreEngine& engine, Replica& replica, BackgroundBudget& budget, RingPtr ring);

  // Looks for records to erase.
  void Start() { Consider(); }
  void UpdateRing(RingPtr ring);
  // Begins no further read or erasure.
  void Stop() { stopped_ = true; }

  const DroppedRecordsFigures& figures() const { return figures_; }

 private:
  // The dropped buckets of which any shard of this node still has records.
  std::vector<BucketId> WithRecords() const;
  // The partitions of this shard in which a former tablet still has records.
  std::set<PartitionId> FormerWithRecords() const;
  void Consider();
  Task<void> Run();
  Task<void> EraseFormerTablets();
  // Returns the partitions in which records may be left.
  Task<std::vector<PartitionId>> Pass(std::vector<PartitionId> partitions);
  // The first partition from `from` on in which a dropped bucket may have records, or kPartitionCount. `next_places`
  // keeps that partition for each bucket between the calls of one pass, whose partitions ascend.
  Task<int> NextPlace(PartitionId from, std::map<BucketId, int>* next_places);
  // Both return whether all records are gone.
  Task<bool> EraseIn(PartitionId partition);
  Task<bool> Erase(PartitionId partition, std::vector<LeafRecord> records, uint64_t record_bytes);
  Task<void> Pay(uint64_t bytes);
  // Sets the least pace of the erasures, for records of about this size.
  void KeepUp(uint64_t record_bytes);

  const DroppedRecordsOptions options_;
  const AntiEntropyPlace place_;
  ShardEnvironment env_;
  StoreEngine& engine_;
  Replica& replica_;
  BackgroundBudget& budget_;
  RingPtr ring_;
  DroppedRecordsFigures figures_;
  std::set<BucketId> noticed_;  // a pass over all partitions was begun for these, or is wanted
  RecordInflow inflow_;
  double erasures_per_second_min_ = 0;
  bool wanted_ = false;
  bool stopped_ = false;
  TaskScope tasks_;
  TaskScope tablet_tasks_;
};

}  // namespace henge
