// A LinkPort holds a node's links to other sites: the server for incoming calls and the client for outgoing ones
// (docs/guide/security.md).
//
// The process's startup code owns it and calls its methods on one thread. It must outlive the node that uses links(),
// and be stopped before that node's loops are destroyed.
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
  std::map<std::string, std::string> dial = {};  // Addresses, by site name, that override those of the site map.
  size_t bytes_max = 0;  // The memory limit for incoming calls. See the constructor of LinkServer.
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
  // Starts serving the connections of `port`. See LinkServer::Start().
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
