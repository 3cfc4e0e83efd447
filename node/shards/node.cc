#include "node/shards/node.h"

#include <algorithm>
#include <utility>

#include "coordinator/own_commands/cache_refill.h"
#include "coordinator/own_commands/expiry_sweep.h"
#include "coordinator/watch/key_tracker.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/model/ring/slot.h"
#include "membership/topology/topology_plan.h"
#include "node/shards/command_link.h"
#include "node/shards/identity.h"
#include "node/shards/swap_member.h"
#include "proto/codec/peer_codec.h"
#include "replica/stamp_reserve.h"
#include "sites/agent/site_agent.h"

namespace henge {
namespace {

constexpr Duration kRestInterval = std::chrono::seconds(10);

}  // namespace

// Takes a call from the control loop to the loop of its partition, and the answer back.
class Node::Router : public ReplicaCaller {
 public:
  explicit Router(Node& node) : node_(node) {}

  void Call(MemberId member, PeerRequest request, MonotonicTime deadline, Transport::Callback done) override {
    const int index = node_.ShardOfPartition(PartitionOfRequest(request));
    Transport::Callback back = [&control = node_.control(),
                                done = std::move(done)](absl::StatusOr<PeerReply> reply) mutable {
      control.Post([done = std::move(done), reply = std::move(reply)]() mutable { done(std::move(reply)); });
    };
    node_.executor(index).Post(
        [this, index, member, deadline, request = std::move(request), back = std::move(back)]() mutable {
          if (member == node_.self()) {
            node_.shard(index).Handle(member, std::move(request), deadline, std::move(back));
          } else {
            node_.environment_.shards[index].transport.Call(member, std::move(request), deadline, std::move(back));
          }
        });
  }

