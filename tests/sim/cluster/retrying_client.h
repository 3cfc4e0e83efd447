// A client that sends a call again until its deadline, as the SDK's dispatcher does
// (client/src/transport/dispatcher.h).
//
// The SDK's own policy decides whether and when. All attempts of a mutation have one op_id. Each names the time from
// which the client may ask another node (P8). The SDK's windows and quotas are left out, as they only bound the load.
//
// Runs on no loop, like SimClient.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "client/src/calls/replace_validity.h"
#include "core/model/messages/messages.h"
#include "core/model/ring/ring.h"
#include "core/runtime/tracer.h"
#include "tests/sim/cluster/sim_client.h"
#include "tests/sim/seams/sim_random.h"
#include "tests/sim/seams/sim_scheduler.h"

namespace henge::sdk {
struct AttemptFailure;
}

namespace henge::sim {

class RetryingClient {
 public:
  struct Place {
    SimScheduler& scheduler;
    SimNetwork& network;
    std::function<RingPtr()> ring;  // the newest
    Tracer& tracer;
  };
  // The end of a call.
  struct Result {
    // After a failure its outcome speaks for all attempts: kNotApplied only if none of them can take effect.
    ClientReply reply;
    bool answered = false;  // with OK; a read also if the key has no value
    int attempts = 0;
    std::string via;  // the members that were asked, such as "2,2,1"
  };
  using Done = std::function<void(Result)>;

  // An attempt goes to the first owner of the key that takes calls. A share of them, `elsewhere`, goes to any member.
  RetryingClient(Place place, HostId host, SimRandom random, double elsewhere);

  // `done` runs exactly once. A mutation must have an op_id.
  void Start(ClientRequest request, SimTime deadline, Done done);
  // Reads the key strictly from all its owners, and lets time pass. None if that fails for two minutes.
  std::optional<ClientReply> ReadFromAll(const std::string& bucket, const std::string& key);

 private:
  struct Call;
  using CallPtr = std::shared_ptr<Call>;
  struct Health {
    SimTime avoid_until{};
    int failures = 0;  // in a row
  };

  void Attempt(const CallPtr& call);
  MemberId Choose(Call& call);
  bool HasUntriedOwner(const Call& call);
  PartitionId PartitionFor(const ClientRequest& request) const;
  std::vector<MemberId> NodesFor(const ClientRequest& request) const;  // owners first
  void Send(const CallPtr& call, MemberId node);
  void OnReply(const CallPtr& call, MemberId node, ClientReply reply);
  void OnSilence(const CallPtr& call, MemberId node, absl::Status why);
  void RetryOrEnd(const CallPtr& call, const sdk::AttemptFailure& failure, absl::Status status);
  void End(const CallPtr& call, absl::Status status);
  void Avoid(MemberId node, Duration time) { health_[node].avoid_until = place_.scheduler.now() + time; }

  const Place place_;
  const double elsewhere_;
  SimRandom random_;
  SimClient client_;
  std::map<MemberId, Health> health_;
  std::map<MemberId, sdk::ReplaceValidity> validities_;
};

}  // namespace henge::sim
