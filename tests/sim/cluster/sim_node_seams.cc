// The layer between a simulated node and its peers: planted bugs, and the behaviour of an earlier release. And its way
// to the folder of the backups.
#include <map>
#include <utility>

#include "absl/strings/match.h"
#include "sequencer/model/swaps/swap_message.h"
#include "tests/sim/checkers/shard_invariants.h"
#include "tests/sim/cluster/forgetful_transport.h"
#include "tests/sim/cluster/planted_seams.h"
#include "tests/sim/cluster/planted_terms.h"
#include "tests/sim/cluster/sim_node.h"
#include "tests/sim/orders/planted_orders.h"
#include "tests/sim/ranges/planted_ranges.h"

namespace henge::sim {

namespace {

// An owner that stays while N falls calls its copy whole at once.
class UngatheredHandler final : public PeerHandler {
 public:
  UngatheredHandler(PeerHandler& inner, const Node& node) : inner_(inner), node_(node) {}

  void Handle(MemberId from, PeerRequest request, MonotonicTime deadline, ReplyFn reply) override {
    const auto* const asked = std::get_if<ControlRequest>(&request);
    if (asked == nullptr || asked->kind != ControlKind::kMoves)
      return inner_.Handle(from, std::move(request), deadline, std::move(reply));
    inner_.Handle(from, std::move(request), deadline,
                  [this, reply = std::move(reply)](absl::StatusOr<PeerReply> answer) mutable {
                    auto* const control = answer.ok() ? std::get_if<ControlReply>(&*answer) : nullptr;
                    if (control != nullptr) CallWhole(&control->body);
                    reply(std::move(answer));
                  });
  }

 private:
  void CallWhole(std::string* body) const {
    absl::StatusOr<MoveReport> report = MoveReport::Decode(*body);
    if (!report.ok()) return;
    const RingPtr ring = node_.ring();
    for (const auto& [partition, move] : ring->state().moves) {
      if (ring->Gathers(partition, node_.self())) report->partial.reset(partition.value());
    }
    *body = report->Encode();
  }

  PeerHandler& inner_;
  const Node& node_;
};

// Grants the promise of a fence, and forgets it. Those of candidates come in lists.
class UnfencedHandler final : public PeerHandler {
 public:
  explicit UnfencedHandler(PeerHandler& inner) : inner_(inner) {}

  void Handle(MemberId from, PeerRequest request, MonotonicTime deadline, ReplyFn reply) override {
    const auto* const vote = std::get_if<VoteRequest>(&request);
    if (vote == nullptr || vote->kind != VoteKind::kPromise)
      return inner_.Handle(from, std::move(request), deadline, std::move(reply));
    reply(PeerReply(VoteReply{.granted = true, .whole = true, .promised = vote->term}));
  }

 private:
  PeerHandler& inner_;
};

// Acknowledges the copies of a split, and stores none.
class CopyDroppingHandler final : public PeerHandler {
 public:
  explicit CopyDroppingHandler(PeerHandler& inner) : inner_(inner) {}

  void Handle(MemberId from, PeerRequest request, MonotonicTime deadline, ReplyFn reply) override {
    const auto* const control = std::get_if<ControlRequest>(&request);
    if (control == nullptr || control->kind != ControlKind::kSwaps ||
        SwapCall::Decode(control->body)->step != SwapStep::kStore) {
      return inner_.Handle(from, std::move(request), deadline, std::move(reply));
    }
    reply(PeerReply(ControlReply{SwapAnswer().Encode()}));
  }

 private:
  PeerHandler& inner_;
};

// Answers a replacing write as any other one, and begins a forwarded one however late it comes.
class PlainWriteHandler final : public PeerHandler {
 public:
  PlainWriteHandler(PeerHandler& inner, PlantedBug bug) : inner_(inner), bug_(bug) {}

  void Handle(MemberId from, PeerRequest request, MonotonicTime deadline, ReplyFn reply) override {
    if (bug_ == PlantedBug::kOneRoundReplaces) {
      if (auto* merge = std::get_if<MergeRequest>(&request)) merge->replacing = {};
      if (auto* hint = std::get_if<HintRequest>(&request)) hint->replacing = {};
    } else if (auto* forward = std::get_if<ForwardRequest>(&request)) {
      forward->request.valid_until = MonotonicTime::max();
    }
    inner_.Handle(from, std::move(request), deadline, std::move(reply));
  }

