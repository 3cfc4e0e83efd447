// CutSender ships a shard's typed records to one site in cuts of their partitions, and ends their journal entries and
// marks (S30).
//
// Owned by the SiteShard; runs on its loop. A cut takes all open entries and marks of its partition. Small cuts follow
// each other without waiting for answers. The first live owner cuts at once, and the other owners only when its cuts
// are overdue.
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

  // Starts the cuts that are due, as far as the link has capacity. The feed must be open.
  void Send();
  // Adds `keys` to the next cut of their partition. They must not be empty, and must share one partition. The result
  // tells whether the site has applied that cut.
  Completion<bool> Include(std::vector<RecordKey> keys);
  void Take(MemberId from, const StagingNews& news) { parts_.Take(from, news); }
  // Fails the waiting Include() calls, because the site is gone. Returns true once nothing is in flight.
  bool Close();

 private:
  // The changes of a partition that no cut has taken yet.
  struct Backlog {
    std::vector<uint64_t> entries = {};  // Journal entry numbers, ascending. Some entries may have ended.
    size_t first_open = 0;
    std::vector<RecordKey> included = {};
    std::vector<Completion<bool>> waiting = {};  // The Include() calls that wait for `included`.
  };
  struct Partition {
    Backlog backlog;
    std::vector<MonotonicTime> running = {};  // The time of the oldest change in each cut in flight.
    uint64_t last_cut = 0;                    // The id of the newest cut, or 0 if no cut may follow those in flight.
    int failures = 0;                         // The number of consecutive failures.
    MonotonicTime retry_at = {};
    // When the cut became overdue. Used only if this owner is not the shipper.
    std::optional<MonotonicTime> due_since = {};
  };
  struct Cut {
    CutPlan plan;
    Backlog backlog = {};
    MonotonicTime oldest = {};
    size_t bytes = 0;       // The cut's share of `small_bytes_` or `other_bytes_`.
    bool is_small = false;  // True if other cuts may follow before this one is answered.
  };

  void TakeNews();
  // Returns the time of the partition's oldest waiting change, or nullopt if none waits.
  std::optional<MonotonicTime> OldestOf(PartitionId id, Partition& partition);
  bool IsOwnTurn(PartitionId id, Partition& partition, MonotonicTime oldest);
  // Records that this owner is shipping marked segments. The other owners are told, and hold their own marks back.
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
  // The number of catch-up rounds since there were last no marks. Each round ships what was open at its start.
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
