// A node: its shards, and what spans them. The same class serves main() and the simulator.
//
// Made, started and destroyed while no loop runs (or on the one loop of a simulation). The control loop is the executor
// of shard 0; what says "any thread" posts to the right loop by itself.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "coordinator/channels/channel_hub.h"
#include "coordinator/coordinator.h"
#include "coordinator/explain.h"
#include "coordinator/replica_caller.h"
#include "coordinator/scan/scan_coordinator.h"
#include "coordinator/swaps/split_driver.h"
#include "coordinator/swaps/swap_driver.h"
#include "coordinator/watch/signal_service.h"
#include "coordinator/watch/watch_hub.h"
#include "core/model/ring/ring.h"
#include "core/runtime/control_plane.h"
#include "core/runtime/environment.h"
#include "core/runtime/site_links.h"
#include "membership/gossip/gossip.h"
#include "membership/state/bucket_order.h"
#include "membership/state/state_keeper.h"
#include "membership/topology/auto_committer.h"
#include "membership/topology/move_driver.h"
#include "membership/upgrade/upgrade_driver.h"
#include "node/shards/door.h"
#include "node/shards/node_figures.h"
#include "node/shards/pending_batches.h"
#include "node/shards/service_check.h"
#include "node/shards/shard.h"
#include "replica/antientropy/loss_service.h"
#include "replica/antientropy/recovery_note.h"
#include "replica/hints/leaf_service.h"
#include "replica/reaping/reap_service.h"
#include "replica/seek_service.h"
#include "sites/model/site_order.h"
#include "sites/site_options.h"
#include "storage/records/store_engine.h"

namespace henge {

class CacheCensus;
class CacheRefill;
class CommandLink;
class ExpirySweep;
class KeyCensus;
class KeyTracker;
class SiteAgent;
class SwapMember;

struct NodeOptions {
  MemberId self;
  ClusterState state;              // where the node starts if its store knows no newer one
  CoordinatorOptions coordinator;  // `self` is filled in
  ScanSettings scan;
  WatchLimits watches;
  SwimSettings gossip;
  size_t record_cache_bytes = size_t{56} << 20;  // of all shards together
  size_t collection_bytes_max = size_t{64} << 20;
  size_t command_bytes_max = kLongJobBytesMax;
  size_t cache_bytes_max = size_t{64} << 20;
  size_t subscription_bytes_max = kSubscribersBytesMax;
  uint64_t hint_bytes_max = uint64_t{1} << 30;  // as well
  BackgroundBudgetOptions background;           // of all shards together
  // Runs on the control loop for the state that the node starts with, and for each that it adopts.
  std::function<void(const RingPtr&)> on_state;
  // Runs on the control loop when this node's store holds the state of a recovered cluster (P32). The process has to
  // start again to go by it.
  std::function<void()> on_recovered;
  AntiEntropyOptions anti_entropy;
  ScrubOptions scrub;
  ReapingOptions reaping;
  uint64_t free_bytes_kept = 0;  // on the disk, for the writes of clients: copies from other members leave it (P37)
  MoveDriverOptions moves;
  Door::OnlyProcess only_process;
  // Whether this node has a connection to a peer. Any thread. Without: it has one to each that gossip believes alive.
  std::function<bool(MemberId)> connected;
  // Why the disk doesn't work now. Any thread; never blocks. Without: it works until the store fails.
  std::function<absl::Status()> disk_health;
  DoorAccess access;
  // Writes of a last-writer-wins key exceed its last stamp even if that lies far in the future.
  bool exceed_future_stamps = false;
  // Runs, on any thread, perhaps repeatedly, when all others have forgotten this member, which has left in order.
  std::function<void()> on_forgotten;
  // Where this node is reached now; empty = as the cluster state says. The state follows a change.
  std::string client_address;
  std::string peer_address;
  std::string token;               // of the cluster; newcomers with another one are refused
  bool auto_commit_joins = false;  // membership/topology/auto_committer.h
  UpgradeOptions upgrade;
  SiteOptions sites = {};
  SplitOptions splits = {};
};

// Everything outlives the node.
struct NodeEnvironment {
  std::vector<ShardEnvironment> shards;  // at least one
  StoreEngine& engine;
  HintStore* hints = nullptr;  // without: this node keeps no hints
  SiteLinks* links = nullptr;  // without: this node has no link port, and calls no other site
};

class Node {
 public:
  Node(NodeOptions options, NodeEnvironment environment);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // Claims the store for this member (node/shards/identity.h), then builds the shards. Nothing else may be called
  // before it has returned OK.
  absl::Status Start();

