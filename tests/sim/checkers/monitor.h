// Checks that run during a simulated run. Every commit of every node passes through the monitor.
//
// I5  A dot names one version, across crashes and wipes.
// I6  A replica's version vector never goes back, except after a lost disk, and when the record was reaped.
// I12 An ack is true: at that instant as many nodes hold the write durably as the reply says, owners a record and
//     fallbacks a hint.
// P28 A former holder deletes a record only after all owners have it durably.
// I26 An owner erases an expired record only a minute after its expiry, by the owner's own clock.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/model/ring/ring.h"
#include "core/model/versions/object.h"
#include "storage/records/store_engine.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/checkers/hint_ledger.h"
#include "tests/sim/checkers/history.h"
#include "tests/sim/checkers/overwrite_check.h"

namespace henge::sim {

class Monitor {
 public:
  // The keys that the node has ever stored in the partition.
  const std::set<RecordKey>& KeysOf(int node, PartitionId partition) { return keys_[{node, partition}]; }
  // The node has dropped these records, which it had when it began to, by the ring of that time (P46).
  void OnDrop(int node, const std::set<RecordKey>& keys, const Ring& ring);
  void NoteKey(int node, const RecordKey& key) { keys_[{node, key.partition}].insert(key); }
  // The `key` of the other methods. Conversions and restores put one key into several buckets at once, so only the
  // record of its first bucket has the plain name.
  std::string NameOf(const RecordKey& key) const;
  // A node has adopted this cluster state.
  void OnState(const RingPtr& ring);
  // A record was handed to the node's commit worker.
  void OnCommit(int node, const std::string& key, const Object& object);
  // The node reports that record as durable.
  void OnDurable(int node, const std::string& key, const VersionVector& vv);
  // The erasure of a record was handed to the node's commit worker. What it holds later is another copy. If the node
  // does not hold the partition by its `ring`, it gives the record up (P28). Otherwise the record is reaped.
  void OnErase(int node, const RecordKey& key, const Ring& ring);
  // The node crashed: what was not durable may be gone.
  void OnCrash(int node);
  // The node got an empty disk, and so a new store.
  void OnWipe(int node);
  // The node is a new member, with an empty store.
  void OnJoin(int node) { joined_.insert(node); }
  // The node was removed, and starts again from an old copy of its disk. If that makes it a majority by itself, it
  // repeats a term. I5 holds for the entries of that term only once they reach another node.
  void OnRemovedMemberBack(int node) { removed_.insert(node); }
  bool IsRemoved(int node) const { return removed_.contains(node); }
  // Like OnCommit and OnDurable, for a hint. I5 holds for its versions too. I6 does not: a hint is removed once the
  // owner has it.
  void OnHint(const std::string& key, const Object& object);
  void OnHintDurable(int node, MemberId target, const std::string& key, const VersionVector& vv);
  // The removal of a hint was handed to the node's commit worker, and later ended.
  void OnHintRemoval(int node, const HintKey& key);
  void OnHintRemovalEnd(int node, const HintKey& key, bool removed, const Ring& ring);
  // Like OnHintRemovalEnd, for a hint that a dirty mark replaces (P17). `needed`: the W that the mark was made for.
  void OnHintMarkEnd(int node, const HintKey& key, bool marked, uint32_t needed);
  // A client got an ack for `mutation`, with the counts that `mutation` holds.
  void OnAck(const MutationRecord& mutation);

  // A replica has written over a record without a read, and got it wrong (P44).
  void OnWrongOverwrite(int node, const std::string& key, const std::string& fault);
  // A part of the node has broken an invariant of its own fields (I56).
  void OnBrokenInvariant(int node, std::string_view fault);

