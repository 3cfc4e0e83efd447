#include "node/peer/socket_connection.h"

#include <algorithm>
#include <chrono>
#include <system_error>
#include <thread>
#include <utility>

#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "node/rpc/frame_codec.h"
#include "platform/net/tcp_connections.h"
#include "platform/os/thread_name.h"

namespace henge {
namespace {

constexpr Duration kRedialPauseMin = std::chrono::milliseconds(50);
constexpr Duration kRedialPauseMax = std::chrono::seconds(1);
// Limits the wait for the peer's greeting. If the peer comes back after an outage, a new dial reaches it sooner than
// TCP's retransmissions do.
constexpr Duration kGreetingTimeout = std::chrono::seconds(2);

absl::Status CheckCertificateOf(const OpenSocket& socket, const CertificateCheck& check) {
  if (check == nullptr || !socket.tls.has_value()) return absl::OkStatus();
  const std::optional<TcpEnds> ends = EndsOf(socket.socket.get());
  if (!ends.has_value()) return absl::UnavailableError("the peer has closed the connection");
  return check(UriOfEnd(ends->remote), socket.tls->ClientChain());
}

}  // namespace

// The socket of one shard, on that shard's loop.
class SocketConnection::ShardSocket final : public FrameSocket::User {
 public:
  ShardSocket(std::shared_ptr<SocketConnection> connection, int shard)
      : connection_(std::move(connection)), shard_(shard) {}

  absl::Status OnFrame(std::string_view bytes) override {
    auto* frame = parser_.Parse<v1::PeerFrame>(bytes);
    if (frame == nullptr) return absl::InternalError("cannot parse the peer's message as a frame of this protocol");
    if (!greeted_) {
      if (!frame->has_hello()) return absl::InternalError("the peer answered before it said who it is");
      HENGE_RETURN_IF_ERROR(connection_->owner_.CheckHello(frame->hello()));
      greeted_ = true;
      connection_->OnGreeted(shard_, *frame);
    }
    connection_->owner_.OnAnswersOfShard(shard_, frame);
    parser_.Clear();
    return absl::OkStatus();
  }

  void OnProgress() override {
    // Once the socket is shutting down, the calling side closes it without waiting for its queued frames to leave. Only
    // the called side has last frames that are worth that wait.
    if (!socket->is_open()) socket->Close(absl::CancelledError());
    const LargeFrames& large = socket->large_frames();
    if (std::exchange(busy_until_, large.busy_until()) != large.busy_until()) connection_->owner_.NoteBusy(busy_until_);
    if (large.waiting_bytes() != large_waiting_bytes_) {
      connection_->large_waiting_bytes_ += large.waiting_bytes() - large_waiting_bytes_;
      large_waiting_bytes_ = large.waiting_bytes();
    }
    const size_t waiting = socket->waiting_bytes();
    if (waiting == waiting_bytes_) return;
    const size_t change = waiting - std::exchange(waiting_bytes_, waiting);  // wraps around for a decrease
    connection_->owner_.OnWaitingBytes(*connection_, connection_->waiting_bytes_.fetch_add(change) + change);
  }

  void OnClosed(const absl::Status& why) override {
    connection_->sockets_[shard_] = nullptr;
    connection_->End(why);
    connection_->ReleasePart();
  }

  FrameSocket* socket = nullptr;

