// The sockets by which the shards of other members call this node. They share the peer port with gRPC.
//
// The socket of a caller's shard goes to the loop with the same number, modulo this node's count. So between nodes with
// equal counts, a call is read, served and answered on one thread.
//
// Thread-safe; owned by the process's set-up code. It is destroyed after the loops and the Handshaker have stopped.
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
    size_t input_bytes_max = 0;      // of the frames that have not come whole, on all sockets together
  };

  SocketCallers(Options options, PeerServer& server, SocketThreads threads, const Clock& clock);

  // The protocol of the peer port. `other` gets each connection that is no such socket.
  std::unique_ptr<PortProtocol> MakePort(std::unique_ptr<PortProtocol> other);

  // Sends the answers that wait, for a moment, and closes all sockets. While the loops run; idempotent.
  void Close();

 private:
  class Port;
  class Stream;

  // On the Handshaker's loop.
  void Greet(FileDescriptor socket);
  void HandOver(OpenSocket socket);
  // On the loop of `home`.
  void Adopt(int home, PeerCaller caller, OpenSocket socket);
  void Forget(const std::shared_ptr<Stream>& stream);

  const Options options_;
  PeerServer& server_;
  const SocketThreads threads_;
  const Clock& clock_;
  // The socket that holds the most for the longest time goes first.
  UnreadReplies input_;

  std::mutex mutex_;
  std::condition_variable all_closed_;
  // Protected by mutex_:
  std::set<std::shared_ptr<Stream>> streams_;
  bool closed_ = false;
};

}  // namespace henge