  const Violations& violations() const { return violations_; }
  // The dots under which a mutation was minted. There are several if a retry minted it again (P8).
  std::vector<Dot> DotsOf(MutationId id) const;
  // Tells the mutation what became of its versions.
  void NoteFate(MutationRecord* mutation) const;
  // The version that was committed under `dot`, or null.
  const Sibling* VersionOf(const Dot& dot) const;
  // The versions that touches gave this expiry, with the lowest stamps that did so.
  std::map<Dot, uint64_t> TouchesOf(int64_t expires_at_ms) const;
  // The deletes of `key` of which `vv` covers a dot, and those that were reaped: nobody can miss them any more.
  std::set<MutationId> TombstonesCovered(const std::string& key, const VersionVector& vv) const;
  // Whether the node may have removed a hint for `key`. Its disk then need not hold the hint.
  bool MayHaveRemovedHint(int node, const std::string& key) const { return hints_removed_.contains({node, key}); }
  // The deletes of `key` that were reaped, as one object. The checkers judge a key as if they were still there.
  Object ReapedOf(const std::string& key) const;
  // Covers the versions of `key` that reaping has erased, or whose entries it has taken from a live record (P40).
  VersionVector ForgottenOf(const std::string& key) const;
  // The versions of `key` that the node holds durably, as far as it has reported.
  VersionVector DurableAt(int node, const std::string& key) const;
  // `image` tells what a power loss would leave at the node. Asked if the node seems to lack something: it may have
  // stopped before it reported a commit.
  using ImageFn = std::function<VersionVector(const RecordKey& key)>;
  void LookAtDisk(int node, ImageFn image) { images_[node] = std::move(image); }
  VersionVector ImageAt(int node, const RecordKey& key) const;
  // `highest` tells the highest time that the node's wall clock has shown, in milliseconds.
  using ClockFn = std::function<int64_t()>;
  void LookAtClock(int node, ClockFn highest) { clocks_[node] = std::move(highest); }
  // Whether the node holds all of `wanted` durably, without what was reaped.
  bool Holds(int node, const RecordKey& key, const VersionVector& wanted) const;
  uint64_t lost_disks() const { return lost_disks_; }
  uint64_t dots() const { return dots_.size(); }
  HintLedger& hints() { return hints_; }

 private:
  struct Minting {
    std::string key;
    Sibling sibling;
  };
  using NodeKey = std::pair<int, std::string>;

  void NoteVersions(const std::string& key, const Object& object);
  std::set<int> HoldersOf(const std::vector<Dot>& dots, const std::string& key,
                          const std::map<NodeKey, VersionVector>& durable) const;
  std::optional<Dot> FindUnstoredDot(const MutationRecord& mutation) const;
  bool HeldEver(MemberId member, const RecordKey& key, const VersionVector& vv) const;
  void CheckExpired(const NodeKey& place);
  // Whether any node knows that its bucket is dropped.
  // The reverse of NameOf.
  RecordKey KeyNamed(const std::string& name) const;
  // Whether both name one record, before and after a split. Such a copy keeps its dots.
  bool AreCopiesBySplit(const std::string& one, const std::string& other) const;
  bool IsDropped(const RecordKey& key) const;

