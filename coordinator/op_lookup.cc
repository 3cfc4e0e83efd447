#include "coordinator/op_lookup.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/bounded_read.h"
#include "coordinator/model/absent_write.h"
#include "coordinator/read_round.h"
#include "coordinator/replies.h"
#include "core/model/versions/object_builder.h"
#include "core/model/versions/read_edge.h"

namespace henge {

namespace {

ReadPlan PlanOfLookup(const CheckedRequest& request, const LookupQuery& query) {
  ReadPlan plan{.needed = request.majority, .strict = request.strict, .as_fallback = request.as_fallback};
  if (query.for_context) {
    const bool needs_majority = !query.op_id.IsNone() || query.if_unchanged;
    plan.needed = needs_majority ? std::max(request.majority, request.read_quorum) : request.read_quorum;
  }
  if (!request.strict) plan.at_least = std::min(plan.needed, request.quorum);
  plan.absent_hint_counts = request.as_fallback && !query.needs_owner;
  plan.patient = request.patient;
  plan.counts_new_copies = request.counts_new_copies;
  return plan;
}

absl::Status LookupError(Verdict verdict, const ReadRound& round, const LookupQuery& query) {
  const char* const what = query.needs_owner && round.without_owner()
                               ? "no owner of the key answers, and their values would come back after a delete: "
                               : "the read before the write failed: ";
  return QuorumError(verdict == Verdict::kPending, /*needed=*/1, absl::StrCat(what, round.Describe()));
}

}  // namespace

Task<absl::StatusOr<Lookup>> LookUp(CorePtr core, CheckedRequest request, LookupQuery query) {
  BoundedRead read(core);
  const absl::StatusOr<Verdict> ended = co_await read.Run(request.key, PlanOfLookup(request, query), request.deadline);
  if (!ended.ok()) co_return ended.status();
  ReadRound* const round = read.round();
  if (*ended != Verdict::kMet) co_return LookupError(*ended, *round, query);
  const Object& merged = round->merged();
  core->writers.Note(merged, /*settled=*/static_cast<int>(round->Holders().size()) >= request.majority);
  Lookup lookup;
  lookup.context = ReadContext(merged);
  // A round of reaping erases deleted keys, and drops entries of the vector that told of replaced versions (P40).
  const bool reaped_since = core->EraOf(request.key.partition) > request.context.era;
  const bool erased = reaped_since && merged.empty() && HasLostValue(request.context);
  const int64_t now_ms = core->env.clock.WallNow().time_since_epoch().count();
  lookup.changed = erased || HasChanged(merged, request.context, now_ms);
  if (query.if_absent) lookup.changed = !MayWriteIfAbsent(merged, request.op_id, !query.op_id.IsNone(), now_ms);
  lookup.owners = round->owners();
  lookup.partial = round->partial();
  lookup.has_new_copy = round->has_new_copy();
  if (const std::optional<Dot>& own = request.context.own; own.has_value()) {
    lookup.own_is_gone = reaped_since && !lookup.partial && !merged.vv().Covers(*own);
    // P52: the mint can replace that version only if this node has it. The repair reaches the local record first.
    round->Repair();
  }
  if (query.op_id.IsNone()) co_return lookup;
  const Sibling* sibling = merged.FindOp(query.op_id);
  if (sibling == nullptr) {
    using Fate = VersionWriters::Fate;
    const Fate fate = core->writers.FateOf(query.op_id, query.request_hash, merged, request.context.vv);
    lookup.none_built_on = !reaped_since && !lookup.partial && fate == Fate::kNotApplied;
    if (!query.if_unchanged || fate != Fate::kReplaced) co_return lookup;
  } else if (sibling->request_hash != query.request_hash) {
    co_return OpIdReuseError();
  }
  FoundOp found;
  found.object = std::make_shared<const std::string>(round->merged_bytes());
  found.room = read.TakeRoom();
  found.era = round->era();
  found.holders = round->Holders();
  found.siblings_live = static_cast<uint32_t>(VisibleAt(merged, now_ms).size());
  if (sibling != nullptr) {
    found.expires_at_ms = sibling->expires_at_ms;
    found.next_context =
        WriteContext(merged, request.context, sibling->dot).value_or(ContextWithOwn(request.context, sibling->dot));
    lookup.has_others = OtherVersions(merged, query.op_id, core->ring->ConflictOf(request.key.bucket)).has_value();
  }
  lookup.found = std::move(found);
  co_return lookup;
}

Task<absl::StatusOr<std::optional<FoundOp>>> DropRemintedVersions(CorePtr core, RecordKey key, OpId op_id,
                                                                  ShownVersions shown, ReadPlan plan,
                                                                  MonotonicTime deadline) {
  BoundedRead read(core);
  const absl::StatusOr<Verdict> ended = co_await read.Run(std::move(key), plan, deadline);
  if (!ended.ok()) co_return ended.status();
  const ReadRound* const round = read.round();
  if (*ended != Verdict::kMet) {
    co_return QuorumError(*ended == Verdict::kPending, /*needed=*/1,
                          absl::StrCat("the write is durable, but the read of the versions beside it failed: ",
                                       round->Describe(), "; retry with its op_id"));
  }
  Object object = round->merged();
  // No mint is needed, since the write's own version stays. If that is gone, such a version may have replaced it.
  if (object.FindOp(op_id) == nullptr) co_return std::nullopt;
  const auto was_shown = [&shown](const Sibling& sibling) { return shown.Has(sibling.op_id); };
  if (std::erase_if(ObjectBuilder::Siblings(object), was_shown) == 0) co_return std::nullopt;
  FoundOp rest;
  rest.object = std::make_shared<const std::string>(object.Encode());
  rest.room = read.TakeRoom();
  rest.era = round->era();
  co_return rest;
}

}  // namespace henge
