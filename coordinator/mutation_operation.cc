#include "coordinator/mutation_operation.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/bounded_read.h"
#include "coordinator/key_lease.h"
#include "coordinator/op_lookup.h"
#include "coordinator/read_round.h"
#include "coordinator/replies.h"
#include "coordinator/write_round.h"
#include "core/base/release_level.h"
#include "core/base/status_macros.h"
#include "core/model/versions/context.h"
#include "core/model/versions/read_edge.h"
#include "core/model/versions/touch.h"
#include "core/runtime/client_presence.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

// P7: a mint that meets amnesia again and again means that this store is broken for good.
constexpr int kMintsMax = 3;
// The shortest pause of a client that got no turn on a busy key. The longest one is twice as long. Several turns pass
// meanwhile.
constexpr uint64_t kTurnPauseMsMin = 50;

void AddFacts(const WriteTally& tally, ClientReply* reply) {
  reply->facts.needed = static_cast<uint32_t>(tally.needed());
  reply->facts.primaries = static_cast<uint32_t>(tally.primaries());
  reply->facts.fallbacks = static_cast<uint32_t>(tally.fallbacks());
  reply->facts.durable = static_cast<uint32_t>(tally.durable());
}

ClientReply WriteReply(const CoordinatorCore& core, const WriteRound& round, const WriteEnd& end) {
  ClientReply reply = MakeReply(core, absl::OkStatus(), MutationOutcome::kApplied);
  if (!end.not_minted.ok()) {
    reply.status = end.not_minted;
    reply.outcome = MutationOutcome::kNotApplied;
  } else if (end.verdict != Verdict::kMet) {
    reply.status =
        QuorumError(end.verdict == Verdict::kPending, round.tally().needed(),
                    absl::StrCat(round.Describe(), "; the write may still take effect, retry with its op_id"));
    reply.outcome = MutationOutcome::kUnknown;
  }
  AddFacts(round.tally(), &reply);
  return reply;
}

void SealInto(const CoordinatorCore& core, const RecordKey& key, const std::optional<Context>& context,
              ClientReply* reply) {
  if (context.has_value()) reply->context = SealForClient(core, key, *context);
}

WritePlan PlanOf(const CheckedRequest& checked) {
  return {.needed = checked.quorum,
          .majority = checked.by_default,
          .strict = checked.strict,
          .as_fallback = checked.as_fallback,
          .patient = checked.patient};
}

// Brings a record that was read to W nodes before the ack.
Task<ClientReply> Spread(CorePtr core, CheckedRequest checked, FoundOp found) {
  std::shared_ptr<WriteRound> round = WriteRound::Replicate(core, checked.key, found.object, found.era, found.holders,
                                                            PlanOf(checked), checked.deadline);
  const WriteEnd end = co_await round->done();
  ClientReply reply = WriteReply(*core, *round, end);
  reply.siblings = found.siblings_live;
  if (reply.status.ok()) SealInto(*core, checked.key, found.next_context, &reply);
  co_return reply;
}

Task<ClientReply> MintAndSpread(CorePtr core, MintCommand command, WritePlan plan, MonotonicTime deadline) {
  const RecordKey key = command.key;
  const bool blind = command.context.vv.empty() && !command.mutation.deletes();
  const bool conditional = command.if_unchanged;
  const OpId op_id = command.mutation.op_id;
  const uint64_t request_hash = command.mutation.request_hash;
  // P43: after the end of the lease, somebody may have written without having seen the version.
  const MonotonicTime settled_by = command.stamp == 0 ? MonotonicTime::max() : command.deadline;
  for (int mints = 1;; ++mints) {
    std::shared_ptr<WriteRound> round = WriteRound::Mint(core, std::move(command), plan, deadline);
    const WriteEnd end = co_await round->done();
    if (end.amnesia && mints < kMintsMax) {
      absl::StatusOr<MintCommand> again = round->CommandAgain();
      if (!again.ok()) co_return MakeReply(*core, again.status(), MutationOutcome::kUnknown);
      command = *std::move(again);
      continue;
    }
    ClientReply reply = WriteReply(*core, *round, end);
    // A mint before this one may have stayed somewhere.
    if (mints > 1 && reply.outcome == MutationOutcome::kNotApplied) reply.outcome = MutationOutcome::kUnknown;
    if (!end.not_minted.ok()) co_return reply;
    const MintResult& minted = round->minted();
    reply.siblings = minted.siblings_live;
    if (conditional) {
      const bool settled = reply.status.ok() && core->env.clock.Now() < settled_by;
      core->writers.Note(minted.dot, op_id, request_hash, /*alone=*/minted.siblings_live <= 1, settled);
    }
    if (minted.found) ++core->figures.op_id_hits;
    if (blind && !minted.found) ++core->figures.blind_writes;
    if (reply.status.ok()) SealInto(*core, key, minted.next_context, &reply);
    co_return reply;
  }
}

