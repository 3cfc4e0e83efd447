#include "sequencer/linearizable/key_turn.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/model/messages/ballots.h"
#include "core/model/versions/read_edge.h"
#include "sequencer/linearizable/register_job.h"
#include "sequencer/model/job_failures.h"

namespace henge {
namespace {

// The maximum number of bytes of records that all running KeyTurns of a shard may hold, and the most bytes of replies
// of one KeyTurn.
constexpr size_t kHeldBytesMax = size_t{32} << 20;
constexpr size_t kTurnReplyBytesMax = size_t{4} << 20;

// Returns the time since which a quorum of the owners remembers every write to the key. `now` must be taken after all
// replies in `votes` have arrived.
MonotonicTime RememberedSince(const Votes& votes, PartitionId partition, MonotonicTime now) {
  std::vector<MonotonicTime> times;
  for (const auto& [member, reply] : votes.answers) {
    if (reply.whole && votes.ring->IsOwner(partition, member)) times.push_back(now - reply.remembers);
  }
  const size_t quorum = QuorumOf(*votes.ring, partition);
  HENGE_CHECK(times.size() >= quorum);
  std::ranges::sort(times);
  return times[quorum - 1];
}

KeptReply ReplyToKeep(ClientOp op, const CommandResult& result) {
  if (IsJobOp(op)) return KeptReply::OfCommand(result.job_reply);
  return KeptReply(KeptReply::OfOperation{result.reply.version, result.reply.number});
}

CommandResult RecalledResult(ClientOp op, const KeptReply& kept) {
  if (!IsJobOp(op)) return {.reply = {.version = kept.AsOperation().version, .number = kept.AsOperation().number}};
  if (std::optional<std::string> reply = kept.AsCommand(); reply.has_value()) return {.job_reply = *std::move(reply)};
  return {.reply = {.status = absl::UnknownError("an earlier attempt has run, but its reply was lost: read the key"),
                    .outcome = MutationOutcome::kUnknown}};
}

}  // namespace

KeyTurn::KeyTurn(SequencerCore& core, TermTable& terms, const RecordKey& key, std::vector<SequencedCallPtr> calls,
                 size_t* held_bytes)
    : core_(core),
      terms_(terms),
      key_(key),
      calls_(std::move(calls)),
      held_bytes_(held_bytes),
      age_(core.reaping.requests.Begin()),
      era_(core.reaping.eras.Now(key.partition)) {}

KeyTurn::~KeyTurn() { *held_bytes_ -= own_bytes_; }

SequencerTime KeyTurn::Now() const {
  return {std::chrono::floor<std::chrono::milliseconds>(core_.env.clock.Now().time_since_epoch()).count(),
          core_.env.clock.WallNow().time_since_epoch().count()};
}

absl::Status KeyTurn::CheckTerm() {
  const TermTable::Held* const held = terms_.Of(key_.partition);
  if (term_ == Term() && held != nullptr) term_ = held->term;
  if (held != nullptr && held->term == term_ && core_.ring->state().FindBucket(key_.bucket) != nullptr) {
    return absl::OkStatus();
  }
  return absl::UnavailableError(absl::StrCat("the term of ", core_.ring->state().NameOf(core_.self), " has ended"));
}

Task<absl::Status> KeyTurn::Run() {
  if (absl::Status holds = CheckTerm(); !holds.ok()) co_return holds;
  Completion<absl::StatusOr<ReadReply>> reading;
  core_.local.ReadStored(key_, [reading](absl::StatusOr<ReadReply> read) mutable { reading.Set(std::move(read)); });
  absl::StatusOr<ReadReply> own = co_await reading;
  if (absl::Status taken = TakeOwnRecord(std::move(own)); !taken.ok()) co_return taken;

  Votes votes;
  std::vector<OpId> retried = Retried();
  const bool reads = first_use_ || !retried.empty();
  if (reads) {
    const Completion<Votes> round = VoteRound::Start(
        core_, {.key = key_, .era = era_, .kind = VoteKind::kRead, .term = term_, .recall = std::move(retried)});
    votes = co_await round;
    if (absl::Status taken = TakeAnswers(votes); !taken.ok()) co_return taken;
    votes.answers.clear();
  }
  if (std::optional<VoteRequest> request = RunCommands(reads); request.has_value()) {
    const Completion<Votes> round = VoteRound::Start(core_, *std::move(request));
    votes = co_await round;
  }
  if (votes.status.ok()) {
    NoteQuorum(votes);
    if (!messages_.empty()) core_.outlet.publish(MessageRun::Unnumbered(std::move(messages_)));
  } else {
    // Give up the term as sequencer, because this node may now hold a record from that term that no quorum has, and
    // must not serve that record.
    terms_.End(key_.partition, term_, votes.promised);
  }
  co_return votes.status;
}

absl::Status KeyTurn::TakeOwnRecord(absl::StatusOr<ReadReply> read) {
  HENGE_RETURN_IF_ERROR(read.status());
  HENGE_RETURN_IF_ERROR(CheckTerm());
  if (*held_bytes_ > kHeldBytesMax) {
    return absl::ResourceExhaustedError("too many large values are in use on this node: retry after the delay");
  }
  *held_bytes_ += own_bytes_ = read->object.size();
  HENGE_ASSIGN_OR_RETURN(state_, KeyState::FromBytes(read->object));
  first_use_ = TermOf(state_.ballot) != term_ ||
               std::max(state_.ballot, state_.version) > terms_.Of(key_.partition)->last_ballot;
  return absl::OkStatus();
}

std::vector<OpId> KeyTurn::Retried() const {
  std::vector<OpId> ids;
  for (const SequencedCallPtr& call : calls_) {
    if (call->first_sent.has_value() && MustRunOnce(call->request.op)) ids.push_back(call->write_id);
  }
  return ids;
}

absl::Status KeyTurn::TakeAnswers(const Votes& votes) {
  if (!votes.status.ok()) terms_.End(key_.partition, term_, votes.promised);
  HENGE_RETURN_IF_ERROR(votes.status);
  HENGE_RETURN_IF_ERROR(CheckTerm());
  uint64_t age_ms = UINT64_MAX;
  for (const auto& [member, reply] : votes.answers) {
    HENGE_ASSIGN_OR_RETURN(KeyState theirs, KeyState::FromBytes(reply.object));
    // Use the smallest age that any owner reports for the record, so that one owner's clock jump can't expire a lock.
    if (theirs.ballot == state_.ballot) age_ms = std::min(age_ms, reply.age_ms);
    if (theirs.ballot > state_.ballot) {
      state_ = std::move(theirs);
      age_ms = reply.age_ms;
      first_use_ = true;
    }
    recalled_.insert(recalled_.end(), reply.recalled.begin(), reply.recalled.end());
  }
  // The record is from a later term or from a backup, so its number is above all that this term has issued. End the
  // term, so that the next term numbers its versions above the record's (T20).
  if (const uint64_t newest = std::max(state_.ballot, state_.version);
      newest > terms_.Of(key_.partition)->last_ballot) {
    terms_.End(key_.partition, term_, TermOf(newest));
    return CheckTerm();
  }
  remembered_since_ = RememberedSince(votes, key_.partition, core_.env.clock.Now());
  if (!first_use_) return absl::OkStatus();
  ++core_.metrics.first_uses;
  state_.Adopt(Now(), age_ms == UINT64_MAX ? 0 : age_ms);
  return absl::OkStatus();
}

std::optional<VoteRequest> KeyTurn::RunCommands(bool was_read) {
  TermTable::Held& held = *terms_.Of(key_.partition);
  CommandContext context{.now = Now(), .bucket_ttl_ms = core_.ring->state().FindBucket(key_.bucket)->ttl_ms};
  const size_t settled = first_use_ ? 0 : state_.writes.size();
  // On the key's first use in this term, a minority of the owners may hold a different record. Write the state again
  // under a new ballot, so that such a record can't later contradict this read, or the decision on whether a retried
  // write had run (T22).
  bool writes = first_use_ && (state_.ballot != 0 || !Retried().empty());
  writes = state_.Expire(context.now.running_ms) || writes;
  bool stores = false;
  for (size_t reply_bytes = 0; results_.size() < calls_.size() && reply_bytes < kTurnReplyBytesMax;) {
    SequencedCall& call = *calls_[results_.size()];
    context.version = held.last_ballot + 1;
    const CommandResult& result = results_.emplace_back(RunOne(call, context));
    reply_bytes += result.job_reply.size();
    if (!result.reply.values.empty()) reply_bytes += result.reply.values[0].size();
    if (!result.changed) continue;
    held.last_ballot = context.version;
    writes = true;
    stores = stores || StoresValue(call.request.op) || (IsJobOp(call.request.op) && state_.version == context.version);
  }
  if (!writes && was_read) return std::nullopt;
  if (!writes) return VoteRequest{.key = PromiseKey(key_.partition), .kind = VoteKind::kConfirm, .term = term_};
  state_.SettleWrites(settled);
  HENGE_CHECK(held.last_ballot >= state_.ballot && TermOf(held.last_ballot + 1) == term_);
  state_.ballot = ++held.last_ballot;
  state_.written_ms = context.now.running_ms;
  return VoteRequest{.key = key_,
                     .era = era_,
                     .kind = stores ? VoteKind::kWrite : VoteKind::kRewrite,
                     .term = term_,
                     .object = state_.ToRecord(key_, context.now.wall_ms).Encode()};
}

CommandResult KeyTurn::Apply(const SequencedCall& call, const CommandContext& context) {
  if (!IsJobOp(call.request.op)) return RunCommand(call.request, context, &state_);
  absl::Status admitted = core_.local.AdmitWrite(/*tombstone=*/false);
  RegisterRun run = RunRegisterJob(call, context, core_.runner, core_.subscribers(), state_);
  const bool stores = run.changed.has_value() && run.changed->version == context.version;
  if (!admitted.ok() && stores) return {NotRun(std::move(admitted))};
  if (!run.messages.empty() && !core_.outlet.has_room(run.messages)) {
    CommandResult refused{NotRun(NoRoomForMessagesError())};
    refused.reply.retry_after_ms = kNoRoomRetryAfter.count();
    return refused;
  }
  if (run.changed.has_value()) state_ = *std::move(run.changed);
  std::ranges::move(run.messages, std::back_inserter(messages_));
  return std::move(run.result);
}

CommandResult KeyTurn::RunOne(SequencedCall& call, const CommandContext& context) {
  const ClientRequest& request = call.request;
  HENGE_CHECK(call.turn.has_value());
  if (call.turn->is_set()) return {NotRun(absl::DeadlineExceededError("nobody waits for the reply"))};
  if (!IsMutation(request.op)) return Apply(call, context);
  if (std::optional<CommandResult> earlier = FindEarlierAttempt(call); earlier.has_value()) return *std::move(earlier);
  const MonotonicTime now = core_.env.clock.Now();
  if (now >= request.valid_until.value_or(MonotonicTime::max())) return {NotRun(TooLateError())};
  if (IsAbandoned(call, now)) return {NotRun(AbandonedError())};
  if (absl::Status admitted = core_.local.AdmitWrite(!StoresValue(request.op)); !admitted.ok())
    return {NotRun(std::move(admitted))};
  CommandResult result = Apply(call, context);
  if (!result.changed) return result;
  call.in_doubt = true;
  call.first_sent = call.first_sent.value_or(now);
  if (MustRunOnce(request.op)) state_.writes.push_back({call.write_id, ReplyToKeep(request.op, result)});
  return result;
}

// Every write that has taken effect is either listed in the key's record or remembered by a quorum, so this search
// finds it (docs/internals/design/0060-linearizable-keys.md).
std::optional<CommandResult> KeyTurn::FindEarlierAttempt(const SequencedCall& call) {
  if (!MustRunOnce(call.request.op)) return std::nullopt;
  std::optional<RecentWrite> ran = core_.voter.writes().Find(call.write_id);
  for (const std::vector<RecentWrite>* list : {&state_.writes, &recalled_}) {
    if (const auto found = std::ranges::find(*list, call.write_id, &RecentWrite::id); found != list->end())
      ran = *found;
  }
  if (ran.has_value()) {
    ++core_.metrics.retries_found;
    core_.env.tracer.Event(Severity::kDebug, "FirstAttemptFound", {});
    return RecalledResult(call.request.op, ran->reply);
  }
  if (!call.first_sent.has_value()) return std::nullopt;
  if (remembered_since_ < *call.first_sent || ShowsNotRun(call.request, state_)) {
    ++core_.metrics.retries_run;
    return std::nullopt;
  }
  ++core_.metrics.retries_unknown;
  return CommandResult{.reply = {.status = absl::UnknownError(
                                     "an earlier attempt got no answer, and the owners don't remember whether it ran: "
                                     "read the key. They forget writes at a restart, and after many later ones"),
                                 .outcome = MutationOutcome::kUnknown}};
}

void KeyTurn::NoteQuorum(const Votes& votes) {
  const auto quorum = static_cast<uint32_t>(QuorumOf(*votes.ring, key_.partition));
  for (size_t i = 0; i < results_.size(); ++i) {
    ClientReply& reply = results_[i].reply;
    if (absl::IsDeadlineExceeded(reply.status) || absl::IsResourceExhausted(reply.status) ||
        absl::IsUnavailable(reply.status))
      continue;
    const bool mutates = IsMutation(calls_[i]->request.op);
    reply.facts.needed = quorum;
    reply.facts.answered = mutates ? 0 : votes.agreed;
    reply.facts.primaries = reply.facts.durable = mutates && reply.status.ok() ? votes.agreed : 0;
  }
}

}  // namespace henge
