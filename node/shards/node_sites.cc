// Connects the links between sites with the shards and the control loop of a node.
#include <algorithm>
#include <utility>

#include "coordinator/census/key_census.h"
#include "core/base/status_macros.h"
#include "node/shards/node.h"
#include "sites/agent/site_agent.h"
#include "sites/shard/site_shard.h"

namespace henge {

void Shard::MakeSites(SiteShardStart start, ShardEnvironment environment, StoreEngine& engine, SiteWaitFn wait) {
  wait_for_sites_ = std::move(wait);
  const auto hint_targets = [this] {
    std::vector<MemberId> targets;
    for (const PendingHints& pending : hint_figures().pending) {
      if (pending.hints > 0) targets.push_back(pending.target);
    }
    return targets;
  };
  const SiteShardParts parts{.self = self_,
                             .shard = shard_,
                             .shards = shards_,
                             .env = environment,
                             .engine = engine,
                             .replica = *replica_,
                             .recovery = recovery_,
                             .books = books_,
                             .reaper = *reaper_,
                             .reap_member = *reap_member_,
                             .budget = background_,
                             .await_applied = std::bind_front(&Sequencer::AwaitAllApplied, sequencer_.get()),
                             .end_tenure = std::bind_front(&Sequencer::EndTenure, sequencer_.get()),
                             .hint_targets = hint_targets,
                             .sequencer = *sequencer_,
                             .count_gaps = std::bind_front(&Sequencer::CountGaps, sequencer_.get()),
                             .await_partition = std::bind_front(&Sequencer::AwaitApplied, sequencer_.get())};
  sites_ = std::make_unique<SiteShard>(parts, std::move(start), ring_);
  replica_->OnArrival([this](const RecordKey& key, const Object& record) { sequencer_->OnArrival(key, record); });
}

Coordinator::ReplyFn Shard::AfterSites(ClientRequest* request, MonotonicTime entered_at, Coordinator::ReplyFn reply) {
  const uint32_t sites = std::exchange(request->sites, 0);
  const Bucket* const bucket = ring_->state().FindBucket(request->bucket);
  if (!IsMutation(request->op) || bucket == nullptr || !bucket->shared()) return reply;
  // The wait for other sites ends after 4/5 of the request's time budget, so that the client still learns in time that
  // its write was applied here.
  const MonotonicTime until = entered_at + (request->budget > Duration{0} ? request->budget : budget_default_) * 4 / 5;
  return [this, sites, until, reply = std::move(reply)](ClientReply answer) mutable {
    if (!answer.status.ok()) return reply(std::move(answer));
    wait_for_sites_({sites, clock_.Now(), until}, [&loop = executor_, answer = std::move(answer),
                                                   reply = std::move(reply)](uint32_t reached) mutable {
      answer.facts.sites = reached;
      loop.Post([answer = std::move(answer), reply = std::move(reply)]() mutable { reply(std::move(answer)); });
    });
  };
}

absl::Status Node::StartSites() {
  StoreEngine& engine = environment_.engine;
  HENGE_ASSIGN_OR_RETURN(std::vector<StoredJournal> stored, LoadJournal(engine, static_cast<uint32_t>(shard_count())));
  for (int i = 0; i < shard_count(); ++i) {
    SiteShardStart start{
        .options = options_.sites, .links = environment_.links, .stored = std::move(stored[i]), .behind = {}};
    start.behind = [this](FloorOfPartition floor) { control().Post([this, floor] { sites_->CheckBehind(floor); }); };
    start.stalled = [this](SiteId site, std::string address) {
      control().Post([this, site, address = std::move(address)] { sites_->LeaveAddress(site, address); });
    };
    shard(i).MakeSites(std::move(start), environment_.shards[i], engine, std::bind_front(&Node::WaitForSites, this));
    executor(i).Post([this, i] { shard(i).sites().Start(); });
  }
  SiteAgentParts parts{
      .self = self(),
      .env = environment_.shards[0],
      .options = options_.sites,
      .links = environment_.links,
      .store = engine,
      .shards = shard_count(),
      .on_shard =
          [this](int i, absl::AnyInvocable<void(SiteShard&)> step) {
            executor(i).Post([this, i, step = std::move(step)]() mutable { step(shard(i).sites()); });
          },
      .ring = [this] { return ring(); },
      .is_alive = [this](MemberId member) { return member == self() || IsAlive(member); },
      .is_dead =
          [this](MemberId member) { return member != self() && gossip_->liveness()->Of(member) == Liveness::kDead; },
      .settled = [this] { return std::ranges::min(settled_); },
      .eras = [this](PartitionId partition) -> const PartitionEras& { return eras()[partition.value()]; },
      .call_member = std::bind_front(&ReplicaCaller::Call, &replicas()),
      .propose =
          [this](SiteAgentParts::Change change, Duration budget, absl::AnyInvocable<void(absl::Status)> done) {
            keeper_->Propose(
                std::move(change), budget,
                [done = std::move(done)](const absl::StatusOr<StateVersion>& made) mutable { done(made.status()); });
          },
      .count =
          [this](BucketId bucket, absl::AnyInvocable<void(absl::StatusOr<RecordCount>)> done) {
            census_->Count(ring(), gossip_->liveness(), bucket,
                           [done = std::move(done)](const absl::StatusOr<KeyTotals>& totals) mutable {
                             totals.ok() ? done(RecordCount{totals->live, totals->records}) : done(totals.status());
                           });
          }};
  HENGE_ASSIGN_OR_RETURN(sites_, SiteAgent::Make(std::move(parts)));
  control_plane_.Register(ControlKind::kSites, *sites_);
  control().Post([this] { sites_->Look(); });
  return absl::OkStatus();
}

void Node::OrderSites(SiteOrder order, Duration budget, absl::AnyInvocable<void(absl::StatusOr<SiteReport>)> done) {
  control().Post([this, order = std::move(order), budget, done = std::move(done)]() mutable {
    sites_->Take(std::move(order), budget, std::move(done));
  });
}

void Node::LookAtSites(absl::AnyInvocable<void(SiteReport)> done) {
  control().Post([this, done = std::move(done)]() mutable { sites_->ReportLocally(std::move(done)); });
}

void Node::WaitForSites(SiteWait wait, absl::AnyInvocable<void(uint32_t)> done) {
  control().Post([this, wait, done = std::move(done)]() mutable { sites_->Wait(wait, std::move(done)); });
}

void Node::ServeLink(std::optional<std::string> caller, std::string request,
                     absl::AnyInvocable<void(absl::StatusOr<std::string>)> reply) {
  control().Post([this, caller = std::move(caller), request = std::move(request), reply = std::move(reply)]() mutable {
    sites_->ServeLink(caller, request, std::move(reply));
  });
}

}  // namespace henge
