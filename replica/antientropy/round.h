// One round of anti-entropy: compares the trees with one peer, from the roots down, and repairs the records that
// differ.
//
// Loop-affine; kept alive by the driver and the lanes. One difference may be a write in flight, so a segment is scanned
// only if its leaf also differed earlier (difference_watch.h). In a recovering partition it is scanned at once, because
// the end of the recovery matters more than a needless scan. Records that differ are merged in both directions, and
// neither side takes precedence (P1, H25).
//
// If this node may lack much of a partition, it first copies the partition page by page. It does so after the loss of a
// disk, and as a new owner. The peer leaves out the records that this node has, so an interrupted copy continues where
// it was (P29).
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/model/trees/recovery_record.h"
#include "core/runtime/task.h"
#include "replica/antientropy/copy_window.h"
#include "replica/antientropy/entropy_core.h"

namespace henge {

struct RoundEnd {
  absl::Status status;      // an error if the comparison did not complete
  bool equal = false;       // no difference was seen
  bool look_again = false;  // some differences must be seen a second time
  bool all_noted = true;    // every difference was noted
};

class Round : public std::enable_shared_from_this<Round> {
 public:
  // `compared`: the start of the last round with this peer that compared all leaves, if there was one.
  Round(EntropyCore* core, MemberId peer, std::optional<MonotonicTime> compared = std::nullopt)
      : core_(core), peer_(peer), compared_(compared) {}

  Task<RoundEnd> Run();
  // Use it instead of Run(). Merges every record of `leaf` that the peer lists, which also replaces the unreadable ones
  // here. True if all were merged.
  Task<bool> Mend(LeafId leaf);

 private:
  using Hashes = std::vector<uint64_t>;

  Completion<absl::StatusOr<PeerReply>> Call(PeerRequest request);
  Completion<absl::StatusOr<PeerReply>> Call(PeerRequest request, Duration time_max);
  // The reply has the hashes of `nodes`; an error unless there are as many as `expected`.
  Task<absl::StatusOr<TreeReply>> Ask(TreeLevel level, std::vector<uint32_t> nodes, size_t expected);
  TreeRequest Request(TreeLevel level) const;

  Task<absl::StatusOr<LossReport>> AskLosses();
  // Asks which copies of the peer are whole, if a partition here needs to know.
  Task<absl::Status> LookForSources();
  // Tells the recovery about the partitions that differed, and of which this node now has all records of the peer.
  Task<void> EndRepaired();
  void EndExchange(PartitionId partition);

  Task<absl::Status> CompareGroups();
  Task<absl::Status> CompareRoots(std::vector<uint32_t> groups);
  Task<absl::Status> CompareBranches(std::vector<PartitionId> partitions);
  Task<absl::Status> CompareLeaves(std::vector<uint32_t> branches);
  // Whether this round must not repair a partition that differs. `at_peer`: the partitions that are recovering at the
  // peer.
  bool IsLeft(PartitionId partition, const std::vector<uint32_t>& at_peer = {}) const;
  void PartitionEqual(PartitionId partition);
  // Notes for the progress of copies that this node has all records of the peer.
  void NoteCopied(PartitionId partition);
  void LeafDiffers(LeafId leaf);

  // Moves the partitions that should be copied from to_repair_ to to_copy_.
  void ChooseCopies();
  bool LacksMuch(PartitionId partition, size_t differing) const;
  enum class CopyEnd {
    kWhole,
    kPartly,  // the segments have to be compared
    kLater,   // this node can't take the copy now
  };
  // Merges all records of the partition that the peer has and this node lacks.
  Task<CopyEnd> CopyPartition(PartitionId partition);
  struct Copy;
  Task<CopyEnd> CopyPage(Copy* copy, size_t bytes_max);
  // Lists this node's records in the next page. False if they can't be read.
  Task<bool> ListKnown(Copy* copy, size_t bytes_max);
  // `is_paid`: the budget has been charged for it.
  Task<CopyEnd> MergePage(ScanReply page, bool is_paid = false);
  Task<void> CopyNext();
  // Notes how a copy has ended. True if the segments still have to be compared.
  bool EndCopy(PartitionId partition, CopyEnd end, bool had_nothing);