 private:
  PeerHandler& inner_;
  const PlantedBug bug_;
};

bool NamesOwnVersion(const ClientRequest& request, const Ring& ring) {
  const Bucket* const bucket = ring.state().FindBucket(request.bucket);
  if (bucket == nullptr) return false;
  const absl::StatusOr<Context> context = OpenContext(request.context, ring.cluster(), bucket->id, request.key);
  return context.ok() && context->own.has_value();
}

// Applies the bugs that change the reply to a put or a delete.
ClientReply PlantInReply(PlantedBug bug, ClientReply reply) {
  if (bug == PlantedBug::kFallbackAsPrimary) reply.facts.primaries += std::exchange(reply.facts.fallbacks, 0);
  if (bug == PlantedBug::kOwnerlessDeletes && absl::StrContains(reply.status.message(), "would come back")) {
    reply.status = absl::OkStatus();
    reply.outcome = MutationOutcome::kApplied;
  }
  if (bug == PlantedBug::kFalseRefusals && reply.may_redo) reply.outcome = MutationOutcome::kNotApplied;
  return reply;
}

// Passes the success of a forwarded mutation off as the reply to its latest attempt.
class EarlierAckTransport final : public Transport {
 public:
  explicit EarlierAckTransport(Transport& inner) : inner_(inner) {}

  void Call(MemberId to, PeerRequest request, MonotonicTime deadline, Callback done) override {
    const auto* const forward = std::get_if<ForwardRequest>(&request);
    if (forward == nullptr) return inner_.Call(to, std::move(request), deadline, std::move(done));
    const OpId op_id = forward->request.op_id;
    const auto own = latest_[op_id] = std::make_shared<Callback>(std::move(done));
    inner_.Call(to, std::move(request), deadline, [this, op_id, own](absl::StatusOr<PeerReply> reply) {
      const bool succeeded = reply.ok() && std::get<ForwardReply>(*reply).reply.status.ok();
      Callback taker = std::exchange(succeeded ? *latest_[op_id] : *own, nullptr);
      if (taker != nullptr) taker(std::move(reply));
    });
  }

 private:
  Transport& inner_;
  std::map<OpId, std::shared_ptr<Callback>> latest_;
};

class ExtrasHandler final : public PeerHandler {
 public:
  ExtrasHandler(PeerHandler& inner, SimNode& node, NodeExtras& extras) : inner_(inner), node_(node), extras_(extras) {}

  void Handle(MemberId from, PeerRequest request, MonotonicTime deadline, ReplyFn reply) override {
    extras_.OnPeerRequest(node_, &request);
    inner_.Handle(from, std::move(request), deadline, std::move(reply));
  }

