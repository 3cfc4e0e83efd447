// A PortConnection is one client socket of the Redis or Memcached port. It handles TLS, buffers, their limits and
// closing.
//
// Many clients write a whole pipeline before they read. A connection that stopped reading because of unsent replies
// would deadlock with them. Instead, the smaller of its two backlogs, commands and replies, may always grow. The node's
// memory limits disconnect a client that never reads.
//
// A PortWorker owns it, and it runs on that worker's loop.
#pragma once

#include <chrono>
#include <cstddef>
#include <list>
#include <optional>
#include <span>
#include <string>

#include "node/frontend/sockets/held_input.h"
#include "node/frontend/sockets/port_session.h"
#include "node/frontend/sockets/reply_receipts.h"
#include "platform/os/file_descriptor.h"

namespace henge {

// The backlog of unparsed commands and the backlog of unsent replies may each grow to this size, whatever the size of
// the other. Before authentication it is a hard limit.
inline constexpr size_t kPortBacklogBytes = size_t{128} << 10;
// The time that a new connection has to authenticate. It is long because a person may be typing.
inline constexpr Duration kStrangerTimeMax = std::chrono::seconds(60);

class PortConnection {
 public:
  // `socket` must have completed its TLS handshake, if the port uses TLS.
  PortConnection(SocketPort& port, SessionHost& host, size_t thread, uint64_t id, size_t listener, OpenSocket socket);

  PortSession& session() { return *session_; }
  int descriptor() const { return socket_.get(); }

  // Reads once, using `buffer` as scratch space. Returns true if the socket may have more input.
  bool Read(std::span<char> buffer);
  void NoteWritable() { blocked_ = false; }
  HeldInput& held_input() { return held_; }
  // Returns true if the connection needs another turn soon, to check whether its client is still there.
  bool awaits_client() const { return awaits_client_; }
  // Runs commands and sends replies. Returns true if the connection needs another turn even without a socket event.
  bool Turn();
  // Enforces timeouts and frees spare memory. The worker calls it about once a second.
  void Sweep(MonotonicTime now);
  // Stops reading. The connection answers the commands that it has read, and then closes.
  void Finish() { input_over_ = true; }

  bool wants_input() const;
  bool is_blocked() const { return blocked_; }
  bool is_over() const { return session_->phase() == PortSession::Phase::kAborted; }

 private:
  void Decrypt(std::string_view bytes);
  size_t OutputCapacity() const;
  // Calls PortSession::Advance(), unless the commands were delayed and their client may have left.
  bool Advance();
  void Write();
  // Writes to the socket, and queues the bytes that the kernel does not accept.
  void Send(std::string_view bytes);
  size_t SendSome(std::string_view bytes);
  void KeepBounds();
  void Close();

  SocketPort& port_;
  const SocketMetrics figures_;
  const FileDescriptor socket_;
  ReplyReceipts receipts_{socket_.get()};
  std::optional<TlsSession> tls_;
  const std::unique_ptr<PortSession> session_;
  HeldInput held_{socket_.get(), *session_->client(), receipts_};
  bool awaits_client_ = false;
  std::list<std::string> unsent_;
  size_t sent_of_first_ = 0;
  size_t unsent_bytes_ = 0;
  bool blocked_ = false;  // True while the socket's send buffer is full.
  bool input_over_ = false;
  std::optional<MonotonicTime> lingers_until_;
  std::optional<MonotonicTime> awaits_receipts_until_;
  UnreadReplies::Call replies_held_;
  UnreadReplies::Call input_held_;
};

}  // namespace henge
