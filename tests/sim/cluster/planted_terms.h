// Planted bugs in the rules of sequenced keys and watches, between a node and its peers or its clients.
//
// Owned by the simulated node.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>

#include "core/model/ring/ring.h"
#include "core/runtime/executor.h"
#include "core/runtime/transport.h"
#include "tests/sim/cluster/planted_bug.h"

namespace henge::sim {

class PlantedTermsTransport final : public Transport {
 public:
  // Whether `bug` is one of those that this class plants.
  static bool Plants(PlantedBug bug);

  PlantedTermsTransport(PlantedBug bug, MemberId self, Transport& inner, Executor& loop, std::function<RingPtr()> ring);

  void Call(MemberId to, PeerRequest request, MonotonicTime deadline, Callback done) override;
  bool IsConnected(MemberId to) const override { return inner_.IsConnected(to); }

 private:
  // The bugs are planted in single votes, so each vote of a list becomes a call of its own.
  void CallEach(MemberId to, const ItemList& votes, MonotonicTime deadline, Callback done);
  // Whether the peer's agreement is made up, and the request never sent.
  bool Skips(MemberId to, const VoteRequest& vote) const;
  void Spoil(VoteRequest* vote) const;
  void SpoilBatch(PartitionId partition, std::string* bytes) const;
  void RepeatEarlierBatch(MemberId to, const VoteRequest& vote, MonotonicTime deadline);
  // Gives each patch the base that `to` has acknowledged last.
  void RebasePatches(MemberId to, VoteRequest* vote, Callback* done);
  void Spoil(const VoteRequest& vote, VoteReply* reply) const;
  bool SkipsCopy(MemberId to, const PeerRequest& request);

  const PlantedBug bug_;
  const MemberId self_;
  Transport& inner_;
  Executor& loop_;
  const std::function<RingPtr()> ring_;
  std::map<std::pair<MemberId, PartitionId>, std::string> earlier_;
  std::set<std::pair<MemberId, RecordKey>> copied_;
  std::map<std::pair<MemberId, std::string>, uint64_t> patched_;
};

// Changes a client's request as `bug` says, if it is one of the client port.
void PlantInRequest(PlantedBug bug, uint64_t random, ClientRequest* request);

}  // namespace henge::sim