  std::set<std::pair<BucketId, PartitionId>> split_targets_;
  std::map<Dot, Minting> dots_;
  std::map<MutationId, std::vector<Dot>> dots_of_;
  std::map<MutationId, MonotonicTime> acked_at_;
  std::map<int64_t, std::map<Dot, uint64_t>> touches_;  // by expiry
  std::set<MutationId> touched_;
  std::map<std::string, std::map<Dot, MutationId>> tombstones_;
  std::map<NodeKey, Object> deleted_;  // the last committed record, if nobody can read anything of it
  // When the last value of such a record expires. Only of those that the present process has written.
  std::map<NodeKey, int64_t> expiries_;
  std::map<std::string, Object> reaped_;
  std::map<std::string, VersionVector> folded_;
  std::set<NodeKey> reaped_at_;  // I6 no longer holds there
  std::map<NodeKey, VersionVector> newest_;
  std::map<NodeKey, size_t> retried_;  // how many retried writes the last committed record lists
  mutable std::map<std::string, BucketId> first_buckets_;
  RingPtr newest_ring_;
  std::map<std::pair<int, PartitionId>, std::set<RecordKey>> keys_;
  std::map<NodeKey, VersionVector> durable_;
  std::map<NodeKey, VersionVector> durable_ever_;  // including disks that were wiped since
  std::map<NodeKey, VersionVector> hinted_ever_;   // durable hints for all targets, including delivered ones
  std::map<NodeKey, VersionVector> hinted_for_;    // the same, by their targets
  std::set<NodeKey> hints_removed_;
  std::set<int> joined_;
  std::set<int> removed_;
  uint64_t lost_disks_ = 0;
  std::map<int, ImageFn> images_;
  std::map<int, ClockFn> clocks_;
  HintLedger hints_;
  Violations violations_;
};

// Planted bugs of the store engine. The checkers must catch them.
enum class EngineBug : uint8_t {
  kNone,
  kAckBeforeCommit,    // a write is acknowledged before its sync
  kDropSibling,        // of several siblings only the last one is stored, with the full version vector
  kAbsentOnReadError,  // a broken record reads as absent
  kStaleLeaf,          // a merged record is stored without an update of its Merkle leaf
  kForgetWrites,       // one write in eight is acknowledged and not stored
  kForgetVotes,        // a vote on the cluster state is sent, but not stored
  kForgetStates,       // a decided cluster state is used, but not stored
  kForgetEras,         // a round of reaping is answered, but not stored (P21, P24 absent)
  kForgetTombstones,   // a record of nothing but tombstones is stored as empty
  kForgetLevels,       // the store's mark for a release is told, but not written
  kForgetExpiries,     // values are stored as if they lasted forever
  kIgnoredRoots,       // all partitions seem to have one root, so each replica takes itself for an equal one
  kEqualLeaves,        // all segments seem to have one leaf, so a peer takes its record for the caller's
  kOverwritingTables,  // a table replaces the records that the store has
  kRevivingTables,     // a record of a table takes the place of its key once that is reaped
  kLateDrops,          // a dropped partition is dropped again once it has returned
};

// The ring of a running node.
using RingFn = std::function<RingPtr()>;

// Wraps the real engine, which it owns. Reports commits and reads to the monitor, and may have a planted bug.
class MonitoredEngine : public StoreEngine {
 public:
  MonitoredEngine(std::unique_ptr<StoreEngine> engine, int node, Monitor& monitor, EngineBug bug, RingFn ring)
      : engine_(std::move(engine)), node_(node), monitor_(monitor), bug_(bug), ring_(std::move(ring)) {}