  MemberId self() const { return options_.self; }
  // By the newest cluster state of this node. Any thread. Two calls may return two states.
  RingPtr ring() const { return ring_.load(std::memory_order_acquire); }
  // Only splits have changed the state since this version. Ask for ring() first. Any thread.
  StateVersion plans_valid_since() const { return StateVersion(plans_valid_since_.load()); }
  // The cluster of a peer shuts this node out (Door::NoteShutOut). Any thread.
  void NoteShutOut(MemberId by, const absl::Status& refusal);
  StoreId store_id() const { return environment_.engine.store_id(); }
  size_t cache_bytes_max() const { return options_.cache_bytes_max; }
  int shard_count() const { return static_cast<int>(environment_.shards.size()); }
  int ShardOfPartition(PartitionId partition) const { return ShardOf(partition, shard_count()); }
  Executor& executor(int shard) { return environment_.shards[shard].executor; }
  // To be used on executor(shard) only.
  Shard& shard(int shard) { return *shards_[shard]; }
  // Control loop only.
  Gossip& gossip() { return *gossip_; }
  ChannelHub& channels() { return *channels_; }
  KeyTracker& tracker() { return *tracker_; }

  Door& door() { return door_; }
  // Serves one request of a client; `reply` runs on the loop of the key's shard. `outlet`: as for
  // Coordinator::Handle. Any thread.
  void Serve(Pass<ClientRequest> pass, Coordinator::ReplyFn reply, ReplyOutlet* outlet = nullptr);
  // The shard that serves these commands at the least cost. Any thread.
  int ShardFor(const CommandRequest& request) const;
  // `reply` runs on the loop of that shard. Any thread.
  void Serve(Pass<CommandRequest> pass, absl::AnyInvocable<void(CommandReply)> reply);
  // The key events of all databases, also of later ones. `done` runs on the control loop. Any thread.
  uint32_t key_events() const { return ring()->state().key_events; }
  void SetKeyEvents(uint32_t mask, absl::AnyInvocable<void(absl::Status)> done);
  // Serves one call of a peer; `reply` runs on the loop of the request's shard. Any thread.
  void HandlePeer(MemberId from, PeerRequest request, MonotonicTime deadline, PeerHandler::ReplyFn reply);

  // As the methods of WatchHub. Control loop only.
  absl::StatusOr<WatcherId> OpenWatch(const Pass<WatchQuery>& pass, std::function<void()> wake);
  absl::StatusOr<WatchNews> NextOfWatch(WatcherId watcher, size_t bytes_max) {
    return watches_->Next(watcher, bytes_max);
  }
  void CloseWatch(WatcherId watcher) { watches_->Close(watcher); }

  // Answers on the loop of the range's partition. Any thread.
  void Range(Pass<RangeQuery>&& pass, Coordinator::RangeDone done);

