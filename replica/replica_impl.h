// The implementation of Replica. Internal to replica/replica*.cc.
#pragma once

#include <bitset>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/model/quorum/key_leases.h"
#include "core/model/versions/mint.h"
#include "core/model/versions/object.h"
#include "replica/disk_admission.h"
#include "replica/record_repair.h"
#include "replica/replica.h"
#include "replica/stamp_source.h"
#include "replica/write_memory.h"

namespace henge {

class Replica::Impl final : public BatchReplica {
 public:
  Impl(MemberId self, ShardEnvironment environment, StoreEngine& engine, RingPtr ring, StampStart stamps,
       size_t cache_bytes)
      : self_(self),
        env_(environment),
        engine_(engine),
        ring_(std::move(ring)),
        stamps_(stamps, engine, environment.executor),
        store_(engine, environment.executor, cache_bytes),
        repair_(self, environment, store_, figures_.mended),
        leases_(environment.clock.Now()),
        alive_(std::make_shared<bool>(true)) {
    minter_.store = engine.store_id();
    store_.OnBroken([this](const RecordKey& key) { repair_.Begin(key, ring_, EraOf(key.partition)); });
    DrawLifetime();
  }

  void UpdateRing(RingPtr ring) {
    // A site that returns gets its own versions back in new buckets, which would look like amnesia (P7).
    if (ring->state().sites.self != ring_->state().sites.self) DrawLifetime();
    ring_ = std::move(ring);
  }
  const ReplicaFigures& figures() const { return figures_; }
  void RestIfIdle() { store_.RestIfIdle(); }
  void OnChanged(ReplicaStore::ChangedCallback changed) { store_.OnChanged(std::move(changed)); }
  StampSource& stamps() { return stamps_; }

  absl::Status AdmitWrite(bool tombstone) const;
  // `room` is what the write has waited for (write_memory.h), here and in Merge.
  void Mint(MintCommand command, MintedFn minted, DurableFn durable, ReadBudget::Ticket room = {});
  void Read(RecordKey key, ReadFn done);
  void ReadStored(RecordKey key, ReadFn done);
  void HeedRecovery(const Recovery* recovery) { recovery_ = recovery; }
  void HeedReaping(ReapBooks* books, std::function<void(PartitionId)> behind, HeardFn heard) {
    reaping_ = books;
    behind_ = std::move(behind);
    heard_ = std::move(heard);
  }
  Era EraOf(PartitionId partition) const { return reaping_ == nullptr ? Era() : reaping_->eras.Now(partition); }
  void Erase(RecordKey key, uint64_t hash, Sync sync, ReapedFn done);
  void EraseListed(std::vector<ListedRecord> records, uint64_t root, ReapedFn done);
  void DropLeaf(LeafId leaf, uint64_t hash, ReapedFn done);
  void DropPartition(WholePartition whole, std::vector<RecordKey> announced, ReapedFn done);
  bool MayDrop(PartitionId partition) const {
    return engine_.level() >= kLevelOfTables && !store_.IsDamaged(partition);
  }
  void AddToTable(CopyTable::Page page, std::vector<ScannedRecord> records, CopyTable* table);
  void Ingest(CopyTable table, TableFn done);
  void OnStrayRecords(std::function<void()> stray) { stray_ = std::move(stray); }
  // The answer to a peer whose segment has the same records, without a read (P47).
  std::optional<ReadReply> AnswerByLeaf(const ReadRequest& request);
  void FoldVector(RecordKey key, uint64_t hash, ReapedFn done);
  void KeepOwnPart(RecordKey key, ReapedFn done);
  // UNAVAILABLE if a peer's `era` shows that this node's disk is an old copy (P24).
  absl::Status CheckNotBehind(PartitionId partition, Era era);
  // The same, or OUT_OF_RANGE if a record of this era may contain versions that were erased since (P22).
  absl::Status CheckAge(PartitionId partition, Era era);
  // FAILED_PRECONDITION while the partition is recovering, because its reads don't count then (P15).
  absl::Status CheckWhole(PartitionId partition);
  // `given_up`: the sender is a former holder of the partition (IsGivenUp).
  void Merge(MergeRequest request, MergeFn done, bool given_up = false, ReadBudget::Ticket room = {});
  // Whether `from` sends a record because it no longer holds the partition at the end of a move (P28).
  bool IsGivenUp(const MergeRequest& request, MemberId from) const;
  void CheckAmnesia(RecordKey key, Dot seen, AmnesiaFn done);
  LeaseReply Lease(const LeaseRequest& request);
  // Serves a peer's scan, with all checks.
  void ServeScan(MemberId from, ScanRequest request, PeerReplyFn reply);
  void Scan(MemberId from, ScanRequest request, PeerReplyFn reply);
  bool IsKnown(const std::vector<uint64_t>& known, const RecordKey& key, const StoredRecord& record) const;
  // Refuses a request unless this node holds the partition and the sender names its present layout epoch (P33).
  absl::Status Fence(PartitionId partition, LayoutEpoch epoch);
  absl::Status CheckKey(const RecordKey& key) const;
  bool Expired(MonotonicTime deadline) const { return env_.clock.Now() >= deadline; }