int64_t WallMs(const CoordinatorCore& core) { return core.env.clock.WallNow().time_since_epoch().count(); }

// A TTL becomes an absolute time here, once, by this node's clock; nothing computes it again.
int64_t ExpiryOf(const ClientRequest& request, const CheckedRequest& checked, const CoordinatorCore& core) {
  if (request.expires_at_ms != 0 || checked.ttl_ms == 0) return request.expires_at_ms;
  return WallMs(core) + static_cast<int64_t>(checked.ttl_ms);
}

// OUT_OF_RANGE for a value that nobody would ever read: an ack for it would mislead.
absl::Status CheckLives(int64_t expires_at_ms, int64_t now_ms) {
  if (expires_at_ms == 0 || expires_at_ms > now_ms) return absl::OkStatus();
  return absl::OutOfRangeError(absl::StrCat("the value would have expired ", now_ms - expires_at_ms,
                                            " ms ago by this node's clock: give a later time, or a TTL"));
}

// Moves the value out of `request`.
Mutation TakeMutation(ClientRequest& request, const CheckedRequest& checked, const CoordinatorCore& core) {
  Mutation mutation{.op_id = request.op_id, .request_hash = RequestHash(request)};
  if (request.op == ClientOp::kDelete) {
    mutation.version = Deletion{};
  } else {
    mutation.version = NewValue{std::move(request.value), ExpiryOf(request, checked, core)};
  }
  return mutation;
}

// Whether the mutation replaces whatever this node reads before it (P14, P38).
bool CoversWhatIsRead(const ClientRequest& request) {
  return request.op == ClientOp::kDelete && request.context.empty();
}

ClientReply ChangedReply(const CoordinatorCore& core, const CheckedRequest& checked, bool in_doubt) {
  const MutationOutcome outcome = in_doubt ? MutationOutcome::kUnknown : MutationOutcome::kNotApplied;
  ClientReply changed = MakeReply(core, ChangedError(), outcome);
  changed.facts.needed = static_cast<uint32_t>(checked.quorum);  // replicas were asked
  return changed;
}

// P43: an earlier attempt of the mutation has made a version, maybe without a lease that lasted. So a version that
// nobody has seen yet may have a greater stamp. A new version with the same value gets the greatest one.
Task<ClientReply> WriteAgain(CorePtr core, CheckedRequest checked, FoundOp found, Object object, uint64_t stamp) {
  const Context seen = ReadContext(object);
  MintCommand command{.key = checked.key,
                      .context = seen,
                      .mutation = MutationOf(object.siblings().front()),
                      .deadline = checked.apply_by,
                      .if_unchanged = true,
                      .again = true,
                      .stamp = std::max(stamp, seen.hlc_max + 1)};
  ClientReply reply = co_await MintAndSpread(core, std::move(command), PlanOf(checked), checked.deadline);
  if (!reply.status.ok()) reply.outcome = MutationOutcome::kUnknown;
  if (!found.next_context.has_value()) reply.context.clear();
  co_return reply;
}

