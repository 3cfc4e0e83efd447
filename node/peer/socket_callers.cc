#include "node/peer/socket_callers.h"

#include <sys/socket.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <optional>
#include <utility>

#include "node/peer/frame_socket.h"
#include "node/peer/peer_session.h"
#include "node/rpc/frame_codec.h"
#include "node/server/listeners/connection_limits.h"
#include "platform/net/tcp_connections.h"

namespace henge {
namespace {

constexpr Duration kLastAnswersTime = std::chrono::seconds(1);
// A socket reports its buffered input in multiples of this size. That keeps the reports rare, because all threads
// contend for the one counter that limits the input of all sockets.
constexpr size_t kHeldInputGrain = size_t{64} << 10;

// Peeks at the first bytes of a connection to identify its protocol, and leaves them in the socket. Its timer owns it,
// so it is destroyed with the loop at the latest.
class ProtocolSniffer final : public SocketWatcher, public std::enable_shared_from_this<ProtocolSniffer> {
 public:
  using Done = absl::AnyInvocable<void(AcceptedConnection, CallerProtocol)>;

  ProtocolSniffer(LoopExecutor& loop, AcceptedConnection accepted, bool encrypted, Done done)
      : loop_(loop), accepted_(std::move(accepted)), encrypted_(encrypted), done_(std::move(done)) {}

  void Begin(MonotonicTime deadline) {
    watch_.emplace(loop_.poller(), accepted_.connection.get(), *this);
    // The watch is edge-triggered, because peeked bytes stay in the socket and must be reported only once.
    if (watch_->Want(EPOLLIN | EPOLLRDHUP | EPOLLET)) timer_ = loop_.RunAt(deadline, [self = shared_from_this()] {});
  }

  void OnReady(uint64_t /*tag*/, uint32_t events) override {
    std::array<char, kFirstBytesMax> bytes;
    const ssize_t got = recv(accepted_.connection.get(), bytes.data(), bytes.size(), MSG_PEEK);
    const CallerProtocol protocol = ProtocolOf({bytes.data(), got > 0 ? static_cast<size_t>(got) : 0}, encrypted_);
    const bool has_left = (events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0;
    if (protocol == CallerProtocol::kUndecided && !has_left) return;
    const std::shared_ptr<ProtocolSniffer> keep = shared_from_this();
    watch_.reset();
    loop_.Cancel(timer_);
    if (protocol != CallerProtocol::kUndecided) done_(std::move(accepted_), protocol);
  }

 private:
  LoopExecutor& loop_;
  AcceptedConnection accepted_;
  const bool encrypted_;
  Done done_;
  std::optional<SocketWatch> watch_;
  TimerId timer_;
};

}  // namespace

// Routes each connection of the peer port either to the socket protocol or to `other`. `other` is not thread-safe, and
// both the listener and the Handshaker call it, so a lock guards it.
class SocketCallers::Port final : public PortProtocol {
 public:
  Port(SocketCallers& callers, std::unique_ptr<PortProtocol> other) : callers_(callers), other_(std::move(other)) {}

  void Take(AcceptedConnection accepted) override {
    LoopExecutor& loop = callers_.threads_.handshaker->loop();
    loop.Post([this, &loop, accepted = std::move(accepted)]() mutable {
      const auto sniffer = std::make_shared<ProtocolSniffer>(
          loop, std::move(accepted), callers_.options_.tls != nullptr,
          [this](AcceptedConnection seen, CallerProtocol protocol) { Deal(std::move(seen), protocol); });
      sniffer->Begin(callers_.clock_.Now() + std::chrono::milliseconds(kHandshakeTimeoutMs));
    });
  }

  std::string GreetingOfRefused() const override { return other_->GreetingOfRefused(); }
  std::optional<std::string> Refusal(std::string_view received, std::string_view why, bool last) const override {
    return other_->Refusal(received, why, last);
  }
  std::vector<Misuse> FindMisuse() override {
    const std::lock_guard lock(mutex_);
    return other_->FindMisuse();
  }
  std::optional<MonotonicTime> next_look() const override {
    const std::lock_guard lock(mutex_);
    return other_->next_look();
  }

