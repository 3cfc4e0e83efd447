// Keeps the commands of a connection from beginning if they were held up, and their client has left meanwhile (T51).
// They may have lain in the socket while the process stood still, or behind a slow request.
//
// Owned by a PortConnection; only on its loop. A connection that is served promptly costs no system call here.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/time.h"
#include "core/runtime/client_presence.h"
#include "node/frontend/sockets/reply_receipts.h"

namespace henge {

// For a connection whose loop has not seen its client's end yet. A fresh half-close is left to that loop. Any thread.
bool HasClosedForGood(int socket);

class HeldInput {
 public:
  // All outlive it.
  HeldInput(int socket, ClientPresence& client, const ReplyReceipts& receipts)
      : socket_(socket), client_(client), receipts_(receipts) {}

  // Before each read. `stalled_for`: how long the loop is known to have stood still.
  void NoteReadable(MonotonicTime now, Duration stalled_for);
  // The client has closed its side. Before the bytes are read that came with that.
  void NoteHangUp(MonotonicTime now);
  // The end of a client may lie behind more input than the socket holds. After a stall that is read first.
  bool reads_ahead() const { return !has_hung_up_ && turn_at_ < reads_ahead_until_; }
  bool has_hung_up() const { return has_hung_up_; }

  // A turn in which the session may begin commands has begun; and how it has ended.
  void BeginTurn(MonotonicTime now, size_t input_bytes);
  enum class Work : uint8_t { kNone, kPartOfCommand, kGoesOn };
  void EndTurn(Work work);

  enum class Verdict : uint8_t {
    kRun,
    kDrop,
    kWait,  // it reads ahead; or a reply is on its way, which the client's system takes only if the client still reads
  };
  // `has_output`: replies are yet to be sent.
  Verdict Judge(bool has_output);

 private:
  void NoteHeld(Duration time);

  const int socket_;
  ClientPresence& client_;
  const ReplyReceipts& receipts_;
  std::optional<MonotonicTime> active_at_;  // its last read, or the end of its last work
  MonotonicTime turn_at_;
  bool has_work_ = false;  // since `turn_at_`
  bool has_hung_up_ = false;
  Duration held_for_{0};
  bool was_stalled_ = false;  // that time has passed in the socket, and not in work for this client
  MonotonicTime reads_ahead_until_ = MonotonicTime::min();
  uint64_t sent_before_ = 0;  // the bytes of replies up to the end of that time
};

}  // namespace henge
