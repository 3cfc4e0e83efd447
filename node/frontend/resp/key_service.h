// Whether this node can serve any key of a Redis database: what PING and CLUSTER INFO tell load balancers.
//
// It goes by gossip and by the connections between members, so it needs no request for a key. Owned by the PortContext.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <set>
#include <utility>

#include "absl/status/status.h"
#include "node/shards/node.h"

namespace henge {

enum class KeyReach : uint8_t { kNone, kAlone, kMajority };

// The best that any key of any database has, if the members `up` are in reach. Pure.
KeyReach ReachOfDatabases(const Ring& ring, const std::set<MemberId>& up);

// Both run on the control loop.
struct NodeSigns {
  std::function<bool(MemberId)> connected;
  std::function<absl::Status()> service;  // as Node::WatchService() has told it last
};

class KeyService {
 public:
  KeyService(Node& node, Clock& clock, NodeSigns signs) : node_(node), clock_(clock), signs_(std::move(signs)) {}

  // OK, or why no key is served. Control loop only.
  absl::Status Check();
  // Whether another member is connected, and not even suspected. Control loop only.
  bool Reaches(MemberId member) const {
    return node_.gossip().liveness()->Of(member) == Liveness::kAlive && signs_.connected(member);
  }
  // Whether there is no need for a Check() now. Any thread, as the next one.
  bool WasServingLately() const { return clock_.Now() < good_until_.load(std::memory_order_relaxed); }
  // A majority has answered, perhaps before gossip has heard of its return.
  void NoteServed(MonotonicTime now);

 private:
  Node& node_;
  Clock& clock_;
  const NodeSigns signs_;
  std::atomic<MonotonicTime> good_until_{};
  // Of the control loop. A spread database has many partitions to look at, so the last answer is kept.
  RingPtr ring_;
  std::set<MemberId> up_;
  KeyReach reach_ = KeyReach::kNone;
};

}  // namespace henge
