// SocketCallers serves the sockets on which the shards of other members call this node. They share the peer port with
// gRPC.
//
// The socket of the caller's shard N goes to loop N, modulo this node's shard count. Between nodes with equal counts, a
// call is therefore read, served and answered on one thread.
//
// Thread-safe. The process's startup code owns it, and destroys it after the loops and the Handshaker have stopped.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <memory>
#include <mutex>
#include <set>

#include "core/runtime/clock.h"
#include "node/peer/peer_server.h"
#include "node/server/listeners/handshaker.h"
#include "node/server/listeners/port_protocol.h"
#include "node/server/listeners/unread_replies.h"

namespace henge {

class SocketCallers {
 public:
  struct Options {
    const TlsServer* tls = nullptr;  // null: no encryption
    size_t input_bytes_max = 0;      // Bounds the bytes of incomplete frames on all sockets together.
  };

  SocketCallers(Options options, PeerServer& server, SocketThreads threads, const Clock& clock);

  // Returns the protocol of the peer port. Connections that don't speak the socket protocol are passed to `other`.
  std::unique_ptr<PortProtocol> MakePort(std::unique_ptr<PortProtocol> other);

  // Closes all sockets, after a short wait for queued answers to be sent. The loops must still run. Idempotent.
  void Close();

 private:
  class Port;
  class Stream;

  // Greet() and HandOver() run on the Handshaker's loop.
  void Greet(FileDescriptor socket);
  void HandOver(OpenSocket socket);
  // Adopt() and Forget() run on the loop of the shard that owns the socket (`home`).
  void Adopt(int home, PeerCaller caller, OpenSocket socket);
  void Forget(const std::shared_ptr<Stream>& stream);

  const Options options_;
  PeerServer& server_;
  const SocketThreads threads_;
  const Clock& clock_;
  // Enforces input_bytes_max. It first closes the socket that has held the most input for the longest time.
  UnreadReplies input_;

  std::mutex mutex_;
  std::condition_variable all_closed_;
  // Protected by mutex_:
  std::set<std::shared_ptr<Stream>> streams_;
  bool closed_ = false;
};

}  // namespace henge