  void OnWrite(ReplicaStore::WriteCallback written);
  void CheckRepairsWith(RepairCheck check) { check_repair_ = std::move(check); }
  void OnArrival(ReplicaStore::WriteCallback arrived) { arrived_ = std::move(arrived); }
  void OnCommit(ReplicaStore::CommitCallback committing) { store_.OnCommit(std::move(committing)); }
  void ReadAll(const Place& place, std::vector<RecordKey> keys, ReadAllFn done) override;
  void MergeAll(const Place& place, Merges merges, absl::AnyInvocable<void(absl::Status)> done) override;
  uint64_t Root(PartitionId partition) const override { return engine_.ReadRoot(partition); }
  std::optional<uint64_t> NewestRoot(PartitionId partition) const override { return store_.NewestRoot(partition); }
  std::optional<RecordSummary> Summarize(const RecordKey& key, std::string_view object) const override;

 private:
  // The objects of the records that have to be merged, if all may be written now.
  absl::StatusOr<std::vector<Object>> CheckMerges(const Place& place, const Merges& merges);
  // `base_at` and `incoming` are those of the records that have to be merged.
  void WriteAll(Merges merges, ReplicaStore::BaseAt base_at, std::vector<Object> incoming,
                absl::AnyInvocable<void(absl::Status)> done);
  int64_t WallMs() const { return env_.clock.WallNow().time_since_epoch().count(); }
  bool IsOwner(PartitionId partition) const { return ring_->IsOwner(partition, self_); }

  // Whether the copy of the partition may be an old one (P24).
  bool IsInDoubt(PartitionId partition) const { return reaping_ != nullptr && reaping_->doubts.Has(partition); }
  // ReadReply::awaits.
  MemberId AwaitedIn(PartitionId partition) const;

  absl::Status CheckMint(const MintCommand& command, const absl::StatusOr<BaseRecord>& base) const;
  // Answers with the version that an earlier attempt made (P8). False if there is none.
  bool AnswerFound(const MintCommand& command, const BaseRecord& base, MintedFn& minted, DurableFn& durable);
  // Starts the mint again once the doubt about the partition's copy has ended.
  void AwaitComparison(MintCommand command, MintedFn minted, DurableFn durable);
  bool HasStamp(const MintCommand& command, const Object& base);
  void AwaitStamp(MintCommand command, uint64_t base_hlc, MintedFn minted, DurableFn durable);
  void AwaitRoom(MintCommand command, size_t bytes, MintedFn minted, DurableFn durable);
  void AwaitRoom(MergeRequest request, size_t bytes, MergeFn done, bool given_up);
  void MintOn(MintCommand command, BaseRecord base, MintedFn minted, DurableFn durable);

  absl::Status CheckPlaceOf(const MergeRequest& request);
  // Whether this replica has the record on which the sender has minted `incoming`, and no mark in it (P44).
  bool HasBaseOf(const MergeRequest& request, const Object& incoming) const;
  void WriteOverBase(MergeRequest&& request, Object&& incoming, MergeFn done);
  // Returns the summary of `incoming` if that has become the newest record.
  std::optional<RecordSummary> MergeInto(BaseRecord&& base, MergeRequest&& request, Object&& incoming, MergeFn done);
  void ObserveStamp(ConflictPolicy conflict, const Object& incoming);
  // Tells reaping of the record once that is durable, and answers.
  MergeReply AckOf(const MergeRequest& request, const Object& merged) const;
  // Whether a read would count this replica's record at once (P15, P24).
  bool CountsForReads(PartitionId partition) const;
  ReplicaStore::DurableCallback AfterMerge(const MergeRequest& request, const Object& merged, MergeFn done);
  // Tells reaping of a record that has become durable.
  void NoteForReaping(const std::optional<ReapPlaces::Place>& place);
  void CheckOwnHistory(PartitionId partition, const Object& base, const Object& incoming);
  bool IsCondemned(const MergeRequest& request) const;
  // Whether records of the partition may lack versions that this process has minted: they were reaped, or given up.
  bool MayHaveForgotten(PartitionId partition) const {
    return erased_[partition.value()] || (reaping_ != nullptr && reaping_->eras.WasReaped(partition));
  }
  void Rewrite(RecordKey key, Object object, std::optional<Mark> mark, ReapedFn done);
  bool FitsTable(const RecordKey& key, const Object& object) const;
  void AfterTable(const CopyTable& table);
  void CountCollision();
  void CountStampAhead(uint64_t stamp);

  void DrawLifetime();
  void CloseLifetime(Lifetime lifetime, const char* why);

  const MemberId self_;
  ShardEnvironment env_;
  StoreEngine& engine_;
  RingPtr ring_;
  Minter minter_;
  std::vector<Lifetime> lifetimes_;  // all of this process
  StampSource stamps_;
  const Recovery* recovery_ = nullptr;
  ReapBooks* reaping_ = nullptr;
  std::function<void(PartitionId)> behind_;
  HeardFn heard_;
  std::function<void()> stray_;
  ReplicaStore::WriteCallback written_;
  RepairCheck check_repair_;
  ReplicaStore::WriteCallback arrived_ = [](const RecordKey&, const Object&) {};
  std::bitset<kPartitionCount> erased_;  // the partitions in which this process has erased records
  bool writes_own_batch_ = false;
  bool writes_arrival_ = false;
  ReplicaFigures figures_;
  ReplicaStore store_;
  RecordRepair repair_;
  KeyLeases leases_;
  ReadBudget minting_{env_.clock, env_.executor, kKeptValuesBytesMax};
  ReadBudget merging_{env_.clock, env_.executor, kKeptValuesBytesMax};
  std::shared_ptr<bool> alive_;  // late answers of the engine find it expired
};

}  // namespace henge
