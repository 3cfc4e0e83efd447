#include "client/src/transport/dials.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "client/src/transport/io_loop.h"
#include "core/base/check.h"

namespace henge::sdk {
namespace {

// gRPC before 1.61 sometimes reports a connection in progress as refused (its pull request 35064).
constexpr int kChannelsMax = 2;
constexpr SteadyDuration kLookInterval = std::chrono::milliseconds(5);
// The name of a node that is starting may not be known yet.
constexpr SteadyDuration kUnknownNamePause = std::chrono::milliseconds(500);

}  // namespace

Dials::Dials(const std::vector<std::string>& endpoints, SteadyTime deadline, SteadyTime insist_until,
             Credentials credentials)
    : deadline_(deadline), insist_until_(insist_until), credentials_(std::move(credentials)) {
  for (const std::string& endpoint : endpoints) Add(endpoint);
}

Dials::Dial& Dials::Add(const std::string& endpoint) {
  Dial& dial = dials_.emplace_back(Dial{endpoint, NameLookup(endpoint), SteadyClock::now()});
  Advance(&dial);
  return dial;
}

Dials::Progress Dials::Advance(Dial* dial) {
  if (dial->channel != nullptr) {
    const grpc_connectivity_state state = dial->channel->GetState(/*try_to_connect=*/true);
    if (state == GRPC_CHANNEL_READY) return Progress::kConnected;
    if (state != GRPC_CHANNEL_TRANSIENT_FAILURE) return Progress::kConnecting;
    if (dial->made == kChannelsMax) return Progress::kRefused;  // the channel dials again by itself
  }
  const SteadyTime now = SteadyClock::now();
  const absl::StatusOr<std::string> target = dial->lookup.target();
  dial->unfound = target.status();
  if (absl::IsDeadlineExceeded(dial->unfound)) return Progress::kConnecting;
  if (!target.ok()) {
    if (now < insist_until_ && now >= dial->looked_at + kUnknownNamePause) {
      dial->lookup = NameLookup(dial->endpoint);
      dial->looked_at = now;
    }
    return Progress::kRefused;
  }
  const SteadyDuration left = std::max<SteadyDuration>(deadline_ - now, kLookInterval);
  dial->channel = MakeChannel(dial->endpoint, *target, left, credentials_.tls_source->Get(), AfterFailure::kDials);
  dial->channel->GetState(/*try_to_connect=*/true);
  ++dial->made;
  return Progress::kConnecting;
}

// gRPC makes progress only while a thread waits for one of its channels.
void Dials::Pause(const Dial& awaited) {
  const auto dials = [](const Dial& one) { return !one.taken && one.channel != nullptr && !one.connected(); };
  const auto other = std::ranges::find_if(dials_, dials);
  const Dial& polled = awaited.channel != nullptr || other == dials_.end() ? awaited : *other;
  if (polled.channel != nullptr) {
    const grpc_connectivity_state seen = polled.channel->GetState(/*try_to_connect=*/true);
    if (seen == GRPC_CHANNEL_READY) return;
    polled.channel->WaitForStateChange(seen, ToGprTime(SteadyClock::now() + kLookInterval));
  } else if (absl::IsDeadlineExceeded(polled.unfound)) {
    polled.lookup.Await(kLookInterval);
  } else {
    std::this_thread::sleep_for(kLookInterval);
  }
}

bool Dials::Await(Dial* dial, SteadyDuration time) {
  const SteadyTime until = std::min(deadline_, SteadyClock::now() + time);
  for (;;) {
    const Progress progress = Advance(dial);
    if (progress != Progress::kConnecting || SteadyClock::now() >= until) return progress == Progress::kConnected;
    Pause(*dial);
  }
}

Dials::Dial& Dials::Next(SteadyDuration head_start) {
  const SteadyTime begun = SteadyClock::now();
  for (;;) {
    const SteadyTime now = SteadyClock::now();
    Dial* connected = nullptr;
    Dial* connecting = nullptr;
    Dial* unreachable = nullptr;
    bool is_ahead = false;  // an earlier node still has its head start
    for (Dial& dial : dials_) {
      if (dial.taken) continue;
      const Progress progress = Advance(&dial);
      if (progress == Progress::kConnected) {
        if (connected == nullptr && !is_ahead) connected = &dial;
      } else if (progress == Progress::kRefused && now >= insist_until_) {
        if (unreachable == nullptr) unreachable = &dial;
      } else {
        if (connecting == nullptr) connecting = &dial;
        is_ahead = is_ahead || (progress == Progress::kConnecting && now < std::min(begun + head_start, deadline_));
      }
    }
    if (connected != nullptr || connecting == nullptr || now >= deadline_) {
      Dial* const next = connected != nullptr ? connected : connecting != nullptr ? connecting : unreachable;
      HENGE_CHECK(next != nullptr);
      next->taken = true;
      return *next;
    }
    Pause(*connecting);
  }
}

}  // namespace henge::sdk
