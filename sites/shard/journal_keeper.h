// Keeps a shard's journal and marks true and durable: it notes each change of a shared record, and marks what the
// cluster state says that other sites may lack (S7, S12, S13).
//
// Owned by the SiteShard, on its loop. Only owners keep them. So a member marks each partition that it gains.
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
  // `core` outlives it.
  JournalKeeper(ShardCore& core, StoredJournal stored);

  // Heeds the core's ring. The marks are stored before any later write of this shard.
  void FollowRing();
  void NoteRecovering(const std::vector<PartitionId>& partitions);
  // ReplicaStore::OnCommit.
  void OnCommit(std::span<CommitItem> items);
  // An entry without a row: its cause is found again after a start.
  void OfferAgain(const RecordKey& key, size_t bytes);
  // Of the partitions that this member ships. `site` is 0 for all.
  void BeginCheck(SiteId site);

  // Some marks have ended.
  void NoteWalked() { is_ledger_stale_ = true; }
  // To be called every second while there is work: it removes the rows whose entries have left.
  void Store();
  bool has_work() const { return is_ledger_stale_ || !rows_.empty() || core_.journal.bytes() > 0; }
  // To be called now and then.
  void CheckIfDue();

  // Changes whenever entries or marks were given up, so that no earlier ticket of a flush counts.
  uint64_t life() { return life_ != 0 ? life_ : life_ = core_.env.random.Next64() | 1; }
  size_t bytes_max() const { return core_.options.journal_bytes_max / core_.shards; }

 private:
  using Partitions = std::bitset<kPartitionCount>;

  void FollowSites();
  // Returns whether anything has changed.
  bool FollowOwners();
  bool FollowCauses();
  // Those of `among` in which the bucket, or any shared one, may have records.
  std::vector<PartitionId> WithSharedRecords(const Partitions& among, ShareId only = {}) const;
  void Mark(SiteId site, MarkKind kind, const std::vector<PartitionId>& partitions);
  // Of kOwn. It does nothing in a partition without a shared typed bucket, or before the sites use cuts.
  void MarkForCut(Feed& feed, PartitionId partition, const Marks::Mark& mark) const;
  void Trim();
  JournalLedger Ledger() const;
  int64_t WallMs() const { return core_.env.clock.WallNow().time_since_epoch().count(); }

  ShardCore& core_;
  Journal::Lanes lanes_ = 0;  // of the feeds
  Partitions owned_;
  std::vector<uint64_t> causes_;
  int64_t checked_at_ms_ = 0;
  std::deque<uint64_t> rows_;  // in the store
  bool has_ledger_ = false;    // likewise
  bool is_ledger_stale_ = false;
  bool has_cut_marks_ = false;  // the marks from before were copied
  uint64_t life_ = 0;
};

}  // namespace henge
