// Follows the replies that carry popped elements until the client's TCP has acknowledged them, and gives back those
// that surely were not read (docs/internals/design/0071-blocking-commands.md).
//
// Owned by a PortConnection, on its thread; the socket outlives it. It keeps no more replies than the connection and
// its socket have unsent, and one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>

#include "core/runtime/client_wait.h"

namespace henge {

// Whether the other side will send no more, even if some of its bytes are still unread. Any thread.
bool HasHungUp(int socket);

class ReplyReceipts {
 public:
  explicit ReplyReceipts(int socket) : socket_(socket) {}
  ~ReplyReceipts();
  ReplyReceipts(const ReplyReceipts&) = delete;
  ReplyReceipts& operator=(const ReplyReceipts&) = delete;

  void NoteSent(size_t bytes) { sent_ += bytes; }
  uint64_t sent() const { return sent_; }
  // Of those, the bytes that the client's system has taken.
  uint64_t Acknowledged() const;
  // The socket tells its error only once.
  void NoteError(int error);
  // The reply of `wait` ends after `unsent_bytes` more.
  void Expect(std::shared_ptr<ClientWait> wait, size_t unsent_bytes);
  void DropAcknowledged();
  bool empty() const { return open_.empty(); }

 private:
  struct Receipt {
    std::shared_ptr<ClientWait> wait;
    uint64_t end = 0;  // in the bytes of the connection
  };

  // The bytes that have left the socket's queue `which`.
  uint64_t SentBeyond(unsigned which) const;

  const int socket_;
  uint64_t sent_ = 0;
  int error_ = 0;
  std::list<Receipt> open_;
};

}  // namespace henge
