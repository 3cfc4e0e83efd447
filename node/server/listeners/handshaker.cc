#include "node/server/listeners/handshaker.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <memory>
#include <system_error>
#include <utility>

#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "node/server/listeners/connection_limits.h"

namespace henge {
namespace {

constexpr size_t kHandshakeReadBytes = size_t{16} << 10;
// After a TLS alert, the socket stays open this long. Closing it with unread input would reset the connection, and the
// other side might lose the alert.
constexpr Duration kAlertLingerTime = std::chrono::seconds(1);

absl::Status StatusOfSocketCall(int error) {
  if (error == EAGAIN || error == EINTR) return absl::OkStatus();
  return absl::UnavailableError(std::generic_category().message(error));
}

// One connection that is being opened. Its timer owns it, so it is destroyed with the loop at the latest.
class Handshake final : public SocketWatcher, public std::enable_shared_from_this<Handshake> {
 public:
  Handshake(LoopExecutor& loop, const Clock& clock, OpenSocket socket, Handshaker::Greeting greeting,
            Handshaker::Done done)
      : loop_(loop), clock_(clock), open_(std::move(socket)), greeting_(std::move(greeting)), done_(std::move(done)) {
    watch_.emplace(loop.poller(), open_.socket.get(), *this);
  }

  void Begin(Duration timeout) {
    EndAfter(timeout);
    OnReady(0, 0);
  }

  void OnReady(uint64_t /*tag*/, uint32_t /*events*/) override {
    const std::shared_ptr<Handshake> keep = shared_from_this();
    const absl::Status status = Step();
    if (absl::IsUnauthenticated(status)) return Refuse(status);
    if (!status.ok()) return End(status);
    if (IsOpen()) return End(absl::OkStatus());
    if (!watch_->Want(EPOLLIN | (unsent_.empty() ? 0U : EPOLLOUT))) End(StatusOfSocketCall(errno));
  }

 private:
  bool IsSecured() const { return !open_.tls.has_value() || open_.tls->established(); }
  bool IsOpen() const {
    return !refused_ && IsSecured() && unsent_.empty() && open_.received.size() >= greeting_.bytes_wanted;
  }

  absl::Status Step() {
    std::array<char, kHandshakeReadBytes> buffer;
    const ssize_t got = recv(open_.socket.get(), buffer.data(), buffer.size(), 0);
    if (got == 0) return absl::UnavailableError("the other side has closed the connection");
    if (got < 0) HENGE_RETURN_IF_ERROR(StatusOfSocketCall(errno));
    if (refused_) return absl::OkStatus();
    HENGE_RETURN_IF_ERROR(Take({buffer.data(), got > 0 ? static_cast<size_t>(got) : 0}));
    return Write();
  }

  absl::Status Take(std::string_view bytes) {
    if (!open_.tls.has_value()) {
      open_.received += bytes;
      unsent_ += std::exchange(greeting_.to_send, {});
      return absl::OkStatus();
    }
    absl::Status status = open_.tls->Receive(bytes, &open_.received);
    // A client may send its requests and close right behind the handshake. That close is no error here, because the
    // socket's next owner sees it again after reading the requests.
    if (absl::IsCancelled(status) && IsSecured()) status = absl::OkStatus();
    if (status.ok() && IsSecured()) status = open_.tls->Send(std::exchange(greeting_.to_send, {}));
    unsent_ += open_.tls->TakeOutput();
    return status;
  }

  absl::Status Write() {
    if (unsent_.empty()) return absl::OkStatus();
    const ssize_t sent = send(open_.socket.get(), unsent_.data(), unsent_.size(), MSG_NOSIGNAL);
    if (sent < 0) return StatusOfSocketCall(errno);
    unsent_.erase(0, static_cast<size_t>(sent));
    return absl::OkStatus();
  }

  void Refuse(const absl::Status& why) {
    refused_ = true;
    std::exchange(done_, nullptr)(why);
    if (!Write().ok() || !watch_->Want(EPOLLIN)) return End(why);
    unsent_.clear();
    shutdown(open_.socket.get(), SHUT_WR);
    EndAfter(kAlertLingerTime);
  }

  void EndAfter(Duration time) {
    if (timer_.has_value()) loop_.Cancel(*timer_);
    timer_ = loop_.RunAt(clock_.Now() + time, [self = shared_from_this()] {
      self->End(absl::DeadlineExceededError("the other side has not opened the connection in time"));
    });
  }

  void End(const absl::Status& status) {
    HENGE_CHECK(timer_.has_value());
    watch_.reset();
    loop_.Cancel(*timer_);
    if (refused_) return;
    if (!status.ok()) return done_(status);
    done_(std::move(open_));
  }

  LoopExecutor& loop_;
  const Clock& clock_;
  OpenSocket open_;
  std::optional<SocketWatch> watch_;
  Handshaker::Greeting greeting_;
  Handshaker::Done done_;
  std::string unsent_;
  std::optional<TimerId> timer_;
  bool refused_ = false;  // True once TLS has failed. done_ has then run, and the socket only lingers.
};

}  // namespace

void ConfigureConnection(int socket) {
  const int on = 1;
  setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  const int timeout_ms = kUnansweredMaxMs;
  setsockopt(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof(timeout_ms));
}

Handshaker::Handshaker(const Clock& clock) : clock_(clock), loop_(clock, {.name = "henge-handshake"}) { loop_.Start(); }

void Handshaker::Open(OpenSocket socket, Greeting greeting, Duration timeout, Done done) {
  loop_.Post([this, socket = std::move(socket), greeting = std::move(greeting), timeout,
              done = std::move(done)]() mutable {
    std::make_shared<Handshake>(loop_, clock_, std::move(socket), std::move(greeting), std::move(done))->Begin(timeout);
  });
}

void Handshaker::Stop() {
  loop_.Stop();
  loop_.Join();
}

}  // namespace henge
