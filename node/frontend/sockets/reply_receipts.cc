#include "node/frontend/sockets/reply_receipts.h"

#include <linux/sockios.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <utility>

namespace henge {

bool HasHungUp(int socket) {
  pollfd polled{.fd = socket, .events = POLLRDHUP, .revents = 0};
  return poll(&polled, 1, 0) > 0;
}

ReplyReceipts::~ReplyReceipts() {
  if (open_.empty()) return;
  socklen_t size = sizeof(error_);
  if (error_ == 0) getsockopt(socket_, SOL_SOCKET, SO_ERROR, &error_, &size);
  // Find the last byte that the client may have read. Without an error that is the last byte written, because the
  // kernel keeps sending after the close. EPIPE means a reset after the client's own close, and that close acknowledged
  // all that the client had received. After any other error, the client may have read every transmitted byte,
  // acknowledged or not.
  uint64_t maybe_read = sent_;
  if (error_ != 0) maybe_read = SentBeyond(error_ == EPIPE ? SIOCOUTQ : SIOCOUTQNSD);
  for (; !open_.empty() && open_.back().end > maybe_read; open_.pop_back()) open_.back().wait->NoteReplyLost();
}

void ReplyReceipts::NoteError(int error) {
  if (error_ == 0 && error != EAGAIN && error != EINTR) error_ = error;
}

void ReplyReceipts::Expect(std::shared_ptr<ClientWait> wait, size_t unsent_bytes) {
  DropAcknowledged();
  open_.push_back({std::move(wait), sent_ + unsent_bytes});
}

uint64_t ReplyReceipts::Acknowledged() const { return SentBeyond(SIOCOUTQ); }

void ReplyReceipts::DropAcknowledged() {
  if (open_.empty()) return;
  const uint64_t acknowledged = Acknowledged();
  while (!open_.empty() && open_.front().end <= acknowledged) open_.pop_front();
}

uint64_t ReplyReceipts::SentBeyond(unsigned which) const {
  int queued = 0;
  if (ioctl(socket_, which, &queued) != 0) return sent_;
  return sent_ - std::min(sent_, static_cast<uint64_t>(queued));
}

}  // namespace henge
