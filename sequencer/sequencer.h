// The sequencer of one shard. It puts the commands of linearizable and typed buckets in order, and votes on the terms
// of other nodes (docs/internals/design/0060-linearizable-keys.md, docs/internals/design/0070-typed-buckets.md).
//
// Owned by the shard, and runs on its loop. It does nothing until such a bucket is used. It must outlive the tasks that
// await Serve().
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "core/model/messages/command_message.h"
#include "core/model/messages/message_run.h"
#include "core/model/ring/ring.h"
#include "core/runtime/environment.h"
#include "core/runtime/local_sequencer.h"
#include "membership/model/gossip/liveness.h"
#include "redis/subscriber_counts.h"
#include "sequencer/entries/holder/voter_place.h"
#include "sequencer/model/collection_memory.h"
#include "sequencer/model/swaps/copy_tracker.h"
#include "sequencer/model/swaps/swap_message.h"
#include "sequencer/terms/sequencer_metrics.h"
#include "storage/model/cut.h"

namespace henge {

class CacheHolder;

class Sequencer final : public LocalSequencer {
 public:
  Sequencer(const VoterPlace& place, ShardEnvironment environment, RingPtr ring, size_t loaded_bytes_max);
  ~Sequencer() override;
  Sequencer(const Sequencer&) = delete;
  Sequencer& operator=(const Sequencer&) = delete;

  // Sets the memory budget of collections, which are otherwise unlimited. Call it before the first request.
  void UseMemory(std::shared_ptr<CollectionMemory> memory);

  Task<void> Serve(SequencedCallPtr call) override;
  // Serves the vote of a peer. `done` runs once, perhaps inside this call.
  void Vote(MemberId from, VoteRequest&& request, MonotonicTime deadline,
            absl::AnyInvocable<void(absl::StatusOr<VoteReply>)> done);

  void UpdateRing(RingPtr ring);
  // Runs `settled` once every request that this sequencer has in flight to a partition's replicas has been decided
  // (P25). It may run inside this call.
  void AfterRounds(Closure settled);
  void UpdateLiveness(LivenessPtr liveness);
  // Tells the sequencer that the replica has durably written or erased a record.
  void OnChanged(const RecordKey& key, bool erased);
  // Tells the sequencer that the replica is writing a record that doesn't come from this sequencer's batches.
  void OnWrite(const RecordKey& key, const Object& record);
  // Tells the sequencer that the replica is writing a record from another site.
  void OnArrival(const RecordKey& key, const Object& record);
  // Stops serving the partition's typed keys from memory, because this replica may lack records that a majority has.
  // The next command begins a new term, which reads the records from the majority (T2).
  void EndTenure(PartitionId partition);
  // Registers `outlet`, which gets key events and the messages of scripts and transactions once their changes are
  // replicated.
  void SendMessagesTo(MessageOutlet outlet);
  // Registers `latest`, which returns the cluster's subscriptions for PUBLISH and PUBSUB in scripts.
  void CountSubscribersWith(std::function<SubscriberCountsPtr()> latest);
  // Prepares for shutdown: ends the waits for locks, and begins no further attempt.
  void Drain();

  // These methods serve the components that read the store directly. See sequencer/entries/entry_settler.h.
  void StartSettling(uint32_t shard, uint32_t shards);
  void AwaitApplied(PartitionId partition, MonotonicTime deadline, absl::AnyInvocable<void(bool)> done);
  void AwaitAllApplied(MonotonicTime deadline, absl::AnyInvocable<void(std::vector<PartitionId>)> done);
  int FirstPending(PartitionId from) const;
  bool DrainEntries(PartitionId partition, Era era);

  // These methods help backups and site links to copy a partition in a state between two batches (a consistent cut,
  // T52). sequencer/entries/holder/entry_holder.h describes the first three.
  uint64_t CountGaps(PartitionId partition);
  void FollowBatches(MonotonicTime until);
  std::vector<BatchSpan> BatchSpans();
  // Notes that a repair is about to store a single record, apart from the batch that wrote it. Returns UNAVAILABLE if
  // the repair must wait, because it would spoil the consistent state that a backup is taking.
  absl::Status AdmitRepair(const RecordKey& key, MergeCause cause);

  // These methods serve the replacement of a bucket by a new one. sequencer/typed/typed_sequencer.h describes the first
  // two.
  void AwaitQuiet(const TabletMap& tablets, absl::AnyInvocable<void(absl::Status)> done);
  void AwaitSettled(PartitionId partition, absl::AnyInvocable<void(absl::Status)> done);
  // Lets `copies` slow down writes. `copies` must outlive the sequencer.
  void HeedCopies(CopyTracker* copies);
  // Calls `committed` for each typed key whose change a read would show, although no store has the change yet. It must
  // not call the sequencer.
  void OnCommitted(std::function<void(const RecordKey&)> committed);
  std::vector<CrossSlotUse> CrossSlotUses(const Bucket& bucket);

  CacheHolder& caches();
  const SequencerMetrics& metrics() const;
  void AddBucketMetrics(FigureList* sum);

  // `changed` runs when a partition's tenure or entries change, so that a test need only check those partitions. It
  // must not call the sequencer.
  void OnPartitionChange(const std::function<void(PartitionId)>& changed);
  // Returns INTERNAL if the partition's tenure or its entries break an invariant. Call it between turns of the loop.
  absl::Status CheckInvariants(PartitionId partition) const;

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace henge