  StoreId store_id() const override { return engine_->store_id(); }
  std::vector<ReadResult> ReadCached(std::span<const RecordKey* const> keys) override;
  void ReadBlocking(std::vector<RecordKey> keys, Executor& loop, ReadDone done) override;
  void Commit(std::vector<CommitItem> items, Executor& loop, CommitDone done) override;
  void Scan(PartitionId partition, std::string cursor, size_t bytes_max, Executor& loop, ScanDone done) override {
    engine_->Scan(partition, std::move(cursor), bytes_max, loop, std::move(done));
  }
  void ScanKeys(PartitionId partition, BucketId only, std::string cursor, size_t bytes_max, Executor& loop,
                ScanDone done) override {
    engine_->ScanKeys(partition, only, std::move(cursor), bytes_max, loop, std::move(done));
  }
  void ReadRange(PartitionId partition, const RecordRange& range, size_t bytes_max, Executor& loop,
                 ScanDone done) override {
    engine_->ReadRange(partition, range, bytes_max, loop, std::move(done));
  }
  void Seek(PartitionId from, BucketId bucket, std::string prefix, Executor& loop, SeekDone done) override {
    engine_->Seek(from, bucket, std::move(prefix), loop, std::move(done));
  }
  void TakeSnapshot(Executor& loop, absl::AnyInvocable<void(Snapshot)> done) override {
    engine_->TakeSnapshot(loop, std::move(done));
  }
  void ReadSnapshot(SnapshotRead read, Executor& loop, ScanDone done) override {
    engine_->ReadSnapshot(std::move(read), loop, std::move(done));
  }
  absl::Status OpenTrees(ClusterId cluster) override { return engine_->OpenTrees(cluster); }
  ClusterId tree_key() const override { return engine_->tree_key(); }
  uint64_t ReadRoot(PartitionId partition) const override { return engine_->ReadRoot(partition); }
  std::optional<uint64_t> ReadNewestRoot(PartitionId partition) const override {
    return bug_ == EngineBug::kIgnoredRoots ? 0 : engine_->ReadNewestRoot(partition);
  }
  PartitionTree ReadTree(PartitionId partition) const override { return engine_->ReadTree(partition); }
  void ScanLeaf(LeafId leaf, std::optional<RecordKey> after, size_t bytes_max, Executor& loop, LeafDone done) override {
    engine_->ScanLeaf(leaf, std::move(after), bytes_max, loop, std::move(done));
  }
  void RewriteLeaf(LeafId leaf, Executor& loop, RewriteDone done) override {
    engine_->RewriteLeaf(leaf, loop, std::move(done));
  }
  void DropLeaf(LeafId leaf, uint64_t hash, Executor& loop, DropDone done) override {
    engine_->DropLeaf(leaf, hash, loop, std::move(done));
  }
  uint64_t ReadLeaf(LeafId leaf) const override {
    return bug_ == EngineBug::kEqualLeaves ? 1 : engine_->ReadLeaf(leaf);
  }
  TableRoom table_room() const override { return engine_->table_room(); }
  void Ingest(std::vector<TableRecord> records, int64_t now_ms, Executor& loop, TableDone done) override;
  bool IsIngesting() const override { return engine_->IsIngesting(); }
  void DropPartition(WholePartition whole, Executor& loop, DropDone done) override;
  uint64_t EstimateBytes(PartitionId partition) const override { return engine_->EstimateBytes(partition); }
  absl::StatusOr<std::optional<std::string>> ReadMeta(std::string_view name) override {
    return engine_->ReadMeta(name);
  }
  absl::Status WriteMeta(std::string_view name, std::string_view value) override {
    return engine_->WriteMeta(name, value);
  }
  void CommitMeta(std::string name, std::string value, Executor& loop, MetaDone done) override;
  void CommitNotes(NoteChanges changes, Sync sync, Executor& loop, MetaDone done) override;
  absl::Status WriteNotes(const NoteChanges& changes) override { return engine_->WriteNotes(changes); }
  absl::StatusOr<std::vector<std::pair<std::string, std::string>>> ReadNotes(std::string_view prefix) override {
    return engine_->ReadNotes(prefix);
  }
  ReleaseLevel level() const override { return std::max(told_level_, engine_->level()); }
  absl::Status WriteLevel(ReleaseLevel level) override;
  void CommitLevel(ReleaseLevel level, Executor& loop, MetaDone done) override;
  std::vector<BucketKeys> CountKeys(int64_t now_ms) const override { return engine_->CountKeys(now_ms); }
  BucketKeys CountKeysIn(BucketId bucket, PartitionId partition, int64_t now_ms) const override {
    return engine_->CountKeysIn(bucket, partition, now_ms);
  }
  void RestIfIdle() override { engine_->RestIfIdle(); }
  DiskClass disk_class() const override { return engine_->disk_class(); }
  StoreFigures figures() const override;
  absl::Status health() const override { return engine_->health(); }
  absl::Status Close() override { return engine_->Close(); }

  // Plants a bug for one record: the next commit of `key` stores `object` instead. An empty `object` cancels that.
  void OverwriteNext(const std::string& key, std::string object);
  void ShowCommits(std::function<void(std::span<const CommitItem>)> show) { show_ = std::move(show); }

 private:
  void Plant(CommitItem* item);
  void ReviveFromTable(CommitItem* erasure);
  void DropAgain(const std::vector<CommitItem>& items, Executor& loop);
  void NoteRead(const RecordKey& key, const ReadResult& result);
  void Spoil(std::vector<ReadResult>* results) const;

  std::unique_ptr<StoreEngine> engine_;
  const int node_;
  Monitor& monitor_;
  const EngineBug bug_;
  const RingFn ring_;
  std::function<void(std::span<const CommitItem>)> show_;
  std::map<std::string, std::string> overwrites_;
  OverwriteCheck unread_writes_;
  std::map<RecordKey, std::string> of_tables_;  // kRevivingTables
  std::set<PartitionId> late_drops_;            // kLateDrops
  uint64_t commits_ = 0;
  ReleaseLevel told_level_;  // kForgetLevels
};

}  // namespace henge::sim
