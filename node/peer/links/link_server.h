// henge.v1.Link: takes the calls of other sites, and passes their plain bytes on with the name of the caller.
//
// A connection that brings bytes which are no message of a link is ended. Other connections don't notice that.
//
// Owned by the LinkPort, whose owner's thread calls Start() and Stop(). The handler runs on the LinkThread.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <grpcpp/server.h>
#include <grpcpp/server_context.h>
#include <grpcpp/support/server_callback.h>

#include "node/peer/links/link_security.h"
#include "node/peer/links/link_thread.h"
#include "node/server/listeners/listener.h"
#include "platform/net/tcp_connections.h"

namespace henge {

// Calls at once on one connection; more wait in the caller.
inline constexpr int kLinkStreamsMax = 1024;

// As Node::ServeLink(). Any thread may give the reply, also after the server has stopped, while the LinkPort lives.
using LinkHandler =
    std::function<void(std::optional<std::string> caller, std::string request, SiteLinks::Callback reply)>;

class LinkServer {
 public:
  // `bytes_max` bounds gRPC's buffers, and again the plain bytes of the calls that are being served. The rest outlives
  // this object.
  LinkServer(size_t bytes_max, const LinkSecurity& security, LinkThread& thread, const Clock& clock);
  ~LinkServer();
  LinkServer(const LinkServer&) = delete;
  LinkServer& operator=(const LinkServer&) = delete;

  // Serves the connections of `port`, which outlives Stop(). Once.
  absl::Status Start(Listener& port, LinkHandler handler);
  // Ends all connections, without waiting for replies. A second call does nothing.
  void Stop();

 private:
  class Service;
  class Answer;
  class Call;
  class Port;

  // gRPC's threads:
  grpc::Status CheckCaller(const grpc::CallbackServerContext& context) const;
  grpc::ServerUnaryReactor* Take(grpc::CallbackServerContext* context, const v1::LinkMessage& request,
                                 v1::LinkMessage* reply);
  // The LinkThread:
  void Serve(const std::shared_ptr<Answer>& answer, std::optional<std::string> caller, v1::LinkMessage request);
  void Cut(const std::string& remote);

  const size_t bytes_max_;
  const LinkSecurity& security_;
  LinkThread& thread_;
  const Clock& clock_;
  LinkHandler handler_;
  std::atomic<size_t> served_bytes_ = 0;

  std::mutex mutex_;
  std::map<int, TcpEnds> connections_;  // protected by mutex_: the last one that had each descriptor

  Listener* port_ = nullptr;
  const std::unique_ptr<Service> service_;
  std::unique_ptr<grpc::Server> server_;
};

}  // namespace henge
