#include "node/peer/peer_link.h"

#include <algorithm>
#include <utility>

#include <grpcpp/client_context.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/support/client_callback.h>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/ring/fence.h"
#include "node/rpc/channel_settings.h"
#include "node/rpc/frame_codec.h"
#include "node/rpc/frame_sender.h"
#include "node/rpc/shown_chain.h"
#include "node/rpc/status_convert.h"

namespace henge {
namespace {

constexpr char kStreamMethod[] = "/henge.v1.Peer/Stream";
// gRPC asks ever more seldom where a name leads, at last every two minutes. The name of a container or a pod leads
// nowhere while that is down.
constexpr Duration kLookUpAgain = std::chrono::seconds(5);
// For each address of a peer that may have moved.
constexpr Duration kTryNext = std::chrono::seconds(1);

}  // namespace

// One connection. Keeps itself alive until gRPC is done with it.
class PeerLink::Stream : public grpc::ClientBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>,
                         public FrameSender::Stream {
 public:
  Stream(PeerLink& link, uint64_t number)
      : link_(link), number_(number), sender_(*this, link.options_.waiting_bytes_max) {}

  void Start(std::shared_ptr<Stream> self, const std::shared_ptr<grpc::Channel>& channel) {
    self_ = std::move(self);
    // The channel dials under the stream, at its own pace, until Stop() cancels the stream.
    context_.set_wait_for_ready(true);
    grpc::TemplatedGenericStub<grpc::ByteBuffer, grpc::ByteBuffer>(channel).PrepareBidiStreamingCall(
        &context_, kStreamMethod, {}, this);
    AddHold();
    StartCall();
    StartRead(&incoming_);
    Append(link_.options_.hello);
  }

  uint64_t number() const { return number_; }

  FrameSender::Result Append(std::string_view fragment) {
    const FrameSender::Result result = sender_.Append(fragment);
    link_.waiting_bytes_.store(sender_.waiting_bytes(), std::memory_order_relaxed);
    return result;
  }

  void Cancel() { context_.TryCancel(); }

  void OnReadDone(bool ok) override {
    if (!ok) return sender_.Close();
    if (absl::Status status = Take(); !status.ok()) {
      refusal_ = std::move(status);
      context_.TryCancel();
      return sender_.Close();
    }
    StartRead(&incoming_);
  }

  void OnWriteDone(bool ok) override {
    sender_.OnWritten(ok);
    link_.waiting_bytes_.store(sender_.waiting_bytes(), std::memory_order_relaxed);
  }

  void OnDone(const grpc::Status& status) override {
    const absl::Status why = refusal_.ok() ? FromGrpc(status) : refusal_;
    link_.OnStreamDone(std::move(self_), why);
  }

  void BeginWrite(const grpc::ByteBuffer* frame) override { StartWrite(frame); }
  void End() override { RemoveHold(); }

 private:
  absl::Status Take() {
    auto* frame = parser_.Parse<v1::PeerFrame>(incoming_);
    incoming_.Clear();  // an idle connection would keep its last frame
    if (frame == nullptr) return absl::InternalError("cannot parse the peer's message as a frame of this protocol");
    if (frame->has_hello()) {
      if (const CertificateCheck& check = link_.options_.check_certificate; check != nullptr) {
        HENGE_RETURN_IF_ERROR(check(context_.peer(), ChainOf(context_.auth_context().get())));
      }
      HENGE_RETURN_IF_ERROR(link_.OnHello(frame->hello(), frame->time_us()));
      greeted_ = true;
    }
    if (!greeted_) return absl::InternalError("the peer answered before it said who it is");
    if (frame->time_us() != 0) link_.HearClock(frame->time_us());
    if (frame->answers_size() > 0) link_.events_.OnAnswers(link_.index_, frame);
    parser_.Clear();
    return absl::OkStatus();
  }

  PeerLink& link_;
  const uint64_t number_;
  grpc::ClientContext context_;
  FrameSender sender_;
  grpc::ByteBuffer incoming_;
  FrameParser parser_;
  bool greeted_ = false;
  absl::Status refusal_;  // why this node ended the stream, if it did
  std::shared_ptr<Stream> self_;
};

PeerLink::PeerLink(int index, PeerLinkOptions options, PeerLinkEvents& events, Executor& timer_loop, const Clock& clock,
                   Tracer& tracer)
    : index_(index),
      options_(std::move(options)),
      events_(events),
      timer_loop_(timer_loop),
      clock_(clock),
      tracer_(tracer),
      timer_target_(std::make_shared<TimerTarget>()),
      channel_(MakePeerChannel(options_.address, options_.name, options_.credentials)),
      pause_(options_.pause_min),
      random_(options_.seed) {
  timer_target_->link = this;
}

PeerLink::~PeerLink() { Stop(); }

void PeerLink::Connect() { Dial(); }

void PeerLink::Renew(bool seeks) {
  renews_ = true;
  place_ = seeks ? (place_ + 1) % (options_.other_addresses.size() + 1) : 0;
}

void PeerLink::Dial() {
  std::shared_ptr<Stream> stream;
  std::shared_ptr<grpc::Channel> channel;
  {
    std::lock_guard lock(mutex_);
    if (stopping_ || stream_ != nullptr) return;
    if (place_ == 0) last_error_ = "dialling";
    if (std::exchange(renews_, false)) channel_ = MakePeerChannel(Place(), options_.name, options_.credentials);
    channel = channel_;
    dialled_ = clock_.Now();
    stream = stream_ = std::make_shared<Stream>(*this, ++streams_);
    const Duration pause = options_.other_addresses.empty() ? kLookUpAgain : kTryNext;
    if (!std::exchange(insisting_, true)) After(pause, &PeerLink::Insist);
  }
  stream->Start(stream, channel);
}

void PeerLink::Insist() {
  const bool seeks = Seeks();
  std::shared_ptr<grpc::Channel> channel;
  {
    std::lock_guard lock(mutex_);
    insisting_ = !stopping_ && !connected();
    if (!insisting_) return;
    After(seeks ? kTryNext : kLookUpAgain, &PeerLink::Insist);
    channel = channel_;
  }
  // In any other state the channel is connecting, and needs its time. Nobody may ever answer at an address of earlier.
  const bool failed = channel->GetState(/*try_to_connect=*/false) == GRPC_CHANNEL_TRANSIENT_FAILURE;
  if (!failed && !seeks) return;
  std::lock_guard lock(mutex_);
  if (stream_ == nullptr || connected()) return;
  if (!failed && clock_.Now() - dialled_ < kLookUpAgain) return;
  Renew(seeks);
  stream_->Cancel();
}

void PeerLink::Drop() {
  std::lock_guard lock(mutex_);
  if (stream_ != nullptr && connected()) stream_->Cancel();
}

void PeerLink::End() {
  {
    std::lock_guard lock(timer_target_->mutex);
    timer_target_->link = nullptr;
  }
  std::lock_guard lock(mutex_);
  stopping_ = true;
  if (stream_ != nullptr) stream_->Cancel();
}

bool PeerLink::ended() {
  std::lock_guard lock(mutex_);
  return stopping_ && stream_ == nullptr;
}

void PeerLink::Stop() {
  End();
  std::unique_lock lock(mutex_);
  idle_.wait(lock, [this] { return stream_ == nullptr; });
}

std::shared_ptr<grpc::Channel> PeerLink::channel() {
  std::lock_guard lock(mutex_);
  return channel_;
}

std::string PeerLink::last_error() {
  std::lock_guard lock(mutex_);
  return last_error_;
}

void PeerLink::HearClock(uint64_t time_us) {
  std::lock_guard lock(mutex_);
  peer_clock_.Hear(TimeFromWire(time_us), clock_.Now());
}

std::optional<MonotonicTime> PeerLink::PeerTimeAt(MonotonicTime ours) {
  std::lock_guard lock(mutex_);
  return peer_clock_.At(ours);
}

absl::Status PeerLink::Send(std::string_view fragment, uint64_t* stream) {
  std::shared_ptr<Stream> current;
  {
    std::lock_guard lock(mutex_);
    if (connected()) current = stream_;
  }
  auto result = current == nullptr ? FrameSender::Result::kClosed : current->Append(fragment);
  switch (result) {
    case FrameSender::Result::kOk:
      *stream = current->number();
      return absl::OkStatus();
    case FrameSender::Result::kFull:
      return absl::ResourceExhaustedError(
          absl::StrCat("more than ", options_.waiting_bytes_max, " bytes wait to be sent to ", options_.name));
    case FrameSender::Result::kClosed:
      break;
  }
  return absl::UnavailableError(absl::StrCat("no connection to ", options_.name, " (", options_.address, ")"));
}

absl::Status PeerLink::OnHello(const v1::PeerHello& hello, uint64_t time_us) {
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
  std::string address;
  {
    std::lock_guard lock(mutex_);
    address = Place();
    pause_ = options_.pause_min;
    peer_clock_ = {};  // it may be another process
    if (time_us != 0) peer_clock_.Hear(TimeFromWire(time_us), clock_.Now());
    last_error_.clear();
    reported_error_.clear();
    peer_store_.store(hello.store(), std::memory_order_relaxed);
    connected_.store(true, std::memory_order_release);
  }
  tracer_.Event(Severity::kInfo, "PeerConnected", {{"peer", options_.name}, {"address", address}});
  return absl::OkStatus();
}

void PeerLink::OnStreamDone(std::shared_ptr<Stream> stream, const absl::Status& why) {
  const bool was_connected = connected_.exchange(false, std::memory_order_acq_rel);
  waiting_bytes_.store(0, std::memory_order_relaxed);
  events_.OnBroken(index_, stream->number(), why);
  if (why.code() == absl::StatusCode::kAlreadyExists) events_.OnRefusedAsSecond(options_.name);
  if (ShutsOut(why)) events_.OnShutOut(options_.member, why);
  const bool seeks = Seeks();
  std::lock_guard lock(mutex_);
  // A stream that was cancelled for a new channel is no news, and neither is who answers at another address.
  const bool news = !renews_ && (place_ == 0 || was_connected);
  if (news) last_error_ = why.ToString();
  if (!stopping_) {
    if (news && (was_connected || last_error_ != reported_error_)) Report(why);
    // Somebody else answers there. Without a new channel, the link would stay at that address.
    const bool elsewhere = place_ != 0 || absl::IsFailedPrecondition(why) || absl::IsUnimplemented(why);
    if (!renews_ && !was_connected && elsewhere) Renew(seeks);
    DialAfterPause();
  }
  // The stream holds its channel. gRPC crashes if one of its own threads releases the last channel of the process, so
  // the link's must outlive the stream's.
  stream.reset();
  stream_ = nullptr;
  idle_.notify_all();
}

void PeerLink::Report(const absl::Status& why) {
  // These errors need an operator: no further attempt can help.
  const bool refused =
      why.code() == absl::StatusCode::kFailedPrecondition || why.code() == absl::StatusCode::kAlreadyExists ||
      why.code() == absl::StatusCode::kPermissionDenied || why.code() == absl::StatusCode::kUnauthenticated;
  tracer_.Event(refused ? Severity::kAlarm : Severity::kWarning, refused ? "PeerRefused" : "PeerDisconnected",
                {{"peer", options_.name}, {"address", Place()}, {"why", last_error_}});
  reported_error_ = last_error_;
}

void PeerLink::DialAfterPause() {
  const Duration pause(static_cast<int64_t>(static_cast<double>(pause_.count()) * (0.5 + random_.Unit())));
  pause_ = std::min(pause_ * 2, options_.pause_max);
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
