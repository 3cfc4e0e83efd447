#include "node/frontend/grpc/admin_server.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "henge/v1/admin.grpc.pb.h"
#include "membership/state/bucket_order.h"
#include "node/backup/backup_service.h"
#include "node/frontend/grpc/admin_rights.h"
#include "node/frontend/grpc/explain_proto.h"
#include "node/frontend/grpc/hidden_buckets.h"
#include "node/frontend/grpc/hot_key_report.h"
#include "node/frontend/grpc/orders/conversion_call.h"
#include "node/frontend/grpc/orders/recovery_calls.h"
#include "node/frontend/grpc/orders/site_calls.h"
#include "node/frontend/grpc/orders/topology_calls.h"
#include "node/frontend/grpc/orders/upgrade_calls.h"
#include "node/frontend/grpc/ring_proto.h"
#include "node/frontend/grpc/status_proto.h"
#include "node/rpc/status_convert.h"
#include "node/shards/version.h"
#include "platform/os/process_usage.h"

namespace henge {
namespace {

// Counts of the last one to two of these intervals show as recent.
constexpr Duration kNoteInterval = std::chrono::seconds(15);

absl::StatusOr<BucketOrder> OrderFromProto(const v1::ChangeBucketRequest& in, int shards) {
  BucketOrder order{.name = in.name(), .conflict = in.conflict(), .mode = in.mode(), .durability = in.durability()};
  order.kind = in.kind();
  order.placement = in.placement();
  order.tablets = in.tablets();
  order.shards = shards;
  order.shared = in.shared();
  if (in.has_redis_db()) order.redis_db = in.redis_db();
  if (in.has_max_memory_bytes()) order.max_memory_bytes = in.max_memory_bytes();
  order.eviction = in.eviction();
  for (const uint32_t id : in.displaced()) order.displaced.emplace_back(id);
  order.key_events = in.key_events();
  // It is there for nodes that know no kinds.
  if ((order.kind == "typed" || order.kind == "cache") && order.conflict == "none") order.conflict.clear();
  switch (in.action()) {
    case v1::BUCKET_ACTION_CREATE:
      order.action = BucketOrder::Action::kCreate;
      break;
    case v1::BUCKET_ACTION_SET:
      order.action = BucketOrder::Action::kSet;
      break;
    case v1::BUCKET_ACTION_DROP:
      order.action = BucketOrder::Action::kDrop;
      break;
    case v1::BUCKET_ACTION_ADD_KEY_EVENTS:
      order.action = BucketOrder::Action::kAddKeyEvents;
      break;
    default:
      return absl::InvalidArgumentError("the request names no action: create, set or drop");
  }
  if (in.has_read_quorum()) order.read_quorum = in.read_quorum();
  if (in.has_write_quorum()) order.write_quorum = in.write_quorum();
  if (in.has_ttl_ms()) order.ttl_ms = in.ttl_ms();
  return order;
}

// The time that the caller will wait for a change of the cluster state, less the time for the answer.
Duration BudgetOf(const grpc::CallbackServerContext& context) {
  constexpr auto kMax = std::chrono::seconds(10);
  constexpr auto kForTheAnswer = std::chrono::milliseconds(100);
  const auto left = context.deadline() - std::chrono::system_clock::now();
  return std::clamp<Duration>(left - kForTheAnswer, Duration(0), kMax);
}

// A callback that ends a call: its reply names the version of the cluster state that holds the change, or the error.
template <class Reply>
auto VersionAnswer(grpc::ServerUnaryReactor* reactor, Reply* reply) {
  return [reactor, reply](const absl::StatusOr<StateVersion>& version) {
    if (version.ok()) {
      reply->set_state_version(version->value());
    } else {
      reply->set_code(static_cast<uint32_t>(version.status().code()));
      reply->set_message(MessageToWire(version.status()));
    }
    reactor->Finish(grpc::Status::OK);
  };
}

void RecoveryToProto(const RecoverResult& result, v1::RecoverReply* out) {
  const RecoveryPlan& plan = result.plan;
  out->set_done(result.done);
  out->set_begun(plan.begun);
  if (result.done || plan.begun) out->set_cluster(plan.cluster.value());
  out->set_state_version(plan.version.value());
  out->set_partitions_lost(static_cast<uint32_t>(plan.partitions_lost));
  out->set_partitions_at_risk(static_cast<uint32_t>(plan.partitions_at_risk));
  for (const std::string& name : result.unconfirmed) out->add_unconfirmed(name);
  for (const RecoveryPlan::OfMember& member : plan.members) {
    v1::RecoverReply::OfMember* to = out->add_members();
    to->set_name(member.name);
    to->set_stays(member.stays);
    to->set_disk_replaced(member.disk_replaced);
    to->set_owned_before(static_cast<uint32_t>(member.owned_before));
    to->set_owned_after(static_cast<uint32_t>(member.owned_after));
    to->set_recovering(static_cast<uint32_t>(member.recovering));
  }
}

}  // namespace

class AdminServer::Service : public v1::Admin::CallbackService {
 public:
  explicit Service(AdminServer& server) : server_(server) {}

