#include "coordinator/write_round.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/mutation_operation.h"
#include "core/model/versions/conflict.h"
#include "core/model/versions/object.h"
#include "core/model/versions/read_edge.h"

namespace henge {
namespace {

// The peer's vector entry for the coordinator's actor, from its ack (P7).
absl::StatusOr<uint64_t> MinterCounter(const absl::StatusOr<PeerReply>& reply) {
  if (!reply.ok()) return reply.status();
  if (const auto* merge = std::get_if<MergeReply>(&*reply)) return merge->minter_counter;
  if (const auto* hint = std::get_if<HintReply>(&*reply)) return hint->minter_counter;
  return absl::InternalError("the peer answered a write with another kind of reply");
}

// Whether a fallback would refuse the request as well, because it is wrong for the present bucket or layout.
bool IsForAll(const absl::Status& status) {
  return absl::IsInvalidArgument(status) || absl::IsFailedPrecondition(status) || absl::IsAborted(status);
}

// P65: whether a write that the client has seen may have a further version, which the mint drops only if this node has
// it. A replacing or a conditional write finds such a version by its second round or its read.
bool MayMissRemintedVersion(const MintCommand& command, ConflictPolicy conflict) {
  const std::optional<ShownVersions>& shown = command.context.shown;
  return shown.has_value() && shown->has_value && !command.replace && !command.if_unchanged &&
         conflict == ConflictPolicy::kSiblings;
}

int Candidates(const CoordinatorCore& core, const RecordKey& key, const WritePlan& plan) {
  return static_cast<int>(core.ring->Owners(key.partition).size()) + (plan.as_fallback ? 1 : 0);
}

}  // namespace

WriteRound::WriteRound(CorePtr core, RecordKey key, WritePlan plan, MonotonicTime deadline)
    : RequestRound(std::move(core), std::move(key),
                   {.strict = plan.strict, .patient = plan.patient, .deadline = deadline, .work = Work::kWrite}),
      plan_(plan),
      tally_(plan.needed, Candidates(*core_, key_, plan)) {
  const MemberId self = core_->options.self;
  book_.Add(self, plan.as_fallback ? MissingOwner(*core_, key_.partition) : self);
}

std::shared_ptr<WriteRound> WriteRound::Mint(CorePtr core, MintCommand command, WritePlan plan,
                                             MonotonicTime deadline) {
  LocalReplica& local = core->local;
  LocalHints* const hints = core->hints;
  auto round = std::make_shared<WriteRound>(std::move(core), command.key, plan, deadline);
  round->context_ = command.context;
  round->stamp_ = command.stamp;
  round->attempt_ = command.attempt;
  round->replaces_all_ = command.replace;
  if (plan.reads > 0) {
    round->replacing_ = command.mutation.op_id;
    round->apply_by_ = command.deadline;
    round->client_ = command.client;
  }
  if (MayMissRemintedVersion(command, round->core_->ring->ConflictOf(command.key.bucket))) {
    round->replacing_ = command.mutation.op_id;
  }
  round->own_is_final_ = true;  // a commit that fails ends the lifetime (P6)
  round->SetTimer(round, round->FirstDue());
  auto minted = [round](absl::StatusOr<MintResult> result) { round->OnMinted(std::move(result)); };
  auto durable = [round](absl::Status status) {
    if (!round->core_->stopped()) round->Settle(0, std::move(status));
  };
  if (plan.as_fallback) {
    const MemberId target = round->book_[0].target;
    hints->Mint(std::move(command), target, static_cast<uint32_t>(plan.needed), std::move(minted), std::move(durable));
  } else {
    local.Mint(std::move(command), std::move(minted), std::move(durable));
  }
  return round;
}

std::shared_ptr<WriteRound> WriteRound::Replicate(CorePtr core, RecordKey key,
                                                  std::shared_ptr<const std::string> object, Era era,
                                                  std::span<const MemberId> holders, WritePlan plan,
                                                  MonotonicTime deadline) {
  auto round = std::make_shared<WriteRound>(std::move(core), std::move(key), plan, deadline);
  round->SetTimer(round, round->FirstDue());
  round->object_ = std::move(object);
  round->era_ = era;
  round->AddOwners();
  const AttemptBook& book = round->book_;
  const auto holds = [&](size_t i) {
    return std::find(holders.begin(), holders.end(), book[i].member) != holders.end();
  };
  // The others first: the holders alone may be W. Of these this node last. It may answer within the call, and that may
  // end the round, so that nothing is left to send.
  const size_t count = book.size();
  for (size_t i = 1; i < count; ++i) {
    if (!holds(i)) round->SendToOwner(i);
  }
  if (!holds(0)) round->SendLocally();
  for (size_t i = 0; i < count; ++i) {
    if (holds(i)) round->Settle(i, absl::OkStatus());
  }
  round->JoinAvoided();
  return round;
}

void WriteRound::OnMinted(absl::StatusOr<MintResult> result) {
  if (core_->stopped()) return;
  if (!result.ok()) {
    if (!finished_) Finish({.verdict = Verdict::kImpossible, .not_minted = std::move(result).status()});
    return;
  }
  minted_ = *std::move(result);
  object_ = std::move(minted_->object);
  epoch_ = core_->ring->Epoch(key_.partition);
  era_ = minted_->era;
  // A version that was found may be of any actor: there is no counter to hold against it.
  if (!minted_->found) minter_ = minted_->dot.actor;
  // P7 may mint it again much later. It must then replace what it has replaced now, and no more.
  if (replaces_all_ && !minted_->found && minted_->next_context.has_value()) context_ = *minted_->next_context;
  if (plan_.reads > 0) {
    std::optional<Context> others;
    if (const absl::StatusOr<Object> own = minted_->found ? Object::Decode(*object_) : Object(); own.ok()) {
      others = OtherVersions(*own, replacing_, core_->ring->ConflictOf(key_.bucket));
    }
    NoteVersionsAt(book_[0], others, minted_->incomplete);
  }
  AddOwners();
  // The store is writing its copy, and says when that is durable.
  book_.Ask(0, core_->env.clock.Now(), AttemptBook::kNever);
  for (size_t i = 1, count = book_.size(); i < count; ++i) SendToOwner(i);
  JoinAvoided();
}

void WriteRound::AddOwners() {
  sending_ = true;
  repeated_bytes_ = object_->size();
  const Ring& ring = *core_->ring;
  const std::span<const MemberId> owners = ring.Owners(key_.partition), others = ring.Others(key_.partition);
  for (MemberId owner : owners) {
    if (owner != core_->options.self) book_.Add(owner, owner);
  }
  if (others.empty()) return;
  // The lists may have changed places since the request chose its W (P59).
  tally_.Replan(ring.QuorumOfRound(key_.partition, plan_.needed), Candidates(*core_, key_, plan_));
  tally_.AlsoNeed(owners, others, plan_.majority);
  for (MemberId other : others) {
    if (other != core_->options.self && !book_.Has(other)) book_.Add(other, other);
  }
}

// An owner that is held dead is left to its fallback, until no further one is left to ask.
void WriteRound::SendToOwner(size_t index) {
  if (sloppy_ && core_->Dead(book_[index].member)) return;
  Send(index);
  // Its stand-in is this node.
  if (book_[index].target == book_[0].target) SetAside(index);
}

void WriteRound::SendLocally() {
  book_.Ask(0, core_->env.clock.Now(), AttemptBook::kNever);
  StoreLocally(0);
}

void WriteRound::StoreLocally(size_t index) {
  auto settle = [round = shared_from_this(), index](const absl::Status& status) {
    if (!round->core_->stopped()) round->Settle(index, status);
  };
  if (plan_.as_fallback) {
    const MemberId target = book_[index].target;
    HintRequest hint{.key = key_, .epoch = epoch_, .target = target, .object = *object_, .minter = minter_};
    hint.needed = static_cast<uint32_t>(plan_.needed);
    hint.era = era_;
    core_->hints->Store(std::move(hint), [settle](absl::StatusOr<HintReply> reply) { settle(reply.status()); });
  } else {
    MergeRequest merge{.key = key_, .epoch = epoch_, .object = *object_, .minter = minter_, .era = era_};
    core_->local.Merge(std::move(merge), [settle](absl::StatusOr<MergeReply> reply) { settle(reply.status()); });
  }
}

void WriteRound::Send(size_t index) {
  const MonotonicTime now = core_->env.clock.Now();
  const MonotonicTime due = now + core_->health.HedgeDelay(book_[index].member, work_);
  book_.Ask(index, now, due);
  if (sloppy_) WakeBy(shared_from_this(), due);
  Transmit(index);
}

void WriteRound::Transmit(size_t index) {
  const Attempt& attempt = book_[index];
  PeerRequest request;
  MonotonicTime deadline = deadline_;
  if (attempt.IsOwner()) {
    const std::optional<RecordBase> base = minted_.has_value() ? minted_->base : std::nullopt;
    request = MergeRequest{.key = key_,
                           .epoch = epoch_,
                           .object = *object_,
                           .minter = minter_,
                           .era = era_,
                           .base = base,
                           .replacing = replacing_};
  } else {
    request = HintRequest{.key = key_,
                          .epoch = epoch_,
                          .target = attempt.target,
                          .object = *object_,
                          .minter = minter_,
                          .needed = static_cast<uint32_t>(plan_.needed),
                          .era = era_,
                          .replacing = replacing_};
    if (finished_) deadline = core_->env.clock.Now() + core_->options.budget_default;
    ++core_->figures.hints_sent;
  }
  core_->env.transport.Call(
      attempt.member, std::move(request), deadline,
      [round = shared_from_this(), index](absl::StatusOr<PeerReply> reply) { round->OnPeer(index, std::move(reply)); });
}

// P22: the owner takes nothing that was read before a round of reaping. This node's own record holds what is to be
// sent, unless it was a part of an old copy that had to go (P24).
void WriteRound::TransmitAnew(size_t index) {
  core_->local.ReadStored(key_, [round = shared_from_this(), index](absl::StatusOr<ReadReply> record) {
    if (round->core_->stopped() || round->object_ == nullptr) return;
    if (record.ok() && record->found && record->era > round->era_ && round->IsIncludedIn(record->object)) {
      round->object_ = std::make_shared<const std::string>(std::move(record->object));
      if (round->minted_.has_value()) round->minted_->base.reset();
      round->era_ = record->era;
    }
    round->Transmit(index);
  });
}

// An ack of a record that lacks a part of the object would count as a copy of it.
bool WriteRound::IsIncludedIn(const std::string& record) const {
  const absl::StatusOr<Object> stored = Object::Decode(record);
  const absl::StatusOr<Object> sent = Object::Decode(*object_);
  return stored.ok() && sent.ok() && RecordIncludes(core_->ring->ConflictOf(key_.bucket), *stored, *sent);
}

void WriteRound::OnPeer(size_t index, absl::StatusOr<PeerReply> reply) {
  if (core_->stopped()) return;
  absl::StatusOr<uint64_t> counter = MinterCounter(reply);
  const Attempt& attempt = book_[index];
  core_->OnReply(attempt.member, counter.status());
  if (!counter.ok()) {
    StrikeFor(attempt, counter.status());
    Settle(index, std::move(counter).status());
    return;
  }
  if (attempt.first) core_->OnFirstAnswer(attempt.member, attempt.sent_at, work_);
  if (!replacing_.IsNone() && !finished_) {
    const auto* const merge = std::get_if<MergeReply>(&*reply);
    const bool by_owner = merge != nullptr;
    NoteVersionsAt(attempt, by_owner ? merge->others : std::get<HintReply>(*reply).others,
                   by_owner && merge->incomplete);
  }
  OnAck(index, *counter);
}

void WriteRound::NoteVersionsAt(const Attempt& attempt, const std::optional<Context>& others, bool incomplete) {
  // In a move, reads count only one of the two lists (P27).
  const bool counts = attempt.IsOwner() && !incomplete && core_->ring->IsOwner(key_.partition, attempt.member);
  if (counts && std::ranges::count(owners_seen_, attempt.member) == 0) owners_seen_.push_back(attempt.member);
  if (!others.has_value()) return;
  if (!others_.has_value()) others_.emplace();
  others_->vv.Join(others->vv);
  others_->retried.Join(others->retried);
  others_->hlc_max = std::max(others_->hlc_max, others->hlc_max);
}

// Whether a write that has its W copies waits for further owners, whose versions a read would see.
bool WriteRound::AwaitsReaders() { return owners_seen() < plan_.reads && AwaitsMissing(kPatienceMin); }

bool WriteRound::AcksNameUnknownVersion() const {
  const absl::StatusOr<Object> sent = Object::Decode(*object_);
  return !sent.ok() || !sent->vv().Covers(others_->vv);
}

void WriteRound::PlanSecondRound() {
  absl::StatusOr<MintCommand> command = CommandFrom(*object_);
  // A record that was read anew lacks the version only if a later write has replaced it here.
  if (!command.ok()) return;
  command->context = *std::move(others_);
  command->replace = true;
  // P51: from then on the client may have its answer from another node, and write again.
  command->deadline = apply_by_;
  command->client = client_;
  second_round_ = *std::move(command);
}

void WriteRound::StrikeFor(const Attempt& attempt, const absl::Status& error) {
  if (attempt.WasLate()) return;
  // A client's short deadline says nothing about the replica.
  const bool waited = core_->env.clock.Now() - attempt.sent_at >= Patience(attempt.member);
  if (!absl::IsUnavailable(error) && !(absl::IsDeadlineExceeded(error) && waited)) return;
  core_->OnStrike(key_, attempt.member, attempt.sent_at, work_);
}

void WriteRound::OnAck(size_t index, uint64_t minter_counter) {
  if (minter_.has_value() && minter_counter > minted_->dot.counter) {
    CheckBelt(index, minter_counter);
  } else if (minter_.has_value() && minter_counter < minted_->dot.counter) {
    Settle(index, absl::InternalError("the replica acked a version that it doesn't cover"));
  } else {
    Settle(index, absl::OkStatus());
  }
}

// The peer knows a later version of this actor than the one that it acks. Either a later mint overtook this one, or
// this node has lost history and the peer dropped the version as known. Until that is clear its ack counts as nothing.
void WriteRound::CheckBelt(size_t index, uint64_t counter) {
  const Dot seen{minted_->dot.actor, counter};
  if (plan_.as_fallback && core_->hints->HasMinted(key_, seen)) return Settle(index, absl::OkStatus());
  core_->local.CheckAmnesia(key_, seen, [round = shared_from_this(), index](absl::StatusOr<bool> amnesia) {
    if (round->core_->stopped()) return;
    if (amnesia.ok() && *amnesia) {
      round->OnAmnesia(index);
    } else {
      round->Settle(index, amnesia.status());
    }
  });
}

void WriteRound::OnAmnesia(size_t index) {
  const bool news = !std::exchange(amnesia_, true);
  if (news) ++core_->figures.amnesia_events;
  // P9: a merge goes by the stamps there, so the replica has the version or a later one. A version minted anew could
  // replace that one.
  if (core_->ring->ConflictOf(key_.bucket) == ConflictPolicy::kLastWriterWins) return Settle(index, absl::OkStatus());
  if (!news) return;
  if (!finished_) {
    Finish({.verdict = Verdict::kImpossible, .amnesia = true});
    return;
  }
  Release();
  MintAgainLate();
}

void WriteRound::ReadOwnRecord(LocalReplica::ReadFn done) {
  if (plan_.as_fallback) {
    core_->hints->Read(key_, std::move(done));
  } else {
    core_->local.ReadStored(key_, std::move(done));
  }
}

// The client has its answer already; the copies that it was told of are about to be covered.
void WriteRound::MintAgainLate() {
  ReadOwnRecord([round = shared_from_this()](absl::StatusOr<ReadReply> record) {
    CoordinatorCore& core = *round->core_;
    if (core.stopped()) return;
    absl::StatusOr<MintCommand> command = record.ok() ? round->CommandFrom(record->object) : record.status();
    // A version that a later write has replaced needs no new one.
    if (absl::IsNotFound(command.status())) return;
    std::string why = command.status().ToString();
    if (command.ok()) {
      command->deadline = core.env.clock.Now() + core.options.budget_default;
      if (core.scope->Spawn(MintAgain(round->core_, *std::move(command), round->plan_))) return;
      why = "the node is draining";
    }
    core.env.tracer.Event(Severity::kAlarm, "AmnesiaNotRepaired", {{"error", std::move(why)}});
  });
}

absl::StatusOr<MintCommand> WriteRound::CommandFrom(const std::string& bytes) const {
  absl::StatusOr<Object> object = bytes.empty() ? Object() : Object::Decode(bytes);
  if (!object.ok()) return std::move(object).status();
  for (const Sibling& sibling : object->siblings()) {
    if (sibling.dot != minted_->dot) continue;
    // With a later stamp it would seem newer than what others have written since (P43).
    return MintCommand{.key = key_,
                       .context = context_,
                       .mutation = MutationOf(sibling),
                       .deadline = deadline_,
                       .again = true,
                       .stamp = stamp_,
                       .attempt = attempt_};
  }
  return absl::NotFoundError("the record doesn't hold the version any more");
}

void WriteRound::Settle(size_t index, absl::Status status) {
  const MemberId member = book_[index].member;
  if (status.ok()) {
    book_.Answer(index);
    tally_.AddDurable(member, book_[index].target);
    MarkSecondCopy(book_[index]);
    ReassignSpare();
  } else {
    // Calls that end with the deadline tell nothing.
    const bool in_time = finished_ || core_->env.clock.Now() < deadline_;
    const bool replace = in_time && book_[index].HoldsPlace() && !IsForAll(status) && !HasCopy(book_[index].target);
    book_.Fail(index, std::move(status));
    tally_.AddFailure(member);
    if (replace && sloppy_ && object_ != nullptr) StandIn(index);
  }
  if (!finished_) {
    Decide();
  } else if (lingering_.has_value() && !Lingers()) {
    Release();
  }
}

// P10: the late ack of an owner, beside that of its own fallback.
void WriteRound::MarkSecondCopy(const Attempt& settled) const {
  if (!fallbacks_.has_value() && !plan_.as_fallback) return;
  for (const Attempt& other : book_) {
    if (&other == &settled || other.target != settled.target || other.state != State::kAnswered) continue;
    core_->env.tracer.Event(Severity::kDebug, "AckBesideStandIn",
                            {{"owner", uint64_t{settled.target.value()}}, {"durable", int64_t{tally_.durable()}}});
    return;
  }
}

bool WriteRound::EverybodyAsked() const {
  return sending_ && (!sloppy_ || (fallbacks_.has_value() && fallbacks_asked_ == fallbacks_->size()));
}

void WriteRound::Decide() {
  if (EverybodyAsked() && tally_.verdict() == Verdict::kPending) LeaveOutOfReach(&tally_);
  Verdict verdict = tally_.verdict();
  if (verdict == Verdict::kPending) return;
  if (verdict == Verdict::kMet && AwaitsReaders()) return WakeBy(shared_from_this(), NextWake());
  if (verdict == Verdict::kImpossible) {
    if (core_->env.clock.Now() >= deadline_) {
      // Calls that end with the deadline are no failures of their replicas: the time ran out.
      verdict = Verdict::kPending;
    } else if (Persists(plan_.needed)) {
      return WakeBy(shared_from_this(), NextWake());
    }
  }
  Finish({.verdict = verdict});
}

void WriteRound::Finish(WriteEnd end) {
  finished_ = true;
  CeaseToRepeat();
  if (minted_.has_value()) minted_->room.reset();  // a record that lingers has a limit of its own
  const bool met = end.verdict == Verdict::kMet && end.not_minted.ok() && !end.amnesia;
  if (met && others_.has_value() && plan_.reads > 0) PlanSecondRound();
  met_unknown_version_ = met && others_.has_value() && plan_.reads == 0 && AcksNameUnknownVersion();
  if (met && tally_.primaries() < tally_.needed()) {
    core_->env.tracer.Event(Severity::kDebug, "AckLeansOnHint",
                            {{"primaries", int64_t{tally_.primaries()}}, {"fallbacks", int64_t{tally_.fallbacks()}}});
  }
  if (met && sloppy_ && object_ != nullptr && Lingers()) {
    lingering_.emplace(core_->lingering.Enter(object_->size()));
    if (!lingering_->admitted()) lingering_.reset();
  }
  if (!lingering_.has_value()) {
    CancelTimer();
    if (!end.amnesia) object_.reset();
  }
  done_.Set(std::move(end));
}

std::string WriteRound::Describe() const {
  std::string text = absl::StrCat(tally_.durable(), " of ", tally_.needed(), " needed copies are durable");
  if (const WriteTally* other = tally_.other_list(); other != nullptr) {
    absl::StrAppend(&text, " among the owners, and ", other->durable(), " of ", other->needed(),
                    " among those that the partition moves to or from");
  }
  absl::StrAppend(&text, " (");
  const char* separator = "";
  for (const Attempt& attempt : book_) {
    absl::StrAppend(&text, separator, core_->NameOf(attempt.member));
    if (!attempt.IsOwner()) absl::StrAppend(&text, " for ", core_->NameOf(attempt.target));
    absl::StrAppend(&text, ": ",
                    attempt.state == State::kIdle       ? "held dead, not asked"
                    : attempt.state == State::kAnswered ? "durable"
                    : attempt.state == State::kFailed   ? attempt.error.ToString()
                    : attempt.state == State::kLeft     ? "no answer, out of reach"
                                                        : "no answer");
    separator = "; ";
  }
  return absl::StrCat(text, ")");
}

}  // namespace henge
