// Conditional writes: puts and deletes that apply only if the key has not changed since the client read it (P43, P55).
// mutation_operation.h declares the entry point.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/key_lease.h"
#include "coordinator/model/absent_write.h"
#include "coordinator/mutation_operation.h"
#include "coordinator/replies.h"
#include "core/base/release_level.h"
#include "core/model/versions/read_edge.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

// Minimum retry delay for a client whose write was refused because too many conditional writes are queued on the key.
// The delay is random, up to twice this value, which is long enough for several queued writes to finish.
constexpr uint64_t kTurnPauseMsMin = 50;

Task<absl::StatusOr<ReadReply>> ReadHere(CorePtr core, RecordKey key, MonotonicTime deadline) {
  Completion<absl::StatusOr<ReadReply>> read;
  const CompleteAt<absl::StatusOr<ReadReply>> late(core->env.executor, read, deadline,
                                                   absl::DeadlineExceededError("the record was not read in time"));
  core->local.Read(std::move(key), [read](absl::StatusOr<ReadReply> reply) mutable { read.Set(std::move(reply)); });
  co_return co_await read;
}

// Returns true if this node's own record shows a change since `seen`. The write can then be refused without asking
// another owner. A record that is behind the client proves nothing: what it holds may have been replaced long ago.
Task<bool> HasChangedHere(CorePtr core, RecordKey key, Context seen, MonotonicTime deadline) {
  const absl::StatusOr<ReadReply> record = co_await ReadHere(core, std::move(key), deadline);
  if (!record.ok() || !record->found) co_return false;
  const absl::StatusOr<Object> object = Object::Decode(record->object);
  const int64_t now_ms = core->env.clock.WallNow().time_since_epoch().count();
  co_return object.ok() && object->vv().Covers(seen.vv) && HasChanged(*object, seen, now_ms);
}

// Sends this node's record of the key to W nodes (the write quorum). For each unreachable owner, a fallback node keeps
// the record as a hint.
Task<ClientReply> SpreadOwnRecord(CorePtr core, CheckedRequest checked) {
  absl::StatusOr<ReadReply> record = co_await ReadHere(core, checked.key, checked.deadline);
  if (!record.ok() || !record->found || !core->ring->IsOwner(checked.key.partition, core->options.self)) {
    co_return MakeReply(
        *core,
        absl::UnavailableError(
            "the write is durable on a majority of the owners, but this node can't send it on: retry with its op_id"),
        MutationOutcome::kUnknown);
  }
  FoundOp own;
  own.object = std::make_shared<const std::string>(std::move(record->object));
  own.era = record->era;
  own.holders = {core->options.self};
  co_return co_await Spread(core, std::move(checked), std::move(own));
}

Task<void> LeaveHints(CorePtr core, CheckedRequest checked) {
  const ClientReply reply = co_await SpreadOwnRecord(core, std::move(checked));
  if (!reply.status.ok()) core->env.tracer.Event(Severity::kDebug, "NoHintLeft", {{"error", reply.status.ToString()}});
}

// Finishes a sloppy-quorum write that was made under the key's lease. Such a write goes only to owners at first, so it
// may still need hints on fallback nodes. Returns the reply once the write has its W copies.
Task<ClientReply> CompleteSloppy(CorePtr core, CheckedRequest checked, ClientReply reply) {
  if (static_cast<int>(reply.facts.durable) >= checked.quorum) {
    const auto is_missing = [&core](MemberId owner) { return core->StandingOf(owner) != Standing::kWell; };
    if (reply.facts.fallback_available && std::ranges::any_of(core->ring->Owners(checked.key.partition), is_missing)) {
      core->scope->Spawn(LeaveHints(core, std::move(checked)));
    }
    co_return reply;
  }
  ClientReply spread = co_await SpreadOwnRecord(core, std::move(checked));
  if (spread.status.ok()) spread.context = std::move(reply.context);
  spread.siblings = reply.siblings;
  co_return spread;
}