  grpc::ServerUnaryReactor* GetRing(grpc::CallbackServerContext* context, const v1::RingRequest* request,
                                    v1::RingReply* reply) override {
    if (auto* refused = Refuse(server_.node_.door(), context, *request)) return refused;
    FillRing(*server_.node_.ring(), reply);
    grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    Finisher(*context, reactor, reply)();
    return reactor;
  }

  grpc::ServerUnaryReactor* GetClusterState(grpc::CallbackServerContext* context,
                                            const v1::ClusterStateRequest* request,
                                            v1::ClusterStateReply* reply) override {
    return Serve(context, *request, reply);
  }

  grpc::ServerUnaryReactor* GetNodeStatus(grpc::CallbackServerContext* context, const v1::NodeStatusRequest* request,
                                          v1::NodeStatusReply* reply) override {
    return Serve(context, *request, reply);
  }

  // As AdminServer::FillStatus.
  void Fill(v1::NodeStatusReply* reply, bool whole, bool with_hot_keys, BucketFilter readable, Closure done) {
    auto fill = [this, reply, with_hot_keys, readable = std::move(readable),
                 done = std::move(done)](const NodeFigures& figures) mutable {
      NodeFiguresToProto(figures, server_.counters_before_, server_.node_.ring()->state(), reply);
      FillProcess(figures, reply);
      if (with_hot_keys) ReportHotKeys(figures.hot_keys, readable, reply->mutable_hot_keys());
      ReportLargeSlots(figures.large_slots, readable, reply);
      done();
    };
    if (whole) {
      server_.Collect(std::move(fill));
    } else {
      server_.CollectQuickly(std::move(fill));
    }
  }

  grpc::ServerUnaryReactor* CompareReplicas(grpc::CallbackServerContext* context,
                                            const v1::CompareReplicasRequest* request,
                                            v1::CompareReplicasReply* reply) override {
    return Serve(context, *request, reply);
  }

  grpc::ServerUnaryReactor* Explain(grpc::CallbackServerContext* context, const v1::ExplainRequest* request,
                                    v1::ExplainReply* reply) override {
    if (auto* refused = Refuse(server_.node_.door(), context, *request)) return refused;
    grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    server_.node_.Explain({request->bucket(), request->key()},
                          [this, reactor, reply](absl::StatusOr<KeyExplanation> explanation) {
                            if (explanation.ok()) {
                              Describe(*explanation, reply);
                            } else {
                              reply->set_code(static_cast<uint32_t>(explanation.status().code()));
                              reply->set_message(MessageToWire(explanation.status()));
                              DropSuggestion(server_.node_.door(), reply);
                            }
                            reactor->Finish(grpc::Status::OK);
                          });
    return reactor;
  }

  // As AdminServer::Describe.
  void Describe(const KeyExplanation& explanation, v1::ExplainReply* reply) {
    reply->set_answered_by(server_.node_.self().value());
    ExplanationToProto(explanation, NamesOfStores(), server_.node_.ring()->state(), reply);
  }

