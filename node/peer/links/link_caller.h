// The real SiteLinks: calls the link ports of other sites by gRPC, with one LinkRoute for each.
//
// Owned by the LinkPort. Call() is for any thread. The loops that it is given outlive Stop(), and each later call.
#pragma once

#include <future>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "core/runtime/site_links.h"
#include "node/peer/links/link_route.h"

namespace henge {

class LinkCaller final : public SiteLinks {
 public:
  // `dial` has addresses, by the name of a site, that count in the place of a target's. The rest outlives this object.
  LinkCaller(std::map<std::string, std::string> dial, const LinkSecurity& security, LinkThread& thread)
      : dial_(std::move(dial)), security_(security), thread_(thread) {}

  void Call(const LinkTarget& to, std::string request, MonotonicTime deadline, Executor& loop, Callback done) override;

  // Ends all calls, and waits until their errors are posted. Later calls fail at once. Not on the LinkThread.
  void Stop();

 private:
  LinkRoute& RouteTo(const LinkTarget& to);
  void EndIfStopped();

  const std::map<std::string, std::string> dial_;
  const LinkSecurity& security_;
  LinkThread& thread_;

  std::mutex mutex_;
  bool stopped_ = false;  // protected by mutex_

  // Of the LinkThread:
  std::map<std::pair<std::string, std::string>, LinkRoute> routes_;  // by site and address
  std::optional<std::promise<void>> ended_;                          // while Stop() waits
};

}  // namespace henge
