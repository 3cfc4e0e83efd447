// KeyService decides whether this node can serve any key of a Redis database. PING and CLUSTER INFO report the result
// to load balancers.
//
// It relies on gossip and on the connections between members, and sends no request. The PortContext owns it.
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

// Returns how well the best-placed key of any database can be served if exactly the members `up` are reachable: by a
// majority of its owners, by an owner without a majority, or not at all. A pure function.
KeyReach ReachOfDatabases(const Ring& ring, const std::set<MemberId>& up);

// Callbacks that report the node's connections and health. Both run on the control loop.
struct NodeSigns {
  std::function<bool(MemberId)> connected;
  std::function<absl::Status()> service;  // Returns the status that Node::WatchService() reported last.
};

class KeyService {
 public:
  KeyService(Node& node, Clock& clock, NodeSigns signs) : node_(node), clock_(clock), signs_(std::move(signs)) {}

  // Returns OK if some key can be served, and otherwise the reason. Runs on the control loop.
  absl::Status Check();
  // Returns true if `member` is connected and not suspected. Runs on the control loop.
  bool Reaches(MemberId member) const {
    return node_.gossip().liveness()->Of(member) == Liveness::kAlive && signs_.connected(member);
  }
  // Returns true if the node served a key so recently that Check() is unnecessary. Any thread may call it.
  bool WasServingLately() const { return clock_.Now() < good_until_.load(std::memory_order_relaxed); }
  // Records that a request has just been served, so the node is working even if gossip still suspects its peers. Any
  // thread may call it.
  void NoteServed(MonotonicTime now);

 private:
  Node& node_;
  Clock& clock_;
  const NodeSigns signs_;
  std::atomic<MonotonicTime> good_until_{};
  // The last result of ReachOfDatabases() and its inputs. They are cached because that function may visit thousands of
  // partitions. Only the control loop uses them.
  RingPtr ring_;
  std::set<MemberId> up_;
  KeyReach reach_ = KeyReach::kNone;
};

}  // namespace henge
