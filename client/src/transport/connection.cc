#include "client/src/transport/connection.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/src/calls/reconnect_pause.h"
#include "client/src/calls/retry_policy.h"
#include "client/src/calls/wire.h"
#include "client/src/transport/channel.h"
#include "core/base/backoff.h"
#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/model/messages/cluster_header.h"
#include "core/model/messages/frame_size.h"

namespace henge::sdk {
namespace {

constexpr int kFrameRequests = kBatchItemsMax;
// The greatest size of a request without its key, value, context and bucket.
constexpr size_t kRequestOverheadBytes = 160;
// Larger frames are freed after use, not kept.
constexpr size_t kSpareFrameBytes = size_t{256} << 10;
constexpr size_t kSpareFrames = 2;

// How often a connection that waits looks around. While no other node is connected, it dials each time, since calls
// wait for the first node that is back.
constexpr SteadyDuration kReconnectLookMax = std::chrono::milliseconds(200);
// The pauses while the node's name is being looked up for the first time.
constexpr SteadyDuration kLookupPauseFirst = std::chrono::milliseconds(1);
constexpr int kLookupPauseDoublingsMax = 7;
// So many sessions in a row may be restarted without a pause.
constexpr int kQuickRestartsMax = 3;
// Calls that wait for room are looked at this often.
constexpr SteadyDuration kWaitingLook = std::chrono::milliseconds(20);
// How late the answer to a call that has expired may come before the node counts as gone.
constexpr SteadyDuration kLateAnswerTime = std::chrono::milliseconds(200);

// A refusal may come at once from a slow node, and a failure late from a quick one.
bool WasServed(const v1::Reply& reply) { return reply.code() == 0 || IsOfAbsentKey(reply); }

}  // namespace

Connection::Connection(IoLoop& loop, CallSink& sink, RandomIds& random, std::string address,
                       const ClientOptions& options, const Credentials& credentials)
    : loop_(loop),
      sink_(sink),
      random_(random),
      address_(std::move(address)),
      connect_timeout_(options.connect_timeout),
      patience_(options.retry.patience > Millis(0) ? SteadyDuration(options.retry.patience) : SteadyDuration::max()),
      retries_freely_(options.retry.attempts_max == 0),
      endpoints_only_(options.endpoints_only),
      log_(options.log),
      credentials_(credentials),
      channel_(address_, options.connect_timeout, credentials_),
      redial_(loop, channel_, credentials_, patience_, connect_timeout_) {}

void Connection::Start(ClusterId origin) {
  if (std::exchange(started_, true)) return;
  cluster_ = ClusterHeaderValue(origin);
  loop_.Post([self = shared_from_this()] {
    self->loop_.AddSweepable(self);
    self->Connect();
  });
}

absl::StatusOr<NodeStubsPtr> Connection::Dial() {
  channel_.LookAgain();
  absl::StatusOr<NodeStubsPtr> stubs = channel_.Get();
  if (stubs.ok()) grpc::experimental::ChannelResetConnectionBackoff((*stubs)->channel.get());
  return stubs;
}

bool Connection::IsDialled() {
  const absl::StatusOr<NodeStubsPtr> stubs = channel_.Get();
  return stubs.ok() && (*stubs)->IsConnected();
}

// While gRPC dials after a failure, it fails the session at once. Reconnect() sees when it has succeeded.
void Connection::Connect() {
  dials_ = !IsDialled();
  const absl::StatusOr<NodeStubsPtr> stubs = Dial();
  if (!stubs.ok()) return AwaitAddress(stubs.status());
  {
    std::lock_guard lock(mutex_);
    if (closed_ || session_ != nullptr) return;
    session_ = Session::Start(loop_, *(*stubs)->kv, shared_from_this(), cluster_, credentials_, connect_timeout_);
    session_proof_ = {session_->token(), (*stubs)->tls};
    restart_ = Restart::kNone;
  }
  NoteUnanswered(SteadyClock::now());
}

void Connection::AwaitAddress(const absl::Status& why) {
  {
    std::lock_guard lock(mutex_);
    if (closed_) return;
    last_error_ = absl::UnavailableError(absl::StrCat(address_, ": ", why.message()));
  }
  if (absl::IsDeadlineExceeded(why)) {
    const SteadyDuration pause = BackoffAfter(lookup_waits_++, kLookupPauseFirst, kLookupPauseDoublingsMax);
    loop_.RunAt(SteadyClock::now() + pause, [self = shared_from_this()] { self->Connect(); });
    return;
  }
  tried_.store(true, std::memory_order_release);
  Reconnect(SteadyClock::now() + ReconnectPause(++failures_, random_.Next()));
  sink_.OnReadiness();
}

void Connection::Close() {
  {
    std::lock_guard lock(mutex_);
    closed_ = true;
  }
  EndSession();
  channel_.Close();
}

void Connection::EndSession() {
  std::lock_guard lock(mutex_);
  open_ = false;
  ready_.store(false, std::memory_order_release);
  if (session_ != nullptr) session_->Cancel();
}

absl::Status Connection::last_error() const {
  std::lock_guard lock(mutex_);
  return last_error_;
}

std::string Connection::foreign_cluster() const {
  std::lock_guard lock(mutex_);
  return foreign_cluster_;
}

Proof Connection::Introduce(grpc::ClientContext* context, const NodeStubs& stubs) const {
  context->AddMetadata(kClusterHeader, cluster_);
  return ShowToken(context, stubs);
}

bool Connection::Send(CallPtr& call, SteadyTime now, When when) {
  SteadyTime due;
  bool sweep_sooner = false;
  {
    std::lock_guard lock(mutex_);
    if (!open_) return false;
    due = lanes_.Enter(call, now) ? Transmit(std::move(call), now) : now + kWaitingLook;
    if (due < sweep_at_) {
      sweep_at_ = due;
      sweep_sooner = true;
    }
  }
  if (sweep_sooner) loop_.SweepAt(due);
  if (loop_.InLoop()) {
    if (!dirty_) loop_.MarkDirty(shared_from_this());
    dirty_ = true;
  } else if (when == When::kNow) {
    Flush();
  }
  return true;
}

SteadyTime Connection::ValidUntil(const Call& call, SteadyTime now, SteadyTime due) const {
  // A step of a range that began later would still be deleting while another node takes it over.
  // If it has no time for a failover, it leaves half of its time for a retry after a lost connection.
  if (IsRangeOp(call.op)) return due < call.deadline ? due - kRangeStepTime : now + (due - now) / 2;
  if (!call.replace) return due;
  const SteadyDuration longest =
      BackoffAfter(call.moves, SteadyDuration(RetryPolicy().patience), kPatienceDoublingsMax);
  if (call.attempts > 1 || !retries_freely_) return std::min(due, now + longest);
  return std::min(due, now + replace_validity_.For(call.bytes(), in_flight_.size(), longest));
}

SteadyTime Connection::Transmit(CallPtr call, SteadyTime now) {
  const SteadyDuration patience = Patience(*call);
  const SteadyTime due = call->deadline - now > patience ? now + patience : call->deadline;
  v1::Request* request = AddRequest(call->bytes() + call->bucket.size() + kRequestOverheadBytes);
  call->time_for_answer = TimeForAnswer();
  FillRequest(*call, call->deadline - TimeAtNode(call->deadline - now), request);
  if (call->is_mutation()) {
    call->valid_until = ValidUntil(*call, now, due);
    const std::optional<MonotonicTime> until = node_clock_.At(MonotonicTime(call->valid_until.time_since_epoch()));
    if (until.has_value()) request->set_valid_until_us(TimeToWire(*until));
    if (call->maybe_applied) {
      request->set_retry_age_us(static_cast<uint64_t>(
          std::chrono::ceil<std::chrono::microseconds>(call->valid_until - call->started).count()));
    }
  }
  call->since = now;
  request->set_id(in_flight_.Insert(std::move(call), due, now));
  return due;
}

// On the loop's thread.
void Connection::TransmitWaiting(SteadyTime now) {
  bool some = false;
  while (CallPtr call = lanes_.Next(now)) {
    sweep_at_ = std::min(sweep_at_, Transmit(std::move(call), now));
    some = true;
  }
  if (!some || dirty_) return;
  dirty_ = true;
  loop_.MarkDirty(shared_from_this());
}

// Takes the waiting calls that can't be sent here in time, or all if the node serves nobody.
void Connection::TakeStuck(SteadyTime now, std::vector<CallPtr>* stuck) {
  const bool useless = Useless(now, patience_);
  const auto is_stuck = [&](const Call& call) {
    return IsTooLateToBegin(call, now) || (useless && now - call.since > patience_);
  };
  lanes_.TakeWaiting(is_stuck, stuck);
}

v1::Request* Connection::AddRequest(size_t bytes) {
  bool room = !gathering_.empty() && FitsBeside(gathering_.back()->bytes, bytes) &&
              gathering_.back()->message.requests_size() < kFrameRequests;
  if (!room) {
    if (spare_.empty()) spare_.push_back(std::make_unique<Frame>());
    gathering_.push_back(std::move(spare_.back()));
    spare_.pop_back();
  }
  gathering_.back()->bytes += bytes;
  unanswered_bytes_ += bytes;
  return gathering_.back()->message.add_requests();
}

void Connection::Flush() {
  Session* session;
  std::unique_ptr<Frame> frame;
  if (loop_.InLoop()) dirty_ = false;
  {
    std::lock_guard lock(mutex_);
    if (!open_ || gathering_.empty()) return;
    if (writing_) {
      flush_again_ = true;
      return;
    }
    writing_ = true;
    frame = std::move(gathering_.front());
    gathering_.pop_front();
    flush_again_ = !gathering_.empty();
    session = session_;
    session->HoldForWrite();
  }
  session->Write(frame->message);
  Retire(std::move(frame));
}

// Keeps the frame, as its strings keep their storage for the next calls.
void Connection::Retire(std::unique_ptr<Frame> frame) {
  if (frame->bytes > kSpareFrameBytes) return;
  frame->message.Clear();
  frame->bytes = 0;
  std::lock_guard lock(mutex_);
  if (spare_.size() < kSpareFrames) spare_.push_back(std::move(frame));
}

void Connection::OnReady(Session& session) {
  const MonotonicTime now(SteadyClock::now().time_since_epoch());
  greeting_took_.store(session.round_trip(), std::memory_order_relaxed);
  read_latency_.Forget();
  write_latency_.Forget();
  {
    std::lock_guard lock(mutex_);
    if (closed_ || restart_ != Restart::kNone) return;
    open_ = true;
    node_clock_ = {};  // it may be another process
    if (session.node_time_us() != 0) node_clock_.Hear(TimeFromWire(session.node_time_us()), now);
    last_error_ = absl::OkStatus();
    foreign_cluster_.clear();
    ready_.store(true, std::memory_order_release);
  }
  tried_.store(true, std::memory_order_release);
  redial_.NoteLife();
  NoteBack();
  sink_.OnReadiness();
}

void Connection::OnWritten(Session& session) {
  std::lock_guard lock(mutex_);
  if (&session != session_) return;
  writing_ = false;
  // Otherwise somebody still adds calls, and flushes after the last one.
  if (!flush_again_ || dirty_) return;
  dirty_ = true;
  loop_.MarkDirty(shared_from_this());
}

void Connection::OnFrame(Session&, v1::ServerFrame& frame) {
  heard_at_ = SteadyClock::now();
  give_up_at_ = SteadyTime::max();
  failures_ = 0;
  redial_.NoteLife();
  {
    std::lock_guard lock(mutex_);
    unanswered_bytes_ = 0;
    if (frame.time_us() != 0) {
      node_clock_.Hear(TimeFromWire(frame.time_us()), MonotonicTime(heard_at_.time_since_epoch()));
    }
    for (const v1::Reply& reply : frame.replies()) {
      taken_.push_back(in_flight_.Take(reply.id()));
      const Call* const call = taken_.back().get();
      if (call == nullptr) continue;
      lanes_.OnReply(*call, reply, heard_at_);
      if (call->replace && call->sites == 0) replace_validity_.NoteAnswer(heard_at_ - call->since);
    }
    TransmitWaiting(heard_at_);
  }
  for (int i = 0; i < frame.replies_size(); ++i) {
    // Null if the call's deadline came first.
    if (taken_[i] == nullptr) continue;
    RecentLatency* const latency = WasServed(frame.replies(i)) ? LatencyOf(*taken_[i]) : nullptr;
    if (latency != nullptr) latency->NoteAnswer(heard_at_ - taken_[i]->since, heard_at_);
    sink_.OnReply(std::move(taken_[i]), *this, *frame.mutable_replies(i));
  }
  taken_.clear();
  if (frame.state_version() != 0) sink_.OnStateVersion(frame.state_version());
}

void Connection::OnEnded(Session& session, absl::Status why) {
  std::vector<CallPtr> lost;
  std::vector<CallPtr> unsent;
  absl::Status error = absl::UnavailableError(absl::StrCat(address_, ": ", why.message()));
  // The node ends a stream whose credentials it no longer knows.
  if (Renew(why, session_proof_)) restart_ = Restart::kForCredentials;
  bool is_wanted = restart_ == Restart::kForCredentials;
  {
    std::lock_guard lock(mutex_);
    is_wanted = is_wanted || closed_;
    unanswered_bytes_ = 0;
    session_ = nullptr;
    open_ = false;
    ready_.store(false, std::memory_order_release);
    writing_ = false;
    flush_again_ = false;
    gathering_.clear();
    in_flight_.TakeAll(&lost);
    lanes_.OnAllEnded(&unsent);
    foreign_cluster_ = session.foreign_cluster();
    sweep_at_ = SteadyTime::max();
    last_error_ = error;
  }
  tried_.store(true, std::memory_order_release);
  give_up_at_ = SteadyTime::max();
  ++failures_;
  channel_.LookAgain();
  if (!is_wanted) NoteLost(error);
  // The link may only be slow. So each of these calls waits longer at its next attempt, as after a failover.
  if (restart_ == Restart::kForSilence) {
    for (const CallPtr& call : lost) ++call->moves;
  }
  const bool pauses = restart_ == Restart::kNone || failures_ > kQuickRestartsMax;
  Reconnect(SteadyClock::now() + (pauses ? ReconnectPause(failures_, random_.Next()) : SteadyDuration::zero()));
  sink_.OnReadiness();
  for (CallPtr& call : lost) sink_.OnLost(std::move(call), *this, error);
  for (CallPtr& call : unsent) sink_.OnUnsent(std::move(call), *this);
}

void Connection::Reconnect(SteadyTime due) {
  {
    std::lock_guard lock(mutex_);
    if (closed_) return;
  }
  constexpr SteadyDuration kHalf = kReconnectLookMax / 2;
  const SteadyDuration pause = kHalf + SteadyDuration(random_.Next() % static_cast<uint64_t>(kHalf.count()));
  loop_.RunAt(std::min(due, SteadyClock::now() + pause), [self = shared_from_this(), due] {
    const bool is_back = self->dials_ && self->IsDialled();
    if (SteadyClock::now() < due && !is_back && self->sink_.HasOther(*self)) return self->Reconnect(due);
    self->Connect();
  });
}

SteadyTime Connection::Sweep(SteadyTime now) {
  std::vector<CallPtr> due;
  std::vector<CallPtr> stuck;
  SteadyTime next;
  bool late = false;
  bool is_silent = false;
  const bool has_other = sink_.HasOther(*this);
  const auto keep = [&](const Call& call) {
    const SteadyDuration patience = Patience(call);
    if (call.deadline <= now || patience == SteadyDuration::max()) return call.deadline;
    // While other calls succeed here, the call is slow, not the node.
    if (!Useless(now, patience)) return std::min(call.deadline, succeeded_at_ + patience);
    is_silent = is_silent || heard_at_ <= now - patience;
    if (!has_other) return std::min(call.deadline, now + patience);
    late = true;
    return now;
  };
  {
    std::lock_guard lock(mutex_);
    if (sweep_at_ > now) return sweep_at_;
    SteadyTime oldest_sent;
    sweep_at_ = in_flight_.TakeDue(now, keep, &due, &oldest_sent);
    for (const CallPtr& call : due) lanes_.OnEnded(*call);
    TakeStuck(now, &stuck);
    TransmitWaiting(now);
    if (lanes_.AnyWaits()) sweep_at_ = std::min(sweep_at_, now + kWaitingLook);
    const bool expired = std::any_of(due.begin(), due.end(), [now](const CallPtr& c) { return c->deadline <= now; });
    // A node that has sent nothing since these calls counts as gone: its other calls are retried elsewhere.
    if (expired && heard_at_ < oldest_sent) give_up_at_ = std::min(give_up_at_, now + kLateAnswerTime + round_trip());
    if (give_up_at_ <= now) {
      give_up_at_ = SteadyTime::max();
      if (session_ != nullptr) session_->Cancel();
    }
    sweep_at_ = std::min(sweep_at_, give_up_at_);
    next = sweep_at_;
  }
  if (late) Strike(now);
  if (is_silent) SeekBetterChannel(now);
  for (CallPtr& call : due) {
    if (call->deadline <= now) {
      sink_.OnExpired(std::move(call), *this);
    } else {
      sink_.OnLate(std::move(call), *this);
    }
  }
  for (CallPtr& call : stuck) sink_.OnUnsent(std::move(call), *this);
  return next;
}

}  // namespace henge::sdk
