#include "coordinator/read_round.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/bounded_read.h"
#include "coordinator/fallbacks.h"
#include "coordinator/probe.h"
#include "coordinator/replies.h"

namespace henge {
namespace {

// A write that goes on without a lease may lose an update. So the owners get longer than a busy machine pauses.
constexpr Duration kReachPatience = std::chrono::milliseconds(400);

absl::StatusOr<ReadReply> AsReadReply(absl::StatusOr<PeerReply> reply) {
  if (!reply.ok()) return std::move(reply).status();
  if (auto* read = std::get_if<ReadReply>(&*reply)) return std::move(*read);
  return absl::InternalError("the peer answered a read with another kind of reply");
}

// Whether a failed call says that the replica itself is in trouble, rather than this one record or its epoch.
bool ShowsTrouble(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsResourceExhausted(status);
}

// How many nodes are in reach and have yet to answer.
int AnswersToCome(const CoordinatorCore& core, const AttemptBook& book) {
  return static_cast<int>(std::ranges::count_if(book, [&core](const Attempt& attempt) {
    return attempt.IsOpen() && core.StandingOf(attempt.member) < Standing::kSilent;
  }));
}

int AnswersToSettle(const ReadPlan& plan) { return plan.at_least == 0 ? plan.needed : plan.at_least; }

int Candidates(const CoordinatorCore& core, const RecordKey& key, const ReadPlan& plan) {
  return static_cast<int>(core.ring->Owners(key.partition).size()) + (plan.as_fallback ? 1 : 0);
}

ReadPlan ForPresentOwners(const CoordinatorCore& core, const RecordKey& key, ReadPlan plan) {
  plan.needed = core.ring->QuorumOfRound(key.partition, plan.needed);
  return plan;
}

}  // namespace

ReadRound::ReadRound(CorePtr core, RecordKey key, ReadPlan plan, MonotonicTime deadline)
    : RequestRound(std::move(core), std::move(key),
                   {.strict = plan.strict, .patient = plan.patient, .deadline = deadline, .work = Work::kRead}),
      conflict_(core_->ring->ConflictOf(key_.bucket)),
      plan_(ForPresentOwners(*core_, key_, plan)),
      tally_(plan_.needed, Candidates(*core_, key_, plan)),
      known_(core_->KnownIn(key_.partition)),
      fallbacks_loaded_(!sloppy_) {}

std::shared_ptr<ReadRound> ReadRound::Start(CorePtr core, RecordKey key, ReadPlan plan, MonotonicTime deadline) {
  auto round = std::make_shared<ReadRound>(std::move(core), std::move(key), plan, deadline);
  round->Begin();
  return round;
}

void ReadRound::Begin() {
  const MemberId self = core_->options.self;
  book_.Add(self, plan_.as_fallback ? MemberId{} : self);
  for (MemberId other : OtherOwners(Spread::kByNode)) book_.Add(other, other);
  AskFirst();
}

// Asks the same replicas again, and forgets what they have answered or still will.
void ReadRound::StartOver(Era seen) {
  ++pass_;
  known_ = seen;
  era_ = seen;
  for (const Attempt& attempt : std::exchange(book_, {})) book_.Add(attempt.member, attempt.target);
  tally_ = ReadTally(plan_.needed, static_cast<int>(book_.size()));
  versions_.clear();
  own_leaf_.reset();
  peers_asked_ = false;
  hurried_ = false;
  CancelTimer();
  AskFirst();
}

void ReadRound::AskFirst() {
  const MonotonicTime now = core_->env.clock.Now();
  book_.Ask(0, now, now + core_->health.HedgeDelay(book_[0].member));
  ReadLocally();
  if (!peers_asked_) {
    // A record in memory is answered within this turn. If there is no answer by the end of the turn, the record is on
    // the disk.
    auto& reads = core_->reads_of_turn;
    reads.push_back(shared_from_this());
    if (reads.size() > 1) return;
    core_->env.executor.AtTurnEnd(TurnPhase::kCommit, [core = core_] {
      ++core->turns_with_reads;
      for (const auto& read : std::exchange(core->reads_of_turn, {})) read->OnTurnEnd();
    });
  }
}

void ReadRound::ReadLocally() {
  auto done = [round = shared_from_this(), pass = pass_](absl::StatusOr<ReadReply> reply) {
    if (pass == round->pass_) round->OnLocal(std::move(reply));
  };
  if (plan_.as_fallback) {
    core_->hints->Read(key_, std::move(done));
  } else {
    core_->local.Read(key_, std::move(done));
  }
}

void ReadRound::OnTurnEnd() {
  if (peers_asked_ || core_->stopped()) return;
  // With the leaf of the local record, equal peers read nothing (P47). A slow disk is hedged as any replica is.
  if (plan_.as_fallback && (plan_.bound == nullptr || plan_.bound->MayAskEarly())) return AskPeers();
  if (!timer_.has_value()) SetTimer(shared_from_this(), NextWake());
}

void ReadRound::AskPeers() {
  const bool first_time = !std::exchange(peers_asked_, true);
  while (!EnoughAsked()) {
    const std::optional<size_t> next = Next();
    if (!next.has_value()) break;
    Ask(*next, first_time);
  }
  ProbeAvoided(core_, key_, epoch_);
  if (!timer_.has_value()) SetTimer(shared_from_this(), NextWake());
}

// Whether R have answered or are waited for, an owner among them (P14).
bool ReadRound::EnoughAsked() const {
  int asked = 0;
  bool owner = plan_.absent_hint_counts;
  for (const Attempt& attempt : book_) {
    if (!attempt.HoldsPlace()) continue;
    ++asked;
    owner |= attempt.IsOwner();
  }
  return asked >= plan_.needed && owner;
}

std::optional<size_t> ReadRound::Next() {
  const std::optional<size_t> next = book_.FirstIdle();
  return next.has_value() || !LoadFallbacks() ? next : book_.FirstIdle();
}

// Adds the fallbacks, which may keep hints for the owners. Returns whether there are any.
bool ReadRound::LoadFallbacks() {
  if (std::exchange(fallbacks_loaded_, true)) return false;
  const FallbackList fallbacks = FallbacksToAsk(*core_, key_.partition);
  // A hint lies with one of the first in reach; a large cluster is not searched.
  const size_t count = std::min(fallbacks.size(), core_->ring->Owners(key_.partition).size());
  for (size_t i = 0; i < count; ++i) book_.Add(fallbacks[i], MemberId{});
  tally_.AddCandidates(static_cast<int>(count));
  return count > 0;
}

// P39: if all others are late, none counts as such; but those that aren't there at all are asked beside each other.
bool ReadRound::NotToWaitFor(MemberId member) const {
  const Standing standing = core_->StandingOf(member);
  if (standing == Standing::kWell || standing >= Standing::kSilent) return standing != Standing::kWell;
  return InTouch() && (standing == Standing::kDisqualified || core_->hedge_budget.TryTake());
}

void ReadRound::Ask(size_t index, bool first) {
  const MemberId member = book_[index].member;
  const MonotonicTime now = core_->env.clock.Now();
  book_.Ask(index, now, now + core_->health.HedgeDelay(member), first);
  if (NotToWaitFor(member)) book_.SetAside(index);
  Send(index);
}

void ReadRound::Send(size_t index) {
  const bool owner = book_[index].IsOwner();
  ReadRequest request{.key = key_, .epoch = epoch_, .from_hints = !owner, .era = core_->EraOf(key_.partition)};
  if (pass_ > 0) request.era = std::max(request.era, known_);
  if (owner && book_[0].state == State::kAnswered && !versions_[book_[0].answer].bytes.empty()) {
    request.known_digest = ObjectDigest(versions_[book_[0].answer].bytes);
  }
  if (owner && book_[0].state == State::kAnswered) request.known_leaf = own_leaf_;
  core_->env.transport.Call(book_[index].member, std::move(request), deadline_,
                            [round = shared_from_this(), index, pass = pass_](absl::StatusOr<PeerReply> reply) {
                              if (pass == round->pass_) round->OnPeer(index, std::move(reply));
                            });
}

// Everybody was asked, and too few have answered. A message may be lost, and a replica may be back.
void ReadRound::AskAgain() {
  if (!fallbacks_loaded_) return;
  ProbeAvoided(core_, key_, epoch_);
  while (const std::optional<size_t> again = NextToRepeat()) {
    ++core_->figures.repeats;
    if (*again == 0) {
      ReadLocally();
    } else {
      Send(*again);
    }
  }
}

// A further owner joins each replica that is late. Once no owner is left, a fallback does.
void ReadRound::OnDue() {
  if (finished_ || core_->stopped()) return;
  const MonotonicTime now = core_->env.clock.Now();
  if (now >= deadline_) {
    if (MaySettle()) return Settle();
    return Finish(StandInsDecide() ? Verdict::kMet : Verdict::kPending);
  }
  while (const std::optional<AttemptBook::Late> late = book_.NextLate(now)) {
    const std::optional<size_t> next = Next();
    const MemberId member = next.has_value() ? book_[*next].member : MemberId{};
    if (!MayJoin(*late, member, core_->hedge_budget) || !next.has_value()) continue;
    ++core_->figures.hedges;
    AskPeers();
  }
  Decide();
  if (finished_) return;
  AskAgain();
  SetTimer(shared_from_this(), NextWake());
}

bool ReadRound::EndsForMemory(const absl::StatusOr<ReadReply>& reply) {
  if (plan_.bound == nullptr || !reply.ok() || plan_.bound->Cover(reply->object.size())) return false;
  peers_asked_ = true;
  Finish(Verdict::kPending);
  return true;
}

// The calls to a replica that hangs keep the round alive until their deadline.
void ReadRound::Leave() {
  plan_.bound = nullptr;
  size_t bytes = 0;
  for (const Version& version : versions_) bytes += version.bytes.size();
  if (!finished_ || bytes <= ReadBudget::kSmallRecordBytes) return;
  const bool awaits_more = std::any_of(book_.begin(), book_.end(), [](const Attempt& one) { return one.IsOpen(); });
  if (repairing_ && awaits_more && kept_.emplace(core_->repairs.Enter(bytes)).admitted()) return;
  repairing_ = false;
  versions_.clear();
}

void ReadRound::OnLocal(absl::StatusOr<ReadReply> reply) {
  // A repeated read may be answered twice. "The same" of a peer means the first answer, whose digest it was told.
  if (core_->stopped() || book_[0].state == State::kAnswered) return;
  // Never struck, but its own latency says when to hedge around a slow disk.
  if (reply.ok() && book_[0].first) core_->OnFirstAnswer(book_[0].member, book_[0].sent_at);
  if (finished_) {
    OnLateAnswer(0, std::move(reply));
    return;
  }
  if (EndsForMemory(reply)) return;
  if (reply.ok()) own_leaf_ = reply->leaf;
  Record(0, std::move(reply));
  // The record of an owner is there, so that the peers can be told its digest.
  if (tally_.verdict() == Verdict::kPending) AskPeers();
  peers_asked_ = true;
  Decide();
}

void ReadRound::OnPeer(size_t index, absl::StatusOr<PeerReply> peer_reply) {
  if (core_->stopped()) return;
  const Attempt& attempt = book_[index];
  absl::StatusOr<ReadReply> reply = AsReadReply(std::move(peer_reply));
  core_->OnReply(attempt.member, reply.status());
  if (reply.ok()) {
    if (attempt.first) core_->OnFirstAnswer(attempt.member, attempt.sent_at);
  } else if (ShowsTrouble(reply.status()) && !attempt.WasLate()) {
    core_->OnStrike(key_, attempt.member, attempt.sent_at);
  }
  if (reply.ok() && reply->era > known_) {
    if (reply->era > core_->KnownIn(key_.partition)) core_->behind(key_.partition);
    if (finished_) {
      repairing_ = false;
    } else {
      StartOver(reply->era);
    }
    return;
  }
  if (finished_) {
    OnLateAnswer(index, std::move(reply));
    return;
  }
  if (EndsForMemory(reply)) return;
  Record(index, std::move(reply));
  // A failure is replaced by the next owner at once.
  if (book_[index].state == State::kFailed && tally_.verdict() == Verdict::kPending) AskPeers();
  Decide();
}

absl::Status ReadRound::CheckCounts(size_t index, const ReadReply& reply) {
  if (index == 0 && pass_ > 0 && core_->KnownIn(key_.partition) < known_) {
    return absl::FailedPreconditionError("its copy is older than the last reaping: it catches up first");
  }
  if (!plan_.strict || plan_.counts_new_copies || reply.awaits == MemberId()) return absl::OkStatus();
  awaited_ = reply.awaits;
  return UnconfirmedError(core_->ring->state(), awaited_);
}

void ReadRound::Record(size_t index, absl::StatusOr<ReadReply> reply) {
  if (absl::Status counts = reply.ok() ? CheckCounts(index, *reply) : absl::OkStatus(); !counts.ok()) {
    reply = std::move(counts);
  }
  const MemberId member = book_[index].member;
  const bool counts_as_owner = book_[index].IsOwner() || plan_.absent_hint_counts;
  absl::StatusOr<int> version = reply.ok() ? VersionOf(*reply) : absl::StatusOr<int>(reply.status());
  const bool has_hint = version.ok() && reply->found && !plan_.tests_reach;
  if (version.ok() && !counts_as_owner && !has_hint) version = absl::NotFoundError("keeps no hint for the key");
  if (version.ok()) {
    book_.Answer(index, *version);
    if (reply->awaits != MemberId()) has_new_copy_ = true;
    tally_.AddAnswer(member, counts_as_owner, reply->found);
  } else {
    book_.Fail(index, std::move(version).status());
    tally_.AddFailure(member);
  }
}

absl::StatusOr<int> ReadRound::VersionOf(ReadReply& reply) {
  if (reply.found) era_ = std::min(era_, reply.era);
  if (reply.same) {
    if (book_[0].state != State::kAnswered) return absl::InternalError("the replica answered \"same\" unasked");
    return book_[0].answer;
  }
  if (!reply.found) reply.object.clear();
  for (size_t i = 0; i < versions_.size(); ++i) {
    if (versions_[i].bytes == reply.object) return static_cast<int>(i);
  }
  Version version;
  if (reply.found) {
    absl::StatusOr<Object> object = Object::Decode(reply.object);
    if (!object.ok()) return std::move(object).status();
    version.object = *std::move(object);
    version.bytes = std::move(reply.object);
  }
  versions_.push_back(std::move(version));
  return static_cast<int>(versions_.size()) - 1;
}

void ReadRound::Decide() {
  if (finished_) return;
  hurried_ = StandInsDecide() || (plan_.as_fallback && tally_.owner_answers() == 0);
  // When everybody was asked, a read doesn't wait to its deadline for those out of reach. Another node may well reach
  // them, and the client can ask there.
  if (fallbacks_loaded_ && (hurried_ || tally_.verdict() == Verdict::kPending)) LeaveOutOfReach(&tally_);
  if (tally_.verdict() == Verdict::kMet) return Finish(Verdict::kMet);
  missing_until_ = AttemptBook::kNever;
  if (tally_.verdict() == Verdict::kPending && !MaySettle()) return;
  // Calls that end with the deadline are no failures of their replicas: the time ran out.
  const bool in_time = core_->env.clock.Now() < deadline_;
  // Too few owners are left: the read asks the fallbacks before it fails.
  if (in_time && tally_.verdict() == Verdict::kImpossible && (LoadFallbacks() || (sloppy_ && !MaySettle()))) AskPeers();
  if (MaySettle()) {
    if (!AwaitsMissing(plan_.tests_reach ? kReachPatience : kPatienceMin)) return Settle();
    return WakeBy(shared_from_this(), NextWake());
  }
  if (tally_.verdict() == Verdict::kPending) return;
  if (StandInsDecide()) {
    if (in_time && MoreToCome() && MayRepeat()) return WakeBy(shared_from_this(), NextWake());
    return Finish(Verdict::kMet);
  }
  if (!in_time) return Finish(Verdict::kPending);
  // P54: the quorum is lost, but the answers that are still to come may let the read settle.
  const int to_come = sloppy_ ? AnswersToCome(*core_, book_) : 0;
  if (to_come > 0 && tally_.answers() + without_hint() + to_come >= AnswersToSettle(plan_)) {
    return WakeBy(shared_from_this(), NextWake());
  }
  if (!IsFutile() && Persists(plan_.needed)) return WakeBy(shared_from_this(), NextWake());
  Finish(Verdict::kImpossible);
}

int ReadRound::owners() const {
  return static_cast<int>(std::ranges::count_if(book_, [this](const Attempt& one) { return AnsweredAsOwner(one); }));
}

int ReadRound::without_hint() const {
  return static_cast<int>(std::ranges::count_if(book_, [](const Attempt& one) {
    return !one.IsOwner() && one.state == State::kFailed && absl::IsNotFound(one.error);
  }));
}

// P54: a sloppy read goes on wherever a sloppy write does.
bool ReadRound::MaySettle() const {
  return tally_.owner_answers() > 0 && tally_.answers() + without_hint() >= AnswersToSettle(plan_);
}

void ReadRound::Settle() {
  settled_ = true;
  core_->env.tracer.Event(Severity::kDebug, "ReadOfFewOwners", {{"owners", int64_t{owners()}}});
  Finish(Verdict::kMet);
}

// The owner that a strict read waits for is held dead, so it may be away for long. The client asks again by itself. The
// other replicas first get their time, so that the error doesn't blame them.
bool ReadRound::IsFutile() const {
  if (patient_ || awaited_ == MemberId() || !core_->Dead(awaited_)) return false;
  return AnswersToCome(*core_, book_) == 0;
}

// P14: where no owner answers, what stand-ins hold is the result.
bool ReadRound::StandInsDecide() const { return plan_.stand_ins_suffice && sloppy_ && tally_.only_stand_ins(); }

// Whether a stand-in may still answer, or an owner is there and only recovering or behind: it soon answers.
bool ReadRound::MoreToCome() const {
  return std::any_of(book_.begin(), book_.end(), [](const Attempt& attempt) {
    if (attempt.IsOpen()) return attempt.state != State::kLeft;
    return attempt.IsOwner() && attempt.state == State::kFailed && ShowsItself(attempt.error);
  });
}

void ReadRound::Finish(Verdict verdict) {
  finished_ = true;
  CancelTimer();
  CeaseToRepeat();
  if (verdict == Verdict::kMet) MergeVersions();
  // More time would not have helped: an owner has to come back, or be removed (P15).
  if (verdict == Verdict::kPending && awaited_ != MemberId()) verdict = Verdict::kImpossible;
  done_.Set(verdict);
}

void ReadRound::MergeVersions() {
  merged_ = 0;
  if (versions_.size() == 1) return;
  Object merged = versions_[0].object;
  for (size_t i = 1; i < versions_.size(); ++i) MergeRecord(conflict_, &merged, versions_[i].object);
  for (size_t i = 0; i < versions_.size(); ++i) {
    if (versions_[i].object == merged) {
      merged_ = static_cast<int>(i);
      return;
    }
  }
  std::string bytes = merged.Encode();
  versions_.push_back({.bytes = std::move(bytes), .object = std::move(merged)});
  merged_ = static_cast<int>(versions_.size()) - 1;
}

absl::InlinedVector<MemberId, 4> ReadRound::Holders() const {
  absl::InlinedVector<MemberId, 4> holders;
  for (const Attempt& attempt : book_) {
    if (AnsweredAsOwner(attempt) && attempt.answer == merged_) holders.push_back(attempt.member);
  }
  return holders;
}

int ReadRound::stale() const {
  return static_cast<int>(std::count_if(book_.begin(), book_.end(), [this](const Attempt& attempt) {
    return AnsweredAsOwner(attempt) && attempt.answer != merged_;
  }));
}

std::string ReadRound::Describe() const {
  std::string text = absl::StrCat(tally_.owner_answers(), " of ", tally_.needed(), " needed owners answered");
  if (answered_by_hints() > 0) absl::StrAppend(&text, ", and ", answered_by_hints(), " of their stand-ins");
  absl::StrAppend(&text, " (");
  const char* separator = "";
  for (const Attempt& attempt : book_) {
    absl::StrAppend(&text, separator, core_->NameOf(attempt.member), attempt.IsOwner() ? ": " : " (hints): ",
                    attempt.state == State::kIdle       ? "not asked"
                    : attempt.state == State::kAnswered ? "answered"
                    : attempt.state == State::kFailed   ? attempt.error.ToString()
                                                        : "no answer");
    separator = "; ";
  }
  return absl::StrCat(text, ")");
}

}  // namespace henge
