#include "tests/sim/workloads/alone_check.h"

#include <algorithm>
#include <chrono>

#include "core/model/messages/ballots.h"

namespace henge::sim {
namespace {

constexpr Duration kReachStep = std::chrono::milliseconds(10);
// How long a node must have lacked a majority before it may serve without one. A node waits for a second, but lost
// messages and slow links may hide a reachable majority for part of that second.
constexpr Duration kLostAtLeast = std::chrono::milliseconds(500);
// How long an owner may go on serving without a majority after the majority is back. A probe sent during the outage has
// to time out, and the owner's writes have to reach the other owners.
constexpr Duration kTimeToRejoin = std::chrono::seconds(3);

bool HasVote(SimNode& holder, PartitionId partition) {
  Node& node = holder.node();
  // After a start, a node doesn't count for a majority until it has asked its peers whether its disk is an old copy
  // (P24). On slow links that takes long.
  if (!node.eras_compared()) return false;
  const Member* const member = node.ring()->state().FindMember(holder.member());
  return member != nullptr && member->store == holder.store_id() && !node.unsure().contains(partition);
}

}  // namespace

void AloneCheck::Start(std::vector<PartitionId> partitions, SimTime until) {
  partitions_ = std::move(partitions);
  until_ = until;
  Poll();
}

bool AloneCheck::ReachesMajority(SimNode& owner, PartitionId partition) const {
  const RingPtr ring = owner.node().ring();
  const HostId host = HostOf(owner.member());
  std::vector<MemberId> whole;
  std::vector<MemberId> all;
  for (const MemberId holder : HoldersOf(*ring, partition)) {
    if (holder.value() > world_.nodes.size()) continue;
    SimNode& node = *world_.nodes[holder.value() - 1];
    const bool is_cut = world_.network.IsCut(host, HostOf(holder)) || world_.network.IsCut(HostOf(holder), host);
    if (!node.running() || node.paused() || is_cut) continue;
    all.push_back(holder);
    if (HasVote(node, partition)) whole.push_back(holder);
  }
  return IsQuorum(*ring, partition, whole, all);
}

void AloneCheck::Poll() {
  for (const std::unique_ptr<SimNode>& node : world_.nodes) {
    if (!node->running()) continue;
    for (const PartitionId partition : partitions_) {
      if (!node->node().ring()->IsOwner(partition, node->member())) continue;
      Reach& reach = reach_[{node->member(), partition}];
      // A paused owner keeps its right to serve without a majority, because it may answer as soon as it resumes, before
      // this check polls again.
      if (!node->paused()) {
        // A flapping link may be up only between the node's probes, so time with a majority counts only half.
        reach.lost += ReachesMajority(*node, partition) ? -kReachStep / 2 : kReachStep;
        reach.lost = std::clamp(reach.lost, Duration{0}, kLostAtLeast);
        reach.excused = reach.lost == kLostAtLeast ? kTimeToRejoin : reach.excused - kReachStep;
      }
      if (reach.excused > Duration{0}) excused_at_ = world_.scheduler.now() + kReachStep;
    }
  }
  if (world_.scheduler.now() < until_) world_.scheduler.After(kReachStep, [this] { Poll(); });
}

}  // namespace henge::sim
