#include "client/src/transport/dials.h"

#include <algorithm>
#include <utility>

#include "client/src/transport/io_loop.h"

namespace henge::sdk {
namespace {

// gRPC before 1.61 sometimes reports a connection in progress as refused (its pull request 35064).
constexpr int kChannelsMax = 2;
// For so long a node that still connects keeps its place before the next one of the list.
constexpr SteadyDuration kHeadStart = std::chrono::milliseconds(250);
constexpr SteadyDuration kLookInterval = std::chrono::milliseconds(5);

}  // namespace

Dials::Dials(const std::vector<std::string>& endpoints, SteadyTime deadline, SteadyTime insist_until,
             Credentials credentials)
    : deadline_(deadline), insist_until_(insist_until), credentials_(std::move(credentials)) {
  for (const std::string& endpoint : endpoints) Redial(&dials_.emplace_back(Dial{.endpoint = endpoint}));
}

void Dials::Redial(Dial* dial) {
  const SteadyDuration left = std::max<SteadyDuration>(deadline_ - SteadyClock::now(), kLookInterval);
  dial->channel = MakeChannel(dial->endpoint, left, credentials_, AfterFailure::kDials);
  dial->channel->GetState(/*try_to_connect=*/true);
  ++dial->made;
}

Dials::Dial& Dials::Next() {
  const SteadyTime begun = SteadyClock::now();
  for (;;) {
    const SteadyTime now = SteadyClock::now();
    Dial* connecting = nullptr;
    Dial* unreachable = nullptr;
    for (Dial& dial : dials_) {
      if (dial.taken) continue;
      const grpc_connectivity_state state = dial.channel->GetState(/*try_to_connect=*/true);
      if (state == GRPC_CHANNEL_READY) {
        dial.taken = true;
        return dial;
      }
      const bool refused = state == GRPC_CHANNEL_TRANSIENT_FAILURE && dial.made == kChannelsMax;
      if (refused && now >= insist_until_) {
        if (unreachable == nullptr) unreachable = &dial;
        continue;
      }
      if (connecting == nullptr) connecting = &dial;
      if (refused) continue;  // the channel dials again by itself
      if (state == GRPC_CHANNEL_TRANSIENT_FAILURE) Redial(&dial);
      if (now < begun + kHeadStart) break;
    }
    if (connecting == nullptr || now >= deadline_) {
      Dial& left = connecting == nullptr ? *unreachable : *connecting;
      left.taken = true;
      return left;
    }
    const grpc_connectivity_state seen = connecting->channel->GetState(/*try_to_connect=*/true);
    if (seen != GRPC_CHANNEL_READY) connecting->channel->WaitForStateChange(seen, ToGprTime(now + kLookInterval));
  }
}

}  // namespace henge::sdk
