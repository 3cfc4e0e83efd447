// The ring as clients of Redis Cluster see it: the members whose Redis port answers, and their slots.
//
// It follows the tablets of database 0. The map only saves a hop: any node serves any key, so none ever says MOVED.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/channels/channel_hub.h"
#include "core/model/ring/slot_share.h"
#include "node/shards/node.h"

namespace henge {

// An immutable value.
struct SlotMap {
  using Ranges = std::vector<std::pair<int, int>>;  // the first and the last slot of each

  RingPtr ring;
  RespAddresses addresses;  // of all members in reach, with this one
  // If some of them have a cluster port, only those: another port would answer for all keys. Never empty.
  std::map<MemberId, Ranges> masters = {};
  bool has_cluster_ports = false;
  SlotShare own = {};
};
using SlotMapPtr = std::shared_ptr<const SlotMap>;

// A slot goes to its first owner among the masters, which is usually its sequencer. Pure.
SlotMap MakeSlotMap(RingPtr ring, MemberId self, RespAddresses addresses);

// 40 hex digits.
std::string ClusterNodeId(const ClusterState& state, MemberId member);

// Asks the members for their addresses, and keeps the last map. Owned by the PortContext; thread-safe.
class SlotDirectory {
 public:
  SlotDirectory(Node& node, Clock& clock, RespEndpoint own) : node_(node), clock_(clock), own_(std::move(own)) {}

  // `done` runs on the control loop.
  void Find(absl::AnyInvocable<void(SlotMapPtr)> done);
  // Null unless the members were asked a moment ago.
  SlotMapPtr Recent() const;
  // Of any age; null before the first. If it is not recent, a new one is being found.
  SlotMapPtr Last();

 private:
  SlotMapPtr Update(RespAddresses addresses);

  Node& node_;
  Clock& clock_;
  const RespEndpoint own_;

  mutable std::mutex mutex_;
  // Protected by mutex_. Only the control loop changes them.
  SlotMapPtr last_;
  MonotonicTime found_at_;
};

}  // namespace henge