  grpc::ServerUnaryReactor* ChangeBucket(grpc::CallbackServerContext* context, const v1::ChangeBucketRequest* request,
                                         v1::ChangeBucketReply* reply) override {
    // A change of a shared bucket may hold at all sites, so it needs the role that sharing does. That refusal would
    // tell a client without any role in the bucket that it exists.
    const RingPtr ring = server_.node_.ring();
    const Bucket* const present = ring->state().FindBucket(request->name());
    const bool is_shared = present != nullptr && present->shared();
    v1::ChangeBucketRequest judged = *request;
    if (is_shared && SightOf(server_.node_.door(), *context).Shows(request->name())) judged.set_shared(true);
    if (auto* refused = Refuse(server_.node_.door(), context, judged)) return refused;
    grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    auto answer = VersionAnswer(reactor, reply);
    reply->set_knows_tablets(true);
    absl::StatusOr<BucketOrder> order = OrderFromProto(*request, server_.node_.shard_count());
    absl::StatusOr<StateChange> change =
        order.ok() ? ChangeOf(*order, server_.node_.cache_bytes_max()) : absl::StatusOr<StateChange>(order.status());
    if (!change.ok()) {
      answer(change.status());
    } else if (request->shared() || !request->writers().empty()) {
      reply->set_shared(request->shared());
      CreateSharedBucketOf(server_.node_, *request, *std::move(change), BudgetOf(*context), std::move(answer));
    } else if (is_shared && order->redis_db.value_or(-1) >= 0 && order->redis_db != present->redis_db) {
      RenumberSharedBucketOf(server_.node_, *request, *std::move(change), BudgetOf(*context), std::move(answer));
    } else {
      server_.node_.ChangeState(WithinRights(server_.node_.door(), *context, *request, *std::move(change)),
                                BudgetOf(*context), std::move(answer));
    }
    return reactor;
  }

  grpc::ServerUnaryReactor* OrderSites(grpc::CallbackServerContext* context, const v1::SitesRequest* request,
                                       v1::SitesReply* reply) override {
    if (auto* refused = Refuse(server_.node_.door(), context, *request)) return refused;
    grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    reply->set_link_address(server_.link_address_);
    OrderSitesOf(server_.node_, *request, BudgetOf(*context), reply, Finisher(*context, reactor, reply));
    return reactor;
  }

  grpc::ServerUnaryReactor* GetPlan(grpc::CallbackServerContext* context, const v1::PlanRequest* request,
                                    v1::PlanReply* reply) override {
    if (auto* refused = Refuse(server_.node_.door(), context, *request)) return refused;
    grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    Plan(reactor, [=, this] { GetPlanOf(server_.node_, reply, Finisher(*context, reactor, reply)); });
    return reactor;
  }

  grpc::ServerUnaryReactor* ChangeTopology(grpc::CallbackServerContext* context,
                                           const v1::ChangeTopologyRequest* request,
                                           v1::ChangeTopologyReply* reply) override {
    if (auto* refused = Refuse(server_.node_.door(), context, *request)) return refused;
    grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    const auto change = [this, context, request, reply, reactor] {
      ChangeTopologyOf(server_.node_, server_.peers_, *request, BudgetOf(*context), VersionAnswer(reactor, reply));
    };
    if (request->action() == v1::TOPOLOGY_ACTION_COMMIT) {
      Plan(reactor, change);
    } else {
      change();
    }
    return reactor;
  }

  grpc::ServerUnaryReactor* OrderBackup(grpc::CallbackServerContext* context, const v1::BackupRequest* request,
                                        v1::BackupReply* reply) override {
    return Serve(context, *request, reply);
  }

  grpc::ServerUnaryReactor* GetBackups(grpc::CallbackServerContext* context, const v1::BackupsRequest* request,
                                       v1::BackupsReply* reply) override {
    return Serve(context, *request, reply);
  }

  grpc::ServerUnaryReactor* Diagnose(grpc::CallbackServerContext* context, const v1::DiagnoseRequest* request,
                                     v1::DiagnoseReply* reply) override {
    return Serve(context, *request, reply);
  }

  grpc::ServerUnaryReactor* OrderUpgrade(grpc::CallbackServerContext* context, const v1::UpgradeRequest* request,
                                         v1::UpgradeReply* reply) override {
    if (auto* refused = Refuse(server_.node_.door(), context, *request)) return refused;
    grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    OrderUpgradeOf(server_.node_, *request, reply, [reactor] { reactor->Finish(grpc::Status::OK); });
    return reactor;
  }

  grpc::ServerUnaryReactor* AcknowledgeLoss(grpc::CallbackServerContext* context,
                                            const v1::AcknowledgeLossRequest* request,
                                            v1::AcknowledgeLossReply* reply) override {
    if (auto* refused = Refuse(server_.node_.door(), context, *request)) return refused;
    grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    AcknowledgeLossOf(server_.node_, BudgetOf(*context), reply, [reactor] { reactor->Finish(grpc::Status::OK); });
    return reactor;
  }

