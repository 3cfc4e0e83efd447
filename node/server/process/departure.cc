#include "node/server/process/departure.h"

#include <chrono>
#include <thread>

#include "membership/topology/topology_changes.h"

namespace henge {
namespace {

constexpr std::chrono::milliseconds kDeparturePollInterval{20};

}  // namespace

Duration AwaitDeparture(Node& node, Duration patience) {
  const RingPtr ring = node.ring();
  const Member* const self = ring->state().FindMember(node.self());
  if (self == nullptr || self->status != MemberStatus::kLeaving || !OwnsNothing(ring->state(), self->id)) {
    return Duration(0);
  }
  const auto begun = std::chrono::steady_clock::now();
  const auto passed = [begun] {
    return std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now() - begun);
  };
  // The rest of the time is for the requests that this node still passes on.
  while (!node.door().given_up() && passed() < patience * 3 / 4) std::this_thread::sleep_for(kDeparturePollInterval);
  return passed();
}

}  // namespace henge