// `stamp`: for the new version, under a lease on the key; 0 = there is no lease.
Task<ClientReply> RunOnce(CorePtr core, ClientRequest request, CheckedRequest checked, uint64_t stamp = 0) {
  Mutation mutation = TakeMutation(request, checked, *core);
  // A fallback's copy goes to the hints, which have bounds of their own.
  const absl::Status admitted = checked.as_fallback ? absl::OkStatus() : core->local.AdmitWrite(mutation.deletes());
  if (!admitted.ok()) co_return MakeReply(*core, admitted, MutationOutcome::kNotApplied);

  const bool covers_what_is_read = CoversWhatIsRead(request);
  const bool retry = request.retry && !request.op_id.IsNone();
  // This replica may lack a write that the others have acknowledged.
  const bool looks_around = request.if_unchanged && checked.strict;
  if (covers_what_is_read || retry || looks_around) {
    LookupQuery query{.op_id = retry ? request.op_id : OpId{},
                      .request_hash = mutation.request_hash,
                      .for_context = covers_what_is_read,
                      .if_unchanged = request.if_unchanged};
    absl::StatusOr<Lookup> lookup = co_await LookUp(core, checked, query);
    if (!lookup.ok()) co_return NoRoomReply(*core, lookup.status());
    if (lookup->found.has_value()) {
      ++core->figures.op_id_hits;  // P8: it is not minted again
      absl::StatusOr<Object> object = Object::Decode(*lookup->found->object);
      if (stamp != 0 && object.ok() && object->siblings().size() == 1) {
        co_return co_await WriteAgain(core, std::move(checked), *std::move(lookup->found), *std::move(object), stamp);
      }
      co_return co_await Spread(core, std::move(checked), *std::move(lookup->found));
    }
    if (request.if_unchanged && lookup->unseen && !covers_what_is_read) {
      co_return ChangedReply(*core, checked, /*in_doubt=*/retry && !lookup->ruled_out);
    }
    if (covers_what_is_read) checked.context = lookup->context;
    if (!checked.as_fallback && !core->ring->IsOwner(checked.key.partition, core->options.self)) {
      co_return MakeReply(*core, absl::UnavailableError("this node ceased to own the key: retry"),
                          MutationOutcome::kNotApplied);
    }
  }
  // Not sooner: a retry of a put that was applied in time is no error.
  const auto* value = std::get_if<NewValue>(&mutation.version);
  if (absl::Status lives = CheckLives(value == nullptr ? 0 : value->expires_at_ms, WallMs(*core)); !lives.ok()) {
    co_return MakeReply(*core, std::move(lives), MutationOutcome::kNotApplied);
  }
  if (stamp != 0 && covers_what_is_read) stamp = std::max(stamp, checked.context.hlc_max + 1);
  MintCommand command{.key = std::move(checked.key),
                      .context = std::move(checked.context),
                      .mutation = std::move(mutation),
                      .deadline = checked.apply_by,
                      .if_unchanged = request.if_unchanged,
                      .stamp = stamp};
  ClientReply reply = co_await MintAndSpread(core, std::move(command), PlanOf(checked), checked.deadline);
  // A version came between the look and the mint. It may have replaced what an earlier attempt wrote.
  const bool in_doubt = retry && absl::IsAborted(reply.status) && reply.outcome == MutationOutcome::kNotApplied;
  if (in_doubt) reply.outcome = MutationOutcome::kUnknown;
  co_return reply;
}

// Whether this node's own record shows that the key has changed. Then no other owner has to be asked.
Task<bool> HasChangedHere(CorePtr core, RecordKey key, VersionVector seen, MonotonicTime deadline) {
  Completion<absl::StatusOr<ReadReply>> read;
  const CompleteAt<absl::StatusOr<ReadReply>> late(core->env.executor, read, deadline,
                                                   absl::DeadlineExceededError("the record was not read in time"));
  core->local.Read(std::move(key), [read](absl::StatusOr<ReadReply> reply) mutable { read.Set(std::move(reply)); });
  const absl::StatusOr<ReadReply> record = co_await read;
  if (!record.ok() || !record->found) co_return false;
  const absl::StatusOr<Object> object = Object::Decode(record->object);
  co_return object.ok() && HasUnseen(*object, seen);
}

