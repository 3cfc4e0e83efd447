// Routes calls: an immutable snapshot of the ring, with the connection to each member.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "client/src/transport/connection.h"
#include "core/model/ring/ring.h"

namespace henge::sdk {

class RingView {
 public:
  // `all` are the connections to the ring's members and to other endpoints. Without a ring, any of them serves any key.
  RingView(RingPtr ring, std::vector<std::shared_ptr<Connection>> all);

  // Chooses the node for a call: the first owner of its key that is connected, takes calls and wasn't tried; else any
  // such node. A much quicker one goes before it (P61). If there is none, a new round begins, in which only the last
  // node counts as tried. At last it is any connected node. Null if no node is connected.
  Connection* Choose(Call& call, SteadyTime now) const;
  // The first node for which `fits` is true: owners first, in preference order. Null if there is none.
  Connection* Find(PartitionId partition, absl::FunctionRef<bool(Connection*)> fits) const;
  // Whether any node but `than` is connected.
  bool HasOther(const Connection& than) const;
  // Whether another owner of the call's key answers, and has not been tried. One that has just refused a call counts,
  // since it may have the majority of this key on its side. A client that can't ask all owners
  // itself counts any node, since that may forward the call to them.
  bool HasUntriedOwner(const Call& call) const;
  // The names of the owners of the call's key whose connection is down, in preference order.
  std::vector<std::string> OwnersNotConnected(const Call& call) const;

  const RingPtr& ring() const { return ring_; }
  uint64_t version() const { return ring_ == nullptr ? 0 : ring_->version().value(); }
  const std::vector<std::shared_ptr<Connection>>& all() const { return all_; }

 private:
  Connection* FindMember(MemberId member) const;
  // `first`, or a node that has lately been much quicker with such calls.
  Connection* PreferQuick(Connection* first, const Call& call, PartitionId partition, SteadyTime now) const;
  PartitionId PartitionOfCall(const Call& call) const;

  const RingPtr ring_;
  const std::vector<std::shared_ptr<Connection>> all_;
  absl::flat_hash_map<MemberId, Connection*> by_member_;
  absl::flat_hash_map<std::string, TabletMap> tablets_;  // of the buckets that list any, by name
};

using RingViewPtr = std::shared_ptr<const RingView>;

}  // namespace henge::sdk
