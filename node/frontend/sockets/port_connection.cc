#include "node/frontend/sockets/port_connection.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "platform/net/tcp_connections.h"

namespace henge {
namespace {

// A connection reports its memory use to the node's limits in multiples of this size. That makes updates rare, which
// matters because all threads contend for the limits' counters.
constexpr size_t kHeldBytesGrain = 4096;
// A buffer above this size is freed as soon as it is empty.
constexpr size_t kKeptBufferBytes = size_t{16} << 10;
constexpr size_t kUnsentPieceBytes = size_t{64} << 10;
// The most input that a connection reads after a stall before it runs any command, to find out whether the client has
// closed. It exceeds the usual socket buffers of client and server together.
constexpr size_t kReadAheadBytesMax = size_t{12} << 20;
constexpr Duration kPortLingerTime = std::chrono::seconds(1);
constexpr int kKeepAliveIdleS = 60;
constexpr int kKeepAliveIntervalS = 10;

ConnectionFacts FactsOfSocket(uint64_t id, int socket, MonotonicTime now, size_t listener) {
  const std::optional<TcpEnds> ends = EndsOf(socket);
  return {id, socket, ends ? TextOfEnd(ends->remote) : "", ends ? TextOfEnd(ends->local) : "", now, listener};
}

// Replaces the TCP user timeout that the socket has from the listener with keepalives. That timeout would disconnect a
// client that stops reading for a few seconds while its receive window is full. The protocol has no server pings, so
// TCP must still detect dead clients.
void UseKeepAlive(int socket) {
  const auto set = [socket](int level, int name, int value) { setsockopt(socket, level, name, &value, sizeof(value)); };
  set(IPPROTO_TCP, TCP_USER_TIMEOUT, 0);
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, kKeepAliveIdleS);
  set(IPPROTO_TCP, TCP_KEEPINTVL, kKeepAliveIntervalS);
}

UnreadReplies::Call::EndFn Evicting(SessionHost& host, uint64_t id) {
  return [&host, id](const absl::Status&) { host.Evict(id); };
}

void ReportHeld(UnreadReplies::Call& held, size_t bytes) {
  bytes -= bytes % kHeldBytesGrain;
  if (bytes == held.bytes()) return;
  held.Hold(bytes);
  held.KeepBound();
}

}  // namespace

PortConnection::PortConnection(SocketPort& port, SessionHost& host, size_t thread, uint64_t id, size_t listener,
                               OpenSocket socket)
    : port_(port),
      figures_(port.metrics(thread)),
      socket_(std::move(socket.socket)),
      tls_(std::move(socket.tls)),
      session_(port.open(thread, host, FactsOfSocket(id, socket_.get(), port.clock.Now(), listener))),
      replies_held_(port.unread, Evicting(host, id)),
      input_held_(port.input, Evicting(host, id)) {
  UseKeepAlive(socket_.get());
  if (!tls_.has_value()) return;
  session_->ShowCertificate(tls_->ClientName(), tls_->ClientChain());
  figures_.received += socket.received.size();
  session_->Receive(socket.received);
  Decrypt({});  // The client's TLS close alert may have arrived with its handshake.
}

bool PortConnection::wants_input() const {
  if (is_over() || (input_over_ && !lingers_until_.has_value())) return false;
  if (held_.reads_ahead() && session_->unparsed_bytes() < kReadAheadBytesMax) return true;
  // The input of a client in a blocking command is read without limit. Its close can be seen only after everything that
  // it sent before has been read.
  return session_->phase() != PortSession::Phase::kOpen || session_->blocked() ||
         session_->unparsed_bytes() <= std::max(kPortBacklogBytes, unsent_bytes_);
}

size_t PortConnection::OutputCapacity() const {
  const size_t allowed = std::max(kPortBacklogBytes, session_->unparsed_bytes());
  return std::min(allowed - std::min(allowed, unsent_bytes_), kPortBacklogBytes);
}

bool PortConnection::Read(std::span<char> buffer) {
  const ssize_t got = recv(socket_.get(), buffer.data(), buffer.size(), 0);
  if (got <= 0) {
    if (got == 0) input_over_ = true;
    if (got < 0) receipts_.NoteError(errno);
    if (got == 0 ? lingers_until_.has_value() : errno != EAGAIN && errno != EINTR) session_->Abort();
    return false;
  }
  const std::string_view bytes(buffer.data(), static_cast<size_t>(got));
  figures_.received += bytes.size();
  if (session_->phase() != PortSession::Phase::kOpen) return false;
  tls_.has_value() ? Decrypt(bytes) : session_->Receive(bytes);
  return bytes.size() == buffer.size();
}

void PortConnection::Decrypt(std::string_view bytes) {
  std::string plain;
  const absl::Status status = tls_->Receive(bytes, &plain);
  if (absl::IsCancelled(status)) {
    input_over_ = true;
  } else if (!status.ok()) {
    ++figures_.broken;
    return session_->End();
  }
  session_->Receive(plain);
}

