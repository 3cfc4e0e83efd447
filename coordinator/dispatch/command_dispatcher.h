// CommandDispatcher serves the Redis commands of clients. It finds their bucket, groups them into one job for each
// partition, sends each job to the partition's sequencer (its leader), and assembles the replies. It also turns SDK
// operations on typed buckets into jobs, and runs the loops that count and delete ranges.
//
// The node owns one dispatcher for each shard, which runs on that shard's loop. Each serves the keys of all shards.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "coordinator/dispatch/command_cluster.h"
#include "coordinator/dispatch/command_rights.h"
#include "core/model/messages/command_message.h"

namespace henge {

class ReadBatcher;
struct ArrivedRequest;

// Returns the partition that the first command of `request` probably uses.
PartitionId FirstPartitionOf(const CommandRequest& request, const ClusterState& state);

class CommandDispatcher {
 public:
  // `cluster` must outlive the dispatcher.
  CommandDispatcher(CoordinatorOptions options, ShardEnvironment environment, CommandCluster& cluster, RingPtr ring);
  ~CommandDispatcher();

  // Handle() runs `reply` exactly once, perhaps before it returns. `waited` is how long the request has been in this
  // node.
  using ReplyFn = absl::AnyInvocable<void(CommandReply)>;
  void Handle(CommandRequest request, std::unique_ptr<const CommandRights> rights, Duration waited, ReplyFn reply);

  // Returns true if `request` has several keys or is for a typed bucket (one with Redis types), and so belongs to
  // HandleOperation().
  bool Takes(const ClientRequest& request) const;
  bool IsTyped(const std::string& bucket) const;
  // Serves an SDK operation. Takes(request) must be true, and the request must have passed the access checks of the
  // class Door.
  void HandleOperation(ClientRequest request, Duration waited, Coordinator::ReplyFn reply);

  // Serves one page of a range in a typed bucket. The query must have passed the access checks.
  void HandleRange(RangeQuery query, Coordinator::RangeDone done);

  // Returns the tracker of the shard's most used keys. The dispatcher records the keys of Redis commands in it, and the
  // shard records the keys of other requests.
  HotKeys& hot_keys() { return core_.hot_keys; }

  void UpdateRing(RingPtr ring);
  // Refuses new requests, and runs `idle` once the last request has been answered. `cluster` must keep serving until
  // then.
  void Drain(Closure idle);

 private:
  Task<void> Serve(ArrivedRequest arrived);
  Task<void> ServeOperation(ClientRequest request, Duration waited, Coordinator::ReplyFn reply);
  Task<void> ServeRange(RangeQuery query, Coordinator::RangeDone done);
  // Makes one attempt at an operation. Returns nullopt if its bucket was paused and the caller should try again.
  Task<std::optional<ClientReply>> TryOperation(const ClientRequest* asked, MonotonicTime deadline, Duration waited);
  bool MayHaveRunBeforeConversion(const ClientRequest& request, const Bucket& bucket) const;
  // Returns the request's key as stored in each partition to try, in order. First come the partitions that held the key
  // before a split, if an earlier attempt may have run there. The key's current partition comes last (T60).
  std::vector<RecordKey> RoutesOf(const ClientRequest& request, const Bucket& bucket) const;
  // Returns true if `request` is the retry of a write whose earlier attempt may have run at or before `time`.
  bool MayHaveRunBy(const ClientRequest& request, MonotonicTime time) const;
  ClientReply Refused(const ClientRequest& request, absl::Status why) const;

  DispatchCore core_;
  bool any_typed_ = false;
  // When this dispatcher learned of each bucket's last conversion to another layout, by Bucket::lasting_id(). The
  // conversion happened at or before that time.
  std::map<BucketId, MonotonicTime> converted_at_;
  // When this dispatcher learned of the last split that took a tablet out of each partition.
  std::map<PartitionId, MonotonicTime> split_at_;
  const std::unique_ptr<ReadBatcher> reads_;
  TaskScope requests_;
};

}  // namespace henge
