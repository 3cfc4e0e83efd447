#include "node/peer/peer_link.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/backoff.h"
#include "core/base/check.h"
#include "core/model/ring/fence.h"
#include "core/runtime/transport.h"
#include "node/rpc/channel_settings.h"
#include "platform/names/name_lookup.h"

namespace henge {
namespace {

// An attempt that has got no answer for so long gives way to one at the next address.
constexpr Duration kAttemptTime = std::chrono::seconds(5);
// For each address of a peer that may have moved.
constexpr Duration kTryNext = std::chrono::seconds(1);

}  // namespace

PeerLink::PeerLink(int index, PeerLinkOptions options, PeerLinkEvents& events, Executor& timer_loop, const Clock& clock,
                   Tracer& tracer)
    : index_(index),
      options_(std::move(options)),
      events_(events),
      timer_loop_(timer_loop),
      clock_(clock),
      tracer_(tracer),
      timer_target_(std::make_shared<TimerTarget>()),
      pause_(options_.pause_min),
      random_(options_.seed) {
  timer_target_->link = this;
}

PeerLink::~PeerLink() { Stop(); }

void PeerLink::Connect() { Dial(); }

void PeerLink::Renew(bool seeks) {
  renews_ = channel_is_stale_ = true;
  place_ = seeks ? (place_ + 1) % (options_.other_addresses.size() + 1) : 0;
}

void PeerLink::Dial() {
  std::shared_ptr<SocketConnection> connection;
  {
    std::lock_guard lock(mutex_);
    if (stopping_ || dialling_ != nullptr || current_ != nullptr) return;
    if (place_ == 0) last_error_ = "dialling";
    renews_ = false;
    dialled_ = clock_.Now();
    SocketConnection::Options shared{++connections_, options_.hello, options_.check_certificate,
                                     options_.waiting_bytes_max};
    SocketConnection::Owner& owner = *this;
    connection = std::make_shared<SocketConnection>(std::move(shared), owner,
                                                    SocketConnection::Target{Place(), options_.name, options_.tls},
                                                    options_.threads, clock_);
    dialling_ = open_.emplace_back(connection);
    const Duration pause = options_.other_addresses.empty() ? kAttemptTime : kTryNext;
    if (!std::exchange(insisting_, true)) After(pause, &PeerLink::Insist);
  }
  connection->Start();
}

void PeerLink::Insist() {
  const bool seeks = Seeks();
  std::shared_ptr<SocketConnection> dialling;
  {
    std::lock_guard lock(mutex_);
    insisting_ = !stopping_ && !connected();
    if (!insisting_) return;
    After(seeks ? kTryNext : kAttemptTime, &PeerLink::Insist);
    // Sockets look the name up for each attempt.
    const bool needs_no_help = !seeks && place_ == 0;
    if (dialling_ == nullptr || needs_no_help) return;
    dialling = dialling_;
  }
  // Nobody may ever answer at an address of earlier.
  const bool failed = dialling->FindsNobody();
  if (!failed && !seeks) return;
  std::lock_guard lock(mutex_);
  if (dialling_ != dialling) return;
  if (!failed && clock_.Now() - dialled_ < kAttemptTime) return;
  Renew(seeks);
  dialling_->Cancel();
}

void PeerLink::Drop() {
  std::lock_guard lock(mutex_);
  if (current_ != nullptr) current_->Cancel();
}

void PeerLink::End() {
  {
    std::lock_guard lock(timer_target_->mutex);
    timer_target_->link = nullptr;
  }
  std::lock_guard lock(mutex_);
  stopping_ = true;
  for (const auto& connection : open_) connection->Cancel();
}

bool PeerLink::ended() {
  std::lock_guard lock(mutex_);
  return stopping_ && open_.empty();
}

void PeerLink::Stop() {
  End();
  std::unique_lock lock(mutex_);
  idle_.wait(lock, [this] { return open_.empty(); });
}

std::shared_ptr<grpc::Channel> PeerLink::channel() {
  std::lock_guard lock(mutex_);
  if (!std::exchange(channel_is_stale_, false)) return channel_;
  std::vector<SocketAddress> known = NumericAddressOf(Place());
  if (known.empty()) known = reached_;
  if (known.empty()) return channel_;
  channel_ = MakePeerChannel(GrpcTargetOf({&known.front().storage, 1}), options_.name, options_.credentials);
  return channel_;
}

std::string PeerLink::last_error() {
  std::lock_guard lock(mutex_);
  return last_error_;
}

void PeerLink::HearClock(uint64_t time_us) {
  if (time_us == 0) return;
  std::lock_guard lock(mutex_);
  peer_clock_.Hear(TimeFromWire(time_us), clock_.Now());
}

std::optional<MonotonicTime> PeerLink::PeerTimeAt(MonotonicTime ours) {
  std::lock_guard lock(mutex_);
  return peer_clock_.At(ours);
}

std::shared_ptr<SocketConnection> PeerLink::Current() {
  std::lock_guard lock(mutex_);
  return current_;
}

void PeerLink::NoteBusy(MonotonicTime until) {
  std::lock_guard lock(mutex_);
  busy_until_ = std::max(busy_until_.load(), until);
}

absl::Status PeerLink::Send(int shard, std::string* fragment, bool is_large, uint64_t* stream) {
  const std::shared_ptr<SocketConnection> current = Current();
  auto result = FrameSender::Result::kClosed;
  if (current != nullptr) result = is_large ? current->AppendLarge(shard, fragment) : current->Append(shard, *fragment);
  switch (result) {
    case FrameSender::Result::kOk:
      *stream = current->number();
      return absl::OkStatus();
    case FrameSender::Result::kFull:
      return QueueFullError(
          absl::StrCat("more than ", options_.waiting_bytes_max, " bytes wait to be sent to ", options_.name));
    case FrameSender::Result::kClosed:
      break;
  }
  return absl::UnavailableError(absl::StrCat("no connection to ", options_.name, " (", options_.address, ")"));
}

absl::Status PeerLink::CheckHello(const v1::PeerHello& hello) const {
  if (hello.cluster() != options_.cluster.value()) {
    return absl::FailedPreconditionError("a node of another cluster answers at this address");
  }
  if (hello.member() != options_.member.value()) {
    return absl::FailedPreconditionError(absl::StrCat("member ", hello.member(), " answers at this address, not ",
                                                      options_.name, ": check the initial cluster"));
  }
  if (hello.protocol() != kPeerProtocol) {
    return absl::FailedPreconditionError(
        absl::StrCat("the peer speaks protocol ", hello.protocol(), ", this node ", kPeerProtocol));
  }
  return absl::OkStatus();
}

void PeerLink::OnUp(SocketConnection& connection, const v1::PeerFrame& frame) {
  std::string address;
  {
    std::lock_guard lock(mutex_);
    HENGE_CHECK(dialling_.get() == &connection);
    current_ = std::move(dialling_);
    address = Place();
    reached_ = {connection.address()};
    pause_ = options_.pause_min;
    // A channel that has failed to connect may wait long before it tries again.
    channel_is_stale_ = true;
    peer_clock_ = {};  // it may be another process
    if (frame.time_us() != 0) peer_clock_.Hear(TimeFromWire(frame.time_us()), clock_.Now());
    last_error_.clear();
    reported_error_.clear();
    peer_store_.store(frame.hello().store(), std::memory_order_relaxed);
    waiting_bytes_.store(0, std::memory_order_relaxed);
    current_number_.store(connection.number(), std::memory_order_release);
  }
  tracer_.Event(Severity::kInfo, "PeerConnected", {{"peer", options_.name}, {"address", address}});
}

void PeerLink::OnAnswersOfShard(int shard, v1::PeerFrame* frame) {
  HearClock(frame->time_us());
  events_.OnAnswersOfShard(shard, frame);
}

void PeerLink::OnWaitingBytes(const SocketConnection& connection, size_t bytes) {
  if (connection.number() != current_number_.load(std::memory_order_relaxed)) return;
  waiting_bytes_.store(bytes, std::memory_order_relaxed);
}

void PeerLink::OnEnded(std::shared_ptr<SocketConnection> connection, const absl::Status& why) {
  std::unique_lock lock(mutex_);
  const bool was_connected = connection == current_;
  if (was_connected) {
    current_ = nullptr;
    current_number_.store(0, std::memory_order_release);
    waiting_bytes_.store(0, std::memory_order_relaxed);
  }
  lock.unlock();
  events_.OnBroken(index_, connection->number(), why);
  if (why.code() == absl::StatusCode::kAlreadyExists) events_.OnRefusedAsSecond(options_.name);
  if (ShutsOut(why)) events_.OnShutOut(options_.member, why);
  const bool seeks = Seeks();
  lock.lock();
  if (connection == dialling_) dialling_ = nullptr;
  // An attempt that was given up for a new one is no news, and neither is who answers at another address.
  const bool news = !renews_ && (place_ == 0 || was_connected);
  if (news && current_ == nullptr) last_error_ = why.ToString();
  if (!stopping_) {
    if (news && (was_connected || why.ToString() != reported_error_)) Report(why);
    // Somebody else answers there. Without Renew(), the link would stay at that address.
    const bool elsewhere = place_ != 0 || absl::IsFailedPrecondition(why) || absl::IsUnimplemented(why);
    if (!renews_ && !was_connected && elsewhere) Renew(seeks);
    DialAfterPause();
  }
  std::erase(open_, connection);
  connection.reset();
  idle_.notify_all();
}

void PeerLink::Report(const absl::Status& why) {
  // The door reports this, since only it knows whether this node has left in order.
  if (SaysGivenUp(why)) return;
  // These errors need an operator: no further attempt can help.
  const bool refused =
      why.code() == absl::StatusCode::kFailedPrecondition || why.code() == absl::StatusCode::kAlreadyExists ||
      why.code() == absl::StatusCode::kPermissionDenied || why.code() == absl::StatusCode::kUnauthenticated;
  tracer_.Event(refused ? Severity::kAlarm : Severity::kWarning, refused ? "PeerRefused" : "PeerDisconnected",
                {{"peer", options_.name}, {"address", Place()}, {"why", why.ToString()}});
  reported_error_ = why.ToString();
}

void PeerLink::DialAfterPause() {
  const Duration pause(static_cast<int64_t>(static_cast<double>(pause_.count()) * (0.5 + random_.Unit())));
  pause_ = NextBackoff(pause_, options_.pause_max);
  After(pause, &PeerLink::Dial);
}

// Called with mutex_ held, so that Stop() can't return before the Post: after Stop() the loop may be gone.
void PeerLink::After(Duration pause, void (PeerLink::*then)()) {
  timer_loop_.Post([&loop = timer_loop_, when = clock_.Now() + pause, then, target = timer_target_] {
    loop.RunAt(when, [then, target] {
      std::lock_guard lock(target->mutex);
      if (target->link != nullptr) (target->link->*then)();
    });
  });
}

}  // namespace henge