 private:
  const std::shared_ptr<SocketConnection> connection_;
  const int shard_;
  FrameParser parser_;
  bool greeted_ = false;
  size_t waiting_bytes_ = 0;        // this socket's share of the connection's waiting_bytes_
  size_t large_waiting_bytes_ = 0;  // this socket's share of the connection's large_waiting_bytes_
  MonotonicTime busy_until_ = MonotonicTime::min();
};

SocketConnection::SocketConnection(Options options, Owner& owner, Target target, SocketThreads threads,
                                   const Clock& clock)
    : options_(std::move(options)),
      owner_(owner),
      target_(std::move(target)),
      threads_(std::move(threads)),
      clock_(clock),
      sockets_(threads_.shards.size()),
      pause_(kRedialPauseMin) {}

void SocketConnection::Start() {
  PostToHandshaker([this] { LookUp(); });
}

FrameSender::Result SocketConnection::Prepare(int shard, size_t waiting, size_t bytes) {
  HENGE_CHECK(shard >= 0 && shard < std::ssize(sockets_));
  ShardSocket* const own = sockets_[shard];
  if (own == nullptr || !own->socket->is_open()) return FrameSender::Result::kClosed;
  if (waiting > 0 && waiting + bytes > options_.waiting_bytes_max) return FrameSender::Result::kFull;
  if (owner_.TakesPieces()) own->socket->UsePieces();
  return FrameSender::Result::kOk;
}

FrameSender::Result SocketConnection::Append(int shard, std::string_view fragment) {
  const FrameSender::Result result = Prepare(shard, waiting_bytes_.load(std::memory_order_relaxed), fragment.size());
  if (result != FrameSender::Result::kOk) return result;
  sockets_[shard]->socket->Send(fragment);
  sockets_[shard]->OnProgress();
  return result;
}

FrameSender::Result SocketConnection::AppendLarge(int shard, std::string* fragment) {
  if (!owner_.TakesPieces()) return Append(shard, *fragment);
  const FrameSender::Result result = Prepare(shard, large_waiting_bytes_, fragment->size());
  if (result != FrameSender::Result::kOk) return result;
  sockets_[shard]->socket->SendLarge(std::exchange(*fragment, {}));
  sockets_[shard]->OnProgress();
  return result;
}

// ---- Dialling ----

// Each attempt resolves the name again, because a member may come back at another address.
void SocketConnection::LookUp() {
  if (HasEnded()) return;
  std::vector<SocketAddress> numeric = NumericAddressOf(target_.address);
  if (!numeric.empty()) return TryAddresses(std::move(numeric));
  // A resolver may hang for a minute and can't be interrupted. The thread is detached so that shutdown needn't wait.
  const auto look_up = [self = shared_from_this()] {
    NameThisThread("henge-lookup");
    std::vector<SocketAddress> found = LookUpAddresses(self->target_.address);
    self->PostToHandshaker([raw = self.get(), found = std::move(found)] { raw->TryAddresses(found); });
  };
  try {
    std::thread(look_up).detach();
  } catch (const std::system_error&) {
    TryAddresses({});  // The system can't start a thread, so the lookup is retried after a pause.
  }
}

void SocketConnection::TryAddresses(std::vector<SocketAddress> addresses) {
  if (HasEnded()) return;
  if (addresses.empty()) {
    finds_nobody_ = true;
    threads_.handshaker->loop().RunAt(clock_.Now() + pause_, [self = shared_from_this()] { self->LookUp(); });
    pause_ = std::min(pause_ * 3 / 2, kRedialPauseMax);
    return;
  }
  address_ = addresses.front();
  addresses.erase(addresses.begin());
  Dial(0, [self = shared_from_this(), rest = std::move(addresses)](absl::StatusOr<OpenSocket> opened) {
    if (absl::IsUnavailable(opened.status()) || absl::IsDeadlineExceeded(opened.status())) {
      return self->TryAddresses(rest);
    }
    self->finds_nobody_ = false;
    self->HandOver(0, std::move(opened));
  });
}

void SocketConnection::DialOtherShards() {
  for (int shard = 1; shard < std::ssize(sockets_) && !HasEnded(); ++shard) {
    Dial(shard, [self = shared_from_this(), shard](absl::StatusOr<OpenSocket> opened) {
      self->HandOver(shard, std::move(opened));
    });
  }
}

void SocketConnection::Dial(int shard, Handshaker::Done done) {
  OpenSocket socket{BeginConnect(address_)};
  if (!socket.socket.valid()) return done(absl::UnavailableError("cannot connect to the peer"));
  ConfigureConnection(socket.socket.get());
  if (target_.tls != nullptr) {
    absl::StatusOr<TlsSession> tls = target_.tls->Connect(target_.name, kSocketProtocol);
    if (!tls.ok()) return done(tls.status());
    socket.tls = *std::move(tls);
  }
  threads_.handshaker->Open(std::move(socket), {SocketGreeting(shard), kSocketGreetingBytes}, kGreetingTimeout,
                            std::move(done));
}

void SocketConnection::HandOver(int shard, absl::StatusOr<OpenSocket> opened) {
  if (HasEnded()) return;
  // Anybody can make a handshake fail, so the error is UNAVAILABLE. Other codes are reserved for a member's refusal.
  if (!opened.ok()) return End(absl::UnavailableError(opened.status().message()));
  if (!TakeSocketGreeting(&opened->received).has_value()) {
    return End(absl::UnimplementedError(
        "what answers there is no peer port of this release, or one without room for a connection: check the address, "
        "and that both nodes encrypt between members or neither does. A member that runs a release before 0.4 can't "
        "work with this node: stop all nodes, and start them all with the same release"));
  }
  if (const absl::Status checked = CheckCertificateOf(*opened, options_.check_certificate); !checked.ok()) {
    return End(checked);
  }
  threads_.shards[shard]->Post([self = shared_from_this(), shard, socket = *std::move(opened)]() mutable {
    self->Adopt(shard, std::move(socket));
  });
}

void SocketConnection::Adopt(int shard, OpenSocket socket) {
  {
    const std::lock_guard lock(mutex_);
    if (end_.has_value()) return;
    ++parts_;
  }
  const auto user = std::make_shared<ShardSocket>(shared_from_this(), shard);
  sockets_[shard] = user.get();
  user->socket = FrameSocket::Open(*threads_.shards[shard], clock_, std::move(socket), user);
  user->socket->Send(options_.hello);
}

void SocketConnection::OnGreeted(int shard, const v1::PeerFrame& frame) {
  if (++greeted_ == sockets_.size()) return owner_.OnUp(*this, frame);
  if (shard == 0) PostToHandshaker([this] { DialOtherShards(); });
}

// ---- Closing ----

bool SocketConnection::HasEnded() const {
  const std::lock_guard lock(mutex_);
  return end_.has_value();
}

// Posts under the lock, because the Handshaker may be destroyed as soon as the connection has ended.
void SocketConnection::PostToHandshaker(Closure step) {
  const std::lock_guard lock(mutex_);
  if (end_.has_value()) return;
  threads_.handshaker->loop().Post([self = shared_from_this(), step = std::move(step)]() mutable { step(); });
}

void SocketConnection::End(const absl::Status& why) {
  {
    const std::lock_guard lock(mutex_);
    if (end_.has_value()) return;
    end_ = why;
  }
  const std::shared_ptr<SocketConnection> self = shared_from_this();
  for (size_t shard = 0; shard < sockets_.size(); ++shard) {
    threads_.shards[shard]->Post([self, shard, why] {
      if (self->sockets_[shard] != nullptr) self->sockets_[shard]->socket->Close(why);
    });
  }
  threads_.handshaker->loop().Post([self] { self->ReleasePart(); });
}

void SocketConnection::ReleasePart() {
  std::unique_lock lock(mutex_);
  HENGE_CHECK(parts_ > 0);
  if (--parts_ > 0) return;
  HENGE_CHECK(end_.has_value());
  const absl::Status why = *end_;
  lock.unlock();
  owner_.OnEnded(shared_from_this(), why);
}

}  // namespace henge
