// A node's links to other sites: the port that serves their calls, and the way to call theirs (docs/guide/security.md).
//
// Owned by the process's set-up code, whose thread calls these methods. It outlives the node that uses links(), and is
// stopped before that node's loops are destroyed.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <utility>

#include "node/peer/links/link_caller.h"
#include "node/peer/links/link_server.h"

namespace henge {

struct LinkPortOptions {
  LinkSecurity security = {};
  std::map<std::string, std::string> dial = {};  // as LinkCaller takes it
  size_t bytes_max = 0;                          // as LinkServer takes it
};

class LinkPort {
 public:
  LinkPort(LinkPortOptions options, const Clock& clock)
      : security_(std::move(options.security)),
        thread_(clock),
        caller_(std::move(options.dial), security_, thread_),
        server_(options.bytes_max, security_, thread_, clock) {}
  ~LinkPort() { Stop(); }
  LinkPort(const LinkPort&) = delete;
  LinkPort& operator=(const LinkPort&) = delete;

  SiteLinks& links() { return caller_; }
  // As LinkServer::Start().
  absl::Status Serve(Listener& port, LinkHandler handler) { return server_.Start(port, std::move(handler)); }

  // Ends all calls in both directions. The handler doesn't run afterwards. A second call does nothing.
  void Stop() {
    server_.Stop();
    caller_.Stop();
    thread_.Stop();
  }

 private:
  const LinkSecurity security_;
  LinkThread thread_;
  LinkCaller caller_;
  LinkServer server_;
};

}  // namespace henge
