// The layer between a simulated node and its peers: planted bugs, and the behaviour of an earlier release. And its way
// to the folder of the backups.
#include <utility>

#include "tests/sim/cluster/forgetful_transport.h"
#include "tests/sim/cluster/planted_seams.h"
#include "tests/sim/cluster/planted_terms.h"
#include "tests/sim/cluster/sim_node.h"

namespace henge::sim {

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
  if (!eager && !drops && !hasty && !terms && !options_.forget_dead) return;
  const std::vector<ShardEnvironment> plain = std::exchange(environment->shards, {});
  for (const ShardEnvironment& shard : plain) {
    if (eager) {
      transports_.push_back(std::make_unique<EagerTransport>(shard.transport, shard.executor));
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
  if (levels_ != kFirstRelease) return handler;
  handlers_.push_back(std::make_unique<FirstReleaseHandler>(*handler));
  return handlers_.back().get();
}

PeerHandler* SimNode::PlantedHandlerOf(int number) {
  Shard& shard = node_->shard(number);
  const PlantedBug bug = options_.planted;
  if (bug == PlantedBug::kReapUnproved) {
    handlers_.push_back(std::make_unique<CredulousHandler>(
        shard, [this](PartitionId p) { return node_->ring()->IsOwner(p, options_.member); }));
  } else if (bug == PlantedBug::kForgetFloor) {
    handlers_.push_back(std::make_unique<FloorlessHandler>(shard, shard.replica()));
  } else if (bug == PlantedBug::kSharedLeases) {
    handlers_.push_back(std::make_unique<GenerousHandler>(shard));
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