 private:
  Node& node_;
};

Node::Node(NodeOptions options, NodeEnvironment environment)
    : options_([&] {
        HENGE_CHECK(!environment.shards.empty());
        options.coordinator.self = options.self;
        return std::move(options);
      }()),
      environment_(std::move(environment)),
      door_(environment_.shards[0].clock, environment_.shards[0].tracer, options_.only_process, options_.access) {}

Node::~Node() = default;

ReplicaCaller& Node::replicas() { return *router_; }

absl::Status Node::Start() {
  HENGE_RETURN_IF_ERROR(ClaimStore(environment_.engine, options_.state, options_.self));
  HENGE_RETURN_IF_ERROR(environment_.engine.OpenTrees(options_.state.origin()));
  const int64_t wall_ms = environment_.shards[0].clock.WallNow().time_since_epoch().count();
  HENGE_ASSIGN_OR_RETURN(const uint64_t stamp_floor,
                         ReadStampFloor(environment_.engine, wall_ms, environment_.shards[0].tracer));
  const ShardEnvironment& home = environment_.shards[0];
  HENGE_ASSIGN_OR_RETURN(StoredState stored,
                         LoadState(environment_.engine, options_.state, self(), options_.upgrade.levels));
  keeper_ = std::make_unique<StateKeeper>(self(), home, environment_.engine, std::move(stored), KeeperHooks());
  const RingPtr ring = keeper_->ring();
  plans_valid_since_ = ring->version().value();
  ring_.store(ring, std::memory_order_release);
  HENGE_ASSIGN_OR_RETURN(RecoveryRecord recovery, RecoveryNote::LoadRecord(environment_.engine));
  recovery.recovering.merge(CopiesUnderWay(ring->state(), self()));
  settled_.assign(environment_.shards.size(), ring->version());
  kept_.resize(environment_.shards.size());
  NoteIfLeft(*ring);
  recovery_note_ = std::make_unique<RecoveryNote>(environment_.engine, control(), std::move(recovery));
  losses_ = std::make_unique<LossService>(self(), home, *recovery_note_, [this] { return this->ring(); });
  control_plane_.Register(ControlKind::kLosses, *losses_);
  HENGE_ASSIGN_OR_RETURN(std::vector<PartitionEras> eras, EraNote::Load(environment_.engine));
  era_note_ = std::make_unique<EraNote>(environment_.engine, home.clock, control(), std::move(eras));
  reaping_ = std::make_unique<ReapService>(self(), home, *era_note_, ShardsForReaping(), ring);
  MakeShards(ring, stamp_floor);
  control_plane_.Register(ControlKind::kState, *keeper_);
  control_plane_.Register(ControlKind::kRecover, keeper_->recovery_service());
  leaves_ = std::make_unique<LeafService>(self(), home, environment_.engine, ring);
  control_plane_.Register(ControlKind::kLeaves, *leaves_);
  seeks_ = std::make_unique<SeekService>(home.executor, environment_.engine, recovery_note_->unsure(), ring);
  pending_batches_ = std::make_unique<PendingBatches>(*this, *seeks_);
  control_plane_.Register(ControlKind::kSeek, *pending_batches_);
  control_plane_.Register(ControlKind::kReap, *reaping_);
  shards_[0]->ServeControl(&control_plane_);
  router_ = std::make_unique<Router>(*this);
  StartScans();
  StartWatches();
  StartChannels();
  StartCommands();
  StartSwaps();
  StartCaches();
  HENGE_RETURN_IF_ERROR(StartSites());
  for (int i = 0; i < shard_count(); ++i) {
    executor(i).Post([this, i] {
      shards_[i]->StartAntiEntropy();
      shards_[i]->StartReaping();
    });
  }
  ShareVerdicts();
  HENGE_RETURN_IF_ERROR(StartUpgrades());
  control().Post([this, ring] {
    if (options_.on_state) options_.on_state(ring);
    sweep_->UpdateRing(ring);
    cache_refill_->UpdateRing(ring);
    swaps_->Look();
    splits_->Look();
    keeper_->Begin();
    reaping_->Compare();
  });
  StartGossip();
  StartMoves();
  RestLater();
  return absl::OkStatus();
}

void Node::MakeShards(const RingPtr& ring, uint64_t stamp_floor) {
  const auto collections =
      std::make_shared<CollectionMemory>(options_.collection_bytes_max, shard_count(), options_.command_bytes_max);
  for (const ShardEnvironment& shard : environment_.shards) {
    const StampStart stamps{.shard = static_cast<int>(shards_.size()),
                            .floor = stamp_floor,
                            .exceed_future = options_.exceed_future_stamps};
    ShardHints hints{.store = environment_.hints,
                     .bytes_max = options_.hint_bytes_max / environment_.shards.size(),
                     .shards = shard_count(),
                     .budget = BudgetOfShard(options_.background, environment_.shards.size())};
    EntropyStart entropy = EntropyOfShard(stamps.shard);
    shards_.push_back(std::make_unique<Shard>(options_.coordinator, shard, environment_.engine, ring, stamps,
                                              options_.record_cache_bytes / environment_.shards.size(), hints,
                                              std::move(entropy), ReapingOfShard(stamps.shard)));
    shards_.back()->UseMemory(collections);
  }
}

void Node::StartScans() {
  const ShardEnvironment& home = environment_.shards[0];
  scans_ = std::make_unique<ScanCoordinator>(options_.scan, options_.self, home.clock, home.executor, *router_, ring());
  scans_->HeedEras(&era_note_->eras());
  explainer_ = std::make_unique<Explainer>(options_.self, home.clock, *router_, ring());
}

StateKeeperHooks Node::KeeperHooks() {
  StateKeeperHooks hooks;
  hooks.adopted = [this](const RingPtr& before, const RingPtr& now) { Adopt(before, now); };
  hooks.own_entry.on_rebound = [this](Closure ready) { OnRebound(std::move(ready)); };
  hooks.own_entry.is_alive = [this](MemberId member) { return IsAlive(member); };
  hooks.own_entry.client_address = options_.client_address;
  hooks.own_entry.peer_address = options_.peer_address;
  hooks.only_process = options_.only_process;
  hooks.on_shut_out = [this](MemberId by, const absl::Status& refusal) { NoteShutOut(by, refusal); };
  hooks.founding_level = [this] { return upgrades_->founding_level(); };
  hooks.recovery.on_recovered = options_.on_recovered;
  // For the next start: what runs goes by the ring that it has, in which this node doesn't own them.
  hooks.recovery.on_gained = [this](const std::vector<PartitionId>& gained, Closure noted) {
    recovery_note_->Lost(gained);
    recovery_note_->WhenWritten(std::move(noted));
  };
  return hooks;
}

// The timer's closure is dropped with its loop, which ends before the node does.
void Node::RestLater() {
  control().RunAt(environment_.shards[0].clock.Now() + kRestInterval, [this] {
    // Both stores look at the disk although nobody writes: a compaction may wait for room (P37).
    environment_.engine.disk_class();
    if (environment_.hints != nullptr) environment_.hints->disk_class();
    environment_.engine.RestIfIdle();
    for (int i = 0; i < shard_count(); ++i) {
      executor(i).Post([this, i] { shards_[i]->replica().RestIfIdle(); });
    }
    RestLater();
  });
}

void Node::StartGossip() {
  auto tell_shards = [this](const LivenessPtr& liveness) {
    for (int i = 0; i < shard_count(); ++i) {
      executor(i).Post([this, i, liveness] { shards_[i]->UpdateLiveness(liveness); });
    }
  };
  gossip_ =
      std::make_unique<Gossip>(options_.gossip, options_.self, environment_.shards[0], ring(), std::move(tell_shards));
  gossip_->OnState(
      [this](MemberId peer, StateVersion version, uint64_t digest) { keeper_->OnPeerState(peer, version, digest); });
  gossip_->OnBehind([this](MemberId peer) { keeper_->Introduce(peer); });
  gossip_->OnStranger([this](MemberId from, ClusterId cluster, const absl::Status& refusal) {
    if (!refusal.ok()) return NoteShutOut(from, refusal);
    MeetForeign(cluster);
  });
  TellRecovering();
  control_plane_.Register(ControlKind::kGossip, *gossip_);
  control().Post([this] { gossip_->Start(); });
}

void Node::NoteIfLeft(const Ring& ring) {
  const Member* member = ring.state().FindMember(self());
  if (member != nullptr && member->status == MemberStatus::kRemoved) door_.NoteLeft();
}

void Node::StartMoves() {
  MoveDriverHooks hooks;
  hooks.report = [this] { return ReportOnMoves(); };
  hooks.is_alive = [this](MemberId member) { return IsAlive(member); };
  const auto propose = [this](StateChange change, Duration budget, StateProposer::Done done) {
    keeper_->Propose(std::move(change), budget, std::move(done));
  };
  hooks.propose = propose;
  moves_ = std::make_unique<MoveDriver>(options_.moves, self(), environment_.shards[0], ring(), std::move(hooks));
  control_plane_.Register(ControlKind::kMoves, *moves_);
  if (options_.auto_commit_joins) {
    AutoCommitterHooks commits{
        .look = [this](absl::AnyInvocable<void(MoveProgress)> done) { moves_->Look(std::move(done)); },
        .is_alive = [this](MemberId member) { return IsAlive(member); },
        .propose = propose};
    auto_committer_ = std::make_unique<AutoCommitter>(self(), environment_.shards[0], std::move(commits));
  }
  control().Post([this] {
    moves_->UpdateRing(ring());
    if (auto_committer_ != nullptr) auto_committer_->UpdateRing(ring());
  });
}

bool Node::IsAlive(MemberId member) const { return gossip_->liveness()->Of(member) == Liveness::kAlive; }

EntropyStart Node::EntropyOfShard(int shard) {
  EntropyStart start{.options = options_.anti_entropy,
                     .scrub = options_.scrub,
                     .shards = static_cast<uint32_t>(shard_count()),
                     .shard = static_cast<uint32_t>(shard),
                     .recovery = recovery_note_->record()};
  start.settled = [this](RecoveryNews news) { control().Post([this, news = std::move(news)] { NoteRecovery(news); }); };
  start.lost = [this](std::vector<PartitionId> partitions, RecoveryCause cause) {
    control().Post([this, cause, partitions = std::move(partitions)] {
      recovery_note_->Lost(partitions, cause);
      TellRecovering();
    });
  };
  return start;
}

size_t Node::CountRecovering() const {
  const RingPtr ring = this->ring();
  const std::set<PartitionId>& all = recovery_note_->recovering();
  return static_cast<size_t>(
      std::count_if(all.begin(), all.end(), [&](PartitionId p) { return ring->IsOwner(p, self()); }));
}

void Node::TellRecovering() { gossip_->SetRecovering(CountRecovering()); }

void Node::SetRates(const BackgroundBudgetOptions& rates) {
  for (int i = 0; i < shard_count(); ++i) {
    executor(i).Post([this, i, rates] { shards_[i]->SetRates(BudgetOfShard(rates, shards_.size())); });
  }
}

void Node::CompareReplicas() {
  for (int i = 0; i < shard_count(); ++i) {
    executor(i).Post([this, i] { shards_[i]->anti_entropy().CompareNow(); });
  }
}

// By way of the control loop, so that all shards hear all verdicts in one order, and end up alike.
void Node::ShareVerdicts() {
  if (shard_count() == 1) return;
  for (const std::unique_ptr<Shard>& shard : shards_) {
    shard->OnVerdict([this](MemberId member, bool disqualified) {
      control().Post([this, member, disqualified] {
        for (int i = 0; i < shard_count(); ++i) {
          executor(i).Post([this, i, member, disqualified] { shards_[i]->HearVerdict(member, disqualified); });
        }
      });
    });
  }
}

void Node::Serve(Pass<ClientRequest> pass, Coordinator::ReplyFn reply, ReplyOutlet* outlet) {
  const int index = ShardOfPartition(PartitionOf(pass.request().key));
  executor(index).Post([this, index, outlet, pass = std::move(pass), reply = std::move(reply)]() mutable {
    shards_[index]->HandleClient(std::move(pass), std::move(reply), outlet);
  });
}

void Node::HandlePeer(MemberId from, PeerRequest request, MonotonicTime deadline, PeerHandler::ReplyFn reply) {
  const int index = ShardOfPartition(PartitionOfRequest(request));
  executor(index).Post([this, index, from, deadline, request = std::move(request), reply = std::move(reply)]() mutable {
    shards_[index]->Handle(from, std::move(request), deadline, std::move(reply));
  });
}

void Node::Scan(Pass<ScanQuery> pass, ScanCoordinator::Done done) {
  control().Post([this, query = std::move(pass.request_), done = std::move(done)]() mutable {
    scans_->Run(std::move(query), std::move(done));
  });
}

void Node::Explain(ExplainQuery query, Explainer::Done done) {
  control().Post([this, query = std::move(query), done = std::move(done)]() mutable {
    explainer_->Run(std::move(query), std::move(done));
  });
}

void Node::ChangeState(StateChange change, Duration budget, StateProposer::Done done) {
  control().Post([this, budget, change = std::move(change), done = std::move(done)]() mutable {
    keeper_->Propose(std::move(change), budget, std::move(done));
  });
}

void Node::BindWithout(std::vector<std::string> names, Duration budget, StateProposer::Done done) {
  control().Post([this, budget, names = std::move(names), done = std::move(done)]() mutable {
    keeper_->BindWithout(names, budget, std::move(done));
  });
}

void Node::Recover(RecoverOrder order, Duration budget, RecoveryDriver::Done done) {
  control().Post([this, budget, order = std::move(order), done = std::move(done)]() mutable {
    keeper_->Recover(std::move(order), budget, std::move(done));
  });
}

void Node::MeetForeign(ClusterId cluster) {
  control().Post([this, cluster] { keeper_->OnForeignCluster(cluster); });
}

// P15: what the member's other store held is not here. Noted before this store asks to stand in its place.
void Node::OnRebound(Closure ready) {
  const RingPtr ring = this->ring();
  std::vector<PartitionId> owned;
  for (int p = 0; p < kPartitionCount; ++p) {
    const PartitionId partition(static_cast<uint16_t>(p));
    if (ring->Holds(partition, self())) owned.push_back(partition);
  }
  const bool had_store = ring->state().FindMember(self())->store != StoreId();
  const RecoveryCause cause = had_store ? RecoveryCause::kMissingData : RecoveryCause::kFirstStart;
  recovery_note_->Lost(owned, cause);
  TellRecovering();
  for (int i = 0; i < shard_count(); ++i) {
    executor(i).Post([this, i, owned, cause] { shards_[i]->MarkRecovering(owned, cause); });
  }
  recovery_note_->WhenWritten(std::move(ready));
}

void Node::Adopt(const RingPtr& before, const RingPtr& ring) {
  if (!DiffersOnlyBySplits(before->state(), ring->state())) plans_valid_since_ = ring->version().value();
  ring_.store(ring, std::memory_order_release);
  kept_.assign(kept_.size(), std::nullopt);
  NoteIfLeft(*ring);
  const std::vector<PartitionId> gained = PartitionsToCompare(before->state(), ring->state(), self());
  for (PartitionId partition : gained) {
    if (!before->Holds(partition, self())) copied_.reset(partition.value());
  }
  for (int i = 0; i < shard_count(); ++i) {
    executor(i).Post([this, i, ring, gained] {
      // First, so that this node never reports a new step as settled and its old copy as whole.
      shards_[i]->MarkRecovering(gained);
      shards_[i]->UpdateRing(ring, [this, i, version = ring->version()] {
        control().Post([this, i, version] { settled_[i] = std::max(settled_[i], version); });
      });
    });
  }
  scans_->UpdateRing(ring);
  explainer_->UpdateRing(ring);
  watches_->UpdateRing(ring);
  channels_->UpdateRing(ring);
  tracker_->UpdateRing(ring);
  sweep_->UpdateRing(ring);
  cache_refill_->UpdateRing(ring);
  gossip_->UpdateRing(ring);
  TellRecovering();
  leaves_->UpdateRing(ring);
  moves_->UpdateRing(ring);
  upgrades_->UpdateRing(ring);
  if (auto_committer_ != nullptr) auto_committer_->UpdateRing(ring);
  seeks_->UpdateRing(ring);
  reaping_->UpdateRing(ring);
  swaps_->Look();
  splits_->Look();
  sites_->Look();
  if (options_.on_state) options_.on_state(ring);
}

void Node::LookAtMoves(absl::AnyInvocable<void(MoveProgress)> done) {
  control().Post([this, done = std::move(done)]() mutable { moves_->Look(std::move(done)); });
}

void Node::CollectFigures(absl::AnyInvocable<void(NodeFigures)> done) {
  struct Gathering {
    NodeFigures sum;
    int missing;
    absl::AnyInvocable<void(NodeFigures)> done;
  };
  // Filled on the control loop only.
  auto gathering = std::make_shared<Gathering>();
  gathering->missing = shard_count();
  gathering->done = std::move(done);
  for (int i = 0; i < shard_count(); ++i) {
    executor(i).Post([this, i, gathering] {
      control().Post([this, gathering, shard = shards_[i]->Figures()] {
        AddTo(&gathering->sum, shard);
        if (--gathering->missing > 0) return;
        NodeFigures& sum = gathering->sum;
        const int64_t wall_ms = environment_.shards[0].clock.WallNow().time_since_epoch().count();
        sum.keys = CountListedKeys(environment_.engine, ring()->state(), wall_ms);
        sum.tablet_bytes = MeasureTablets(environment_.engine, *ring(), self());
        sum.split = splits_->status();
        sum.large_slots = splits_->LargeSlots();
        sum.figures.Add(splits_->metrics());
        StoreFigures store = environment_.engine.figures();
        for (const BucketKeys& keys : sum.keys) {
          if (IsPageBucket(keys.bucket)) store.pages = store.pages + keys.records;
        }
        std::erase_if(sum.keys, [](const BucketKeys& keys) {
          return keys.bucket == kPromiseBucket || IsPageBucket(keys.bucket);
        });
        for (const BucketKeys& keys : sum.keys) {
          store.keys = store.keys + keys.live;
          store.records_kept = store.records_kept + keys.records;
        }
        sum.figures.Add(store);
        LookAtService();
        sum.service = service_.status();
        sum.recovering = CountRecovering();
        sum.clock_ahead_ms = gossip_->clock_ahead_ms();
        sum.upgrade = upgrades_->progress();
        sum.figures.Add(upgrades_->figures());
        sum.figures.Add(watches_->metrics());
        sum.figures.Add(channels_->figures());
        sum.figures.Add(tracker_->metrics());
        sites_->AddMetrics(&sum.figures);
        sum.figures.Add(leaves_->figures());
        sum.figures.Add(recovery_note_->figures());
        sum.figures.Add(gossip_->figures());
        sum.figures.Add(gossip_->swim_figures());
        sum.disk = environment_.engine.disk_class();
        sum.store_health = environment_.engine.health();
        if (environment_.hints != nullptr) sum.store_health.Update(environment_.hints->health());
        sum.store_id = environment_.engine.store_id();
        const RingPtr now = ring();
        for (int p = 0; p < kPartitionCount; ++p) {
          sum.owned_partitions += now->IsOwner(PartitionId(static_cast<uint16_t>(p)), self()) ? 1 : 0;
        }
        sum.liveness = gossip_->liveness();
        gathering->done(std::move(sum));
      });
    });
  }
}

void Node::Drain(Closure idle) {
  door_.Close();
  DrainCommands([this, idle = std::move(idle)]() mutable { DrainShards(std::move(idle)); });
}

void Node::DrainShards(Closure idle) {
  struct Draining {
    int missing;
    Closure idle;
  };
  // Counted down on the control loop only.
  auto draining = std::make_shared<Draining>();
  draining->missing = shard_count() + 3;
  draining->idle = std::move(idle);
  auto one_done = [this, draining] {
    control().Post([this, draining] {
      if (--draining->missing == 0) channels_->AwaitSent(std::move(draining->idle));
    });
  };
  for (int i = 0; i < shard_count(); ++i) {
    executor(i).Post([this, i, one_done] { shards_[i]->Drain(one_done); });
  }
  control().Post([this, one_done] {
    gossip_->Stop();
    watches_->Stop();
    signals_->Stop();
    channels_->Advertise({});
    reaping_->Stop();
    upgrades_->Stop();
    sites_->Stop();
    scans_->Drain(one_done);
    moves_->Drain(one_done);
    keeper_->Drain(one_done);
  });
}

}  // namespace henge
