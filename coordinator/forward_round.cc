#include "coordinator/forward_round.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/fallbacks.h"
#include "coordinator/probe.h"
#include "coordinator/replies.h"
#include "core/base/backoff.h"
#include "core/model/versions/read_edge.h"
#include "core/runtime/client_presence.h"

namespace henge {
namespace {

constexpr Duration kReplyTime = std::chrono::milliseconds(20);
constexpr int kDoublingsMax = 10;

absl::StatusOr<ForwardReply> AsForwardReply(absl::StatusOr<PeerReply> reply) {
  if (!reply.ok()) return std::move(reply).status();
  if (auto* forward = std::get_if<ForwardReply>(&*reply)) return std::move(*forward);
  return absl::InternalError("the peer answered a forwarded request with another kind of reply");
}

// Whether a call failed for lack of room, as in the queue to its peer (P39). No node has begun it then.
bool FoundNoRoom(const absl::Status& failure) { return absl::IsResourceExhausted(failure); }

// An owner that refused before it asked any replica: another one may serve the request. A full disk is such a refusal
// (P37), a queue of requests that is full is not: more load elsewhere doesn't help.
bool RefusedAtOnce(const ClientReply& reply) {
  const bool disk_full = absl::IsResourceExhausted(reply.status) && reply.retry_after_ms == 0;
  return (absl::IsUnavailable(reply.status) || disk_full) && reply.facts.needed == 0;
}

}  // namespace

ForwardRound::ForwardRound(CorePtr core, ClientRequest request, RecordKey key, bool strict, MonotonicTime deadline)
    : RequestRound(std::move(core), std::move(key),
                   {.strict = strict, .patient = request.patient, .deadline = deadline, .work = Work::kRead}),
      request_(std::move(request)) {
  // An owner may persist in such a request for as long as another replica is away: that is not the owner's fault.
  const size_t owners = core_->ring->Owners(key_.partition).size();
  needs_most_ = request_.consistency.has_quorum && request_.consistency.quorum > owners / 2 + 1;
  blames_late_ = !patient_ && !needs_most_;
  const bool mints = request_.op == ClientOp::kPut || request_.op == ClientOp::kDelete;
  numbers_attempts_ = mints && core_->ring->state().level >= kLevelOfAttempts;
}

std::shared_ptr<ForwardRound> ForwardRound::Start(CorePtr core, ClientRequest request, RecordKey key, bool strict,
                                                  MonotonicTime deadline) {
  auto round = std::make_shared<ForwardRound>(std::move(core), std::move(request), std::move(key), strict, deadline);
  round->ListOwners();
  ProbeAvoided(round->core_, round->key_, round->epoch_);
  round->GoOn(/*free=*/true);
  return round;
}

// If a fallback can take the request, the round asks no owner that is out of reach or disqualified. It asks one of the
// late owners if no other is left (P39).
void ForwardRound::ListOwners() {
  for (MemberId owner : OtherOwners(Spread::kByPartition)) {
    const Standing standing = core_->StandingOf(owner);
    const bool left_out = standing >= Standing::kSilent || (standing == Standing::kDisqualified && book_.size() > 0);
    if (!sloppy_ || !left_out) book_.Add(owner, owner);
  }
}

std::optional<size_t> ForwardRound::Next() {
  const std::optional<size_t> idle = book_.FirstIdle();
  if (idle.has_value() || !sloppy_) return idle;
  const std::optional<MemberId> fallback = NextCoordinator(*core_, key_.partition, book_);
  return fallback.has_value() ? std::optional(book_.Add(*fallback, MemberId{})) : std::nullopt;
}

// A read that is late is cheap to ask elsewhere; a write is not. Another owner does no better if it needs them all.
// After each node that was too late to begin the write, the next one has twice the time. So a write that takes long to
// begin everywhere begins somewhere.
MonotonicTime ForwardRound::LateAt(MemberId member, MonotonicTime now) const {
  const Duration read = core_->health.HedgeDelay(member);
  if (!IsMutation(request_.op) && !needs_most_) return now + PatienceWith(read);
  // A conditional write may wait for its turn and its lease.
  const bool strict =
      (!sloppy_ || needs_most_ || request_.if_unchanged) && core_->StandingOf(member) < Standing::kSilent;
  const Duration patience =
      PatienceWithMutation(read, core_->health.HedgeDelay(member, Work::kWrite), strict, deadline_ - now);
  return now + BackoffAfter(times_too_late_, patience, kDoublingsMax);
}

ClientRequest ForwardRound::RequestOf(uint32_t attempt) const {
  ClientRequest request = request_;
  request.budget = std::max(Duration{1}, deadline_ - core_->env.clock.Now());
  if (!IsMutation(request_.op) || !attempts_.AnyOtherInDoubt(attempt)) return request;
  request.retry = true;
  if (!numbers_attempts_) return request;
  request.forwarded_before = attempt;
  // A client that numbers no attempts still tells which one is its first.
  if (!request_.retry) request.attempt = std::max(request.attempt, 1U);
  return request;
}

void ForwardRound::Ask(size_t index) {
  const MonotonicTime now = core_->env.clock.Now();
  const MemberId member = book_[index].member;
  const uint32_t attempt = attempts_.Begin();
  if (member == core_->options.self) {
    CancelTimer();
    book_.Ask(index, now, AttemptBook::kNever);
    here_ = index;
    done_.Set({.here = true});
    return;
  }
  const MonotonicTime late_at = LateAt(member, now);
  book_.Ask(index, now, late_at);
  ForwardRequest forward{.request = RequestOf(attempt), .as_fallback = !book_[index].IsOwner()};
  // An owner that runs out of time says why: its answer is to be here before this node's time ends, too.
  forward.request.budget -= std::min(forward.request.budget / 10, kReplyTime);
  // P8: then another node may be asked, and the client may have its answer and write again. A delete, a touch or a
  // last-writer-wins put that hung here until then would undo that write.
  if (IsMutation(request_.op)) forward.request.valid_until = std::min(late_at, ValidUntil());
  const Asked asked{.index = index, .attempt = attempt, .connected = core_->env.transport.IsConnected(member)};
  const bool waits_if_lost = asked.connected && MayUndoLaterWrites();
  core_->env.transport.Call(member, std::move(forward), deadline_,
                            [round = shared_from_this(), asked, waits_if_lost](absl::StatusOr<PeerReply> reply) {
                              if (waits_if_lost && absl::IsUnavailable(reply.status())) {
                                round->OnLost(asked, reply.status());
                              } else {
                                round->OnPeer(asked, std::move(reply));
                              }
                            });
  SetTimer(shared_from_this(), NextWake());
}

// P8: the node may live although the connection broke, and begin the mutation as long as it is valid.
void ForwardRound::OnLost(Asked asked, const absl::Status& why) {
  if (core_->stopped() || finished_) return;
  core_->env.executor.RunAt(std::min(book_[asked.index].due, ValidUntil()),
                            [round = shared_from_this(), asked, why] { round->OnPeer(asked, why); });
}

void ForwardRound::GoOn(bool free) {
  // P51: the next node can't tell that the client has left.
  if (ReplacesAll(request_) && IsAbandoned(request_, core_->env.clock.Now())) {
    return Finish(MakeReply(*core_, AbandonedError(), MutationOutcome::kNotApplied));
  }
  // An attempt that has been answered while the round goes on is a success that was set aside.
  const auto is_awaited = [](const Attempt& attempt) { return attempt.HoldsPlace() && attempt.IsOpen(); };
  const bool waits = std::ranges::any_of(book_, is_awaited);
  const std::optional<size_t> next = waits ? std::nullopt : Next();
  if (next.has_value() && (free || core_->retry_budget.TryTake())) {
    Ask(*next);
    return;
  }
  if (!waits && !next.has_value()) LeaveOutOfReach(nullptr);
  const auto may_answer = [](const Attempt& attempt) { return attempt.IsOpen() && attempt.state != State::kLeft; };
  if (std::any_of(book_.begin(), book_.end(), may_answer)) {
    SetTimer(shared_from_this(), NextWake());
    return;
  }
  if (Persists(/*needed=*/0)) {
    if (!anew_at_.has_value()) {
      anew_at_ = core_->env.clock.Now() + PauseBeforeRepeat(/*refused=*/true, times_begun_++, Duration{0});
    }
    return SetTimer(shared_from_this(), std::min(deadline_, *anew_at_));
  }
  // The client can ask where they are.
  if (!last_error_.has_value()) {
    last_error_ = MakeReply(*core_, absl::UnavailableError("no owner of the key and no fallback can be reached"),
                            MutationOutcome::kNotApplied);
  }
  Finish(*std::move(last_error_));
}

// Nobody could be reached. The owners that were left out at first are now asked, too.
void ForwardRound::BeginAnew() {
  anew_at_.reset();
  CeaseToRepeat();
  absl::InlinedVector<MemberId, 4> silent = OtherOwners(Spread::kByPartition);
  for (size_t i = 0; i < book_.size(); ++i) {
    if (book_[i].state != State::kFailed) continue;
    book_.Renew(i);
    silent.erase(std::remove(silent.begin(), silent.end(), book_[i].member), silent.end());
  }
  // A call without an answer stays as it is, for it may be answered yet; its owner gets another one.
  for (MemberId owner : silent) book_.Add(owner, owner);
  ++core_->figures.repeats;
  GoOn(/*free=*/true);
}

std::optional<ClientReply> ForwardRound::EndHere(ClientReply reply) {
  const size_t index = *std::exchange(here_, std::nullopt);
  NoteOutcome(attempts_.count() - 1, &reply);
  if (std::optional<ClientReply> earlier = TakeEarlierSuccess()) reply = *std::move(earlier);
  if (!Undone(book_[index], reply)) {
    finished_ = true;
    CeaseToRepeat();
    return Judged(std::move(reply));
  }
  done_ = {};
  const bool no_room = absl::IsResourceExhausted(reply.status);
  OnUndone(index, std::move(reply), /*free=*/no_room);
  return std::nullopt;
}

void ForwardRound::OnDue() {
  if (finished_ || here_.has_value() || core_->stopped()) return;
  if (held_reply_.has_value()) return FinishOrHold(*std::exchange(held_reply_, std::nullopt));
  const MonotonicTime now = core_->env.clock.Now();
  if (now >= deadline_) {
    const MutationOutcome outcome = IsMutation(request_.op) ? MutationOutcome::kUnknown : MutationOutcome::kNotApplied;
    std::string text = "no owner of the key answered in time";
    if (last_error_.has_value()) absl::StrAppend(&text, "; before that: ", last_error_->status.message());
    Finish(MakeReply(*core_, absl::DeadlineExceededError(text), outcome));
    return;
  }
  if (anew_at_.has_value() && now >= *anew_at_) return BeginAnew();
  bool joined = false;
  while (const std::optional<AttemptBook::Late> late = book_.NextLate(now)) {
    const std::optional<size_t> next = Next();
    joined |= MayJoin(*late, next.has_value() ? book_[*next].member : MemberId{}, core_->retry_budget);
  }
  GoOn(/*free=*/joined);
}

void ForwardRound::OnPeer(Asked asked, absl::StatusOr<PeerReply> peer_reply) {
  if (core_->stopped()) return;
  const size_t index = asked.index;
  core_->OnReply(book_[index].member, peer_reply.status());
  if (finished_) return;
  absl::StatusOr<ForwardReply> reply = AsForwardReply(std::move(peer_reply));
  if (reply.ok()) {
    NoteOutcome(asked.attempt, &reply->reply);
  } else if (!asked.connected || FoundNoRoom(reply.status())) {
    attempts_.NoteNotApplied(asked.attempt);
  }
  const bool succeeded = reply.ok() && reply->reply.status.ok();
  if (succeeded && numbers_attempts_ && attempts_.AnyLaterInDoubt(asked.attempt)) {
    SetSuccessAside(asked, std::move(reply->reply));
  } else if (here_.has_value()) {
    book_.Fail(index);
  } else if (std::optional<ClientReply> earlier = succeeded ? std::nullopt : TakeEarlierSuccess()) {
    book_.Fail(index);
    Finish(*std::move(earlier));
  } else if (held_reply_.has_value()) {
    book_.Answer(index);
    ClientReply held = *std::exchange(held_reply_, std::nullopt);
    FinishOrHold(!held.status.ok() && succeeded ? std::move(reply->reply) : std::move(held));
  } else if (!reply.ok()) {
    OnFailure(index, reply.status());
  } else if (Undone(book_[index], reply->reply)) {
    const bool no_room = !book_[index].IsOwner() && absl::IsResourceExhausted(reply->reply.status);
    OnUndone(index, std::move(reply->reply), /*free=*/no_room);
  } else {
    book_.Answer(index);
    FinishOrHold(std::move(reply->reply));
  }
}

void ForwardRound::NoteOutcome(uint32_t attempt, ClientReply* reply) {
  const bool is_doubtful_refusal = absl::IsAborted(reply->status) && reply->outcome == MutationOutcome::kUnknown;
  if (is_doubtful_refusal && !request_.retry && !attempts_.AnyOtherInDoubt(attempt)) {
    reply->status = ChangedError();
    reply->outcome = MutationOutcome::kNotApplied;
    reply->may_redo = false;
  }
  if (reply->outcome == MutationOutcome::kNotApplied) attempts_.NoteNotApplied(attempt);
}

// P64: the later attempt may have minted on a node that reaches nobody. If the client had its answer and deleted the
// key, that version would still turn up.
void ForwardRound::SetSuccessAside(Asked asked, ClientReply reply) {
  if (!earlier_success_.has_value() || earlier_success_->attempt < asked.attempt) {
    earlier_success_ = {.attempt = asked.attempt, .reply = std::move(reply)};
  }
  ++times_too_late_;
  book_.Answer(asked.index);
  book_.Add(book_[asked.index].member, book_[asked.index].target);
  if (!here_.has_value() && !held_reply_.has_value()) GoOn(/*free=*/true);
}

std::optional<ClientReply> ForwardRound::TakeEarlierSuccess() {
  if (!earlier_success_.has_value() || attempts_.AnyLaterInDoubt(earlier_success_->attempt)) return std::nullopt;
  return std::exchange(earlier_success_, std::nullopt)->reply;
}

bool ForwardRound::MayUndoLaterWrites() const {
  return UndoesLaterWrites(request_.op, ReplacesAll(request_), core_->ring->ConflictOf(key_.bucket));
}

// P8: a late node may answer after the next one was asked. The client writes again once it has the reply, and the next
// node must not begin the mutation after that.
void ForwardRound::FinishOrHold(ClientReply reply) {
  const auto last_asked = std::ranges::find(book_, State::kAsked, &Attempt::state);
  if (last_asked == book_.end() || !MayUndoLaterWrites()) return Finish(std::move(reply));
  const MonotonicTime valid_until = std::min(last_asked->due, ValidUntil());
  if (core_->env.clock.Now() >= valid_until) return Finish(std::move(reply));
  held_reply_ = std::move(reply);
  SetTimer(shared_from_this(), valid_until);
}

MonotonicTime ForwardRound::ValidUntil() const { return std::min(deadline_, request_.valid_until.value_or(deadline_)); }

// Whether another node may do what this one refused. A fallback that can keep no hint sends on to the next one (P17).
bool ForwardRound::Undone(const Attempt& attempt, const ClientReply& reply) const {
  if (RefusedAtOnce(reply)) return true;
  const bool too_late = absl::IsDeadlineExceeded(reply.status) && reply.outcome == MutationOutcome::kNotApplied;
  if (too_late && ValidUntil() - core_->env.clock.Now() > kReplyTime) return true;
  const bool no_room = absl::IsResourceExhausted(reply.status) && reply.retry_after_ms == 0;
  return !attempt.IsOwner() && no_room && reply.outcome == MutationOutcome::kNotApplied;
}

void ForwardRound::OnFailure(size_t index, const absl::Status& status) {
  const Attempt& attempt = book_[index];
  if (!absl::IsDeadlineExceeded(status) && !attempt.WasLate()) core_->OnStrike(key_, attempt.member, attempt.sent_at);
  const std::string text =
      absl::StrCat("forwarding to ", core_->NameOf(attempt.member), attempt.IsOwner() ? ", an owner" : ", a fallback",
                   " of the key, failed: ", status.ToString());
  OnUndone(index, MakeReply(*core_, absl::UnavailableError(text), MutationOutcome::kNotApplied),
           /*free=*/FoundNoRoom(status));
}

void ForwardRound::OnUndone(size_t index, ClientReply error, bool free) {
  book_.Fail(index);
  if (absl::IsDeadlineExceeded(error.status)) ++times_too_late_;
  last_error_ = std::move(error);
  GoOn(free || core_->StandingOf(book_[index].member) >= Standing::kDisqualified);
}

// Another node may have done what the one that answered refused.
ClientReply ForwardRound::Judged(ClientReply reply) const {
  if (IsMutation(request_.op) && attempts_.AnyInDoubt()) NoteEarlierAttempt(&reply);
  return reply;
}

void ForwardRound::Finish(ClientReply reply) {
  finished_ = true;
  CeaseToRepeat();
  CancelTimer();
  // P17: at last it is the cluster that has no room, not this request that is wrong.
  const bool fallbacks_tried = std::any_of(book_.begin(), book_.end(), [](const Attempt& a) { return !a.IsOwner(); });
  if (absl::IsResourceExhausted(reply.status) && reply.retry_after_ms == 0 && fallbacks_tried) {
    reply.status = absl::UnavailableError(
        absl::StrCat("no owner of the key can be reached, and no fallback has room: ", reply.status.ToString()));
  }
  done_.Set({.reply = Judged(std::move(reply))});
}

}  // namespace henge
