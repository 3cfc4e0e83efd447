#include "client/src/transport/node_channel.h"

#include <chrono>
#include <utility>

namespace henge::sdk {
namespace {

constexpr SteadyDuration kLookupIntervalMin = std::chrono::seconds(1);

}  // namespace

NodeChannel::NodeChannel(std::string address, SteadyDuration connect_timeout, const Credentials& credentials)
    : address_(std::move(address)),
      connect_timeout_(connect_timeout),
      credentials_(credentials),
      lookup_(std::in_place, address_),
      looked_at_(SteadyClock::now()) {}

absl::StatusOr<NodeStubsPtr> NodeChannel::Get() {
  const std::lock_guard lock(mutex_);
  TakeResult();
  if (stubs_ != nullptr) return stubs_;
  if (!failure_.ok()) return failure_;
  return absl::DeadlineExceededError(kLookupUnfinished);
}

void NodeChannel::LookAgain() {
  const std::lock_guard lock(mutex_);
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
  if (replaces && (stubs_->target == *target || stubs_->IsConnected())) return;
  const auto channel = MakeChannel(address_, *target, connect_timeout_, credentials_, AfterFailure::kWaits);
  if (replaces) channel->GetState(/*try_to_connect=*/true);
  stubs_ = std::make_shared<const NodeStubs>(
      NodeStubs{*target, channel, v1::Kv::NewStub(channel), v1::Admin::NewStub(channel)});
}

}  // namespace henge::sdk