Task<ClientReply> RunInTurn(CorePtr core, ClientRequest request, CheckedRequest checked) {
  const RecordKey key = checked.key;
  const MonotonicTime deadline = checked.deadline;
  const bool looks_here = !request.retry && !CoversWhatIsRead(request);
  if (looks_here && co_await HasChangedHere(core, key, checked.context.vv, checked.apply_by)) {
    co_return ChangedReply(*core, checked, /*in_doubt=*/false);
  }
  const absl::StatusOr<KeyLease> lease = co_await TakeLease(core, checked);
  if (!lease.ok()) co_return MakeReply(*core, lease.status(), MutationOutcome::kNotApplied);
  checked.apply_by = std::min(checked.apply_by, lease->until);
  ClientReply reply = co_await RunOnce(core, std::move(request), std::move(checked), lease->stamp);
  const bool in_time = core->env.clock.Now() < lease->until;
  if (reply.status.ok() && !in_time && !co_await HasKeptLease(core, key, *lease, deadline)) {
    reply.status = absl::UnavailableError(
        "the write is durable, but it took so long that another one may have come between: retry with its op_id");
    reply.outcome = MutationOutcome::kUnknown;
    reply.context.clear();
  }
  EndLease(core, key, *lease);
  co_return reply;
}

// Too many wait for the key. Another coordinator would need the same lease, so the client has to come later.
ClientReply NoTurnReply(const CoordinatorCore& core) {
  ClientReply reply = MakeReply(
      core,
      absl::ResourceExhaustedError(absl::StrCat(
          kTurnsWaitingMax,
          " other conditional writes wait for this key: retry after the delay, or spread the changes over more keys")),
      MutationOutcome::kNotApplied);
  // A random time keeps those that were refused together from coming back together.
  reply.retry_after_ms = static_cast<int64_t>(kTurnPauseMsMin + core.env.random.Next64() % kTurnPauseMsMin);
  reply.busy_key = true;
  return reply;
}

// P43: a conditional mutation of a strict bucket. Of several at the same time, one is applied and the others are told
// that the key has changed.
Task<ClientReply> RunLeased(CorePtr core, ClientRequest request, CheckedRequest checked) {
  const RecordKey key = checked.key;
  const std::optional<Completion<bool>> turn = core->turns.Await(key);
  if (!turn.has_value()) co_return NoTurnReply(*core);
  if (!turn->is_set()) {
    // Later the version would not be made any more (P8).
    const CompleteAt<bool> late(core->env.executor, *turn, checked.apply_by, false);
    if (!co_await *turn) {
      co_return MakeReply(
          *core,
          absl::DeadlineExceededError("other conditional writes of the key took all the time: give it more time"),
          MutationOutcome::kNotApplied);
    }
  }
  ClientReply reply = co_await RunInTurn(core, std::move(request), std::move(checked));
  core->turns.End(key);
  co_return reply;
}

// Before level 2 nobody gives leases. Two owners that mint at the same instant may both find the key unchanged. So the
// key is read once more after the write. The later of two such reads shows both versions: at most one of the writers is
// told that its version is alone.
//
// A version that a stalled owner minted long before, and sends only now, is no such rival. Its writer is told of the
// later versions, if it gets an answer at all.
Task<ClientReply> RunConfirmed(CorePtr core, ClientRequest request, CheckedRequest checked) {
  const RecordKey key = checked.key;
  const Context seen = checked.context;
  const OpId op_id = request.op_id;
  const ReadPlan plan{.needed = checked.majority, .strict = true, .patient = checked.patient};
  const MonotonicTime deadline = checked.deadline;
  ClientReply reply = co_await RunOnce(core, std::move(request), std::move(checked));
  if (!reply.status.ok()) co_return reply;
  absl::Status failed = absl::UnavailableError("this node ceased to own the key");
  // P25: else the read would count this node beside the owners of the next step.
  if (core->ring->IsOwner(key.partition, core->options.self)) {
    BoundedRead read(core);
    const absl::StatusOr<Verdict> verdict = co_await read.Run(key, plan, deadline);
    const ReadRound* const round = read.round();
    if (verdict.ok() && *verdict == Verdict::kMet) {
      core->writers.Note(round->merged(), /*settled=*/static_cast<int>(round->Holders().size()) >= plan.needed);
      reply.siblings = SiblingsAfter(round->merged(), WallMs(*core), op_id, seen);
      co_return reply;
    }
    failed = verdict.ok() ? QuorumError(*verdict == Verdict::kPending, /*needed=*/1, round->Describe())
                          : absl::UnavailableError(verdict.status().message());
  }
  reply.status = absl::Status(
      failed.code(),
      absl::StrCat("the write is durable, but the read that tells whether another one came between failed: ",
                   failed.message()));
  reply.outcome = MutationOutcome::kUnknown;
  reply.context.clear();
  co_return reply;
}