  // These answer on the control loop. Any thread.
  void Scan(Pass<ScanQuery> pass, ScanCoordinator::Done done);
  void Explain(ExplainQuery query, Explainer::Done done);
  // Decides the cluster state's next version by `change`, within `budget`; `done` gets that version, or why there is
  // none (StateProposer::Propose). Any thread.
  void ChangeState(StateChange change, Duration budget, StateProposer::Done done);
  // Lists a new member, and gets what it needs for its start (StateKeeper::Admit). UNAVAILABLE if this node serves
  // nobody, FAILED_PRECONDITION for another cluster's token. Any thread.
  void Admit(JoinOrder order, Duration budget, StateKeeper::AdmitDone done);
  // StateKeeper::BindWithout. Any thread.
  void BindWithout(std::vector<std::string> names, Duration budget, StateProposer::Done done);
  // StateKeeper::Recover. Any thread.
  void Recover(RecoverOrder order, Duration budget, RecoveryDriver::Done done);
  // MoveDriver::Look. Any thread.
  void LookAtMoves(absl::AnyInvocable<void(MoveProgress)> done);
  void CollectFigures(absl::AnyInvocable<void(NodeFigures)> done);
  // SwapDriver::Take. Any thread.
  void OrderConversion(ConversionOrder order, SwapDriver::ReportDone done);
  // SiteAgent::Take. These four answer on the control loop. Any thread.
  void OrderSites(SiteOrder order, Duration budget, absl::AnyInvocable<void(absl::StatusOr<SiteReport>)> done);
  // The sites as this member alone sees them. It asks nobody.
  void LookAtSites(absl::AnyInvocable<void(SiteReport)> done);
  // `done` gets the number of the other sites that have the writes, by `wait.until` at the latest.
  void WaitForSites(SiteWait wait, absl::AnyInvocable<void(uint32_t)> done);
  // Serves the call of another site. `caller` is the name in its certificate; none on a port without TLS.
  // INVALID_ARGUMENT: the bytes are no message of a link, and the connection should end. Each other refusal is part of
  // the reply's bytes.
  void ServeLink(std::optional<std::string> caller, std::string request,
                 absl::AnyInvocable<void(absl::StatusOr<std::string>)> reply);
  // UpgradeDriver::Take. Any thread.
  void OrderUpgrade(UpgradeDriver::Order order, UpgradeDriver::Done done);

  // Has no round of reaping end anywhere until `until` (ReapMember::Hold). `held` runs on the control loop once all
  // shards know. Any thread.
  void HoldReaping(MonotonicTime until, Closure held);
  // Reaches the replicas of all members, this one included. Control loop only, as the next ones.
  ReplicaCaller& replicas();
  PendingBatches& pending_batches() { return *pending_batches_; }
  const std::vector<PartitionEras>& eras() const { return era_note_->eras(); }
  const std::set<PartitionId>& recovering() const { return recovery_note_->recovering(); }
  const std::set<PartitionId>& unsure() const { return recovery_note_->unsure(); }
  // Whether the first comparison of eras has ended, and recovering() has the old copies that it found (P24).
  bool eras_compared() const { return shards_compared_ >= shard_count(); }
  LossService& losses() { return *losses_; }
  // The partitions of which this node is an owner that answers no reads (P15). Partitions that it copies for a move
  // don't count, because their former owners answer these reads.
  size_t CountRecovering() const;
  // As CacheRefill::IsCopying.
  bool IsCopyingCaches() const;

  // Compares this node's records with those of all live peers now. Any thread.
  void CompareReplicas();
  // Changes the rates of NodeOptions::background. Any thread.
  void SetRates(const BackgroundBudgetOptions& rates);

  // Runs `changed` on the control loop with each change of this node's service: OK, or why it serves no clients
  // (ServiceWatch). The first run comes at once. Any thread, once.
  using ServiceFn = std::function<void(const absl::Status&)>;
  void WatchService(ServiceFn changed);

  // A node of another cluster was met, as peer or as caller. Any thread.
  void MeetForeign(ClusterId cluster);
  // Door::left. Any thread.
  bool left() const { return door_.left(); }
  // Door::given_up. Any thread.
  bool given_up() const { return door_.given_up(); }

  // Refuses new requests; `idle` runs on the control loop when those under way have been answered. Any thread, once.
  // Peers are served on.
  void Drain(Closure idle);

 private:
  class Router;
  friend class CommandLink;

  // Tells all shards what the requests of one shard have found out about a peer.
  void ShareVerdicts();
  void MakeShards(const RingPtr& ring, uint64_t stamp_floor);
  void StartGossip();
  void StartMoves();
  void StartScans();
  void StartWatches();
  void StartChannels();
  void StartCommands();
  void StartSwaps();
  void StartCaches();
  absl::Status StartSites();
  // Control loop only.
  void ProposeDatabase(int number, absl::AnyInvocable<void(absl::Status)> done);
  void ProposeFunctionBucket(absl::AnyInvocable<void(absl::Status)> done);
  // The two steps of Drain(). Commands come first, because they need all the rest.
  void DrainCommands(Closure idle);
  void DrainShards(Closure idle);
  absl::Status StartUpgrades();
  void RestLater();
  void TellRecovering();
  // Looks at the service of this node now, and tells a change. Control loop only.
  void LookAtService();
  void LookAtServiceLater();
  // Why a newcomer serves nobody yet; OK for every other member.
  absl::Status CheckSettledIn(const ClusterState& state) const;

