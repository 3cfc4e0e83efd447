#include "coordinator/op_lookup.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/bounded_read.h"
#include "coordinator/read_round.h"
#include "coordinator/replies.h"
#include "core/model/versions/read_edge.h"

namespace henge {

Task<absl::StatusOr<Lookup>> LookUp(CorePtr core, CheckedRequest request, LookupQuery query) {
  ReadPlan plan{.needed = request.majority, .strict = request.strict, .as_fallback = request.as_fallback};
  plan.absent_hint_counts = request.as_fallback && !query.for_context;
  plan.stand_ins_suffice = request.as_fallback && query.for_context;
  plan.patient = request.patient;
  BoundedRead read(core);
  const absl::StatusOr<Verdict> ended = co_await read.Run(request.key, plan, request.deadline);
  if (!ended.ok()) co_return ended.status();
  const ReadRound* const round = read.round();
  const Verdict verdict = *ended;
  if (verdict != Verdict::kMet) {
    co_return QuorumError(verdict == Verdict::kPending, /*needed=*/1,
                          absl::StrCat("the read before the write failed: ", round->Describe()));
  }
  const Object& merged = round->merged();
  core->writers.Note(merged, /*settled=*/static_cast<int>(round->Holders().size()) >= request.majority);
  Lookup lookup;
  lookup.context = ReadContext(merged);
  lookup.unseen = HasUnseen(merged, request.context.vv);
  if (query.op_id.IsNone()) co_return lookup;
  const Sibling* sibling = merged.FindOp(query.op_id);
  if (sibling == nullptr) {
    using Fate = VersionWriters::Fate;
    const Fate fate = core->writers.FateOf(query.op_id, query.request_hash, merged, request.context.vv);
    // A round drops entries of the vector that told of replaced versions (P40).
    const bool reaped_since = core->EraOf(request.key.partition) > request.context.era;
    lookup.ruled_out = !reaped_since && fate == Fate::kNotApplied;
    if (!query.if_unchanged || fate != Fate::kReplaced) co_return lookup;
  } else if (sibling->request_hash != query.request_hash) {
    co_return OpIdReuseError();
  }
  const int64_t now_ms = core->env.clock.WallNow().time_since_epoch().count();
  FoundOp found;
  found.object = std::make_shared<const std::string>(round->merged_bytes());
  found.room = read.TakeRoom();
  found.era = round->era();
  found.holders = round->Holders();
  found.siblings_live = static_cast<uint32_t>(VisibleAt(merged, now_ms).size());
  if (sibling != nullptr) found.next_context = WriteContext(merged, request.context, sibling->dot);
  lookup.found = std::move(found);
  co_return lookup;
}

}  // namespace henge
