#include "client/src/calls/lanes.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "client/src/calls/retry_policy.h"
#include "client/src/calls/wire.h"

namespace henge::sdk {
namespace {

// A key counts as busy for so long after the last refusal, and while its lane holds calls.
constexpr SteadyDuration kBusyKeyTime = std::chrono::seconds(1);

CallPtr NextOf(Lane& lane, SteadyTime now) {
  if (lane.waiting.empty() || !lane.window.Admits(lane.waiting.front()->weight(), now)) return nullptr;
  CallPtr call = std::move(lane.waiting.front());
  lane.waiting.pop_front();
  lane.window.OnSent(call->weight());
  return call;
}

void TakeWaitingOf(Lane& lane, absl::FunctionRef<bool(const Call&)> leaves, std::vector<CallPtr>* taken) {
  if (lane.waiting.empty()) return;
  std::deque<CallPtr> staying;
  for (CallPtr& call : lane.waiting) {
    if (leaves(*call)) {
      taken->push_back(std::move(call));
    } else {
      staying.push_back(std::move(call));
    }
  }
  lane.waiting = std::move(staying);
}

}  // namespace

bool Lanes::Enter(CallPtr& call, SteadyTime now) {
  Lane* const busy = FindBusy(*call);
  Lane& lane = busy != nullptr ? *busy : lanes_[call->is_mutation() ? 1 : 0];
  call->lane = &lane;
  // A lock would be lost while its renewal waited behind a burst.
  if (call->op == ClientOp::kRenew || (lane.waiting.empty() && lane.window.Admits(call->weight(), now))) {
    lane.window.OnSent(call->weight());
    return true;
  }
  call->since = now;
  lane.waiting.push_back(std::move(call));
  return false;
}

CallPtr Lanes::Next(SteadyTime now) {
  for (Lane& lane : lanes_) {
    if (CallPtr call = NextOf(lane, now)) return call;
  }
  for (BusyKey& busy : busy_keys_) {
    if (CallPtr call = NextOf(busy.lane, now)) return call;
  }
  std::erase_if(busy_keys_, [now](const BusyKey& busy) {
    const SendWindow& window = busy.lane.window;
    return busy.lane.waiting.empty() && window.in_flight() == 0 && now > window.shrunk_at() + kBusyKeyTime;
  });
  return nullptr;
}

void Lanes::OnReply(const Call& call, const v1::Reply& reply, SteadyTime now) {
  SendWindow& window = call.lane->window;
  if (IsOutOfRoom(reply)) {
    SendWindow& full = reply.busy_key() ? LaneOfBusyKey(call).window : window;
    full.OnRefused(call.since, now, std::chrono::milliseconds(reply.retry_after_ms()));
  } else if (!IsTransient(static_cast<absl::StatusCode>(reply.code()))) {
    window.OnServed(call.weight());
  }
  window.OnEnded(call.weight());
}

void Lanes::OnAllEnded(std::vector<CallPtr>* unsent) {
  TakeWaiting([](const Call&) { return true; }, unsent);
  for (Lane& lane : lanes_) lane.window.OnAllEnded();
  busy_keys_.clear();
}

bool Lanes::AnyWaits() const {
  return std::any_of(lanes_.begin(), lanes_.end(), [](const Lane& lane) { return !lane.waiting.empty(); }) ||
         std::any_of(busy_keys_.begin(), busy_keys_.end(),
                     [](const BusyKey& busy) { return !busy.lane.waiting.empty(); });
}

void Lanes::TakeWaiting(absl::FunctionRef<bool(const Call&)> leaves, std::vector<CallPtr>* taken) {
  for (Lane& lane : lanes_) TakeWaitingOf(lane, leaves, taken);
  for (BusyKey& busy : busy_keys_) TakeWaitingOf(busy.lane, leaves, taken);
}

Lane* Lanes::FindBusy(const Call& call) {
  if (!call.takes_lease()) return nullptr;
  for (BusyKey& busy : busy_keys_) {
    if (busy.key == call.key && busy.bucket == call.bucket) return &busy.lane;
  }
  return nullptr;
}

Lane& Lanes::LaneOfBusyKey(const Call& call) {
  if (Lane* const known = FindBusy(call)) return *known;
  if (!call.takes_lease() || busy_keys_.size() == kBusyKeysMax) return *call.lane;
  BusyKey& added = busy_keys_.emplace_back();
  added.bucket = call.bucket;
  added.key = call.key;
  return added.lane;
}

}  // namespace henge::sdk