Task<ClientReply> RunUnderLease(CorePtr core, ClientRequest request, CheckedRequest checked, KeyLease lease) {
  CheckedRequest leased = checked;
  leased.apply_by = std::min(checked.apply_by, lease.until);
  if (!checked.strict) {
    // The next holder of the lease reads a majority of the owners, and must find this write there (P55).
    leased.strict = true;
    leased.counts_new_copies = true;
    leased.quorum = checked.majority;
    leased.by_default = true;
  }
  ClientReply reply = co_await RunOnce(core, std::move(request), std::move(leased), lease.stamp);
  const bool in_time = core->env.clock.Now() < lease.until;
  if (reply.status.ok() && !in_time && !co_await HasKeptLease(core, checked.key, lease, checked.deadline)) {
    reply.status = absl::UnavailableError(
        "the write is durable, but it took so long that another one may have come between: retry with its op_id");
    reply.outcome = MutationOutcome::kUnknown;
    reply.context.clear();
  }
  EndLease(core, checked.key, lease);
  // `partial` means that the majority included an owner with a new disk. That owner may have lost the majority's only
  // copy of a competing write, so the lease guarantees nothing.
  const bool partial = reply.facts.partial;
  if (reply.status.ok() && !checked.strict) reply = co_await CompleteSloppy(core, std::move(checked), std::move(reply));
  reply.facts.partial = partial;
  reply.facts.leased = !partial;
  co_return reply;
}

Task<ClientReply> RunInTurn(CorePtr core, ClientRequest request, CheckedRequest checked) {
  const bool names_versions = !ReplacesAll(request) && request.condition == KeyCondition::kNone;
  const bool checks_locally = !request.retry && names_versions && !checked.as_fallback;
  if (checks_locally && co_await HasChangedHere(core, checked.key, checked.context, checked.apply_by)) {
    co_return ChangedReply(*core, checked);
  }
  const absl::StatusOr<std::optional<KeyLease>> lease = co_await TakeLease(core, checked);
  if (!lease.ok()) co_return MakeReply(*core, lease.status(), MutationOutcome::kNotApplied);
  if (const std::optional<KeyLease>& taken = *lease; taken.has_value()) {
    co_return co_await RunUnderLease(core, std::move(request), std::move(checked), *taken);
  }
  if (checked.wants_majority) co_return MakeReply(*core, CutOffError(), MutationOutcome::kNotApplied);
  ++core->figures.unleased_writes;
  core->env.tracer.Event(Severity::kDebug, "WriteWithoutLease",
                         {{"partition", uint64_t{checked.key.partition.value()}}});
  co_return co_await RunOnce(core, std::move(request), std::move(checked), /*stamp=*/0);
}

// Returns the refusal for a key whose queue of conditional writes is full. It tells the client to retry later, since
// another coordinator would need the same lease.
ClientReply NoTurnReply(const CoordinatorCore& core) {
  ClientReply reply = MakeReply(
      core,
      absl::ResourceExhaustedError(absl::StrCat(
          kTurnsWaitingMax,
          " other conditional writes wait for this key: retry after the delay, or spread the changes over more keys")),
      MutationOutcome::kNotApplied);
  // A random delay keeps clients that were refused together from retrying together.
  reply.retry_after_ms = static_cast<int64_t>(kTurnPauseMsMin + core.env.random.Next64() % kTurnPauseMsMin);
  reply.busy_key = true;
  return reply;
}

// Waits for this node's earlier conditional writes to the key, and then runs this one under the key's lease. Of several
// concurrent writes, one is applied and the others are told that the key has changed (P43).
Task<ClientReply> RunLeased(CorePtr core, ClientRequest request, CheckedRequest checked) {
  const RecordKey key = checked.key;
  const std::optional<Completion<bool>> turn = core->turns.Await(key);
  if (!turn.has_value()) co_return NoTurnReply(*core);
  if (!turn->is_set()) {
    // The wait ends at `apply_by`, because the write must not create a version after that time (P8).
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

Task<ClientReply> RunIfAbsent(CorePtr core, ClientRequest request, CheckedRequest checked) {
  ClientReply reply = co_await RunLeased(std::move(core), std::move(request), std::move(checked));
  if (absl::IsAborted(reply.status)) reply.status = PresentError(reply.outcome == MutationOutcome::kUnknown);
  reply.may_redo = false;
  co_return reply;
}

}  // namespace

Task<ClientReply> RunConditional(CorePtr core, ClientRequest request, CheckedRequest checked) {
  if (request.condition == KeyCondition::kAbsent) {
    return RunIfAbsent(std::move(core), std::move(request), std::move(checked));
  }
  if (checked.strict || core->ring->state().level >= kLevelOfReplacingWrites) {
    return RunLeased(std::move(core), std::move(request), std::move(checked));
  }
  return RunOnce(std::move(core), std::move(request), std::move(checked), /*stamp=*/0);
}

}  // namespace henge