  Executor& control() { return executor(0); }
  void Adopt(const RingPtr& before, const RingPtr& ring);
  MoveReport ReportOnMoves();
  void NoteIfLeft(const Ring& ring);
  bool IsAlive(MemberId member) const;
  // Whether this node still has anything that others need.
  bool KeepsSomething(const Ring& ring);
  void CountKept();
  uint32_t CountCopied(const Ring& ring) const;
  void AskForCopied();
  void NoteCopied(const std::vector<PartitionId>& partitions);
  void NoteRecovery(const RecoveryNews& news);
  void OnRebound(Closure ready);
  StateKeeperHooks KeeperHooks();
  EntropyStart EntropyOfShard(int shard);
  ReapingStart ReapingOfShard(int shard);
  // Connects the control loop's part of reaping with the shards.
  ReapService::Shards ShardsForReaping();

  const NodeOptions options_;
  NodeEnvironment environment_;
  std::atomic<RingPtr> ring_;
  std::atomic<uint64_t> plans_valid_since_ = 0;
  Door door_;
  ControlPlane control_plane_;
  std::unique_ptr<StateKeeper> keeper_;
  std::unique_ptr<RecoveryNote> recovery_note_;
  std::map<PartitionId, LayoutEpoch> gathered_;  // in which epoch each was gathered last (P58). Control loop only
  std::unique_ptr<LossService> losses_;
  std::unique_ptr<LeafService> leaves_;
  std::unique_ptr<SeekService> seeks_;
  std::unique_ptr<PendingBatches> pending_batches_;
  std::unique_ptr<EraNote> era_note_;
  std::unique_ptr<ReapService> reaping_;
  int shards_compared_ = 0;  // that know the result of the first comparison. Control loop only
  WatchedBuckets watched_;
  std::vector<std::unique_ptr<Shard>> shards_;
  std::unique_ptr<Router> router_;
  std::unique_ptr<ScanCoordinator> scans_;
  std::unique_ptr<Explainer> explainer_;
  std::unique_ptr<SignalService> signals_;
  std::unique_ptr<WatchHub> watches_;
  std::unique_ptr<ChannelHub> channels_;
  std::unique_ptr<KeyCensus> census_;
  std::unique_ptr<CacheCensus> cache_census_;
  std::vector<std::unique_ptr<CommandLink>> command_links_;  // of each shard
  std::unique_ptr<ExpirySweep> sweep_;
  std::unique_ptr<CacheRefill> cache_refill_;
  std::unique_ptr<KeyTracker> tracker_;
  std::unique_ptr<SwapDriver> swaps_;
  std::unique_ptr<SplitDriver> splits_;
  std::unique_ptr<SwapMember> swap_member_;
  std::unique_ptr<SiteAgent> sites_;
  std::map<int, std::vector<absl::AnyInvocable<void(absl::Status)>>> awaiting_database_;  // control loop only
  std::unique_ptr<Gossip> gossip_;
  std::vector<StateVersion> settled_;  // of each shard: HolderReport::settled. Control loop only
  // Whether each shard keeps hints or dirty marks, as it said last; none since the last state. Control loop only.
  std::vector<std::optional<bool>> kept_;
  // The partitions that have got all records of another owner since this node began to hold them, as far as its shards
  // have said. For the progress of moves. Control loop only.
  PartitionSet copied_;
  std::unique_ptr<MoveDriver> moves_;
  std::unique_ptr<AutoCommitter> auto_committer_;  // null unless it is wanted
  std::unique_ptr<UpgradeDriver> upgrades_;
  // Of the control loop:
  ServiceWatch service_;
  ServiceFn on_service_;
  std::optional<absl::Status> service_told_;
};

}  // namespace henge
