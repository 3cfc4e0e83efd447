// Deliberate bugs that the checkers must catch, in watches and in keys that a sequencer serves. Each bug alters the
// messages between a node and its peers or its clients.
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
  // Sends each request of `votes` as a separate call, because the bugs can alter only single requests.
  void CallEach(MemberId to, const ItemList& votes, MonotonicTime deadline, Callback done);
  // Returns whether the planted bug fakes the agreement of peer `to` instead of sending it `vote`.
  bool Skips(MemberId to, const VoteRequest& vote) const;
  void Spoil(VoteRequest* vote) const;
  void SpoilBatch(PartitionId partition, std::string* bytes) const;
  void RepeatEarlierBatch(MemberId to, const VoteRequest& vote, MonotonicTime deadline);
  // Alters each patch (a partial update of a cached collection) in `vote` to name, as its base, the last version that
  // `to` has acknowledged. The peer then applies the patch even if it has missed a change.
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

// Alters a client's request to plant `bug`. Does nothing for a bug that doesn't concern client requests.
void PlantInRequest(PlantedBug bug, uint64_t random, ClientRequest* request);

}  // namespace henge::sim
