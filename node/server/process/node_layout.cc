#include "node/server/process/node_layout.h"

#include <utility>

#include "node/server/startup/start_point.h"

namespace henge {

MemberNames NamesOf(const ClusterState& state) {
  MemberNames names;
  for (const Member& member : state.members) names[member.id.value()] = member.name;
  return names;
}

std::vector<PeerAddress> PeersOf(const NodeConfig& config, const ClusterState& state, MemberId self) {
  std::vector<PeerAddress> peers;
  for (const Member& member : state.members) {
    if (member.id == self) continue;
    PeerAddress peer{.member = member.id, .name = member.name, .address = member.peer_address, .others = {}};
    const auto dialled = config.peer_dial.find(member.name);
    if (dialled != config.peer_dial.end()) peer.address = dialled->second;
    if (dialled == config.peer_dial.end()) peer.others = OtherAddresses(config, member);
    peers.push_back(std::move(peer));
  }
  return peers;
}

std::vector<ProbedPeer> ToProbe(const std::vector<PeerAddress>& peers) {
  std::vector<ProbedPeer> probed;
  probed.reserve(peers.size());
  for (const PeerAddress& peer : peers) probed.push_back({peer.name, peer.address});
  return probed;
}

}  // namespace henge
