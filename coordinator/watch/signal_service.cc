#include "coordinator/watch/signal_service.h"

#include <chrono>
#include "core/base/check.h"

namespace henge {
namespace {

constexpr Duration kSignalSweepInterval = std::chrono::seconds(1);
// A subscription expires after this time without a poll.
constexpr Duration kSubscriptionLife = 3 * kPollHold;

size_t BytesOfSignal(const std::string& key) { return key.size() + 64; }

}  // namespace

void SignalService::Serve(MemberId from, std::string body, MonotonicTime, ReplyFn reply) {
  if (stopped_) return reply(absl::UnavailableError("this node is shutting down"));
  absl::StatusOr<SignalPoll> poll = SignalPoll::Decode(body);
  if (!poll.ok()) return reply(std::move(poll).status());
  const Id id{from, poll->subscription};
  auto at = subscriptions_.find(id);
  if (poll->ends) {
    if (at != subscriptions_.end()) Remove(at);
    return reply(SignalAnswer().Encode());
  }
  if (at == subscriptions_.end()) {
    if (subscriptions_.size() >= kSubscriptionsMax)
      return reply(absl::ResourceExhaustedError("too many subscriptions"));
    at = subscriptions_.emplace(id, Subscription{.scope = poll->scope}).first;
    by_scope_.emplace(poll->scope, id);
    if (poll->scope.prefix) ++prefixes_[poll->scope.key.size()];
    watched_.Add(poll->scope.bucket);
    BeginSession(at->second);
    SweepLater();
  }
  Subscription& subscription = at->second;
  subscription.polled_at = env_.clock.Now();
  if (poll->session != subscription.last.session || poll->sequence != subscription.last.sequence) {
    return reply(subscription.last.Encode());
  }
  for (const std::string& key : std::exchange(subscription.last.keys, {})) {
    subscription.bytes -= BytesOfSignal(key);
    bytes_ -= BytesOfSignal(key);
  }
  // An earlier long poll may still be waiting here, if the network has duplicated the request. That poll gets an answer
  // without keys.
  if (subscription.held) subscription.held(subscription.last.Encode());
  subscription.held = std::move(reply);
  if (!subscription.changed.empty()) Answer(subscription);
}

void SignalService::Remove(Subscriptions::iterator at) {
  HENGE_CHECK(at != subscriptions_.end());
  Subscription& subscription = at->second;
  if (subscription.held) subscription.held(absl::UnavailableError("the subscription has ended"));
  const WatchScope& scope = subscription.scope;
  by_scope_.erase({scope, at->first});
  if (scope.prefix && --prefixes_[scope.key.size()] == 0) prefixes_.erase(scope.key.size());
  watched_.Remove(scope.bucket);
  bytes_ -= subscription.bytes;
  subscriptions_.erase(at);
}

void SignalService::BeginSession(Subscription& subscription) {
  subscription.last = {.session = env_.random.Next64() | 1};
  subscription.changed.clear();
  bytes_ -= std::exchange(subscription.bytes, 0);
}

void SignalService::OnChanged(const std::vector<RecordKey>& keys) {
  std::set<Id> signalled;
  for (const RecordKey& key : keys) {
    if (!key.key.empty()) Signal({key.bucket, /*prefix=*/false, key.key}, key.key, &signalled);
    for (auto at = prefixes_.begin(); at != prefixes_.end() && at->first <= key.key.size(); ++at) {
      const std::string prefix = key.key.substr(0, at->first);
      Signal({key.bucket, /*prefix=*/true, prefix}, key.key, &signalled);
      if (LooksTagged(prefix)) Signal({key.bucket, /*prefix=*/true, InAnyTablet(prefix)}, key.key, &signalled);
    }
  }
  for (const Id& id : signalled) Answer(subscriptions_.at(id));
}

void SignalService::Signal(const WatchScope& scope, const std::string& key, std::set<Id>* signalled) {
  for (auto at = by_scope_.lower_bound({scope, Id()}); at != by_scope_.end() && at->first == scope; ++at) {
    Subscription& subscription = subscriptions_.at(at->second);
    signalled->insert(at->second);
    if (key.empty() || subscription.bytes >= kSubscriptionBytesMax || bytes_ >= kBytesMax) {
      BeginSession(subscription);
    } else if (subscription.changed.insert(key).second) {
      subscription.bytes += BytesOfSignal(key);
      bytes_ += BytesOfSignal(key);
    }
  }
}

void SignalService::Answer(Subscription& subscription) {
  if (!subscription.held) return;
  if (!subscription.changed.empty()) ++subscription.last.sequence;
  subscription.last.keys.assign(subscription.changed.begin(), subscription.changed.end());
  subscription.changed.clear();
  std::exchange(subscription.held, nullptr)(subscription.last.Encode());
}

// The timer may capture `this`: its closure is dropped with the loop, which ends before this object is destroyed.
void SignalService::SweepLater() {
  if (subscriptions_.empty() || std::exchange(sweeps_, true)) return;
  env_.executor.RunAt(env_.clock.Now() + kSignalSweepInterval, [this] {
    sweeps_ = false;
    const MonotonicTime now = env_.clock.Now();
    for (auto at = subscriptions_.begin(); at != subscriptions_.end();) {
      const auto one = at++;
      const Duration age = now - one->second.polled_at;
      if (age >= kPollHold - kSignalSweepInterval) Answer(one->second);
      if (age >= kSubscriptionLife) Remove(one);
    }
    SweepLater();
  });
}

void SignalService::Stop() {
  stopped_ = true;
  while (!subscriptions_.empty()) Remove(subscriptions_.begin());
}

}  // namespace henge