// Gives the new expiry to the values that a majority shows, or says why it can't.
absl::StatusOr<FoundOp> Touched(const CoordinatorCore& core, const ClientRequest& request,
                                const CheckedRequest& checked, const ReadRound& round) {
  if (!checked.as_fallback && !core.ring->IsOwner(checked.key.partition, core.options.self)) {
    return absl::UnavailableError("this node ceased to own the key: retry");
  }
  // Another node may have made the touch. Later writes and touches must then stay.
  if (core.env.clock.Now() >= checked.apply_by) return TooLateError();
  if (IsAbandoned(request, core.env.clock.Now())) return AbandonedError();
  if (request.if_unchanged && HasUnseen(round.merged(), checked.context.vv)) return ChangedError();
  const int64_t now_ms = WallMs(core);
  const int64_t expires_at_ms = request.op == ClientOp::kPersist ? 0 : ExpiryOf(request, checked, core);
  HENGE_RETURN_IF_ERROR(CheckLives(expires_at_ms, now_ms));
  Object object = round.merged();
  if (!TouchLive(&object, now_ms, expires_at_ms)) {
    return absl::NotFoundError(round.without_owner()
                                   ? "the stand-ins for the key's owners hold no value, and no owner answers"
                                   : "no value under this key");
  }
  FoundOp touched;
  touched.object = std::make_shared<const std::string>(object.Encode());
  touched.era = round.era();
  touched.siblings_live = static_cast<uint32_t>(VisibleAt(object, now_ms).size());
  if (!request.context.empty()) touched.next_context = checked.context;
  return touched;
}

// A touch mints nothing (P41), so a retry needs no look for its first attempt: it is one more touch.
Task<ClientReply> RunTouch(CorePtr core, ClientRequest request, CheckedRequest checked) {
  absl::Status admitted = checked.as_fallback ? absl::OkStatus() : core->local.AdmitWrite(/*tombstone=*/false);
  if (!admitted.ok()) co_return MakeReply(*core, std::move(admitted), MutationOutcome::kNotApplied);
  const ReadPlan plan{.needed = checked.majority,
                      .strict = checked.strict,
                      .as_fallback = checked.as_fallback,
                      .stand_ins_suffice = true,
                      .patient = checked.patient};
  BoundedRead read(core);
  const absl::StatusOr<Verdict> ended = co_await read.Run(checked.key, plan, checked.deadline);
  if (!ended.ok()) co_return NoRoomReply(*core, ended.status());
  const ReadRound* const round = read.round();
  const Verdict verdict = *ended;
  absl::StatusOr<FoundOp> touched =
      verdict == Verdict::kMet ? Touched(*core, request, checked, *round)
                               : QuorumError(verdict == Verdict::kPending, /*needed=*/1,
                                             absl::StrCat("the read before the touch failed: ", round->Describe()));
  if (!touched.ok()) {
    // The change of the key may have come after an earlier attempt.
    const bool in_doubt = request.retry && absl::IsAborted(touched.status());
    co_return MakeReply(*core, touched.status(), in_doubt ? MutationOutcome::kUnknown : MutationOutcome::kNotApplied);
  }
  ClientReply reply = co_await Spread(core, std::move(checked), *std::move(touched));
  reply.facts.without_owner = round->without_owner();
  co_return reply;
}

}  // namespace

Task<ClientReply> RunMutation(CorePtr core, ClientRequest request, CheckedRequest checked) {
  if (request.op == ClientOp::kTouch || request.op == ClientOp::kPersist) {
    return RunTouch(std::move(core), std::move(request), std::move(checked));
  }
  if (request.if_unchanged && checked.strict) {
    if (core->ring->state().level >= kLevelOfLeases) {
      return RunLeased(std::move(core), std::move(request), std::move(checked));
    }
    return RunConfirmed(std::move(core), std::move(request), std::move(checked));
  }
  return RunOnce(std::move(core), std::move(request), std::move(checked));
}

Task<void> MintAgain(CorePtr core, MintCommand command, WritePlan plan) {
  const MonotonicTime deadline = command.deadline;
  const ClientReply reply = co_await MintAndSpread(core, std::move(command), plan, deadline);
  core->env.tracer.Event(Severity::kWarning, "MintedAgain", {{"status", reply.status.ToString()}});
}

}  // namespace henge
