#include "coordinator/mutation_operation.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/bounded_read.h"
#include "coordinator/model/absent_write.h"
#include "coordinator/op_lookup.h"
#include "coordinator/read_round.h"
#include "coordinator/replies.h"
#include "coordinator/write_round.h"
#include "core/base/release_level.h"
#include "core/base/status_macros.h"
#include "core/model/versions/context.h"
#include "core/model/versions/object_builder.h"
#include "core/model/versions/read_edge.h"
#include "core/model/versions/touch.h"
#include "core/runtime/client_presence.h"

namespace henge {
namespace {

// P7: a mint that meets amnesia again and again means that this store is broken for good.
constexpr int kMintsMax = 3;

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

WritePlan PlanOf(const CheckedRequest& checked) {
  return {.needed = checked.quorum,
          .majority = checked.by_default,
          .strict = checked.strict,
          .as_fallback = checked.as_fallback,
          .patient = checked.patient};
}

// P52: the context of a reply covers the new version, and no value that the client has not seen.
Context ReceiptContext(const WriteRound& round, const OpId& op_id, AttemptNumber attempt, bool deletes,
                       const ReplyFacts& facts) {
  const MintResult& minted = round.minted();
  Context context =
      minted.next_context.has_value() ? *minted.next_context : ContextWithOwn(round.context(), minted.dot);
  context.retried.Raise(op_id, attempt);
  context.shown = ShownVersions{.writes = {op_id}, .has_value = !deletes};
  // P53: the client has learned nothing of what the owners hold.
  if (facts.without_owner) context.without_owner = true;
  return context;
}

// What a replacing write has seen of the key's owners.
struct OwnersSeen {
  int wanted = 0;  // R; 0 = the write replaces only what its context covers
  int count = 0;
};

void AddFacts(OwnersSeen seen, bool deletes, ClientReply* reply) {
  if (seen.wanted == 0 || !reply->status.ok()) return;
  reply->facts.answered = static_cast<uint32_t>(seen.count);
  reply->facts.partial = seen.count < seen.wanted;
  reply->facts.without_owner = seen.count == 0;
  if (!deletes || seen.count > 0) return;
  // P53: this owner has lost its disk, and has reached no other one.
  reply->status = absl::UnavailableError(
      "no owner with a whole copy of the key answers, and their values would come back after the delete: try again");
  reply->outcome = MutationOutcome::kUnknown;
}

// P65: a write with a context has met a version that this node didn't know. If a write that its client has seen has
// minted that one since, the record goes to W nodes once more without it.
Task<absl::Status> ReplaceReminted(CorePtr core, RecordKey key, OpId op_id, ShownVersions shown, WritePlan plan,
                                   MonotonicTime deadline) {
  const int majority = static_cast<int>(core->ring->Owners(key.partition).size()) / 2 + 1;
  ReadPlan read{.needed = majority, .strict = plan.strict, .as_fallback = plan.as_fallback};
  read.absent_hint_counts = plan.as_fallback;
  read.patient = plan.patient;
  if (!plan.strict) read.at_least = std::min(majority, plan.needed);
  const absl::StatusOr<std::optional<FoundOp>> rest =
      co_await DropRemintedVersions(core, key, op_id, std::move(shown), read, deadline);
  if (!rest.ok()) co_return rest.status();
  const std::optional<FoundOp>& found = *rest;
  if (!found.has_value()) co_return absl::OkStatus();
  core->env.tracer.Event(Severity::kDebug, "RemintedVersionDropped", {});
  const std::shared_ptr<WriteRound> round =
      WriteRound::Replicate(core, std::move(key), found->object, found->era, /*holders=*/{}, plan, deadline);
  const WriteEnd end = co_await round->done();
  co_return WriteReply(*core, *round, end).status;
}

Task<ClientReply> MintAndSpread(CorePtr core, MintCommand command, WritePlan plan, MonotonicTime deadline,
                                OwnersSeen seen = {}) {
  const RecordKey key = command.key;
  const bool deletes = command.mutation.deletes();
  const bool blind = command.context.vv.empty() && !command.context.own.has_value() && !command.replace && !deletes;
  const bool conditional = command.if_unchanged;
  const OpId op_id = command.mutation.op_id;
  const uint64_t request_hash = command.mutation.request_hash;
  const AttemptNumber attempt = command.attempt;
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
    seen.count = std::max(seen.count, round->owners_seen());
    if (std::optional<MintCommand> second = round->TakeSecondRound(); second.has_value()) {
      ++core->figures.second_rounds;
      core->env.tracer.Event(Severity::kDebug, "ReplacedInSecondRound", {{"owners", int64_t{seen.count}}});
      command = *std::move(second);
      plan.reads = 0;  // P50: there is no third round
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
    AddFacts(seen, deletes, &reply);
    if (round->met_unknown_version()) {
      const ShownVersions shown = round->context().shown.value_or(ShownVersions());
      reply.status = co_await ReplaceReminted(core, key, op_id, shown, plan, deadline);
      if (!reply.status.ok()) reply.outcome = MutationOutcome::kUnknown;
    }
    if (!reply.status.ok()) co_return reply;
    reply.context = SealForClient(*core, key, ReceiptContext(*round, op_id, attempt, deletes, reply.facts));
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
                      .stamp = stamp == 0 ? 0 : std::max(stamp, seen.hlc_max + 1),
                      .attempt = checked.attempt};
  ClientReply reply = co_await MintAndSpread(core, std::move(command), PlanOf(checked), checked.deadline);
  if (!reply.status.ok()) reply.outcome = MutationOutcome::kUnknown;
  // The version that was found is a later one of another writer.
  if (reply.status.ok() && !found.next_context.has_value())
    reply.context = SealForClient(*core, checked.key, checked.context);
  co_return reply;
}

// P63: the version `own` of a conditional mutation stands beside older versions of others. The new one keeps its
// stamp, so that it passes no version that nobody has seen yet (P43).
Task<ClientReply> WriteAgainBesideOthers(CorePtr core, CheckedRequest checked, FoundOp found, Sibling own) {
  // The writer must see the other versions in its next read, or it would take its change for the only one.
  const ClientReply spread = co_await Spread(core, checked, std::move(found));
  if (!spread.status.ok()) co_return spread;
  MintCommand command{.key = checked.key,
                      .context = checked.context,
                      .mutation = MutationOf(own),
                      .deadline = checked.apply_by,
                      .stamp = own.hlc,
                      .attempt = checked.attempt};
  ClientReply reply = co_await MintAndSpread(core, std::move(command), PlanOf(checked), checked.deadline);
  if (!reply.status.ok()) reply.outcome = MutationOutcome::kUnknown;
  reply.siblings = std::max(reply.siblings, spread.siblings);
  co_return reply;
}

// P63: acknowledges a conditional mutation that an earlier attempt has applied, and overrules all those attempts. It
// replaces no version of others, so it still counts once. `stamp` is as in RunOnce.
Task<ClientReply> ConfirmFound(CorePtr core, CheckedRequest checked, FoundOp found, uint64_t stamp) {
  absl::StatusOr<Object> object = Object::Decode(*found.object);
  if (!object.ok()) co_return MakeReply(*core, object.status(), MutationOutcome::kUnknown);
  const Sibling* const own = object->FindOp(checked.op_id);
  if (own == nullptr) {
    // A later write has built on the version. An attempt that nobody sees has replaced nothing that is left, so it can
    // be overruled without a mint.
    ObjectBuilder::Overrule(*object, checked.op_id, checked.attempt);
    found.object = std::make_shared<const std::string>(object->Encode());
    found.holders.clear();
    co_return co_await Spread(core, std::move(checked), std::move(found));
  }
  const auto is_later = [own](const Sibling& other) { return other.op_id != own->op_id && other.hlc > own->hlc; };
  if (const auto rival = std::ranges::find_if(object->siblings(), is_later); rival != object->siblings().end()) {
    // The rival may have passed the same condition while `own` was out of reach.
    ClientReply refusal = ChangedReply(*core, checked);
    NoteEarlierAttempt(&refusal);
    refusal.may_redo = rival->IsLiveAt(WallMs(*core));
    co_return refusal;
  }
  if (object->siblings().size() > 1) {
    co_return co_await WriteAgainBesideOthers(core, std::move(checked), std::move(found), *own);
  }
  co_return co_await WriteAgain(core, std::move(checked), std::move(found), *std::move(object), stamp);
}

// P8: acknowledges the version of an earlier attempt, where records can't list retried writes yet. `stamp` is as in
// RunOnce.
Task<ClientReply> AckFound(CorePtr core, CheckedRequest checked, FoundOp found, uint64_t stamp, OwnersSeen seen) {
  absl::StatusOr<Object> object = Object::Decode(*found.object);
  if (stamp != 0 && object.ok() && object->siblings().size() == 1) {
    co_return co_await WriteAgain(core, std::move(checked), std::move(found), *std::move(object), stamp);
  }
  ClientReply reply = co_await Spread(core, std::move(checked), std::move(found));
  AddFacts(seen, /*deletes=*/false, &reply);
  co_return reply;
}

// P50: whether the acks tell a replacing write what else to replace. Otherwise it reads first. A strict bucket does,
// because a second round may write a value again that somebody has read and replaced since the first one.
bool ReplacesByAcks(const CoordinatorCore& core, const ClientRequest& request, const CheckedRequest& checked) {
  return ReplacesAll(request) && !checked.strict && !request.if_unchanged &&
         core.ring->state().level >= kLevelOfReplacingWrites;
}

// Returns the read that must come before the mint, if any.
std::optional<LookupQuery> LookupOf(const CoordinatorCore& core, const ClientRequest& request,
                                    const CheckedRequest& checked, uint64_t request_hash) {
  const bool replaces = ReplacesAll(request);
  const LookupQuery query{.op_id = request.retry ? request.op_id : OpId{},
                          .request_hash = request_hash,
                          .for_context = replaces,
                          .if_unchanged = request.if_unchanged,
                          .needs_owner = checked.as_fallback && request.op == ClientOp::kDelete &&
                                         (replaces || checked.context.without_owner),
                          .if_absent = request.condition == KeyCondition::kAbsent};
  // This replica may lack a write that the others have acknowledged.
  const bool looks_around =
      request.if_unchanged && (checked.strict || core.ring->state().level >= kLevelOfReplacingWrites);
  const bool reads_first = replaces && !ReplacesByAcks(core, request, checked);
  if (!query.op_id.IsNone() || query.needs_owner || looks_around || reads_first || checked.context.own.has_value())
    return query;
  return std::nullopt;
}

// Returns the refusal of a conditional mutation whose key has changed. P13: an earlier attempt may have made a version
// on a node that the read has missed, so the outcome of a retry is unknown.
ClientReply RefuseChanged(const CoordinatorCore& core, const ClientRequest& request, const CheckedRequest& checked,
                          const Lookup& lookup) {
  ClientReply reply = ChangedReply(core, checked);
  if (!request.retry) return reply;
  NoteEarlierAttempt(&reply);
  reply.may_redo = lookup.none_built_on;
  return reply;
}

// Returns the context that a mutation is minted with, after the read that came before it.
Context ContextOfMint(const ClientRequest& request, Context context, const Lookup& lookup) {
  if (ReplacesAll(request)) return lookup.context;
  if (lookup.own_is_gone) context.own.reset();
  if (request.if_unchanged) {
    // P65: the read has shown no change, so nothing that it knows may count as one in this node's own record.
    context.vv.Join(lookup.context.vv);
    context.retried.Join(lookup.context.retried);
    // A retry of what the client has seen may have a later stamp, and would win in a last-writer-wins bucket.
    context.hlc_max = std::max(context.hlc_max, lookup.context.hlc_max);
  }
  return context;
}

// Checks that the new value will be read. A retry that has found the version of an earlier attempt keeps its expiry
// instead, even if that has passed: the put was applied in time.
absl::Status SettleExpiry(std::optional<int64_t> found_expiry, int64_t now_ms, Mutation* mutation) {
  auto* const value = std::get_if<NewValue>(&mutation->version);
  if (value == nullptr) return absl::OkStatus();
  if (!found_expiry.has_value()) return CheckLives(value->expires_at_ms, now_ms);
  value->expires_at_ms = *found_expiry;
  return absl::OkStatus();
}

// Gives the new expiry to the values that the read shows, or says why it can't.
absl::StatusOr<FoundOp> Touched(const CoordinatorCore& core, const ClientRequest& request,
                                const CheckedRequest& checked, const ReadRound& round) {
  if (!checked.as_fallback && !core.ring->IsOwner(checked.key.partition, core.options.self)) {
    return absl::UnavailableError("this node ceased to own the key: retry");
  }
  // Another node may have made the touch. Later writes and touches must then stay.
  if (core.env.clock.Now() >= checked.apply_by) return TooLateError();
  if (IsAbandoned(request, core.env.clock.Now())) return AbandonedError();
  const int64_t now_ms = WallMs(core);
  if (request.if_unchanged && HasChanged(round.merged(), checked.context, now_ms)) return ChangedError();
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
  return touched;
}

// A touch mints nothing (P41), so a retry needs no look for its first attempt: it is one more touch.
Task<ClientReply> RunTouch(CorePtr core, ClientRequest request, CheckedRequest checked) {
  absl::Status admitted = checked.as_fallback ? absl::OkStatus() : core->local.AdmitWrite(/*tombstone=*/false);
  if (!admitted.ok()) co_return MakeReply(*core, std::move(admitted), MutationOutcome::kNotApplied);
  const ReadPlan plan{.needed = checked.read_quorum,
                      .strict = checked.strict,
                      .as_fallback = checked.as_fallback,
                      .stand_ins_suffice = true,
                      .patient = checked.patient,
                      .at_least = checked.strict ? 0 : std::min(checked.read_quorum, checked.quorum)};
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
  // A delete with a context that covers nothing would succeed, and leave the values.
  if (request.context.empty() && reply.status.ok()) reply.context = ContextOfNothing(core->ring->state().level);
  reply.facts.without_owner = round->without_owner();
  reply.facts.partial = round->partial();
  co_return reply;
}

}  // namespace

ClientReply ChangedReply(const CoordinatorCore& core, const CheckedRequest& checked) {
  ClientReply changed = MakeReply(core, ChangedError(), MutationOutcome::kNotApplied);
  changed.facts.needed = static_cast<uint32_t>(checked.quorum);  // replicas were asked
  return changed;
}

Task<ClientReply> Spread(CorePtr core, CheckedRequest checked, FoundOp found) {
  std::shared_ptr<WriteRound> round = WriteRound::Replicate(core, checked.key, found.object, found.era, found.holders,
                                                            PlanOf(checked), checked.deadline);
  const WriteEnd end = co_await round->done();
  ClientReply reply = WriteReply(*core, *round, end);
  reply.siblings = found.siblings_live;
  if (reply.status.ok())
    reply.context = SealForClient(*core, checked.key, found.next_context.value_or(checked.context));
  co_return reply;
}

Task<ClientReply> RunOnce(CorePtr core, ClientRequest request, CheckedRequest checked, uint64_t stamp) {
  Mutation mutation = TakeMutation(request, checked, *core);
  // A fallback's copy goes to the hints, which have bounds of their own.
  const absl::Status admitted = checked.as_fallback ? absl::OkStatus() : core->local.AdmitWrite(mutation.deletes());
  if (!admitted.ok()) co_return MakeReply(*core, admitted, MutationOutcome::kNotApplied);

  const bool replaces = ReplacesAll(request);
  const bool by_acks = ReplacesByAcks(*core, request, checked);
  OwnersSeen seen{.wanted = replaces ? checked.read_quorum : 0};
  bool may_have_missed = false;
  std::optional<int64_t> found_expiry;
  if (const auto query = LookupOf(*core, request, checked, mutation.request_hash); query.has_value()) {
    absl::StatusOr<Lookup> lookup = co_await LookUp(core, checked, *query);
    if (!lookup.ok()) co_return NoRoomReply(*core, lookup.status());
    seen.count = lookup->owners;
    may_have_missed = checked.counts_new_copies && lookup->has_new_copy;
    if (checked.overrules) checked.attempt = NumberOfAttempt(request, lookup->context.retried.AttemptOf(request.op_id));
    if (query->if_absent) checked.attempt = AttemptOfWriteIfAbsent(checked.attempt, lookup->context.retried);
    if (std::optional<FoundOp>& found = lookup->found; found.has_value()) {
      ++core->figures.op_id_hits;
      if (checked.overrules && request.if_unchanged) {
        co_return co_await ConfirmFound(core, std::move(checked), *std::move(found), stamp);
      }
      // P50: the earlier attempt may have ended before its second round.
      const bool unfinished = by_acks && (lookup->has_others || seen.count < seen.wanted);
      if (!checked.overrules && !unfinished) {
        co_return co_await AckFound(core, std::move(checked), *std::move(found), stamp, seen);
      }
      found_expiry = found->expires_at_ms;
    }
    if (request.if_unchanged && lookup->changed && !replaces) co_return RefuseChanged(*core, request, checked, *lookup);
    checked.context = ContextOfMint(request, std::move(checked.context), *lookup);
    if (!checked.as_fallback && !core->ring->IsOwner(checked.key.partition, core->options.self)) {
      co_return MakeReply(*core, absl::UnavailableError("this node ceased to own the key: retry"),
                          MutationOutcome::kNotApplied);
    }
  }
  if (absl::Status lives = SettleExpiry(found_expiry, WallMs(*core), &mutation); !lives.ok()) {
    co_return MakeReply(*core, std::move(lives), MutationOutcome::kNotApplied);
  }
  if (stamp != 0 && replaces) stamp = std::max(stamp, checked.context.hlc_max + 1);
  MintCommand command{.key = std::move(checked.key),
                      .context = std::move(checked.context),
                      .mutation = std::move(mutation),
                      .deadline = checked.apply_by,
                      .if_unchanged = request.if_unchanged,
                      .again = by_acks && request.retry,
                      .stamp = stamp,
                      .replace = replaces && !request.if_unchanged,
                      .client = replaces ? std::move(request.client) : nullptr,
                      .attempt = checked.attempt,
                      .supersedes = checked.overrules ? request.supersedes : OpId(),
                      .if_absent = request.condition == KeyCondition::kAbsent};
  WritePlan plan = PlanOf(checked);
  if (by_acks && seen.count < seen.wanted) plan.reads = seen.wanted;
  ClientReply reply = co_await MintAndSpread(core, std::move(command), plan, checked.deadline, seen);
  // A version came between the look and the mint. It may have replaced what an earlier attempt wrote.
  if (request.retry && absl::IsAborted(reply.status)) NoteEarlierAttempt(&reply);
  if (may_have_missed) reply.facts.partial = true;
  co_return reply;
}

Task<ClientReply> RunMutation(CorePtr core, ClientRequest request, CheckedRequest checked) {
  if (request.op == ClientOp::kTouch || request.op == ClientOp::kPersist) {
    return RunTouch(std::move(core), std::move(request), std::move(checked));
  }
  if (request.if_unchanged) return RunConditional(std::move(core), std::move(request), std::move(checked));
  return RunOnce(std::move(core), std::move(request), std::move(checked), /*stamp=*/0);
}

Task<void> MintAgain(CorePtr core, MintCommand command, WritePlan plan) {
  plan.reads = 0;  // P51: the client has its answer, so nothing more may be replaced
  const MonotonicTime deadline = command.deadline;
  const ClientReply reply = co_await MintAndSpread(core, std::move(command), plan, deadline);
  core->env.tracer.Event(Severity::kWarning, "MintedAgain", {{"status", reply.status.ToString()}});
}

}  // namespace henge
