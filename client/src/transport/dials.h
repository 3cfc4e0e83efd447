// Connects to several nodes at once, for one call that any of them may serve.
#pragma once

#include <grpcpp/channel.h>

#include <memory>
#include <string>
#include <vector>

#include "client/src/calls/steady_time.h"
#include "client/src/transport/channel.h"

namespace henge::sdk {

class Dials {
 public:
  struct Dial {
    std::string endpoint;
    std::shared_ptr<grpc::Channel> channel;
    int made = 0;        // channels, the present one included
    bool taken = false;  // by Next
  };

  // `endpoints` is not empty. Gives up connecting at `deadline`. Until `insist_until` a refused connection is tried
  // again: the node may be starting.
  Dials(const std::vector<std::string>& endpoints, SteadyTime deadline, SteadyTime insist_until,
        Credentials credentials);

  // Blocks until one more node is connected, and returns the first such endpoint in the order of the list. If there is
  // none, returns one that can't be reached, and a call to it says why. Call it at most once for each endpoint.
  Dial& Next();

 private:
  void Redial(Dial* dial);

  const SteadyTime deadline_;
  const SteadyTime insist_until_;
  const Credentials credentials_;
  std::vector<Dial> dials_;
};

}  // namespace henge::sdk