  grpc::ServerUnaryReactor* ConvertBucket(grpc::CallbackServerContext* context, const v1::ConvertBucketRequest* request,
                                          v1::ConvertBucketReply* reply) override {
    if (auto* refused = Refuse(server_.node_.door(), context, *request)) return refused;
    grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    ConvertBucketOf(server_.node_, *request, reply, Finisher(*context, reactor, reply));
    return reactor;
  }

  grpc::ServerUnaryReactor* Bootstrap(grpc::CallbackServerContext* context, const v1::BootstrapRequest* request,
                                      v1::BootstrapReply* reply) override {
    if (auto* refused = Refuse(server_.node_.door(), context, *request)) return refused;
    grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    server_.node_.BindWithout({request->without().begin(), request->without().end()}, BudgetOf(*context),
                              VersionAnswer(reactor, reply));
    return reactor;
  }

  grpc::ServerUnaryReactor* Recover(grpc::CallbackServerContext* context, const v1::RecoverRequest* request,
                                    v1::RecoverReply* reply) override {
    if (auto* refused = Refuse(server_.node_.door(), context, *request)) return refused;
    grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    RecoverOrder order{.survivors = {request->survivors().begin(), request->survivors().end()},
                       .force = request->force()};
    server_.node_.Recover(std::move(order), BudgetOf(*context),
                          [reactor, reply](const absl::StatusOr<RecoverResult>& result) {
                            if (result.ok()) {
                              RecoveryToProto(*result, reply);
                            } else {
                              reply->set_code(static_cast<uint32_t>(result.status().code()));
                              reply->set_message(MessageToWire(result.status()));
                            }
                            reactor->Finish(grpc::Status::OK);
                          });
    return reactor;
  }

 private:
  template <class Request, class Reply>
  grpc::ServerUnaryReactor* Serve(grpc::CallbackServerContext* context, const Request& request, Reply* reply) {
    grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    ClientIdentity client(ProofOf(*context), "unary");
    server_.Answer(client.By(server_.node_.door()), request, reply,
                   [reactor](const absl::Status& status) { reactor->Finish(ToGrpc(status)); });
    return reactor;
  }

  // Returns a callback that ends a call, without the buckets in which its client has no role.
  template <class Reply>
  Closure Finisher(const grpc::CallbackServerContext& context, grpc::ServerUnaryReactor* reactor, Reply* reply) {
    return [this, reactor, reply, sight = SightOf(server_.node_.door(), context)] {
      HideBuckets(sight, server_.node_.ring()->state(), reply);
      if constexpr (requires { reply->code(); }) DropSuggestion(server_.node_.door(), reply);
      reactor->Finish(grpc::Status::OK);
    };
  }

  // Has the planner's thread do `work`, which makes a plan and ends the call.
  void Plan(grpc::ServerUnaryReactor* reactor, Closure work) {
    if (server_.planner_.Run(std::move(work))) return;
    reactor->Finish(
        {grpc::StatusCode::RESOURCE_EXHAUSTED, "too many plans wait at this node: repeat the command in a while"});
  }

  void FillProcess(const NodeFigures& figures, v1::NodeStatusReply* reply) {
    Node& node = server_.node_;
    const RingPtr ring = node.ring();
    const Member* member = ring->state().FindMember(node.self());
    reply->set_member(node.self().value());
    if (member != nullptr) reply->set_name(member->name);
    reply->set_cluster(ring->cluster().value());
    reply->set_state_version(ring->version().value());
    reply->set_version(kHengeVersion);
    reply->set_store(figures.store_id.value());
    reply->set_owned_partitions(figures.owned_partitions);
    reply->set_refused_as_second(server_.peers_.RefusedAsSecondBy());
    reply->set_state(!figures.store_health.ok()            ? "failed"
                     : server_.draining_                   ? "draining"
                     : !reply->refused_as_second().empty() ? "second"
                     : node.left()                         ? "left"
                     : node.given_up()                     ? "given-up"
                     : server_.vitals_.disk_stalled()      ? "stalled"
                     : !figures.service.ok()               ? "waiting"
                     : figures.recovering > 0              ? "recovering"
                                                           : "serving");
    reply->set_serves_nobody(MessageToWire(figures.service));
    reply->set_recovering_partitions(figures.recovering);
    reply->set_clock_ahead_ms(figures.clock_ahead_ms);
    ProgressToProto(figures.upgrade, reply->mutable_upgrade());
    for (const std::string& name : server_.callers_.SecondProcesses()) reply->add_second_processes(name);
    const Duration up = server_.clock_.Now() - server_.started_;
    reply->set_uptime_s(static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::seconds>(up).count()));
    reply->set_shards(static_cast<uint32_t>(node.shard_count()));
    const ProcessUsage usage = ReadProcessUsage();
    reply->set_resident_bytes(usage.resident_bytes);
    reply->set_cpu_seconds(usage.cpu_seconds);
    for (const PeerHub::PeerState& peer : server_.peers_.Peers()) {
      if (ring->state().FindMember(peer.member) == nullptr) continue;  // it has left
      PeerToProto(peer, figures, reply->add_peers());
    }
    server_.vitals_.Describe(reply);
  }

