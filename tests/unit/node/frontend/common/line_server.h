// A front end without gRPC, for tests. A request is a line: "AUTH token", "GET key" or "PUT key value". So is its
// reply.
//
// The listener's thread accepts. All else happens in Turn(), on the test's thread.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "node/frontend/common/open_sessions.h"
#include "node/frontend/common/pipeline.h"
#include "node/server/listeners/port_protocol.h"
#include "platform/tls/tls_server.h"

namespace henge::frontend_test {

class LineServer {
 public:
  // `tls` is null for a port without encryption.
  LineServer(Node& node, const TlsServer* tls);
  ~LineServer();

  // For the Listener, which must end before this object.
  std::unique_ptr<PortProtocol> Protocol();
  // Reads, hands over and writes what it can without a wait.
  void Turn();
  void Close() { sessions_.Close(); }

 private:
  class Connection;
  class Port;

  Node& node_;
  const TlsServer* const tls_;
  UnreadReplies unread_{size_t{64} << 20};
  OpenSessions<Pipeline> sessions_;
  std::vector<std::unique_ptr<Connection>> connections_;
  std::mutex mutex_;
  std::vector<FileDescriptor> accepted_;  // protected by mutex_
};

}  // namespace henge::frontend_test
