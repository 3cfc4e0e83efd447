// The tenures of one shard: it begins them, decides when an owner may serve alone, and when it stops (T7).
//
// Owned by the TypedSequencer, on its loop.
#pragma once

#include <vector>

#include "core/base/partition_table.h"
#include "sequencer/typed/key_loader.h"
#include "sequencer/typed/outage_watch.h"

namespace henge {

// By the silence of the holders, without asking them.
bool SeemsToReachMajority(const SequencerCore& core, PartitionId partition);

class TenureTable {
 public:
  explicit TenureTable(const TenureParts& parts);

  // Null unless a tenure serves jobs.
  KeyLoaderPtr Of(PartitionId partition);
  // Tries to begin one within a term. FAILED_PRECONDITION: no majority answers, and BeginAlone may be called.
  StatusCompletion Open(PartitionId partition);
  KeyLoaderPtr BeginAlone(PartitionId partition);

  // Somebody else writes a record on this shard.
  void OnWrite(const RecordKey& key, const Object& record);
  // The same for a record from another site.
  void OnArrival(const RecordKey& key, const Object& record);

 private:
  struct Partition {
    KeyLoaderPtr loader;
    bool serves = false;
    StatusCompletions waiting;  // for the tenure that is being opened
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
