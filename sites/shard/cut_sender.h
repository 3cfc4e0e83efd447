// Ends the entries and marks of a shard's typed records for one site, by cuts of their partitions (S30).
//
// Owned by the SiteShard, on its loop. A cut takes all that is open in its partition. Small ones follow each other
// without waiting for their answers. The first living owner cuts at once, and the others when its cuts are overdue.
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
  // The references outlive it.
  CutSender(ShardCore& core, JournalKeeper& keeper, Shipper& shipper, GaplessCopies& copies, FeedPtr feed)
      : core_(core), keeper_(keeper), shipper_(shipper), copies_(copies), feed_(std::move(feed)) {}

  // Begins the cuts that are due, as far as the link allows. The feed is open.
  void Send();
  // The next cut of their partition has these records, too. Tells whether it was applied.
  Completion<bool> Include(std::vector<RecordKey> keys);
  void Take(MemberId from, const StagingNews& news) { parts_.Take(from, news); }
  // The site is gone. Returns whether nothing is under way any more.
  bool Close();

 private:
  // What no cut has taken yet.
  struct Backlog {
    std::vector<uint64_t> entries = {};  // ascending; some may have ended
    size_t first_open = 0;
    std::vector<RecordKey> included = {};
    std::vector<Completion<bool>> waiting = {};  // for these
  };
  struct Partition {
    Backlog backlog;
    std::vector<MonotonicTime> running = {};  // the oldest change of each cut under way
    uint64_t last_cut = 0;                    // 0: no further one may follow those under way
    int failures = 0;                         // in a row
    MonotonicTime retry_at = {};
    std::optional<MonotonicTime> due_since = {};  // at an owner that doesn't ship
  };
  struct Cut {
    CutPlan plan;
    Backlog backlog = {};
    MonotonicTime oldest = {};
    size_t bytes = 0;       // that it counts for
    bool is_small = false;  // others may follow it before its answer
  };

  void TakeNews();
  // None if nothing waits.
  std::optional<MonotonicTime> OldestOf(PartitionId id, Partition& partition);
  bool IsOwnTurn(PartitionId id, Partition& partition, MonotonicTime oldest);
  // The other owners are told of it, and wait with their marks.
  void NoteWalk();
  bool RelaysAsStandby(PartitionId id, const Backlog& backlog) const;
  // None if it has to wait for the cuts under way.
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
  std::map<PartitionId, Partition> partitions_;  // with a backlog or a cut
  uint64_t next_entry_ = 0;
  int rounds_ = 0;  // since it had no marks; each ships what was open at its beginning
  MonotonicTime round_began_ = {};
  size_t running_ = 0;
  size_t small_bytes_ = 0;  // of the cuts under way that others may follow
  size_t other_bytes_ = 0;
  std::vector<Receipt::Record> shipped_;  // the other owners have yet to hear of them
  bool tells_ = false;
  TaskScope tasks_;
};

}  // namespace henge