 private:
  void Deal(AcceptedConnection accepted, CallerProtocol protocol) {
    if (protocol == CallerProtocol::kSockets) return callers_.Greet(std::move(accepted.connection));
    const std::lock_guard lock(mutex_);
    other_->Take(std::move(accepted));
  }

  SocketCallers& callers_;
  mutable std::mutex mutex_;
  const std::unique_ptr<PortProtocol> other_;
};

// The reply stream of one socket. One shard's loop owns the socket, and other shards send on it by posting to that
// loop.
class SocketCallers::Stream final : public ReplyStream,
                                    public FrameSocket::User,
                                    public std::enable_shared_from_this<Stream> {
 public:
  Stream(SocketCallers& callers, int home, PeerCaller caller)
      : ReplyStream(static_cast<int>(callers.threads_.shards.size()), {}, callers.server_.NewUnreadAnswers()),
        callers_(callers),
        loop_(*callers.threads_.shards[home]),
        session_(callers.server_, std::move(caller), home) {}

  void Open(OpenSocket socket) {
    input_.emplace(callers_.input_, [this](const absl::Status&) {
      Abort(absl::ResourceExhaustedError("too many unfinished frames wait at the peer port"));
    });
    socket_ = FrameSocket::Open(loop_, callers_.clock_, std::move(socket), shared_from_this());
  }

  void Abort(const absl::Status& why) override {
    ended_.store(true, std::memory_order_release);
    loop_.Post([self = shared_from_this(), why] {
      if (self->socket_ != nullptr) self->socket_->Close(why);
    });
  }

  void Finish(const absl::Status& why) override {
    ended_.store(true, std::memory_order_release);
    loop_.Post([self = shared_from_this(), why] {
      if (self->socket_ != nullptr) self->socket_->Finish(why);
    });
  }

 private:
  absl::Status OnFrame(std::string_view bytes) override {
    if (ended()) return absl::OkStatus();
    absl::Status status = session_.OnFrame(parser_.Parse<v1::PeerFrame>(bytes), shared_from_this());
    parser_.Clear();
    socket_->Pause(!MayRead());
    return status;
  }

  // Returns true if the socket may read more calls. Large answers have a separate limit, so that a few of them don't
  // hold up small calls (T50).
  bool MayRead() const {
    return SmallWaitingBytes() <= limits_.waiting_bytes_to_pause && waiting_bytes() <= limits_.records_bytes_max &&
           calls_in_flight_.load(std::memory_order_acquire) <= limits_.calls_to_pause;
  }

  void OnBadFrame(const absl::Status& why) override { session_.NoteMistake(why); }

  void OnProgress() override {
    if (socket_ == nullptr) return;
    if (!socket_->is_open()) ended_.store(true, std::memory_order_release);
    waiting_in_socket_.store(socket_->waiting_bytes(), std::memory_order_relaxed);
    large_waiting_.store(socket_->large_frames().waiting_bytes(), std::memory_order_relaxed);
    const size_t unsent = socket_->unsent_bytes() + posted_bytes_.load(std::memory_order_relaxed);
    if (unsent != unread_->bytes()) unread_->Hold(unsent);
    socket_->Pause(!MayRead());
    const size_t input = socket_->unparsed_bytes() / kHeldInputGrain * kHeldInputGrain;
    if (input == input_->bytes()) return;
    input_->Hold(input);
    input_->KeepBound();
  }

  void OnClosed(const absl::Status& /*why*/) override {
    socket_ = nullptr;
    ended_.store(true, std::memory_order_release);
    input_.reset();
    unread_->Hold(0);
    callers_.Forget(shared_from_this());
  }

  size_t waiting_bytes() const override { return SmallWaitingBytes() + large_waiting_.load(std::memory_order_relaxed); }
  size_t SmallWaitingBytes() const {
    return waiting_in_socket_.load(std::memory_order_relaxed) + posted_bytes_.load(std::memory_order_relaxed);
  }

  bool Send(std::string_view fragment) override {
    const size_t waiting = fragment.size() < kLargeMessageBytes ? SmallWaitingBytes() : waiting_bytes();
    if (waiting > 0 && waiting + fragment.size() > limits_.waiting_bytes_max) return false;
    if (loop_.OnLoop()) {
      SendHere(fragment);
      return true;
    }
    posted_bytes_.fetch_add(fragment.size(), std::memory_order_relaxed);
    loop_.Post([self = shared_from_this(), fragment = std::string(fragment)] {
      self->posted_bytes_.fetch_sub(fragment.size(), std::memory_order_relaxed);
      self->SendHere(fragment);
    });
    return true;
  }

  void SendHere(std::string_view fragment) {
    if (socket_ == nullptr) return;
    if (fragment.size() >= kLargeMessageBytes && socket_->uses_pieces()) {
      socket_->SendLarge(std::string(fragment));
    } else {
      socket_->Send(fragment);
    }
    OnProgress();
  }

  void OnAnswered(int64_t calls_before) override {
    if (calls_before > limits_.calls_to_pause) loop_.Post([self = shared_from_this()] { self->OnProgress(); });
  }

  SocketCallers& callers_;
  LoopExecutor& loop_;
  std::atomic<size_t> waiting_in_socket_ = 0;
  std::atomic<size_t> large_waiting_ = 0;
  std::atomic<size_t> posted_bytes_ = 0;  // The bytes that other shards have posted and loop_ has yet to send.
  // Only loop_ uses the members below.
  PeerSession session_;
  FrameParser parser_;
  FrameSocket* socket_ = nullptr;  // null once the socket is closed
  std::optional<UnreadReplies::Call> input_;
};

SocketCallers::SocketCallers(Options options, PeerServer& server, SocketThreads threads, const Clock& clock)
    : options_(options),
      server_(server),
      threads_(std::move(threads)),
      clock_(clock),
      // A member must be able to send the largest frame.
      input_(std::max(options.input_bytes_max, 2 * kSocketFrameBytesMax)) {}

std::unique_ptr<PortProtocol> SocketCallers::MakePort(std::unique_ptr<PortProtocol> other) {
  return std::make_unique<Port>(*this, std::move(other));
}

void SocketCallers::Greet(FileDescriptor socket) {
  OpenSocket opening{std::move(socket)};
  if (options_.tls != nullptr) {
    absl::StatusOr<TlsSession> tls = options_.tls->Accept();
    if (!tls.ok()) return;
    opening.tls = *std::move(tls);
  }
  threads_.handshaker->Open(std::move(opening), {SocketGreeting(0), kSocketGreetingBytes},
                            std::chrono::milliseconds(kHandshakeTimeoutMs), [this](absl::StatusOr<OpenSocket> opened) {
                              if (opened.ok()) HandOver(*std::move(opened));
                            });
}

void SocketCallers::HandOver(OpenSocket socket) {
  const std::optional<int> shard = TakeSocketGreeting(&socket.received);
  const std::optional<TcpEnds> ends = EndsOf(socket.socket.get());
  if (!shard.has_value() || !ends.has_value()) return;
  PeerCaller caller;
  caller.address = UriOfEnd(ends->remote);
  caller.shard = *shard;
  if (socket.tls.has_value()) {
    caller.certified = socket.tls->AlternativeNames();
    caller.certificate = server_.CheckCertificate(caller.address, socket.tls->ClientChain());
  }
  const int home = *shard % static_cast<int>(threads_.shards.size());
  threads_.shards[home]->Post([this, home, caller = std::move(caller), socket = std::move(socket)]() mutable {
    Adopt(home, std::move(caller), std::move(socket));
  });
}

void SocketCallers::Adopt(int home, PeerCaller caller, OpenSocket socket) {
  const auto stream = std::make_shared<Stream>(*this, home, std::move(caller));
  {
    const std::lock_guard lock(mutex_);
    if (closed_) return;
    streams_.insert(stream);
  }
  stream->Open(std::move(socket));
}

void SocketCallers::Forget(const std::shared_ptr<Stream>& stream) {
  server_.Forget(stream.get());
  const std::lock_guard lock(mutex_);
  streams_.erase(stream);
  if (streams_.empty()) all_closed_.notify_all();
}

void SocketCallers::Close() {
  std::unique_lock lock(mutex_);
  closed_ = true;
  const absl::Status why = absl::UnavailableError("this node is shutting down");
  for (const std::shared_ptr<Stream>& stream : streams_) stream->Finish(why);
  if (all_closed_.wait_for(lock, kLastAnswersTime, [this] { return streams_.empty(); })) return;
  for (const std::shared_ptr<Stream>& stream : streams_) stream->Abort(why);
}

}  // namespace henge