 private:
  PeerHandler& inner_;
  SimNode& node_;
  NodeExtras& extras_;
};

}  // namespace

void SimNode::OnClientRequest(ClientRequest request, SimClientServer::ReplyFn reply) {
  PlantInRequest(options_.planted, static_cast<uint64_t>(scheduler_.now().time_since_epoch().count()), &request);
  const bool is_read = request.op == ClientOp::kGet;
  if (options_.planted == (is_read ? PlantedBug::kSloppyStrictReads : PlantedBug::kSloppyStrictWrites)) {
    request.consistency.mode = QuorumMode::kSloppy;
  }
  if (options_.planted == PlantedBug::kLateReplaces) request.valid_until.reset();
  if (options_.planted == PlantedBug::kUnnumberedRetries) request.attempt = 0;
  // Without a context that names a version by itself, an SDK would have sent none.
  if (options_.planted == PlantedBug::kEmptyReceipts && NamesOwnVersion(request, *node_->ring())) {
    request.context.clear();
    request.replace = true;
  }
  if (options_.planted != PlantedBug::kNone && !is_read) {
    reply = [bug = options_.planted, reply = std::move(reply)](ClientReply answer) mutable {
      reply(PlantInReply(bug, std::move(answer)));
    };
  }
  const auto serve = [this](ClientRequest asked, SimClientServer::ReplyFn answer) {
    absl::StatusOr<Pass<ClientRequest>> pass = node_->door().Admit({"simulated", ""}, std::move(asked));
    if (!pass.ok()) return answer({.status = pass.status(), .outcome = MutationOutcome::kNotApplied});
    node_->Serve(*std::move(pass), std::move(answer));
  };
  if (!IsBugOfShops(options_.planted)) return serve(std::move(request), std::move(reply));
  ServeWithShopBug(options_.planted, serve, std::move(request), std::move(reply));
}

void SimNode::AddExtras(NodeEnvironment* environment) {
  if (options_.extras != nullptr) environment->links = &options_.extras->LinksOf(*this);
  engine_->ShowCommits([this](std::span<const CommitItem> items) {
    for (const CommitItem& item : items) process_->workers().OccupyDisk(item.record.object.size());
    if (options_.extras != nullptr) options_.extras->OnCommit(*this, items);
  });
}

void SimNode::CheckInvariantsAfterEachTurn() {
  for (int s = 0; s < options_.shards; ++s) {
    process_->loop(s).AfterEachTurn([this, invariants = ShardInvariants(node_->shard(s))]() mutable {
      const absl::Status status = invariants.CheckTurn();
      if (!status.ok()) monitor_.OnBrokenInvariant(static_cast<int>(member().value()), status.ToString());
    });
  }
}

void SimNode::ServeBackups() {
  const auto copy = [this] {
    return std::make_shared<SimEnv>(files_->DurableCopy(), random_.Split("backup").seed(), [] { return uint64_t{1}; });
  };
  const auto eras = [this] { return node_->eras(); };
  backups_ = std::make_unique<BackupService>(
      std::make_unique<SimArchive>(*options_.backups, copy, eras, options_.planted),
      BackupService::Parts{*node_, *engine_, *hints_, process_->environment(0), process_->workers()});
}

void SimNode::PlantTransports(NodeEnvironment* environment) {
  const bool eager = options_.planted == PlantedBug::kAckBeforePeer;
  const bool drops = options_.planted == PlantedBug::kDropUnsent;
  const bool hasty = options_.planted == PlantedBug::kReapEarly;
  const bool terms = PlantedTermsTransport::Plants(options_.planted);
  const bool earlier_acks = options_.planted == PlantedBug::kEarlierAcks;
  if (!eager && !drops && !hasty && !terms && !earlier_acks && !options_.forget_dead) return;
  const std::vector<ShardEnvironment> plain = std::exchange(environment->shards, {});
  for (const ShardEnvironment& shard : plain) {
    if (eager) {
      transports_.push_back(std::make_unique<EagerTransport>(shard.transport, shard.executor));
    } else if (earlier_acks) {
      transports_.push_back(std::make_unique<EarlierAckTransport>(shard.transport));
    } else if (drops) {
      transports_.push_back(std::make_unique<DroppingTransport>(
          shard.transport, shard.executor, [this](PartitionId p) { return node_->ring()->Holds(p, options_.member); }));
    } else if (terms) {
      transports_.push_back(std::make_unique<PlantedTermsTransport>(options_.planted, member(), shard.transport,
                                                                    shard.executor, [this] { return node_->ring(); }));
    } else if (hasty) {
      transports_.push_back(std::make_unique<HastyReaperTransport>(
          shard.transport, shard.executor,
          [this](PartitionId partition, MemberId member) { return node_->ring()->IsOwner(partition, member); }));
    } else {
      transports_.push_back(std::make_unique<ForgetfulTransport>(
          shard.transport, shard.executor,
          [this](MemberId member) { return liveness()->Of(member) == Liveness::kDead; }));
    }
    environment->shards.push_back({shard.clock, shard.executor, shard.random, *transports_.back(), shard.tracer});
  }
}

PeerHandler* SimNode::HandlerOf(int number) {
  PeerHandler* const handler = PlantedHandlerOf(number);
  if (options_.extras != nullptr) {
    return handlers_.emplace_back(std::make_unique<ExtrasHandler>(*handler, *this, *options_.extras)).get();
  }
  return handler;
}

PeerHandler* SimNode::PlantedHandlerOf(int number) {
  Shard& shard = node_->shard(number);
  const PlantedBug bug = options_.planted;
  if (bug == PlantedBug::kReapUnproved) {
    handlers_.push_back(std::make_unique<CredulousHandler>(
        shard, [this](PartitionId p) { return node_->ring()->IsOwner(p, options_.member); }));
  } else if (bug == PlantedBug::kForgetFloor) {
    handlers_.push_back(std::make_unique<FloorlessHandler>(shard, shard.replica()));
  } else if (bug == PlantedBug::kUnfencedCopies) {
    handlers_.push_back(std::make_unique<UnfencedHandler>(shard));
  } else if (bug == PlantedBug::kUncopiedItems) {
    handlers_.push_back(std::make_unique<CopyDroppingHandler>(shard));
  } else if (bug == PlantedBug::kSharedLeases) {
    handlers_.push_back(std::make_unique<GenerousHandler>(shard));
  } else if (bug == PlantedBug::kUngatheredCopies) {
    handlers_.push_back(std::make_unique<UngatheredHandler>(shard, *node_));
  } else if (PlantedRangesHandler::Plants(bug)) {
    handlers_.push_back(std::make_unique<PlantedRangesHandler>(shard, bug));
  } else if (bug == PlantedBug::kOneRoundReplaces || bug == PlantedBug::kLateReplaces) {
    handlers_.push_back(std::make_unique<PlainWriteHandler>(shard, bug));
  } else if (bug == PlantedBug::kHastyMoves) {
    handlers_.push_back(std::make_unique<HastyHandler>(shard));
  } else if (bug == PlantedBug::kRevivingTouches || bug == PlantedBug::kOverwritingRepair) {
    handlers_.push_back(std::make_unique<OverwritingHandler>(shard, *engine_, bug == PlantedBug::kRevivingTouches));
  } else {
    return &shard;
  }
  return handlers_.back().get();
}

}  // namespace henge::sim
