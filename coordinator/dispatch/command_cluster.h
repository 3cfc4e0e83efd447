// How the dispatcher of a shard reaches the other shards, the control loop and the cluster.
//
// Implemented by the node. All calls and their callbacks run on the dispatcher's loop.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "coordinator/census/cache_census.h"
#include "coordinator/census/key_census.h"
#include "coordinator/coordinator.h"
#include "coordinator/scan/scan_coordinator.h"
#include "core/model/messages/command_message.h"
#include "core/runtime/environment.h"
#include "core/runtime/task_scope.h"
#include "sequencer/model/cache/hot_keys.h"
#include "sequencer/model/swaps/exchange_changes.h"

namespace henge {

struct FunctionCatalog;

class CommandCluster {
 public:
  virtual ~CommandCluster() = default;

  // As Coordinator::HandleJob, at the shard of the call's key. Its request has been in this node since `entered_at`.
  virtual void SendJob(SequencedCallPtr call, MonotonicTime entered_at, JobDone done) = 0;
  virtual void Scan(ScanQuery query, ScanCoordinator::Done done) = 0;
  virtual void CountKeys(BucketId bucket, KeyCensus::Done done) = 0;
  virtual void AskCaches(CacheQuestion question, CacheCensus::Done done) = 0;
  // After OK the dispatcher's ring has the database, whoever has made it.
  virtual void CreateDatabase(int number, absl::AnyInvocable<void(absl::Status)> done) = 0;
  // The same for the bucket of the functions.
  virtual void CreateFunctionBucket(absl::AnyInvocable<void(absl::Status)> done) = 0;
  // As SwapDriver::Flush. After true the dispatcher's ring has the successor.
  virtual void SwapForEmpty(BucketId bucket, absl::AnyInvocable<void(absl::StatusOr<bool>)> done) = 0;
  // As SwapDriver::Exchange. After OK the dispatcher's ring has the new numbers.
  virtual void ExchangeNumbers(const NumberExchange& sides, absl::AnyInvocable<void(absl::Status)> done) = 0;
};

// What all requests of one dispatcher share. It outlives them.
struct DispatchCore {
  const CoordinatorOptions options;
  const ShardEnvironment env;
  CommandCluster& cluster;
  RingPtr ring;
  bool draining = false;
  HotKeys hot_keys = {};
  std::vector<std::string_view> keys = {};                // of some commands, within one step; kept for its memory
  std::shared_ptr<const FunctionCatalog> functions = {};  // as last read; may be null
  MonotonicTime functions_read_at = {};
  // Of the blocking commands, as in JobWait:
  uint64_t wait_sender = 0;
  uint64_t last_wait = 0;
  std::map<uint64_t, std::shared_ptr<ClientWait>> waits = {};  // by their numbers
  TaskScope jobs = {};                                         // that run beside each other, or beside a wait
};

}  // namespace henge
