// CutSender ships a shard's typed records to one site in *cuts*. A cut holds one partition's changes up to one instant,
// and the other site applies it atomically. The shipped changes are then removed from the journal (S30).
//
// Owned by the SiteShard; runs on its loop. A cut takes all unshipped changes of its partition. Small cuts follow each
// other without waiting for answers. The first live owner sends a cut at once. The other owners send one only when the
// first owner's cuts are overdue.
#pragma once

#include <map>
#include <vector>

#include "sites/shard/cut_transfer.h"
#include "sites/shard/gapless_copies.h"
#include "sites/shard/journal_keeper.h"
#include "sites/shard/shipper.h"

namespace henge {

class CutSender {
 public:
  // The references must outlive the sender.
  CutSender(ShardCore& core, JournalKeeper& keeper, Shipper& shipper, GaplessCopies& copies, FeedPtr feed)
      : core_(core), keeper_(keeper), shipper_(shipper), copies_(copies), feed_(std::move(feed)) {}

  // Starts the transfers that are due, as far as the link has capacity. ShardCore::IsOpen() must be true for `feed_`.
  void Send();
  // Adds `keys` to the next cut (consistent transfer) of their partition. There must be at least one key, and all must
  // be in the same partition. The result tells whether the other site has applied that cut.
  Completion<bool> Include(std::vector<RecordKey> keys);
  void Take(MemberId from, const StagingNews& news) { parts_.Take(from, news); }
  // Fails the waiting Include() calls, because the site is gone. Returns true once nothing is in flight.
  bool Close();

 private:
  // The changes of a partition that no cut has taken yet.
  struct Backlog {
    // The numbers of journal entries, ascending. Some may have been shipped meanwhile.
    std::vector<uint64_t> entries = {};
    size_t first_open = 0;
    std::vector<RecordKey> included = {};
    std::vector<Completion<bool>> waiting = {};  // The Include() calls that wait for `included`.
  };
  struct Partition {
    Backlog backlog;
    std::vector<MonotonicTime> running = {};  // The time of the oldest change in each cut in flight.
    // The id of the newest cut, or 0 if the next cut must wait until those in flight are answered.
    uint64_t last_cut = 0;
    int failures = 0;  // The number of consecutive failures.
    MonotonicTime retry_at = {};
    // When the partition's changes became overdue. Used only if another owner is the first to ship them.
    std::optional<MonotonicTime> due_since = {};
  };
  struct Cut {
    CutPlan plan;
    Backlog backlog = {};
    MonotonicTime oldest = {};
    size_t bytes = 0;       // The bytes that this cut has added to `small_bytes_` or `other_bytes_`.
    bool is_small = false;  // True if other cuts may follow before this one is answered.
  };

  void TakeNews();
  // Returns the time of the partition's oldest waiting change, or nullopt if none waits.
  std::optional<MonotonicTime> OldestOf(PartitionId id, Partition& partition);
  bool IsOwnTurn(PartitionId id, Partition& partition, MonotonicTime oldest);
  // Records that this owner is comparing and shipping whole segments. The other owners are told, and postpone their own
  // comparisons.
  void NoteWalk();
  bool RelaysAsStandby(PartitionId id, const Backlog& backlog) const;
  // Plans the partition's next cut. Returns nullopt if it has to wait for the cuts in flight.
  std::optional<Cut> Plan(PartitionId id, Partition& partition);
  void Begin(Partition& partition, Cut& cut);
  Task<void> Start(std::vector<Cut> cuts);
  Task<void> Run(StoreEngine::Snapshot snapshot, Cut cut);
  void EndEntries(PartitionId id, const std::vector<uint64_t>& entries, bool is_applied);
  Task<void> TellSoon();

  ShardCore& core_;
  JournalKeeper& keeper_;
  Shipper& shipper_;
  GaplessCopies& copies_;
  const FeedPtr feed_;
  CutCalls calls_{core_, *feed_};
  PartSender parts_{core_, *feed_, calls_};
  std::map<PartitionId, Partition> partitions_;  // The partitions that have a backlog or a cut in flight.
  uint64_t next_entry_ = 0;
  // The number of catch-up rounds since the last time that no segment was marked for comparison. Each round ships the
  // changes that were unshipped at its start.
  int rounds_ = 0;
  MonotonicTime round_began_ = {};
  size_t running_ = 0;
  size_t small_bytes_ = 0;  // The size of the small cuts in flight.
  size_t other_bytes_ = 0;
  std::vector<Receipt::Record> shipped_;  // The shipped records that the other owners have not been told of.
  bool tells_ = false;
  TaskScope tasks_;
};

}  // namespace henge
