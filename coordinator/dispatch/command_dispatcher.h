// Serves the Redis commands of clients: it finds their bucket, divides them into jobs for the sequencers, and puts the
// replies together. Operations on single keys of typed buckets become jobs here, too.
//
// One for each shard, on its loop; owned by the node. It serves the keys of all shards.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "absl/functional/any_invocable.h"
#include "coordinator/dispatch/command_cluster.h"
#include "coordinator/dispatch/command_rights.h"
#include "core/model/messages/command_message.h"

namespace henge {

class ReadBatcher;
struct ArrivedRequest;

// The partition that the first command of `request` probably uses.
PartitionId FirstPartitionOf(const CommandRequest& request, const ClusterState& state);

class CommandDispatcher {
 public:
  // `cluster` outlives it.
  CommandDispatcher(CoordinatorOptions options, ShardEnvironment environment, CommandCluster& cluster, RingPtr ring);
  ~CommandDispatcher();

  // `reply` runs once, perhaps within the call. `waited`: as for Coordinator::Handle.
  using ReplyFn = absl::AnyInvocable<void(CommandReply)>;
  void Handle(CommandRequest request, std::unique_ptr<const CommandRights> rights, Duration waited, ReplyFn reply);

  // Whether the bucket of `request` is typed.
  bool Takes(const ClientRequest& request) const;
  // Only for a request that it takes, and that the door has admitted.
  void HandleOperation(ClientRequest request, Duration waited, Coordinator::ReplyFn reply);

  // It notes the keys of commands. The shard adds those of other requests.
  HotKeys& hot_keys() { return core_.hot_keys; }

  void UpdateRing(RingPtr ring);
  // Refuses new requests. `idle` runs when the last one has been answered; until then `cluster` must go on serving.
  void Drain(Closure idle);

 private:
  Task<void> Serve(ArrivedRequest arrived);
  Task<void> ServeOperation(ClientRequest request, Duration waited, Coordinator::ReplyFn reply);
  // None if it has to be tried again, since its bucket was paused.
  Task<std::optional<ClientReply>> TryOperation(const ClientRequest* asked, MonotonicTime deadline, Duration waited);
  bool MayHaveRunBeforeConversion(const ClientRequest& request, const Bucket& bucket) const;
  // Where the operation goes: to its key's partition, and first to the former ones at which it may have run (T60).
  std::vector<RecordKey> RoutesOf(const ClientRequest& request, const Bucket& bucket) const;
  // Whether it is a write of which an earlier attempt may have run by then.
  bool MayHaveRunBy(const ClientRequest& request, MonotonicTime time) const;
  ClientReply Refused(const ClientRequest& request, absl::Status why) const;

  DispatchCore core_;
  bool any_typed_ = false;
  std::map<BucketId, MonotonicTime> converted_at_;  // at the latest; by the lasting ids
  std::map<PartitionId, MonotonicTime> split_at_;   // likewise, of the last tablet that has left each partition
  const std::unique_ptr<ReadBatcher> reads_;
  TaskScope requests_;
};

}  // namespace henge
