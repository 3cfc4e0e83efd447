// Keeps a shard's journal and marks correct and durable. The journal lists each change of a shared record (S7). A mark
// stands for a part of a partition that another site may lack for another reason, such as an overflow (S12, S13).
//
// Owned by the SiteShard, on its loop. Only the owners of a partition keep journal entries and marks for it. A member
// that becomes an owner has neither, so it marks the whole partition.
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

  // Adapts to the current cluster state: adds and removes the senders (feeds) for other sites, and marks the partitions
  // that must be compared with them. The marks are stored before any later write of this shard.
  void FollowRing();
  void NoteRecovering(const std::vector<PartitionId>& partitions);
  // Adds a journal entry for each record of the commit that is shared with other sites, and stores the new entries in
  // that same commit.
  void OnCommit(std::span<CommitItem> items);
  // Queues the record to be sent to the other sites again. The journal entry is not stored, because after a restart the
  // caller detects the need again.
  void OfferAgain(const RecordKey& key, size_t bytes);
  // Schedules a comparison with `site`, or with all sites if that is 0, for the partitions whose changes this member
  // sends to other sites.
  void BeginCheck(SiteId site);

  // Notes that a comparison with another site has finished some segments, so that Store() must rewrite the stored list
  // of segments to compare (the ledger).
  void NoteWalked() { is_ledger_stale_ = true; }
  // Deletes from the disk the journal entries that have left memory, and stores the JournalLedger if it has changed.
  // Call it every second while has_work().
  void Store();
  bool has_work() const { return is_ledger_stale_ || !rows_.empty() || core_.journal.bytes() > 0; }
  // Begins the periodic comparison with the other sites if its interval has passed.
  void CheckIfDue();

  // Returns an id that changes whenever this shard stops accounting for some unsent changes, as when it loses a
  // partition. A wait for earlier writes to reach another site (a barrier) is invalid if it began under another id.
  uint64_t life() { return life_ != 0 ? life_ : life_ = core_.env.random.Next64() | 1; }
  size_t bytes_max() const { return core_.options.journal_bytes_max / core_.shards; }

 private:
  using Partitions = std::bitset<kPartitionCount>;

  void FollowSites();
  // FollowOwners() and FollowCauses() return whether the stored JournalLedger has become out of date.
  bool FollowOwners();
  bool FollowCauses();
  // Returns the partitions of `among` that may have records of the shared bucket `only`, or of any shared bucket if
  // `only` is 0.
  std::vector<PartitionId> WithSharedRecords(const Partitions& among, ShareId only = {}) const;
  void Mark(SiteId site, MarkKind kind, const std::vector<PartitionId>& partitions);
  // Schedules the partition's typed records to be sent to the site of `feed` as a consistent snapshot (a cut). It does
  // nothing in a partition without a shared typed bucket, or before all sites support cuts.
  void MarkForCut(Feed& feed, PartitionId partition, const Marks::Mark& mark) const;
  void Trim();
  JournalLedger Ledger() const;
  int64_t WallMs() const { return core_.env.clock.WallNow().time_since_epoch().count(); }

  ShardCore& core_;
  Journal::Lanes lanes_ = 0;  // The journal's bit for each linked site.
  Partitions owned_;
  std::vector<uint64_t> causes_;
  int64_t checked_at_ms_ = 0;
  // For each stored group of journal entries (a JournalRow), the number of its last entry, in ascending order.
  std::deque<uint64_t> rows_;
  bool has_ledger_ = false;  // True if the store has a JournalLedger of this shard.
  bool is_ledger_stale_ = false;
  // True once the sites send typed records as consistent snapshots (cuts), and FollowRing() has copied the older marks
  // to Feed::cut_marks.
  bool has_cut_marks_ = false;
  uint64_t life_ = 0;
};

}  // namespace henge
