#include "node/peer/frame_socket.h"

#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/model/messages/frame_size.h"

namespace henge {
namespace {

constexpr size_t kSocketReadBytes = size_t{64} << 10;
// Limits the reads of one socket in one turn of the event loop. That is enough for a whole page of a partition that is
// being copied, but doesn't starve other sockets.
constexpr int kSocketReadsOfTurnMax = 32;
// Large frames are encrypted in chunks of this size, because OpenSSL never shrinks its buffer.
constexpr size_t kEncryptedPieceBytes = size_t{64} << 10;

absl::Status BrokenBy(int error) { return absl::UnavailableError(std::generic_category().message(error)); }

}  // namespace

FrameSocket* FrameSocket::Open(LoopExecutor& loop, const Clock& clock, OpenSocket socket, std::shared_ptr<User> user,
                               Duration keepalive_interval) {
  const auto opened =
      std::make_shared<FrameSocket>(loop, clock, std::move(socket), std::move(user), keepalive_interval);
  opened->TickLater();
  opened->UpdateWatch();
  opened->HandOverLater();
  return opened.get();
}

FrameSocket::FrameSocket(LoopExecutor& loop, const Clock& clock, OpenSocket socket, std::shared_ptr<User> user,
                         Duration keepalive_interval)
    : loop_(loop),
      clock_(clock),
      user_(std::move(user)),
      keepalive_interval_(keepalive_interval),
      open_(std::move(socket)),
      watch_(loop.poller(), open_.socket.get(), *this) {
  reader_.Append(std::exchange(open_.received, {}));
}

FrameSocket::~FrameSocket() { user_->OnClosed(why_); }

void FrameSocket::Close(const absl::Status& why) {
  if (state_ == State::kClosed) return;
  if (std::exchange(state_, State::kClosed) == State::kOpen) why_ = why;
  // The posted closure keeps this object alive until later, because a callback of its User may still be on the stack.
  loop_.Post([self = shared_from_this()] {});
  loop_.Cancel(timer_);
}

void FrameSocket::Finish(const absl::Status& why) {
  if (!is_open()) return;
  while (!large_.empty()) large_.WriteNextPiece([this](auto header, auto body) { Write(header, body); });
  Write(LastFrame(why), {});
  if (!is_open()) return;
  state_ = State::kFinishing;
  why_ = why;
  paused_ = false;
  const std::shared_ptr<FrameSocket> keep = shared_from_this();
  loop_.Cancel(timer_);
  TickLater();
  WriteUnsent();
}

void FrameSocket::Pause(bool paused) {
  if (!is_open() || std::exchange(paused_, paused) == paused) return;
  UpdateWatch();
  WritePieces();
  if (!paused) HandOverLater();
}

void FrameSocket::UpdateWatch() {
  // A paused socket must still notice that the peer has closed it. If the peer restarts, its new process is refused for
  // as long as the old one seems connected (P7).
  const uint32_t events = (paused_ ? EPOLLRDHUP : EPOLLIN) | (unsent_.empty() ? 0U : EPOLLOUT);
  if (!watch_.Want(events)) Close(BrokenBy(errno));
}

// ---- Reading ----

void FrameSocket::OnReady(uint64_t /*tag*/, uint32_t events) {
  if (state_ == State::kClosed) return;
  if ((events & EPOLLOUT) != 0) {
    WriteUnsent();
    WritePieces();
  }
  const bool has_ended = (events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0;
  if (paused_ && has_ended) Close(absl::UnavailableError("the peer has closed the connection"));
  bool readable = has_ended || (events & EPOLLIN) != 0;
  for (int reads = 0; readable && reads < kSocketReadsOfTurnMax && !paused_ && state_ != State::kClosed; ++reads) {
    readable = Read();
  }
  user_->OnProgress();
}

bool FrameSocket::Read() {
  std::array<char, kSocketReadBytes> buffer;
  const ssize_t got = recv(open_.socket.get(), buffer.data(), buffer.size(), 0);
  if (got == 0) Close(absl::UnavailableError("the peer has closed the connection"));
  if (got < 0 && errno != EAGAIN && errno != EINTR) Close(BrokenBy(errno));
  if (got <= 0 || !is_open()) return false;
  silent_intervals_ = 0;
  const std::string_view bytes(buffer.data(), static_cast<size_t>(got));
  absl::Status decrypted;
  if (open_.tls.has_value()) {
    std::string plain;
    decrypted = open_.tls->Receive(bytes, &plain);
    reader_.Append(plain);
  } else {
    reader_.Append(bytes);
  }
  HandOverFrames();
  if (!decrypted.ok()) Close(absl::UnavailableError(decrypted.message()));
  return bytes.size() == buffer.size();
}

void FrameSocket::HandOverFrames() {
  while (is_open() && !paused_) {
    const absl::StatusOr<std::optional<std::string_view>> frame = reader_.Next();
    if (absl::IsInvalidArgument(frame.status())) user_->OnBadFrame(frame.status());
    if (!frame.ok()) return Finish(frame.status());
    HandlePieceNews();
    if (!frame->has_value()) return;
    if (const absl::Status taken = user_->OnFrame(**frame); !taken.ok()) Finish(taken);
  }
}

void FrameSocket::HandlePieceNews() {
  const FrameReader::PieceNews news = reader_.TakePieceNews();
  if (news.received == 0 && !news.confirmed.has_value()) return;
  uses_pieces_ = true;
  if (const size_t bytes = large_.Hear(news, clock_.Now()); bytes > 0) Write(PieceReceipt(bytes), {});
  WritePieces();
}

void FrameSocket::HandOverLater() {
  loop_.Post([self = shared_from_this()] {
    self->HandOverFrames();
    self->user_->OnProgress();
  });
}

// ---- Writing ----

void FrameSocket::Send(std::string_view frame) {
  if (!is_open()) return;
  has_sent_ = true;
  const std::array<char, kFrameHeaderBytes> header = FrameHeader(frame.size());
  Write({header.data(), header.size()}, frame);
}

void FrameSocket::SendLarge(std::string frame) {
  if (!uses_pieces_ || !is_open()) return Send(frame);
  large_.Add(std::move(frame), clock_.Now());
  WritePieces();
}

void FrameSocket::UsePieces() {
  if (is_open() && !std::exchange(uses_pieces_, true)) Write(PieceReceipt(0), {});
}

// A paused socket doesn't read the peer's acknowledgements of pieces, so its send window would never reopen. It
// therefore ignores the window and relies on TCP's flow control.
void FrameSocket::WritePieces() {
  while (is_open() && !large_.empty() && (large_.is_window_open() || (paused_ && unsent_.empty()))) {
    large_.WriteNextPiece([this](auto header, auto body) { Write(header, body); });
  }
}

size_t FrameSocket::waiting_bytes() const {
  return unsent_.empty() ? 0 : unsent_bytes_ - (unsent_.front().size() - sent_of_first_);
}

void FrameSocket::Write(std::string_view header, std::string_view body) {
  if (!open_.tls.has_value()) return WriteRaw(header, body);
  std::string first(header);
  first += body.substr(0, kEncryptedPieceBytes);
  absl::Status status = open_.tls->Send(first);
  std::string encrypted = open_.tls->TakeOutput();
  for (size_t at = kEncryptedPieceBytes; at < body.size() && status.ok(); at += kEncryptedPieceBytes) {
    status = open_.tls->Send(body.substr(at, kEncryptedPieceBytes));
    encrypted += open_.tls->TakeOutput();
  }
  if (!status.ok()) return Close(status);
  WriteRaw({}, encrypted);
}

void FrameSocket::WriteRaw(std::string_view header, std::string_view body) {
  if (unsent_.empty()) {
    const size_t sent = WriteSome(header, body);
    body.remove_prefix(sent - std::min(sent, header.size()));
    header.remove_prefix(std::min(sent, header.size()));
  }
  const size_t size = header.size() + body.size();
  if (size == 0) return;
  if (unsent_.size() < 2 || !FitsBeside(unsent_.back().size(), size)) unsent_.emplace_back();
  unsent_.back().append(header).append(body);
  unsent_bytes_ += size;
  UpdateWatch();
}

size_t FrameSocket::WriteSome(std::string_view header, std::string_view body) {
  // sendmsg() takes pointers to non-const, but only reads.
  std::array<iovec, 2> parts = {iovec{const_cast<char*>(header.data()), header.size()},
                                iovec{const_cast<char*>(body.data()), body.size()}};
  msghdr message{};
  message.msg_iov = parts.data();
  message.msg_iovlen = parts.size();
  const ssize_t sent = sendmsg(open_.socket.get(), &message, MSG_NOSIGNAL);
  if (sent >= 0) return static_cast<size_t>(sent);
  if (errno == EAGAIN || errno == EINTR) return 0;
  // A reset connection is left for Read() to close, because the peer's last frame may still wait in the socket.
  if (errno != EPIPE && errno != ECONNRESET) Close(BrokenBy(errno));
  return header.size() + body.size();
}

void FrameSocket::WriteUnsent() {
  while (!unsent_.empty()) {
    const size_t sent = WriteSome({}, std::string_view(unsent_.front()).substr(sent_of_first_));
    unsent_bytes_ -= sent;
    sent_of_first_ += sent;
    if (sent_of_first_ < unsent_.front().size()) break;
    unsent_.pop_front();
    sent_of_first_ = 0;
  }
  if (state_ == State::kFinishing && unsent_.empty()) shutdown(open_.socket.get(), SHUT_WR);
  UpdateWatch();
}

// ---- Keepalives ----

void FrameSocket::TickLater() {
  timer_ = loop_.RunAt(clock_.Now() + keepalive_interval_, [self = shared_from_this()] { self->Tick(); });
}

void FrameSocket::Tick() {
  if (!is_open()) return Close(why_);
  TickLater();
  if (!has_sent_ && unsent_.empty()) Send({});
  has_sent_ = false;
  if (paused_ || ++silent_intervals_ <= kSilentIntervalsMax) return;
  const auto silence = std::chrono::duration_cast<std::chrono::seconds>(keepalive_interval_ * kSilentIntervalsMax);
  Close(absl::UnavailableError(absl::StrCat("the peer has sent nothing for ", silence.count(), " s")));
}

}  // namespace henge
