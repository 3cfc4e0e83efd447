// How a write goes around owners that don't answer: when a fallback stands in for one.
#include <algorithm>
#include <utility>

#include "coordinator/probe.h"
#include "coordinator/write_round.h"

namespace henge {

// Before anything is sent: when the first owner may be late, so that most writes need no second timer.
MonotonicTime WriteRound::FirstDue() const {
  const MonotonicTime now = core_->env.clock.Now();
  MonotonicTime first = deadline_;
  for (MemberId owner : core_->ring->Owners(key_.partition)) {
    if (owner != core_->options.self) first = std::min(first, now + core_->health.HedgeDelay(owner, work_));
  }
  return first;
}

void WriteRound::OnDue() {
  if (core_->stopped() || (finished_ && !lingering_.has_value())) return;
  const MonotonicTime now = core_->env.clock.Now();
  if (!finished_ && now >= deadline_) {
    WriteEnd end;
    // A replacing write may have waited only for further owners.
    if (tally_.verdict() == Verdict::kMet) end.verdict = Verdict::kMet;
    // A mint that comes after the deadline refuses by itself, so what is not minted by now never will be.
    if (!sending_) end.not_minted = absl::DeadlineExceededError("the local record was not read in time");
    Finish(std::move(end));
    return;
  }
  if (!sending_) {
    SetTimer(shared_from_this(), std::min(deadline_, now + core_->options.hedge_delay_initial));
    return;
  }
  JoinLate(now);
  if (!finished_) Decide();
  if (!finished_) AskAgain();
  if (!finished_) {
    SetTimer(shared_from_this(), NextWake());
  } else if (lingering_.has_value() && !Lingers()) {
    Release();
  } else if (const MonotonicTime due = book_.NextDue(); lingering_.has_value() && due != AttemptBook::kNever) {
    SetTimer(shared_from_this(), due);
  }
}

// Everybody was asked, and W copies are not there. A message may be lost, and a replica may be back. No fallback stands
// in for owners that don't know the bucket or the layout yet: only they can still help.
void WriteRound::AskAgain() {
  const bool nobody_left = EverybodyAsked() || Repeats();
  if (!nobody_left || object_ == nullptr) return;
  ProbeAvoided(core_, key_, epoch_);
  // A refusal of this node's own store comes within the call, and may end the round.
  while (!finished_) {
    const std::optional<size_t> again = NextToRepeat();
    if (!again.has_value()) return;
    ++core_->figures.repeats;
    if (book_[*again].member == core_->options.self) {
      StoreLocally(*again);
    } else if (absl::IsOutOfRange(book_[*again].error) && book_[0].state == State::kAnswered && !plan_.as_fallback) {
      TransmitAnew(*again);
    } else {
      Transmit(*again);
    }
  }
}

// ---- Who is joined ----

Duration WriteRound::Patience(MemberId member) const { return PatienceWith(core_->health.HedgeDelay(member, work_)); }

// The fallback to ask next. None if no further one is left, or none may stand in.
MemberId WriteRound::NextFallback() {
  if (!sloppy_) return {};
  if (!fallbacks_.has_value()) {
    fallbacks_ = FallbacksToAsk(*core_, key_.partition);
    tally_.AddCandidates(static_cast<int>(fallbacks_->size()));
  }
  // After the end it is for the third copy only: not worth asking everybody.
  const size_t owners = core_->ring->Owners(key_.partition).size();
  const size_t asked_max = finished_ ? std::min(owners, fallbacks_->size()) : fallbacks_->size();
  return fallbacks_asked_ < asked_max ? (*fallbacks_)[fallbacks_asked_] : MemberId{};
}

// Asks somebody else for the copy that the attempt at `index` is about.
void WriteRound::StandIn(size_t index) {
  const MemberId target = book_[index].target;
  if (const MemberId fallback = NextFallback(); fallback != MemberId{}) {
    ++fallbacks_asked_;
    Send(book_.Add(fallback, target));
    return;
  }
  // While W is missing, each owner that was left out is asked: its answer frees its stand-in for another (P10).
  for (size_t i = 1; i < book_.size(); ++i) {
    if (book_[i].state == State::kIdle && (!finished_ || book_[i].member == target)) Send(i);
  }
}

// An owner that has no copy yet. Of several, the one with the fewest answers that the round still counts on.
std::optional<MemberId> WriteRound::MissingCopy() const {
  std::optional<MemberId> missing;
  int least = 0;
  for (const Attempt& owner : book_) {
    if (!owner.IsOwner() || HasCopy(owner.target)) continue;
    const auto hopes = static_cast<int>(std::ranges::count_if(
        book_, [&](const Attempt& other) { return other.target == owner.target && other.HoldsPlace(); }));
    if (missing.has_value() && hopes >= least) continue;
    missing = owner.target;
    least = hopes;
  }
  return missing;
}

// P10: a hint for an owner whose copy exists elsewhere adds nothing, but its node may still be the one that W needs.
void WriteRound::ReassignSpare() {
  if (!fallbacks_.has_value() && !plan_.as_fallback) return;
  // This node's own store may answer within the call, and that may end the round.
  for (size_t i = 0; i < book_.size() && !finished_ && tally_.verdict() != Verdict::kMet; ++i) {
    const MemberId member = book_[i].member;
    if (book_[i].IsOwner() || book_[i].state != State::kAnswered || tally_.Counts(member)) continue;
    const bool asked_again = std::ranges::any_of(
        book_, [member](const Attempt& other) { return other.member == member && other.state != State::kAnswered; });
    const std::optional<MemberId> target = MissingCopy();
    if (asked_again || !target.has_value()) continue;
    const size_t index = book_.Add(member, *target);
    if (member == core_->options.self) {
      book_.Ask(index, core_->env.clock.Now(), AttemptBook::kNever);
      StoreLocally(index);
    } else {
      Send(index);
    }
  }
}

// An owner with a stand-in gets no strike for a late write: its disk may stall, and the probes judge the owner.
void WriteRound::SetAside(size_t index) {
  book_.SetAside(index);
  book_.PutOff(index, AttemptBook::kNever);
}

// Fallbacks stand in at once for owners that were not asked, or were late before.
void WriteRound::JoinAvoided() {
  if (core_->AllWell() || object_ == nullptr) return;
  ProbeAvoided(core_, key_, epoch_);
  for (size_t i = 1, owners = book_.size(); sloppy_ && i < owners; ++i) {
    const Attempt owner = book_[i];
    // The stand-in of the first one is this node.
    if (owner.target == book_[0].target) continue;
    if (owner.state == State::kIdle) StandIn(i);
    if (owner.state != State::kAsked || core_->StandingOf(owner.member) == Standing::kWell) continue;
    const MemberId next = NextFallback();
    if (next == MemberId{} || !core_->MayGoAround(owner.member, next, core_->hedge_budget)) continue;
    SetAside(i);
    StandIn(i);
  }
}

// Before the end a fallback joins each owner that is later than usual, after the end each one that is much later.
void WriteRound::JoinLate(MonotonicTime now) {
  for (size_t i = 1; finished_ && i < book_.size(); ++i) {
    const Attempt& attempt = book_[i];
    const bool waited_for = attempt.IsOpen() && attempt.HoldsPlace();
    if (waited_for) book_.PutOff(i, std::max(attempt.due, attempt.sent_at + Patience(attempt.member)));
  }
  while (const std::optional<AttemptBook::Late> late = book_.NextLate(now)) {
    if (MayJoin(*late, NextFallback(), core_->hedge_budget)) StandIn(late->index);
  }
}

// ---- After the end ----

bool WriteRound::HasCopy(MemberId target) const {
  return std::any_of(book_.begin(), book_.end(), [target](const Attempt& attempt) {
    return attempt.target == target && attempt.state == State::kAnswered;
  });
}

bool WriteRound::Lingers() const {
  return std::any_of(book_.begin(), book_.end(),
                     [this](const Attempt& attempt) { return attempt.IsOpen() && !HasCopy(attempt.target); });
}

void WriteRound::Release() {
  CancelTimer();
  lingering_.reset();
  object_.reset();
}

}  // namespace henge
