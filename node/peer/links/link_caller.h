// The production SiteLinks. It calls the link ports of other sites by gRPC, through one LinkRoute for each port.
//
// The LinkPort owns it. Any thread may use Call(). The loop passed to a call must outlive both that call and Stop().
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
  // `dial` maps site names to addresses, which are dialled in place of the address in a call's LinkTarget. `security`
  // and `thread` must outlive this object.
  LinkCaller(std::map<std::string, std::string> dial, const LinkSecurity& security, LinkThread& thread)
      : dial_(std::move(dial)), security_(security), thread_(thread) {}

  void Call(const LinkTarget& to, std::string request, MonotonicTime deadline, Executor& loop, Callback done) override;

  // Fails all calls, and waits until their errors are posted. Later calls fail at once. Must not run on the LinkThread.
  void Stop();

 private:
  LinkRoute& RouteTo(const LinkTarget& to);
  void EndIfStopped();

  const std::map<std::string, std::string> dial_;
  const LinkSecurity& security_;
  LinkThread& thread_;

  std::mutex mutex_;
  bool stopped_ = false;  // protected by mutex_

  // Only the LinkThread uses the members below.
  std::map<std::pair<std::string, std::string>, LinkRoute> routes_;  // keyed by site and address
  std::optional<std::promise<void>> ended_;                          // set while Stop() waits
};

}  // namespace henge
