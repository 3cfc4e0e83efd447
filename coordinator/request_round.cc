#include "coordinator/request_round.h"

#include <algorithm>

#include "coordinator/probe.h"

namespace henge {

RequestRound::RequestRound(CorePtr core, RecordKey key, Terms terms)
    : core_(std::move(core)),
      key_(std::move(key)),
      epoch_(core_->ring->Epoch(key_.partition)),
      era_(core_->EraOf(key_.partition)),
      deadline_(terms.deadline),
      work_(terms.work),
      sloppy_(!terms.strict && core_->hints != nullptr),
      patient_(terms.patient),
      age_(core_->BeginAge()) {}

bool RequestRound::MayPass(const Attempt& failed) const {
  if (own_is_final_ && failed.member == core_->options.self) return false;
  const absl::Status& error = failed.error;
  return error.ok() || !ShowsItself(error) || absl::IsOutOfRange(error) || absl::IsFailedPrecondition(error) ||
         absl::IsAborted(error) || absl::IsDataLoss(error);
}

void RequestRound::CancelTimer() {
  if (timer_.has_value()) core_->env.executor.Cancel(*std::exchange(timer_, std::nullopt));
}

absl::InlinedVector<MemberId, 4> RequestRound::OtherOwners(Spread spread) const {
  const MemberId self = core_->options.self;
  absl::InlinedVector<MemberId, 4> others;
  for (MemberId owner : core_->ring->Owners(key_.partition)) {
    if (owner != self) others.push_back(owner);
  }
  uint32_t rotation = 0;
  if (spread == Spread::kByPartition) {
    rotation = key_.partition.value() * 0x9E3779B1u >> 16;
  } else {
    // The members are a circle by their ids, and the next owner comes first. So of the owners of a partition, each one
    // is the first choice of one other. The load is even only if clients ask all owners equally often. In a cluster
    // with further members they may not, so there the order changes with each turn.
    const auto distance = [self](MemberId member) { return member.value() - self.value(); };  // wraps around
    std::sort(others.begin(), others.end(), [&](MemberId a, MemberId b) { return distance(a) < distance(b); });
    const size_t owners = core_->ring->Owners(key_.partition).size();
    if (core_->ring->state().members.size() > owners) rotation = core_->turns_with_reads;
  }
  core_->health.OrderByPreference(others, rotation);
  std::stable_partition(others.begin(), others.end(),
                        [this](MemberId other) { return core_->StandingOf(other) < Standing::kSilent; });
  return others;
}

bool RequestRound::MayJoin(const AttemptBook::Late& late, MemberId next, ShareBudget& budget) {
  const Attempt& attempt = book_[late.index];
  const bool self = attempt.member == core_->options.self;
  if (late.strike && !self && blames_late_) core_->OnStrike(key_, attempt.member, attempt.sent_at, work_);
  // It may wait for others, or be silent itself.
  if (late.strike && !blames_late_ && attempt.IsOwner()) SendProbe(core_, attempt.member, key_, epoch_);
  if (!late.join) return false;
  const bool join = next == MemberId{} || core_->MayGoAround(attempt.member, next, budget);
  if (join) {
    book_.Join(late.index);
  } else {
    book_.PutOff(late.index, core_->env.clock.Now() + core_->health.HedgeDelay(attempt.member, work_));
  }
  return join;
}

bool RequestRound::InTouch() const {
  return std::any_of(book_.begin(), book_.end(), [this](const Attempt& attempt) {
    return attempt.member != core_->options.self && core_->StandingOf(attempt.member) == Standing::kWell;
  });
}

std::optional<Duration> RequestRound::PatienceBeforeLeaving(const Attempt& attempt) const {
  const Standing seen = core_->SeenOf(attempt.member);
  // A minted version can't be taken back, so a write gives each replica the usual time.
  const bool at_once = work_ == Work::kRead && seen >= Standing::kDisqualified && InTouch();
  const Duration p95 = core_->health.HedgeDelay(attempt.member, work_);
  const std::optional<Duration> patience =
      henge::PatienceBeforeLeaving(seen, core_->Dead(attempt.member), at_once, p95);
  return patience.has_value() || !hurried_ ? patience : std::max(kPatienceMin, PatienceWith(p95));
}

std::optional<Duration> RequestRound::PauseBefore(const Attempt& attempt) const {
  const bool refused = attempt.state == State::kFailed;
  if (refused ? !MayPass(attempt) : attempt.member == core_->options.self) return std::nullopt;
  return PauseBeforeRepeat(refused, attempt.repeats, core_->health.HedgeDelay(attempt.member, work_));
}

bool RequestRound::MayRepeat() {
  if (!place_.has_value()) place_.emplace(core_->persisting.Enter(repeated_bytes_));
  return place_->admitted();
}

// Another node does better if this one is cut off. It is not if it reaches most owners of the key, and nobody else
// reaches the rest. After a start, the connections are still on their way.
bool RequestRound::MayPersist() const {
  if (patient_ || core_->env.clock.Now() - core_->started_at < core_->options.connect_grace) return true;
  size_t in_touch = 0;
  for (const Attempt& attempt : book_) {
    if (!attempt.IsOwner()) continue;
    const bool answered = attempt.state == State::kAnswered ||
                          (attempt.state == State::kFailed && !attempt.error.ok() && ShowsItself(attempt.error));
    const bool may_answer =
        attempt.IsOpen() && attempt.state != State::kLeft && core_->StandingOf(attempt.member) < Standing::kSilent;
    if (answered || may_answer) {
      ++in_touch;
    } else if (core_->ReachedByOthers(attempt.member)) {
      return false;
    }
  }
  return 2 * in_touch > core_->ring->Owners(key_.partition).size();
}

MonotonicTime RequestRound::AwaitedUntil(const Attempt& attempt, Duration patience, MonotonicTime now) const {
  const bool reads = work_ == Work::kRead;
  if (attempt.state == State::kAnswered || (!reads && !attempt.IsOwner())) return now;
  // A read asks it soon. A write has left it out, because it is held dead.
  if (attempt.state == State::kIdle) return reads ? AttemptBook::kNever : now;
  const bool failed = attempt.state == State::kFailed;
  if (failed && (!attempt.IsOwner() || !MayPass(attempt))) return now;
  // Gossip alone may be wrong.
  if (core_->Dead(attempt.member) && (failed || core_->SeenOf(attempt.member) >= Standing::kDisqualified)) return now;
  const Duration wait = std::max(patience, PatienceWith(core_->health.HedgeDelay(attempt.member, work_)));
  return core_->health.SilentFor(attempt.member, now) >= wait ? now : attempt.sent_at + wait;
}

bool RequestRound::AwaitsMissing(Duration patience) {
  const MonotonicTime now = core_->env.clock.Now();
  MonotonicTime until = now;
  bool any_failed = false;
  for (const Attempt& attempt : book_) {
    until = std::max(until, AwaitedUntil(attempt, patience, now));
    any_failed |= attempt.state == State::kFailed;
  }
  const bool waits = now < std::min(until, deadline_);
  missing_until_ = waits ? until : AttemptBook::kNever;
  // A connection that has just broken may be back in a moment.
  if (waits && any_failed) MayRepeat();
  return waits;
}

bool RequestRound::Persists(int needed) {
  const auto may_succeed = [this](const Attempt& a) { return a.state != State::kFailed || MayPass(a); };
  return std::count_if(book_.begin(), book_.end(), may_succeed) >= needed && MayPersist() && MayRepeat();
}

std::optional<size_t> RequestRound::NextToRepeat() {
  const MonotonicTime now = core_->env.clock.Now();
  const auto pause = [this](const Attempt& attempt) { return PauseBefore(attempt); };
  if (book_.NextRepeat(pause) > now || !MayRepeat()) return std::nullopt;
  epoch_ = core_->ring->Epoch(key_.partition);
  return book_.NextToRepeat(now, pause);
}

void RequestRound::LeaveOutOfReach(NodeTally* tally) {
  const MonotonicTime now = core_->env.clock.Now();
  const auto patience = [this](const Attempt& attempt) { return PatienceBeforeLeaving(attempt); };
  while (const std::optional<size_t> left = book_.NextToLeave(now, patience)) {
    if (tally != nullptr) tally->AddFailure(book_[*left].member);
  }
}

MonotonicTime RequestRound::NextWake() const {
  const auto patience = [this](const Attempt& attempt) { return PatienceBeforeLeaving(attempt); };
  const MonotonicTime wake = std::min({deadline_, missing_until_, book_.NextWake(core_->env.clock.Now(), patience)});
  if (!Repeats()) return wake;
  return std::min(wake, book_.NextRepeat([this](const Attempt& attempt) { return PauseBefore(attempt); }));
}

}  // namespace henge
