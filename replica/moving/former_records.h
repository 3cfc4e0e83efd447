// Gives up the records of partitions that have moved away from this node. It sends them to the present holders, and
// then deletes them (P28).
//
// Loop-affine, owned by the shard. It looks for such records at the start and after each change of the ring. If all
// holders have a record, as their leaves or their lists show, it is deleted without being sent. Each other record is
// first merged into all holders. A record that changed meanwhile stays for the next pass. If the partition gets another
// epoch, all records that are left stay, since its new holders may lack them. While a holder can't be reached, the
// others don't get again what they have: equal segments, and the records that they have acknowledged. One sync makes
// all deletions of a partition durable, before the partition is empty here. Records that can't be read are deleted once
// all holders have equal records in that segment. Without such records there is no timer.
//
// From kLevelOfTables on it deletes nothing until the holders have all of a partition, and then drops that in one
// write.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "core/base/figures.h"
#include "core/model/ring/ring.h"
#include "core/model/trees/leaf_diff.h"
#include "core/runtime/environment.h"
#include "core/runtime/task_scope.h"
#include "replica/antientropy/anti_entropy_options.h"
#include "replica/background_budget.h"
#include "replica/replica.h"
#include "storage/hints/hint_store.h"
#include "storage/records/store_engine.h"

namespace henge {

struct FormerRecordsOptions {
  Duration call_timeout = std::chrono::seconds(5);
  Duration backoff_min = std::chrono::milliseconds(200);  // after a pass that left records
  Duration backoff_max = std::chrono::seconds(30);
  // While a holder is away, the others get acknowledged records again after this time: a disk may be lost since.
  Duration repeat_time = std::chrono::minutes(10);
  // Most of the time of a small partition is spent waiting for answers and syncs.
  size_t partitions_at_once = 32;
  size_t segments_at_once = 8;  // of each partition
  // Of each segment. Clients' requests wait while they are read and deleted.
  size_t records_at_once = 16;
  // Of all segments. They take memory, and clients' reads from the disk wait behind them.
  size_t records_in_flight_max = 256;
};

struct FormerRecordsFigures : FigureSet {
  Counter sent{this, "henge_former_records_sent_total", "Records sent to those who hold the partition now."};
  Counter deleted{this, "henge_former_records_deleted_total", "Records deleted after all holders had them."};
  Counter unreadable{this, "henge_former_segments_unreadable_total", "Segments deleted that could not be read."};
};

class FormerRecords {
 public:
  FormerRecords(FormerRecordsOptions options, AntiEntropyPlace place, ShardEnvironment environment, StoreEngine& engine,
                Replica& replica, BackgroundBudget& budget, RingPtr ring);
  ~FormerRecords() { Stop(); }

  // Looks for records to give up.
  void Start() { Consider(); }
  void UpdateRing(RingPtr ring);
  void Stop();

  const FormerRecordsFigures& figures() const { return figures_; }

 private:
  using Records = std::vector<LeafRecord>;
  struct Batch;
  struct EqualPass;
  // The segments of one partition that are still to be given up, each with its hash at all holders.
  struct Segments {
    std::deque<std::pair<LeafId, std::optional<uint64_t>>> left;
    LayoutEpoch epoch;         // in another one, the hashes are not those of all holders
    Sync sync = Sync::kLater;  // of the deletions
    bool whole = true;
  };
  struct Told;
  // The last time that the records of a partition were sent.
  struct Sent {
    uint64_t root = 0;  // of these records
    LayoutEpoch epoch;
    MonotonicTime at{};
    std::set<MemberId> missed_by;  // holders that have not acknowledged them all
  };

  std::vector<PartitionId> ToGiveUp() const;
  void Consider();
  Task<void> Pass();
  Task<void> GiveUpPartitions(std::shared_ptr<std::deque<PartitionId>> partitions, Completion<bool> done);
  Task<bool> GiveUp(PartitionId partition);
  // Deletes the records that all holders have. It finds them in one pass over the partition,
  // since a look at each segment would cost a seek on the disk. Segments with other records stay in `segments`.
  Task<void> DeleteEqual(PartitionId partition, std::shared_ptr<Segments> segments);
  // Sends the records that a holder may lack, and drops the partition (P46). None if it has to go record by record.
  Task<std::optional<bool>> DropWhole(PartitionId partition, std::shared_ptr<Segments> segments);
  // Moves the listed records that all holders have to the proved ones.
  Task<void> ProveSegment(EqualPass* pass);
  // Counts the records of the segment for the drop. False unless all holders have them by then.
  Task<bool> ShareSegment(EqualPass* pass);
  // False if the partition has changed since the pass began.
  Task<bool> EraseProved(EqualPass* pass);
  Task<void> GiveUpAll(std::shared_ptr<Segments> segments);
  Task<void> GiveUpSegments(std::shared_ptr<Segments> segments, Completion<bool> done);
  Task<bool> GiveUpSegment(LeafId leaf, std::optional<uint64_t> hash_of_holders, Sync sync);
  // Deletes the records, and sends them first unless all holders have them. Stops if the partition gets another epoch.
  // Returns whether all are gone. Without `sync` it only sends them.
  Task<bool> GiveUpRecords(PartitionId partition, LayoutEpoch epoch, Records records, bool all_have_them,
                           std::optional<Sync> sync);
  Task<absl::StatusOr<Records>> List(LeafId leaf);
  // Deletes a segment whose remaining records can't be read.
  Task<bool> Drop(LeafId leaf, uint64_t hash, std::optional<uint64_t> hash_of_holders);
  Task<Told> AskHolders(PartitionId partition, SegmentSet segments);
  // Whether all holders except those `away` have lately acknowledged the records with this root.
  bool OthersHaveAll(PartitionId partition, uint64_t root, const std::set<MemberId>& away) const;
  void Send(RecordKey key, uint64_t hash, std::shared_ptr<Batch> batch);
  void Delete(RecordKey key, uint64_t hash, std::shared_ptr<Batch> batch);
  // Waits until the budget allows so many bytes.
  Task<void> Pay(uint64_t bytes);
  void EndFlight(size_t records);
  // None if this node holds the partition again.
  std::vector<MemberId> Holders(PartitionId partition) const;

  const FormerRecordsOptions options_;
  const AntiEntropyPlace place_;
  ShardEnvironment env_;
  StoreEngine& engine_;
  Replica& replica_;
  BackgroundBudget& budget_;
  RingPtr ring_;
  FormerRecordsFigures figures_;
  std::map<PartitionId, Sent> sent_;  // of partitions that are not given up yet
  size_t records_in_flight_ = 0;
  std::deque<Completion<bool>> awaiting_room_;
  bool running_ = false;
  bool stopped_ = false;
  Duration backoff_{0};
  std::optional<TimerId> timer_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // late answers find it expired
  TaskScope tasks_;
};

}  // namespace henge
