// The tenures of one shard. A tenure is a period in which this node serves a partition's typed keys, either elected by
// a majority or *alone*, without one. The table begins tenures, and decides when to start and stop serving alone (T7).
//
// Owned by the TypedSequencer, on its loop.
#pragma once

#include <vector>

#include "core/base/partition_table.h"
#include "sequencer/typed/key_loader.h"
#include "sequencer/typed/outage_watch.h"

namespace henge {

// Returns whether the partition's replicas form a quorum without those that have stopped answering. It sends no
// message.
bool SeemsToReachMajority(const SequencerCore& core, PartitionId partition);

class TenureTable {
 public:
  explicit TenureTable(const TenureParts& parts);

  // Returns the partition's key loader, or null unless this node is serving the partition's jobs.
  KeyLoaderPtr Of(PartitionId partition);
  // Tries to become the partition's elected sequencer. FAILED_PRECONDITION means that no majority answers, and that the
  // caller may use BeginAlone() to serve without one.
  StatusCompletion Open(PartitionId partition);
  KeyLoaderPtr BeginAlone(PartitionId partition);

  // Notes that somebody other than the sequencer writes a record on this shard.
  void OnWrite(const RecordKey& key, const Object& record);
  // Notes that the replica writes a record from another site.
  void OnArrival(const RecordKey& key, const Object& record);

  // Checks the invariants of the partition's Tenure, if this node is serving the partition.
  absl::Status CheckInvariants(PartitionId partition) const;

 private:
  struct Partition {
    KeyLoaderPtr loader;
    bool serves = false;
    StatusCompletions waiting;  // The callers of Open() that wait for the attempt in progress.
  };

  bool HasKeys(PartitionId partition);
  void OnOwnWrite(Term term, const RecordKey& key, const std::optional<RecordSummary>& stored);
  Task<void> RunOpening(PartitionId partition);
  Task<absl::Status> WinTerm(PartitionId partition);
  Task<void> AwaitMajority(KeyLoaderPtr loader);

  const TenureParts parts_;
  PartitionTable<Partition> partitions_;
  OutageWatch outages_{parts_.core, parts_.tasks};
};

}  // namespace henge
