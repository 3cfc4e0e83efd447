// Connects the command dispatchers of a node with its shards and the cluster state.
#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "coordinator/own_commands/cache_refill.h"
#include "coordinator/own_commands/expiry_sweep.h"
#include "coordinator/own_commands/own_commands.h"
#include "coordinator/watch/key_tracker.h"
#include "core/base/check.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/databases.h"
#include "node/shards/command_link.h"
#include "node/shards/node.h"
#include "node/shards/swap_member.h"

namespace henge {
namespace {

// Maps ALREADY_EXISTS to OK, because it doesn't matter who has made the change.
absl::Status UnlessMadeAlready(const absl::Status& status) {
  return absl::IsAlreadyExists(status) ? absl::OkStatus() : status;
}

// Counts this node's keys of a bucket. It waits until `deadline` for replicated writes to be applied to the store, and
// then counts even if some are not. That is acceptable because counts are only estimates while owners are unreachable.
Task<HeldKeys> CountKeysHere(Node* node, const NodeEnvironment* environment, BucketId id, MonotonicTime deadline) {
  const RingPtr ring = node->ring();
  const Bucket* const bucket = ring->state().FindBucket(id);
  std::vector<PartitionId> pending;
  if (bucket != nullptr && bucket->typed)
    pending = co_await node->pending_batches().AwaitApplied(&bucket->tablets, deadline);
  const int64_t now_ms = environment->shards[0].clock.WallNow().time_since_epoch().count();
  const std::vector<BucketKeys> all = CountListedKeys(environment->engine, node->ring()->state(), now_ms);
  const auto found = std::ranges::find(all, id, &BucketKeys::bucket);
  const BucketKeys whole = found == all.end() ? BucketKeys() : *found;
  HeldKeys held{.totals = {whole.live, whole.records}};
  // A bucket that is shared with other sites gets no exact count. The store's count includes keys that clients can't
  // see yet, such as those of another site's half-applied transaction.
  if (bucket == nullptr || !bucket->typed || bucket->shared() || node->ring() != ring) co_return held;
  for (const Tablet& tablet : bucket->tablets.listed()) {
    const PartitionId partition = tablet.partition;
    if (!ring->IsOwner(partition, node->self()) || node->recovering().contains(partition)) continue;
    const BucketKeys keys =
        bucket->tablets.is_together() ? whole : environment->engine.CountKeysIn(id, partition, now_ms);
    if (!keys.estimated && std::ranges::count(pending, partition) == 0) held.exact[partition] = keys.live;
  }
  co_return held;
}

// Serves `list` on the shard of its partitions, and runs `reply` on the loop of shard `home` for each part of the
// answer.
void ServeListElsewhere(Node* node, int home, MemberId from, ListRequest list, MonotonicTime deadline,
                        PeerHandler::ReplyFn reply) {
  auto back = [&loop = node->executor(home),
               reply = std::make_shared<PeerHandler::ReplyFn>(std::move(reply))](absl::StatusOr<PeerReply> part) {
    loop.Post([reply, part = std::move(part)]() mutable { (*reply)(std::move(part)); });
  };
  node->HandlePeer(from, std::move(list), deadline, std::move(back));
}

}  // namespace

void Node::StartCommands() {
  const ShardEnvironment& home = environment_.shards[0];
  census_ = std::make_unique<KeyCensus>(home.clock, replicas(), std::bind_front(&CountKeysHere, this, &environment_));
  control_plane_.Register(ControlKind::kKeyCounts, *census_);
  for (int i = 0; i < shard_count(); ++i) {
    command_links_.push_back(std::make_unique<CommandLink>(*this, i));
    shard(i).UseDispatcher(&command_links_.back()->dispatcher());
    shard(i).UseOtherShards(std::bind_front(&ServeListElsewhere, this, i));
  }
  CommandLink& link = *command_links_.front();
  scans_->ReadBusyHashesWith([&link](std::string bucket, std::string key, Duration budget) {
    return ReadHashAtSequencer(&link.dispatcher(), std::move(bucket), std::move(key), budget);
  });
  tracker_ = std::make_unique<KeyTracker>(home, replicas(), link.dispatcher(), ring());
  sweep_ = std::make_unique<ExpirySweep>(
      ExpirySweep::Parts{self(), home, link, link.dispatcher(), [this](MemberId member) { return IsAlive(member); }});
}

void Node::StartSwaps() {
  const auto propose = [this](SwapParts::Change change, Duration budget, absl::AnyInvocable<void(absl::Status)> done) {
    keeper_->Propose(
        std::move(change), budget,
        [done = std::move(done)](const absl::StatusOr<StateVersion>& made) mutable { done(made.status()); });
  };
  const SwapParts parts{.self = self(),
                        .env = environment_.shards[0],
                        .members = replicas(),
                        .ring = [this] { return ring(); },
                        .is_alive = [this](MemberId member) { return IsAlive(member); },
                        .era = [this](PartitionId partition) { return eras()[partition.value()].era; },
                        .propose = propose};
  swaps_ = std::make_unique<SwapDriver>(parts);
  splits_ = std::make_unique<SplitDriver>(parts, options_.splits, shard_count(), [this](PartitionId partition) {
    return BytesOfTablets(environment_.engine, ring()->state(), partition);
  });
  swap_member_ = std::make_unique<SwapMember>(*this, environment_.shards[0], *swaps_, environment_.engine,
                                              options_.free_bytes_kept);
  control_plane_.Register(ControlKind::kSwaps, *swap_member_);
}

void Node::OrderConversion(ConversionOrder order, SwapDriver::ReportDone done) {
  order.shards = shard_count();
  control().Post([this, order = std::move(order), done = std::move(done)]() mutable {
    swaps_->Take(std::move(order), std::move(done));
  });
}

void Node::ProposeFunctionBucket(absl::AnyInvocable<void(absl::Status)> done) {
  const auto create = [](const ClusterState& state) {
    return CreateTypedBucket(state, kFunctionBucket, BucketPlacement::kTogether, {});
  };
  keeper_->Propose(create, options_.coordinator.budget_default,
                   [done = std::move(done)](const absl::StatusOr<StateVersion>& made) mutable {
                     done(UnlessMadeAlready(made.status()));
                   });
}

int Node::ShardFor(const CommandRequest& request) const {
  return shard_count() == 1 ? 0 : ShardOfPartition(FirstPartitionOf(request, ring()->state()));
}

void Node::Serve(Pass<CommandRequest> pass, absl::AnyInvocable<void(CommandReply)> reply) {
  const int index = ShardFor(pass.request());
  executor(index).Post([this, index, pass = std::move(pass), reply = std::move(reply)]() mutable {
    shard(index).HandleCommands(std::move(pass), std::move(reply));
  });
}

// Proposes the change of the cluster state that creates the Redis database `number`. Concurrent requests for the same
// database share one proposal.
void Node::ProposeDatabase(int number, absl::AnyInvocable<void(absl::Status)> done) {
  auto& waiting = awaiting_database_[number];
  waiting.push_back(std::move(done));
  if (waiting.size() > 1) return;
  keeper_->Propose([number](const ClusterState& state) { return CreateDatabase(state, number); },
                   options_.coordinator.budget_default,
                   [this, number](const absl::StatusOr<StateVersion>& made) {
                     for (auto& one : std::exchange(awaiting_database_[number], {}))
                       one(UnlessMadeAlready(made.status()));
                   });
}

// Sets which keyspace notifications are published. An unchanged mask creates no new cluster state, because some
// frameworks set the mask whenever a process starts.
void Node::SetKeyEvents(uint32_t mask, absl::AnyInvocable<void(absl::Status)> done) {
  const auto change = [mask](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    if (state.key_events == mask) return absl::AlreadyExistsError("the key events are set already");
    return WithKeyEvents(state, mask);
  };
  ChangeState(change, options_.coordinator.budget_default,
              [done = std::move(done)](const absl::StatusOr<StateVersion>& made) mutable {
                done(UnlessMadeAlready(made.status()));
              });
}

void Node::DrainCommands(Closure idle) {
  // Only the control loop decrements this counter, so it needs no lock.
  const auto missing = std::make_shared<int>(shard_count());
  const auto then = std::make_shared<Closure>(std::move(idle));
  const auto one_done = [this, missing, then] {
    control().Post([missing, then] {
      HENGE_CHECK(*missing > 0);
      if (--*missing == 0) (*then)();
    });
  };
  control().Post([this] {
    sweep_->Stop();
    cache_refill_->Stop();
    swaps_->Stop();
    splits_->Stop();
  });
  for (int i = 0; i < shard_count(); ++i) {
    executor(i).Post([this, i, one_done] { command_links_[i]->dispatcher().Drain(one_done); });
  }
}

}  // namespace henge