  // The members' names by store id, as far as this node has met them.
  StoreNames NamesOfStores() {
    StoreNames names;
    for (const PeerHub::PeerState& peer : server_.peers_.Peers()) names[peer.store] = peer.name;
    const RingPtr ring = server_.node_.ring();
    const Member* self = ring->state().FindMember(server_.node_.self());
    if (self != nullptr) names[server_.node_.store_id()] = self->name;
    names.erase(StoreId());
    return names;
  }

  AdminServer& server_;
};

AdminServer::AdminServer(Node& node, PeerHub& peers, PeerServer& callers, Diagnosis& diagnosis, Vitals& vitals,
                         const Clock& clock, LargeTags large_tags)
    : node_(node),
      peers_(peers),
      callers_(callers),
      diagnosis_(diagnosis),
      vitals_(vitals),
      clock_(clock),
      large_tags_(std::move(large_tags)),
      started_(clock.Now()),
      service_(std::make_unique<Service>(*this)) {}

AdminServer::~AdminServer() = default;

void AdminServer::Collect(absl::AnyInvocable<void(NodeFigures)> done) {
  FigureList slow;
  if (add_slow_) add_slow_(&slow);
  CollectQuickly([slow = std::move(slow), done = std::move(done)](NodeFigures figures) mutable {
    figures.figures.Add(slow);
    done(std::move(figures));
  });
}

void AdminServer::GetStatus(v1::NodeStatusReply* reply, Closure done) {
  service_->Fill(
      reply, /*whole=*/true, /*with_hot_keys=*/true, [](std::string_view) { return true; }, std::move(done));
}

void AdminServer::FillStatus(v1::NodeStatusReply* reply, bool whole, bool with_hot_keys, BucketFilter readable,
                             Closure done) {
  service_->Fill(reply, whole, with_hot_keys, std::move(readable), std::move(done));
}

void AdminServer::Describe(const KeyExplanation& explanation, v1::ExplainReply* reply) {
  service_->Describe(explanation, reply);
}

void AdminServer::CollectQuickly(absl::AnyInvocable<void(NodeFigures)> done) {
  node_.CollectFigures([this, done = std::move(done)](NodeFigures figures) mutable {
    figures.figures.Add(callers_.figures());
    peers_.AddFigures(&figures.figures);
    vitals_.AddFigures(&figures.figures);
    if (backups_ != nullptr) figures.figures.Add(backups_->figures());
    if (add_figures_) add_figures_(&figures.figures);
    done(std::move(figures));
  });
}

// The timer's closure is dropped with its loop, which ends before this object does.
void AdminServer::NoteCounters() {
  CollectQuickly([this](NodeFigures figures) {
    counters_before_ = std::exchange(counters_last_, std::move(figures.figures));
    node_.executor(0).RunAt(clock_.Now() + kNoteInterval, [this] { NoteCounters(); });
  });
}

std::string AdminServer::Encoded(const RingPtr& ring, const v1::ClusterStateRequest& request) {
  std::lock_guard lock(mutex_);
  if (std::exchange(encoded_of_, ring) != ring) encoded_ = {};
  std::string& encoded = encoded_[request.knows_replica_changes() ? 5
                                  : request.knows_tablets()       ? 4
                                  : request.knows_caches()        ? 3
                                  : request.knows_typed()         ? 2
                                  : request.knows_linearizable()  ? 1
                                                                  : 0];
  if (encoded.empty()) encoded = EncodeForClients(ring->state(), request);
  return encoded;
}

void AdminServer::Register(grpc::ServerBuilder* builder) { builder->RegisterService(service_.get()); }

}  // namespace henge