  // Adds the page to the next table. A full table is handed over once the one before has ended.
  Task<CopyEnd> StagePage(PartitionId partition, ScanReply page);
  Task<void> AwaitTable();
  void BeginTable();
  static Task<void> IngestTable(std::shared_ptr<Round> round, CopyTable table);
  static Task<void> MergeLeft(std::shared_ptr<Round> round, PartitionId partition, ScanReply page,
                              Completion<bool> done);
  // Hands over the last table, and ends the copies that have waited for tables.
  Task<void> EndTables();
  Task<void> RunLanes();

  void OrderRepairs();
  Task<void> RepairAll();
  static Task<void> Lane(std::shared_ptr<Round> round, Completion<bool> done);
  Task<void> RepairNext();
  // Whether the peer's leaf and this node's pass through one value within a moment. Under load, owners take the same
  // batches at different times, so that no leaf of a large partition is equal at one instant (T31).
  Task<bool> PassesSameValue(LeafId leaf);
  struct LeafRepair {
    bool here = true;   // this node has all that the peer has in the segment
    bool there = true;  // the peer has all that this node has
  };
  Task<LeafRepair> RepairLeaf(LeafId leaf);
  struct Window;
  Task<absl::StatusOr<Window>> ReadWindow(LeafId leaf, std::optional<RecordKey> after);
  Task<absl::StatusOr<TreeReply>> AskRecords(LeafId leaf, std::optional<RecordKey> after);
  // Names the peer in the log if its damaged disk may hold up the recovery of `partition`.
  void SayUnreadableThere(PartitionId partition);
  // Whether a new owner doesn't need the peer's list of a segment (P26). No other old owner may be recovering then, and
  // each has the same records there as this node.
  Task<bool> OldOwnersAgree(LeafId leaf);
  // Whether the peer is not recovering, and has the same records in `leaf` as this node.
  Task<bool> HasSame(LeafId leaf);
  // Merges every record of `leaf` that the peer lists. For a segment that can't be scanned here.
  Task<bool> PullListed(LeafId leaf);
  Task<bool> PullPatiently(RecordKey key);
  // Whether records of this bucket can be exchanged (P34). Those of a dropped bucket need no exchange.
  enum class Bucket { kKnown, kDropped, kUnknown };
  Bucket BucketOf(BucketId id, PartitionId partition) const;
  Task<bool> Pull(RecordKey key);
  Task<bool> Push(RecordKey key);
  // Deletes the records of dropped buckets, which nobody reads any more (P34).
  Task<void> DeleteDropped(LeafId leaf, std::vector<LeafRecord> records);
  Task<void> Pay(PartitionId partition, size_t bytes, size_t price_min = 0);
  BackgroundBudget& BudgetOf(PartitionId partition) const;

  EntropyCore* const core_;
  const MemberId peer_;
  const std::optional<MonotonicTime> compared_;
  std::shared_ptr<const SharedPartitions> shared_;
  Recovery::Ticket ticket_ = 0;
  LossReport losses_;                      // of the peer, before the comparison; empty if it was not asked
  std::map<PartitionId, uint64_t> roots_;  // the peer's, of the partitions that differ and need a whole copy
  std::set<PartitionId> open_;             // partitions of which this node may still lack records that the peer has
  std::set<PartitionId> differ_;           // differ in any leaf
  std::set<PartitionId> large_;            // a list of one segment costs more than some looks at its leaf
  std::deque<LeafId> to_repair_;           // ascending, until the repairs begin
  std::deque<PartitionId> to_copy_;
  CopyWindow window_{std::max<size_t>(1, core_->options.copy_page_bytes / core_->place.shards),
                     static_cast<size_t>(core_->options.copy_lanes), core_->options.copy_time_max};
  struct StagedCopy {
    CopyEnd end = CopyEnd::kWhole;  // the worst so far
    bool had_nothing = false;
  };
  std::map<PartitionId, StagedCopy> staged_;  // the copies that go by tables
  CopyTable table_;
  bool ingests_ = false;
  std::vector<Completion<bool>> awaiting_table_;
  MonotonicTime repair_until_;
  bool look_again_ = false;
  bool all_noted_ = true;
};

}  // namespace henge
