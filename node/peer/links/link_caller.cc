#include "node/peer/links/link_caller.h"

#include <algorithm>
#include <chrono>

namespace henge {
namespace {

// A route is dropped after this long without a call, because its site may be gone or have a new address.
constexpr Duration kUnusedRouteTime = std::chrono::minutes(1);

absl::Status LinksHaveStopped() {
  return absl::UnavailableError("this node is shutting down, and calls no other site");
}

}  // namespace

void LinkCaller::Call(const LinkTarget& to, std::string request, MonotonicTime deadline, Executor& loop,
                      Callback done) {
  Callback post = [&loop, done = std::move(done)](absl::StatusOr<std::string> reply) mutable {
    loop.Post([done = std::move(done), reply = std::move(reply)]() mutable { done(std::move(reply)); });
  };
  // The call is posted under the lock, so that it can't reach the thread after the closure that Stop() posts.
  std::unique_lock lock(mutex_);
  if (stopped_) {
    lock.unlock();
    return post(LinksHaveStopped());
  }
  thread_.Post([this, to, request = std::move(request), deadline, post = std::move(post)]() mutable {
    RouteTo(to).Call(std::move(request), deadline, std::move(post));
  });
}

LinkRoute& LinkCaller::RouteTo(const LinkTarget& to) {
  const auto instead = dial_.find(to.site);
  const std::pair key(to.site, instead == dial_.end() ? to.address : instead->second);
  std::erase_if(routes_, [since = thread_.Now() - kUnusedRouteTime](const auto& one) {
    return one.second.idle() && one.second.used_at() < since;
  });
  if (const auto known = routes_.find(key); known != routes_.end()) return known->second;
  return routes_.try_emplace(key, LinkTarget{key.first, key.second}, security_, thread_, [this] { EndIfStopped(); })
      .first->second;
}

void LinkCaller::Stop() {
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(stopped_, true)) return;
  }
  std::promise<void> ended;
  const std::future<void> wait = ended.get_future();
  thread_.Post([this, ended = std::move(ended)]() mutable {
    for (auto& [key, route] : routes_) route.Close(LinksHaveStopped());
    ended_ = std::move(ended);
    EndIfStopped();
  });
  wait.wait();
}

void LinkCaller::EndIfStopped() {
  if (!ended_.has_value() || !std::ranges::all_of(routes_, [](const auto& one) { return one.second.idle(); })) return;
  // The routes are destroyed in a later closure, because one of them may be calling this function.
  thread_.Post([this, ended = *std::exchange(ended_, std::nullopt)]() mutable {
    routes_.clear();
    ended.set_value();
  });
}

}  // namespace henge
