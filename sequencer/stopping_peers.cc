#include "sequencer/stopping_peers.h"

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>

#include "core/model/messages/ballots.h"

namespace henge {
namespace {

constexpr char kStopNotice[] = "stop";
// A peer's notice that it is shutting down expires after this time. The peer has closed its connections by then, and
// may have restarted.
constexpr Duration kStopNoticeLife = std::chrono::milliseconds(1500);
// The shutdown notice is sent once for each partition number below this. That reaches every shard of a peer, as no node
// has more shards.
constexpr uint16_t kStopNoticePartitions = 64;

}  // namespace

void StoppingPeers::AnnounceOwnStop() {
  const ClusterState& state = core_.ring->state();
  if (std::ranges::none_of(state.buckets, &Bucket::typed)) return;
  const MonotonicTime deadline = core_.env.clock.Now() + kStopNoticeLife;
  for (const Member& member : state.members) {
    if (member.id == core_.self || !core_.env.transport.IsConnected(member.id)) continue;
    for (uint16_t number = 0; number < kStopNoticePartitions; ++number) {
      const PartitionId partition(number);
      VoteRequest notice{.key = PromiseKey(partition), .epoch = core_.ring->Epoch(partition), .object = kStopNotice};
      core_.env.transport.Call(member.id, std::move(notice), deadline, [](const absl::StatusOr<PeerReply>&) {});
    }
  }
}

bool StoppingPeers::TakeNotice(MemberId from, const VoteRequest& request) {
  if (request.kind != VoteKind::kAsk || request.object != kStopNotice) return false;
  until_[from] = core_.env.clock.Now() + kStopNoticeLife;
  return true;
}

bool StoppingPeers::MajorityIsGoing(PartitionId partition) {
  std::erase_if(until_, [this](const auto& one) {
    return one.second <= core_.env.clock.Now() || !core_.env.transport.IsConnected(one.first);
  });
  if (until_.empty()) return false;
  const std::span<const MemberId> owners = core_.ring->Owners(partition);
  size_t reached = 0;
  size_t staying = 0;
  for (const MemberId owner : owners) {
    if (owner != core_.self && !core_.env.transport.IsConnected(owner)) continue;
    ++reached;
    if (!until_.contains(owner)) ++staying;
  }
  const size_t quorum = QuorumOf(*core_.ring, partition);
  return staying < quorum && staying < reached;
}

}  // namespace henge
