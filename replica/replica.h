// The replica serves the records of one shard to the coordinator of the same shard and to the peers.
//
// Loop-affine, owned by the shard. Records change only by merges and by mints, under the rules P1-P7 and P11.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "core/base/figures.h"
#include "core/model/messages/messages.h"
#include "core/model/ring/ring.h"
#include "core/model/trees/merkle.h"
#include "core/model/trees/recovery.h"
#include "core/runtime/batch_replica.h"
#include "core/runtime/environment.h"
#include "core/runtime/local_replica.h"
#include "replica/model/reap_books.h"
#include "replica/stamp_source.h"
#include "storage/records/replica_store.h"

namespace henge {

struct ReplicaFigures : FigureSet {
  Counter mints{this, "henge_mints_total", "Versions created by this node."};
  Counter merges{this, "henge_merges_total", "Records merged into this node's replicas."};
  Counter merges_unread{this, "henge_merges_unread_total", "Merges for which an equal replica read no record (P44)."};
  Counter merges_without_change{this, "henge_merges_unchanged_total", "Merges that brought nothing new."};
  Counter conflicts_kept{
      this, "henge_conflicts_total", "Writes and merges that met a concurrent version.", {"resolution", "siblings"}};
  Counter conflicts_decided{this, "henge_conflicts_total", "", {"resolution", "lww"}};
  Counter reads{this, "henge_replica_reads_total", "Reads of this node's replicas."};
  Counter reads_by_leaf{this, "henge_replica_reads_by_leaf_total",
                        "Reads of peers that an equal Merkle leaf has answered (P47)."};
  Counter dot_collisions{this, "henge_dot_collisions_total", "Different versions under one dot: an alarm."};
  Counter undecodable{this, "henge_records_undecodable_total", "Records of peers that were refused as broken (P35)."};
  Counter lifetimes_closed{this, "henge_lifetimes_closed_total", "Lifetimes that ended early, after an amnesia (P7)."};
  Counter stamps_ahead{this, "henge_stamps_ahead_total", "Stamps too far ahead to move this node's clock (P9)."};
  Counter mended{this, "henge_records_mended_total", "Corrupt records repaired from the peers' copies (P35)."};
  Counter fenced{this, "henge_replica_requests_fenced_total", "Requests of peers refused by the fence (P33)."};
  Counter refused_stale{this, "henge_merges_refused_stale_total", "Merges of records from before a reaping (P22)."};
  Counter refused_recovering{this, "henge_reads_refused_recovering_total", "Reads of recovering partitions (P15)."};
};

// Records that a peer has sent for a copy of their partitions, on their way into one table (P45).
struct CopyTable {
  struct Page {
    PartitionId partition;
    Era era;
  };
  std::vector<Page> pages;
  std::vector<TableRecord> records;
  std::vector<ReapPlaces::Place> to_reap;
  size_t bytes = 0;
};

class Replica : public LocalReplica {
 public:
  // Draws the shard's first lifetime from `environment.random`.
  Replica(MemberId self, ShardEnvironment environment, StoreEngine& engine, RingPtr ring, StampStart stamps = {},
          size_t cache_bytes = 0);
  ~Replica() override;

  void UpdateRing(RingPtr ring);
  // From now on the replica refuses reads of the partitions that are recovering in `recovery`, which outlives it (P15).
  void HeedRecovery(const Recovery* recovery);

  // From now on the replica uses the eras of `books`, and notes there which records may be reaped. `books` outlives it.
  // `behind` runs if a peer uses a round of the partition that this node doesn't know (P24). `heard` runs if a peer's
  // era of a partition is newer than this node's.
  using HeardFn = std::function<void(PartitionId, Era)>;
  void HeedReaping(ReapBooks* books, std::function<void(PartitionId)> behind, HeardFn heard = {});

  // As ReplicaStore::OnChanged.
  void OnChanged(ReplicaStore::ChangedCallback changed);
  // As ReplicaStore::OnWrite, but not for the batches of this shard's own sequencer.
  void OnWrite(ReplicaStore::WriteCallback written);
  // Takes the place of that for the records of other sites.
  void OnArrival(ReplicaStore::WriteCallback arrived);
  // Runs before a hint, a repair or a copy changes a record. An error refuses that.
  using RepairCheck = std::function<absl::Status(const RecordKey&, MergeCause)>;
  void CheckRepairsWith(RepairCheck check);
  // As ReplicaStore::OnCommit.
  void OnCommit(ReplicaStore::CommitCallback committing);
  BatchReplica& batches();

  // The partition's present era here.
  Era EraOf(PartitionId partition) const;

  // ---- For reaping, dropped buckets, and records that this node gives up (P28). `done` gets false if the record has
  // changed: its RecordHash is not `hash`.
  using ReapedFn = absl::AnyInvocable<void(absl::StatusOr<bool>)>;
  void Erase(RecordKey key, uint64_t hash, Sync sync, ReapedFn done);
  // As ReplicaStore::EraseListed.
  void EraseListed(std::vector<ListedRecord> records, uint64_t root, ReapedFn done);
  // Deletes a whole leaf that can't be read (StoreEngine::DropLeaf).
  void DropLeaf(LeafId leaf, uint64_t hash, ReapedFn done);
  // As ReplicaStore::DropPartition.
  void DropPartition(WholePartition whole, std::vector<RecordKey> announced, ReapedFn done);
  bool MayDrop(PartitionId partition) const;
  // Removes the entries that the version vector doesn't need any more (P40).
  void FoldVector(RecordKey key, uint64_t hash, ReapedFn done);
  // Removes all versions that this process did not mint itself (P24).
  void KeepOwnPart(RecordKey key, ReapedFn done);

  // ---- For copies of whole partitions. A table takes only records for which a merge would do no more than to store
  // them.
  void AddToTable(CopyTable::Page page, std::vector<ScannedRecord> records, CopyTable* table);
  // `done` gets the records that still have to be merged, which are all of them if the table has failed. Not inside
  // this call.
  using TableFn = absl::AnyInvocable<void(std::vector<TableRecord>)>;
  void Ingest(CopyTable table, TableFn done);
  // `stray` runs if a table has brought records of a partition that has moved away meanwhile.
  void OnStrayRecords(std::function<void()> stray);

  absl::Status AdmitWrite(bool tombstone) const override;
  void Mint(MintCommand command, MintedFn minted, DurableFn durable) override;
  void Read(RecordKey key, ReadFn done) override;
  void ReadStored(RecordKey key, ReadFn done) override;
  void Merge(MergeRequest request, MergeFn done) override;
  void CheckAmnesia(RecordKey key, Dot seen, AmnesiaFn done) override;
  LeaseReply Lease(const LeaseRequest& request) override;

  // Serves a peer's MergeRequest, ReadRequest, ScanRequest or LeaseRequest. Refuses it if it names another layout epoch
  // (P33).
  using PeerReplyFn = PeerHandler::ReplyFn;
  void HandlePeer(MemberId from, PeerRequest request, MonotonicTime deadline, PeerReplyFn reply);

  // To be called every few seconds. Frees the memory of cached records while there are no requests.
  void RestIfIdle();

  const ReplicaFigures& figures() const;
  // The shard's one source of stamps.
  StampSource& stamps();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace henge
