// Connects to several nodes at once, for one call that any of them may serve. One thread uses the object.
#pragma once

#include <grpcpp/channel.h>

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "client/src/calls/steady_time.h"
#include "client/src/transport/channel.h"
#include "platform/names/name_lookup.h"

namespace henge::sdk {

// For so long a node that still connects keeps its place before the next one of the list.
inline constexpr SteadyDuration kHeadStart = std::chrono::milliseconds(250);

class Dials {
 public:
  struct Dial {
    std::string endpoint;
    NameLookup lookup;
    SteadyTime looked_at;
    std::shared_ptr<grpc::Channel> channel = nullptr;  // null while `unfound` is an error
    absl::Status unfound = {};                         // why the name has led to no address
    int made = 0;                                      // channels, the present one included
    bool taken = false;                                // Next() passes it over

    bool connected() const {
      return channel != nullptr && channel->GetState(/*try_to_connect=*/false) == GRPC_CHANNEL_READY;
    }
  };

  // Gives up connecting at `deadline`. Until `insist_until` a refused connection is tried again: the node may be
  // starting.
  Dials(const std::vector<std::string>& endpoints, SteadyTime deadline, SteadyTime insist_until,
        Credentials credentials);

  // Begins to connect to one more node. The result is valid as long as this object.
  Dial& Add(const std::string& endpoint);

  // Blocks until `dial` is connected or refused, but no longer than `time`. Returns whether it is connected.
  bool Await(Dial* dial, SteadyDuration time);

  // Blocks until one more node is connected, and returns the first such endpoint in the order of the list. If there is
  // none, returns one that can't be reached: `unfound` or a call to it says why. Some dial must not be taken yet.
  Dial& Next(SteadyDuration head_start = kHeadStart);

 private:
  enum class Progress : uint8_t { kConnecting, kConnected, kRefused };

  Progress Advance(Dial* dial);
  // Waits a moment, in which gRPC works on all connections.
  void Pause(const Dial& awaited);

  const SteadyTime deadline_;
  const SteadyTime insist_until_;
  const Credentials credentials_;
  std::deque<Dial> dials_;
};

}  // namespace henge::sdk
