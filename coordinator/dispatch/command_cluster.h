// CommandCluster is the interface through which a shard's dispatcher reaches the other shards, the control loop and the
// cluster.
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

  // Runs Coordinator::HandleJob at the shard of the call's key. `entered_at` is when the request reached this node.
  virtual void SendJob(SequencedCallPtr call, MonotonicTime entered_at, JobDone done) = 0;
  // These two run Coordinator::HandleRange and Coordinator::Handle for a key of this shard in a versioned bucket.
  virtual void ReadRange(RangeQuery query, Coordinator::RangeDone done) = 0;
  virtual void Coordinate(ClientRequest request, Coordinator::ReplyFn done) = 0;
  virtual void Scan(ScanQuery query, ScanCoordinator::Done done) = 0;
  virtual void CountKeys(BucketId bucket, KeyCensus::Done done) = 0;
  virtual void AskCaches(CacheQuestion question, CacheCensus::Done done) = 0;
  // Creates database `number` unless it exists. After OK the dispatcher's ring has the database.
  virtual void CreateDatabase(int number, absl::AnyInvocable<void(absl::Status)> done) = 0;
  // Creates the bucket of the Redis functions unless it exists. After OK the dispatcher's ring has the bucket.
  virtual void CreateFunctionBucket(absl::AnyInvocable<void(absl::Status)> done) = 0;
  // Flushes `bucket` by replacing it with an empty bucket (SwapDriver::Flush). If the result is true, the dispatcher's
  // cluster state already has the new bucket.
  virtual void SwapForEmpty(BucketId bucket, absl::AnyInvocable<void(absl::StatusOr<bool>)> done) = 0;
  // Swaps the numbers of two databases (SwapDriver::Exchange). After OK the dispatcher's cluster state has the new
  // numbers.
  virtual void ExchangeNumbers(const NumberExchange& sides, absl::AnyInvocable<void(absl::Status)> done) = 0;
};

// The state that all requests of one dispatcher share. It outlives the requests.
struct DispatchCore {
  const CoordinatorOptions options;
  const ShardEnvironment env;
  CommandCluster& cluster;
  RingPtr ring;
  bool draining = false;
  HotKeys hot_keys = {};
  // Scratch space for the keys of commands. All requests share it, so its contents are valid only until the next
  // co_await.
  std::vector<std::string_view> keys = {};
  // The Redis function libraries as this dispatcher last read them. May be null.
  std::shared_ptr<const FunctionCatalog> functions = {};
  MonotonicTime functions_read_at = {};
  // These two fields give each blocking command a unique id in JobWait: this dispatcher's random id, and the number of
  // its latest blocking command.
  uint64_t wait_sender = 0;
  uint64_t last_wait = 0;
  // The blocking commands in progress, by their number in JobWait.
  std::map<uint64_t, std::shared_ptr<ClientWait>> waits = {};
  TaskScope jobs = {};  // Owns the background coroutines that send jobs, for requests that don't await them directly.
};

}  // namespace henge
