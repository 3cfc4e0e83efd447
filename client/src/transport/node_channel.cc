#include "client/src/transport/node_channel.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <utility>

#include "core/base/status_macros.h"

namespace henge::sdk {
namespace {

constexpr SteadyDuration kLookupIntervalMin = std::chrono::seconds(1);
// A node takes 1,024 calls at once on a connection.
constexpr int kWaitsBesideCallsMax = 100;
constexpr int kWaitsAloneMax = 1000;

}  // namespace

// The long calls on one channel, which share this object.
struct NodeChannel::Waits {
  Waits(NodeStubsPtr channel, int calls_max) : stubs(std::move(channel)), room(calls_max) {}

  const NodeStubsPtr stubs;
  std::atomic<int> room;
};

NodeChannel::NodeChannel(std::string address, SteadyDuration connect_timeout, const Credentials& credentials)
    : address_(std::move(address)),
      connect_timeout_(connect_timeout),
      credentials_(credentials),
      lookup_(std::in_place, address_),
      looked_at_(SteadyClock::now()) {}

absl::StatusOr<NodeStubsPtr> NodeChannel::Get() {
  const std::lock_guard lock(mutex_);
  return Present();
}

absl::StatusOr<NodeStubsPtr> NodeChannel::Present() {
  if (closed_) return absl::CancelledError("the connection was closed");
  TakeResult();
  if (stubs_ != nullptr) return stubs_;
  if (!failure_.ok()) return failure_;
  return absl::DeadlineExceededError(kLookupUnfinished);
}

absl::StatusOr<NodeStubsPtr> NodeChannel::GetForWait() {
  const std::lock_guard lock(mutex_);
  HENGE_ASSIGN_OR_RETURN(const NodeStubsPtr present, Present());
  std::erase_if(waits_, [](const std::weak_ptr<Waits>& one) { return one.expired(); });
  std::shared_ptr<Waits> chosen;
  bool uses_present = false;
  for (const std::weak_ptr<Waits>& weak : waits_) {
    const std::shared_ptr<Waits> one = weak.lock();
    if (one == nullptr) continue;
    uses_present = uses_present || one->stubs == present;
    if (chosen == nullptr && one->room > 0) chosen = one;
  }
  if (chosen == nullptr) {
    chosen = uses_present ? std::make_shared<Waits>(MakeStubs(present->target, present->tls), kWaitsAloneMax)
                          : std::make_shared<Waits>(present, kWaitsBesideCallsMax);
    waits_.push_back(chosen);
  }
  --chosen->room;
  return NodeStubsPtr(chosen->stubs.get(), [chosen](const NodeStubs*) { ++chosen->room; });
}

void NodeChannel::Distrust(const NodeStubs& stubs) {
  const std::lock_guard lock(mutex_);
  if (&stubs == stubs_.get()) return;
  std::erase_if(waits_, [&stubs](const std::weak_ptr<Waits>& weak) {
    const std::shared_ptr<Waits> one = weak.lock();
    return one != nullptr && one->stubs.get() == &stubs;
  });
}

NodeStubsPtr NodeChannel::MakeSpare() {
  const std::lock_guard lock(mutex_);
  return stubs_ == nullptr ? nullptr : MakeStubs(stubs_->target, credentials_.tls_source->Get());
}

void NodeChannel::Replace(NodeStubsPtr spare) {
  std::vector<std::weak_ptr<Waits>> waits;
  {
    const std::lock_guard lock(mutex_);
    if (closed_) return;
    stubs_.swap(spare);
    waits.swap(waits_);
  }
  if (spare != nullptr) spare->slots->Retire();
  for (const std::weak_ptr<Waits>& weak : waits) {
    const std::shared_ptr<Waits> one = weak.lock();
    if (one != nullptr && one->stubs != spare) one->stubs->slots->Retire();
  }
}

void NodeChannel::Adopt(const ChannelCredentialsPtr& tls) {
  std::unique_lock lock(mutex_);
  if (stubs_ == nullptr || stubs_->tls == tls) return;
  NodeStubsPtr spare = MakeStubs(stubs_->target, tls);
  lock.unlock();
  Replace(std::move(spare));
}

void NodeChannel::Close() {
  NodeStubsPtr last;
  {
    const std::lock_guard lock(mutex_);
    closed_ = true;
    last.swap(stubs_);
  }
  if (last != nullptr) last->slots->Retire();
}

void NodeChannel::LookAgain() {
  const std::lock_guard lock(mutex_);
  if (closed_) return;
  TakeResult();
  const SteadyTime now = SteadyClock::now();
  if (lookup_.has_value() || now < looked_at_ + kLookupIntervalMin) return;
  if (stubs_ != nullptr && stubs_->IsConnected()) return;
  lookup_.emplace(address_);
  looked_at_ = now;
}

void NodeChannel::TakeResult() {
  if (!lookup_.has_value() || !lookup_->done()) return;
  const absl::StatusOr<std::string> target = lookup_->target();
  lookup_.reset();
  if (!target.ok()) {
    failure_ = target.status();
    return;
  }
  const bool replaces = stubs_ != nullptr;
  if (replaces && stubs_->IsConnected()) return;
  ChannelCredentialsPtr tls = credentials_.tls_source->Get();
  if (replaces && stubs_->target == *target && stubs_->tls == tls) return;
  stubs_ = MakeStubs(*target, std::move(tls));
  waits_.clear();
  if (replaces) stubs_->channel->GetState(/*try_to_connect=*/true);
}

NodeStubsPtr NodeChannel::MakeStubs(const std::string& target, ChannelCredentialsPtr tls) const {
  const auto channel = MakeChannel(address_, target, connect_timeout_, tls, AfterFailure::kWaits);
  return std::make_shared<const NodeStubs>(
      NodeStubs{target, std::move(tls), channel, v1::Kv::NewStub(channel), v1::Admin::NewStub(channel)});
}

}  // namespace henge::sdk
