// One socket of a port: its TLS, its buffers and their bounds, and its end.
//
// Many clients write a whole pipeline before they read, so a connection that stopped reading for its unsent replies
// would hang. Instead the smaller one of its two backlogs, commands and replies, may always grow. The node's bounds end
// a client that never reads.
//
// Owned by a PortWorker; only on its loop.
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

// Either backlog may grow so far, whatever the other one is. A client that has yet to authenticate gets no more.
inline constexpr size_t kPortBacklogBytes = size_t{128} << 10;
// From the accepted connection to AUTH. A person may be typing.
inline constexpr Duration kStrangerTimeMax = std::chrono::seconds(60);

class PortConnection {
 public:
  // The TLS handshake of `socket` is over.
  PortConnection(SocketPort& port, SessionHost& host, size_t thread, uint64_t id, size_t listener, OpenSocket socket);

  PortSession& session() { return *session_; }
  int descriptor() const { return socket_.get(); }

  // Reads once, by way of `buffer`. True if the socket may have more.
  bool Read(std::span<char> buffer);
  void NoteWritable() { blocked_ = false; }
  HeldInput& held_input() { return held_; }
  // It needs another turn soon, to see whether its client still reads.
  bool awaits_client() const { return awaits_client_; }
  // Runs commands and sends replies. True if it needs another turn without an event.
  bool Turn();
  // About once a second.
  void Sweep(MonotonicTime now);
  // Answers the commands that it has read, then ends.
  void Finish() { input_over_ = true; }

  bool wants_input() const;
  bool is_blocked() const { return blocked_; }
  bool is_over() const { return session_->phase() == PortSession::Phase::kAborted; }

 private:
  void Decrypt(std::string_view bytes);
  size_t Room() const;
  // As PortSession::Advance, unless the client has left its commands behind.
  bool Advance();
  void Write();
  // Keeps what the socket does not take.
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
  bool blocked_ = false;  // the socket is full
  bool input_over_ = false;
  std::optional<MonotonicTime> lingers_until_;
  std::optional<MonotonicTime> awaits_receipts_until_;
  UnreadReplies::Call replies_held_;
  UnreadReplies::Call input_held_;
};

}  // namespace henge