bool PortConnection::Advance() {
  using Work = HeldInput::Work;
  awaits_client_ = false;
  if (session_->waiting() || session_->phase() != PortSession::Phase::kOpen) return session_->Advance(OutputCapacity());
  held_.BeginTurn(port_.clock.Now(), session_->held_bytes());
  const HeldInput::Verdict verdict = held_.Judge(unsent_bytes_ > 0 || !session_->output().empty());
  if (verdict != HeldInput::Verdict::kRun && session_->held_bytes() > 0) {
    awaits_client_ = verdict == HeldInput::Verdict::kWait;
    if (!awaits_client_) session_->End();
    return false;
  }
  const bool more = session_->Advance(OutputCapacity());
  Work work = Work::kGoesOn;
  if (!more && !session_->waiting()) work = session_->held_bytes() > 0 ? Work::kPartOfCommand : Work::kNone;
  // EndTurn() forgets that the input was delayed, so it is called only if the commands were allowed to run. A client
  // that has left may have more delayed commands in the socket.
  if (verdict == HeldInput::Verdict::kRun) held_.EndTurn(work);
  return more;
}

bool PortConnection::Turn() {
  if (is_over() || lingers_until_.has_value()) return false;
  if (std::shared_ptr<ClientWait> delivery = session_->TakeDelivery(); delivery != nullptr) {
    Write();
    receipts_.Expect(std::move(delivery), unsent_bytes_);
  }
  const bool more = Advance();
  if (is_over()) return false;
  if (input_over_ || session_->phase() != PortSession::Phase::kOpen) session_->StopWait(ClientWait::Reason::kGone);
  Write();
  KeepBounds();
  const bool answered_all =
      session_->phase() == PortSession::Phase::kEnding || (input_over_ && !more && !awaits_client_);
  if (answered_all && !session_->waiting() && unsent_.empty() && !is_over()) Close();
  return more && OutputCapacity() > 0;
}

void PortConnection::Write() {
  while (!unsent_.empty() && !blocked_) {
    const size_t sent = SendSome(std::string_view(unsent_.front()).substr(sent_of_first_));
    unsent_bytes_ -= sent;
    sent_of_first_ += sent;
    if (sent_of_first_ < unsent_.front().size()) break;
    unsent_.pop_front();
    sent_of_first_ = 0;
  }
  std::string& output = session_->output();
  if (!tls_.has_value()) {
    Send(output);
  } else {
    // The output is encrypted in pieces, because OpenSSL never shrinks its buffer.
    size_t at = 0;
    do {
      const std::string_view piece = std::string_view(output).substr(at, kKeptBufferBytes);
      if (!piece.empty() && !tls_->Send(piece).ok()) return session_->Abort();
      Send(tls_->TakeOutput());
      at += piece.size();
    } while (at < output.size());
  }
  output.clear();
  if (output.capacity() > kKeptBufferBytes) output.shrink_to_fit();
}

void PortConnection::Send(std::string_view bytes) {
  if (!bytes.empty() && unsent_.empty()) bytes.remove_prefix(SendSome(bytes));
  unsent_bytes_ += bytes.size();
  while (!bytes.empty()) {
    if (unsent_.empty() || unsent_.back().size() == kUnsentPieceBytes) unsent_.emplace_back();
    const std::string_view piece = bytes.substr(0, kUnsentPieceBytes - unsent_.back().size());
    unsent_.back().append(piece);
    bytes.remove_prefix(piece.size());
  }
}

size_t PortConnection::SendSome(std::string_view bytes) {
  const ssize_t result = send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
  if (result < 0) receipts_.NoteError(errno);
  if (result < 0 && errno != EAGAIN && errno != EINTR) session_->Abort();
  const auto sent = static_cast<size_t>(std::max<ssize_t>(result, 0));
  figures_.sent += sent;
  receipts_.NoteSent(sent);
  blocked_ = sent < bytes.size();
  return sent;
}

void PortConnection::KeepBounds() {
  if ((session_->is_stranger() && unsent_bytes_ >= kPortBacklogBytes) || unsent_bytes_ > session_->unsent_bytes_max()) {
    return session_->Evict();
  }
  session_->ShrinkInput(kKeptBufferBytes);
  const bool spared = session_->is_spared();
  replies_held_.Spare(spared);
  input_held_.Spare(spared);
  ReportHeld(replies_held_, unsent_bytes_);
  ReportHeld(input_held_, session_->held_bytes());
}

// Closes gracefully. Closing a socket with unread input resets the connection, and the client may lose its last
// replies.
void PortConnection::Close() {
  receipts_.DropAcknowledged();
  // The client has closed its side while replies with popped elements are unacknowledged. Wait for a TCP
  // acknowledgement or reset, which tells whether the elements must be put back.
  if (!receipts_.empty() && HasHungUp(socket_.get())) {
    if (!awaits_receipts_until_.has_value()) awaits_receipts_until_ = port_.clock.Now() + kPortLingerTime;
    if (port_.clock.Now() < *awaits_receipts_until_) return;
  }
  if (tls_.has_value()) {
    tls_->Close();
    SendSome(tls_->TakeOutput());
    blocked_ = false;
  }
  char byte = 0;
  if (input_over_ && recv(socket_.get(), &byte, 1, MSG_PEEK) <= 0) return session_->Abort();
  if (is_over()) return;
  session_->End();
  shutdown(socket_.get(), SHUT_WR);
  lingers_until_ = port_.clock.Now() + kPortLingerTime;
}

void PortConnection::Sweep(MonotonicTime now) {
  const Duration age = now - session_->facts().opened_at;
  if ((session_->owes_token() && age > kStrangerTimeMax) || now > lingers_until_.value_or(now)) session_->Abort();
  receipts_.DropAcknowledged();
  if (awaits_receipts_until_.has_value() && !lingers_until_.has_value() && !is_over()) Close();
  session_->ShrinkInput(0);
  session_->Sweep();
  session_->output().shrink_to_fit();
}

}  // namespace henge
