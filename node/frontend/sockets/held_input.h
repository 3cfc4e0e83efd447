// HeldInput prevents delayed commands from starting if their client has left meanwhile (T51). Commands are delayed in
// the socket while the process stalls, or behind a slow request.
//
// A PortConnection owns it, on its loop. It makes no system call for a connection that is served promptly.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/time.h"
#include "core/runtime/client_presence.h"
#include "node/frontend/sockets/reply_receipts.h"

namespace henge {

// Returns true if the client has closed the socket and left, even if the connection's loop hasn't noticed yet. Returns
// false after a recent half-close, because that client may still read; the loop decides that case. Any thread may call
// it.
bool HasClosedForGood(int socket);

class HeldInput {
 public:
  // The socket, `client` and `receipts` must outlive this object.
  HeldInput(int socket, ClientPresence& client, const ReplyReceipts& receipts)
      : socket_(socket), client_(client), receipts_(receipts) {}

  // Measures how long the input has waited. Call it before each read. `stalled_for` is how long the loop is known to
  // have been stalled.
  void NoteReadable(MonotonicTime now, Duration stalled_for);
  // Records that the client has closed its side. Call it before reading the bytes that arrived with the close.
  void NoteHangUp(MonotonicTime now);
  // Returns true while the connection should read all input before it runs any. After a stall, the client's close may
  // be queued behind more input than the socket holds.
  bool reads_ahead() const { return !has_hung_up_ && turn_at_ < reads_ahead_until_; }
  bool has_hung_up() const { return has_hung_up_; }

  // BeginTurn() and EndTurn() enclose each turn in which the session may start commands.
  void BeginTurn(MonotonicTime now, size_t input_bytes);
  enum class Work : uint8_t { kNone, kPartOfCommand, kGoesOn };
  void EndTurn(Work work);

  enum class Verdict : uint8_t {
    kRun,
    kDrop,
    // The commands must wait. Either the connection is still reading all pending input, or it waits to see whether the
    // client's TCP acknowledges a reply, which would show that the client still reads.
    kWait,
  };
  // Decides whether the buffered commands may start. `has_output` is true if replies are waiting to be sent.
  Verdict Judge(bool has_output);

 private:
  void NoteHeld(Duration time);

  const int socket_;
  ClientPresence& client_;
  const ReplyReceipts& receipts_;
  std::optional<MonotonicTime> active_at_;  // The time of the last read, or of the end of the last work.
  MonotonicTime turn_at_;
  bool has_work_ = false;  // True if work has been in progress since turn_at_.
  bool has_hung_up_ = false;
  Duration held_for_{0};
  bool was_stalled_ = false;  // True if the input was delayed by a stall, and not by this client's earlier commands.
  MonotonicTime reads_ahead_until_ = MonotonicTime::min();
  uint64_t sent_before_ = 0;  // The bytes of replies that had been sent when the last delay ended.
};

}  // namespace henge
