#include "client/src/transport/single_call.h"

#include "client/src/calls/state_request.h"
#include "client/src/transport/grpc_status.h"

namespace henge::sdk {

IoTag* SingleCallBase::Tag::Hold(std::shared_ptr<SingleCallBase> call) {
  call_ = std::move(call);
  call_->loop_.OperationStarts();
  return this;
}

void SingleCallBase::Start() {
  if (loop_.InLoop()) return Begin();
  loop_.Post([self = shared_from_this()] { self->Begin(); });
}

void SingleCallBase::Begin() {
  if (terms_.stubs == nullptr) {
    const absl::StatusOr<NodeStubsPtr> present = node_->channel().Get();
    if (!present.ok()) {
      phase_ = Phase::kOver;
      return loop_.Post([self = shared_from_this(), why = present.status()] { self->Deliver({why, false, {}}); });
    }
    terms_.stubs = *present;
  }
  loop_.Register(this);
  if (terms_.kind == SingleKind::kBlocks || terms_.stubs->slots->Enter(shared_from_this())) Send();
  SetAlarm();
}

void SingleCallBase::OnSlot() {
  loop_.Post([self = shared_from_this()] {
    if (self->phase_ == Phase::kWaiting) self->Send();
  });
}

void SingleCallBase::Send() {
  phase_ = Phase::kSent;
  shown_ = terms_.kind == SingleKind::kState ? node_->ShowToken(&context_, *terms_.stubs)
                                             : node_->Introduce(&context_, *terms_.stubs);
  Transmit(*terms_.stubs, SteadyClock::now() - started_, &context_, &loop_.cq(), &status_,
           finish_tag_.Hold(shared_from_this()));
}

void SingleCallBase::SetAlarm() {
  SteadyTime at = terms_.deadline;
  if (terms_.kind != SingleKind::kBlocks && at - looked_at_ > node_->patience()) at = looked_at_ + node_->patience();
  const std::lock_guard lock(alarm_mutex_);
  is_alarm_set_ = true;
  alarm_.Set(&loop_.cq(), ToGprTime(is_cancelled_ ? SteadyTime::min() : at), alarm_tag_.Hold(shared_from_this()));
}

void SingleCallBase::Cancel() {
  context_.TryCancel();
  const std::lock_guard lock(alarm_mutex_);
  is_cancelled_ = true;
  if (is_alarm_set_) alarm_.Cancel();
}

void SingleCallBase::OnAlarm() {
  bool is_cancelled = false;
  {
    const std::lock_guard lock(alarm_mutex_);
    is_alarm_set_ = false;
    is_cancelled = is_cancelled_;
  }
  if (!is_awaited_) return;
  if (is_cancelled) return GiveUp(absl::CancelledError("the client was closed"));
  const SteadyTime now = SteadyClock::now();
  if (terms_.kind != SingleKind::kBlocks) node_->NoteUnanswered(std::exchange(looked_at_, now));
  if (now < terms_.deadline) return SetAlarm();
  GiveUp(absl::DeadlineExceededError(
      phase_ == Phase::kSent ? "no answer in time" : "it has too many calls of this client to take a further one"));
}

void SingleCallBase::OnRetired() {
  loop_.Post([self = shared_from_this()] {
    if (self->phase_ == Phase::kOver) return;
    if (!self->is_awaited_) return self->context_.TryCancel();
    if (self->phase_ == Phase::kSent && self->terms_.kind == SingleKind::kCommand) return;
    self->GiveUp(absl::UnavailableError("the connection was given up"));
  });
}

void SingleCallBase::GiveUp(absl::Status why) {
  if (phase_ == Phase::kWaiting) {
    Release();
    is_awaited_ = false;
    return Deliver({std::move(why), /*was_sent=*/false, {}});
  }
  // A blocking command must end, or it would take an item that nobody gets.
  if (terms_.kind == SingleKind::kBlocks || terms_.stubs->slots->TakeCancellation()) context_.TryCancel();
  End(std::move(why));
}

void SingleCallBase::OnFinished() {
  if (status_.ok()) {
    terms_.stubs->slots->NoteAnswer(SteadyClock::now());
    node_->NoteLifeOn(*terms_.stubs);
  }
  Release();
  if (is_awaited_) End(FromGrpc(status_));
}

void SingleCallBase::End(absl::Status status) {
  is_awaited_ = false;
  Deliver({std::move(status), /*was_sent=*/true, std::move(shown_)});
}

void SingleCallBase::Release() {
  phase_ = Phase::kOver;
  loop_.Unregister(this);
  terms_.stubs->slots->Leave(this);
  const std::lock_guard lock(alarm_mutex_);
  if (is_alarm_set_) alarm_.Cancel();
}

void AskForState(IoLoop& loop, std::shared_ptr<Connection> node, SteadyTime deadline, StateCall::Done done) {
  const auto method = [](const NodeStubs& stubs, auto* context, const v1::ClusterStateRequest& request, auto* queue) {
    return stubs.admin->AsyncGetClusterState(context, request, queue);
  };
  StateCall::Run(loop, std::move(node), {SingleKind::kState, deadline}, method, StateRequest(), std::move(done));
}

}  // namespace henge::sdk
