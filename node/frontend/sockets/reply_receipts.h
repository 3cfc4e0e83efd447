// ReplyReceipts tracks replies that carry popped elements until the client's TCP has acknowledged them. If such a reply
// certainly was not read, its elements are given back (docs/internals/design/0071-blocking-commands.md).
//
// A PortConnection owns it, on its loop, and the socket outlives it. Its memory is bounded: apart from one, each
// tracked reply is still in the buffers of the connection or of its socket.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>

#include "core/runtime/client_wait.h"

namespace henge {

// Returns true if the other side has closed or reset the connection, even if input is still unread. Any thread may call
// it.
bool HasHungUp(int socket);

class ReplyReceipts {
 public:
  explicit ReplyReceipts(int socket) : socket_(socket) {}
  ~ReplyReceipts();
  ReplyReceipts(const ReplyReceipts&) = delete;
  ReplyReceipts& operator=(const ReplyReceipts&) = delete;

  void NoteSent(size_t bytes) { sent_ += bytes; }
  uint64_t sent() const { return sent_; }
  // Returns how many of the sent bytes the client's TCP has acknowledged.
  uint64_t Acknowledged() const;
  // Records the first real error of the socket, because the kernel reports it only once.
  void NoteError(int error);
  // Tracks the reply of `wait`, which will be completely sent after `unsent_bytes` more bytes.
  void Expect(std::shared_ptr<ClientWait> wait, size_t unsent_bytes);
  void DropAcknowledged();
  bool empty() const { return open_.empty(); }

 private:
  struct Receipt {
    std::shared_ptr<ClientWait> wait;
    uint64_t end = 0;  // The offset of the reply's end in the connection's output.
  };

  // Returns the sent bytes that have left the kernel's queue `which`: SIOCOUTQ (unacknowledged) or SIOCOUTQNSD
  // (unsent).
  uint64_t SentBeyond(unsigned which) const;

  const int socket_;
  uint64_t sent_ = 0;
  int error_ = 0;
  std::list<Receipt> open_;
};

}  // namespace henge
