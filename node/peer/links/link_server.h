// Implements henge.v1.Link. It accepts calls from other sites, and passes their decompressed bytes and the caller's
// name to a handler. An invalid message closes its connection, without affecting other connections.
//
// The LinkPort owns it. Start() and Stop() run on the thread of the LinkPort's owner, and the handler on the
// LinkThread.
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

// The maximum number of concurrent calls on one connection. Further calls wait at the caller.
inline constexpr int kLinkStreamsMax = 1024;

// Serves one call, as Node::ServeLink() does. Any thread may run `reply` while the LinkPort lives, even after Stop().
using LinkHandler =
    std::function<void(std::optional<std::string> caller, std::string request, SiteLinks::Callback reply)>;

class LinkServer {
 public:
  // `bytes_max` bounds gRPC's buffers and, separately, the decompressed bytes of the calls being served. The other
  // arguments must outlive this object.
  LinkServer(size_t bytes_max, const LinkSecurity& security, LinkThread& thread, const Clock& clock);
  ~LinkServer();
  LinkServer(const LinkServer&) = delete;
  LinkServer& operator=(const LinkServer&) = delete;

  // Starts serving the connections of `port`, which must outlive Stop(). May be called only once.
  absl::Status Start(Listener& port, LinkHandler handler);
  // Ends all connections, without waiting for replies. A second call does nothing.
  void Stop();

 private:
  class Service;
  class Answer;
  class Call;
  class Port;

  // These two methods run on gRPC's threads.
  grpc::Status CheckCaller(const grpc::CallbackServerContext& context) const;
  grpc::ServerUnaryReactor* Take(grpc::CallbackServerContext* context, const v1::LinkMessage& request,
                                 v1::LinkMessage* reply);
  // These two methods run on the LinkThread.
  void Serve(const std::shared_ptr<Answer>& answer, std::optional<std::string> caller, v1::LinkMessage request);
  void CloseConnectionFrom(const std::string& remote);

  const size_t bytes_max_;
  const LinkSecurity& security_;
  LinkThread& thread_;
  const Clock& clock_;
  LinkHandler handler_;
  std::atomic<size_t> served_bytes_ = 0;

  std::mutex mutex_;
  // The addresses of the latest connection on each file descriptor. Protected by mutex_.
  std::map<int, TcpEnds> connections_;

  Listener* port_ = nullptr;
  const std::unique_ptr<Service> service_;
  std::unique_ptr<grpc::Server> server_;
};

}  // namespace henge
