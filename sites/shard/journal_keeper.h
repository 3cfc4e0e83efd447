// Keeps a shard's journal and marks correct and durable. The journal lists each change of a shared record (S7). A mark
// stands for a part of a partition that another site may lack for another reason, such as an overflow (S12, S13).
//
// Owned by the SiteShard, on its loop. Only the owners of a partition keep entries and marks for it, so a member marks
// each partition that it gains.
#pragma once

#include <bitset>
#include <deque>
#include <span>
#include <vector>

#include "sites/model/journal_notes.h"
#include "sites/shard/shard_core.h"
#include "storage/records/store_engine.h"

namespace henge {

class JournalKeeper {
 public:
  // `core` must outlive the keeper.
  JournalKeeper(ShardCore& core, StoredJournal stored);

  // Adapts the feeds and marks to the core's ring. The marks are stored before any later write of this shard.
  void FollowRing();
  void NoteRecovering(const std::vector<PartitionId>& partitions);
  // Adds the shared records of a commit to the journal, and the journal's row to that commit.
  void OnCommit(std::span<CommitItem> items);
  // Adds an entry that is not stored. After a restart, the caller finds the need for it again.
  void OfferAgain(const RecordKey& key, size_t bytes);
  // Marks the partitions that this member ships for a comparison with `site`, or with all sites if that is 0.
  void BeginCheck(SiteId site);

  // Notes that a walk has ended some marks, so that the stored ledger is out of date.
  void NoteWalked() { is_ledger_stale_ = true; }
  // Removes the stored rows whose entries have left, and stores the ledger. Call it every second while has_work().
  void Store();
  bool has_work() const { return is_ledger_stale_ || !rows_.empty() || core_.journal.bytes() > 0; }
  // Begins the periodic comparison with the other sites if its interval has passed.
  void CheckIfDue();

  // Returns an id that changes whenever entries or marks were given up. A barrier's ticket with another id is void.
  uint64_t life() { return life_ != 0 ? life_ : life_ = core_.env.random.Next64() | 1; }
  size_t bytes_max() const { return core_.options.journal_bytes_max / core_.shards; }

 private:
  using Partitions = std::bitset<kPartitionCount>;

  void FollowSites();
  // Returns whether anything has changed.
  bool FollowOwners();
  bool FollowCauses();
  // Returns the partitions of `among` that may have records of the share `only`, or of any shared bucket if it is 0.
  std::vector<PartitionId> WithSharedRecords(const Partitions& among, ShareId only = {}) const;
  void Mark(SiteId site, MarkKind kind, const std::vector<PartitionId>& partitions);
  // Marks the partition to be sent as a whole cut. It does nothing in a partition without a shared typed bucket, or
  // before the sites use cuts.
  void MarkForCut(Feed& feed, PartitionId partition, const Marks::Mark& mark) const;
  void Trim();
  JournalLedger Ledger() const;
  int64_t WallMs() const { return core_.env.clock.WallNow().time_since_epoch().count(); }

  ShardCore& core_;
  Journal::Lanes lanes_ = 0;  // The lanes that the feeds use.
  Partitions owned_;
  std::vector<uint64_t> causes_;
  int64_t checked_at_ms_ = 0;
  std::deque<uint64_t> rows_;  // The number of the last entry of each stored row, in ascending order.
  bool has_ledger_ = false;    // The store has a ledger of this shard.
  bool is_ledger_stale_ = false;
  bool has_cut_marks_ = false;  // The marks from before the sites used cuts have been copied to the cut marks.
  uint64_t life_ = 0;
};

}  // namespace henge
