#include "coordinator/get_operation.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/bounded_read.h"
#include "coordinator/read_round.h"
#include "coordinator/replies.h"
#include "coordinator/write_round.h"
#include "core/model/versions/read_edge.h"

namespace henge {
namespace {

bool HoldsExpired(const Object& object, int64_t now_ms) {
  return std::any_of(object.siblings().begin(), object.siblings().end(), [now_ms](const Sibling& sibling) {
    return !sibling.tombstone && sibling.expires_at_ms != 0 && sibling.expires_at_ms <= now_ms;
  });
}

ClientReply GetReply(const CoordinatorCore& core, const CheckedRequest& request, const ReadRound& round) {
  const int64_t now_ms = core.env.clock.WallNow().time_since_epoch().count();
  const VisibleSiblings visible = VisibleAt(round.merged(), now_ms);
  ClientReply reply =
      MakeReply(core, visible.empty() ? absl::NotFoundError("no value under this key") : absl::OkStatus(),
                MutationOutcome::kApplied);
  if (round.stale() > 0 && HoldsExpired(round.merged(), now_ms)) {
    core.env.tracer.Event(Severity::kDebug, "ExpiredAfterMerge", {{"stale", int64_t{round.stale()}}});
  }
  reply.values.reserve(visible.size());
  for (const Sibling* sibling : visible) {
    reply.values.push_back(sibling->value);
    if (!request.op_id.IsNone() && sibling->op_id == request.op_id) {
      reply.own = static_cast<uint32_t>(reply.values.size());
    }
  }
  reply.expires_at_ms = ExpiriesOf(visible);
  if (!reply.expires_at_ms.empty()) reply.now_ms = now_ms;
  reply.siblings = static_cast<uint32_t>(visible.size());
  Context context = ContextOfReply(round.merged(), now_ms);
  context.without_owner = round.without_owner();
  reply.context = SealForClient(core, round.key(), std::move(context));
  return reply;
}

void AddFacts(const CheckedRequest& request, const ReadRound& round, ClientReply* reply) {
  reply->facts.needed = static_cast<uint32_t>(request.quorum);
  reply->facts.primaries = static_cast<uint32_t>(round.owners());
  reply->facts.fallbacks = static_cast<uint32_t>(round.fallbacks());
  reply->facts.answered = reply->facts.primaries + reply->facts.fallbacks;
  reply->facts.partial = !request.strict && round.partial();
  reply->facts.without_owner = round.without_owner();
}

// P14: why a read without a quorum has no answer.
absl::Status ReadError(Verdict verdict, int needed, const ReadRound& round) {
  const bool timed_out = verdict == Verdict::kPending;
  if (!round.without_owner()) return QuorumError(timed_out, needed, round.Describe());
  return QuorumError(timed_out, 1,
                     absl::StrCat("no owner of the key answers, and no stand-in holds a value for one, so that nobody "
                                  "knows whether there is any; a put without a context may still succeed: ",
                                  round.Describe()));
}

}  // namespace

Task<ClientReply> RunGet(CorePtr core, CheckedRequest request) {
  // P14: a strict read of fewer owners would have to leave its answer on more than a majority.
  if (request.strict) request.quorum = std::max(request.quorum, request.majority);
  const ReadPlan plan{.needed = request.quorum,
                      .strict = request.strict,
                      .as_fallback = request.as_fallback,
                      .stand_ins_suffice = true,
                      .patient = request.patient};
  BoundedRead read(core, request.outlet);
  Verdict verdict = Verdict::kPending;
  if (read.Start(std::move(request.key), plan, request.deadline)) verdict = co_await read.round()->done();
  if (read.lacks_room()) {
    absl::StatusOr<Verdict> ended = co_await read.RunWithRoom(plan, request.deadline);
    if (!ended.ok()) co_return NoRoomReply(*core, std::move(ended).status());
    verdict = *ended;
  }
  ReadRound* const round = read.round();
  if (verdict != Verdict::kMet) {
    ClientReply failed = MakeReply(*core, ReadError(verdict, request.quorum, *round), MutationOutcome::kNotApplied);
    AddFacts(request, *round, &failed);
    co_return failed;
  }
  ClientReply reply = GetReply(*core, request, *round);
  AddFacts(request, *round, &reply);
  reply.facts.stale = static_cast<uint32_t>(round->stale());
  const auto holders = round->Holders();
  // P14: a later read of R owners must meet one that holds the present answer. While the partition moves, that read may
  // count from the other list (P27). The owners may already be more or fewer than at the start of this read (P59).
  const int owners = static_cast<int>(core->ring->Owners(round->key().partition).size());
  const int holders_needed =
      owners != request.owners && request.by_default ? (owners + 1) / 2 : std::max(1, owners - request.quorum + 1);
  const bool settled = core->ring->Others(round->key().partition).empty();
  const bool enough = round->merged_bytes().empty() || (settled && static_cast<int>(holders.size()) >= holders_needed);
  if (!request.strict || enough) {
    round->Repair();
    co_return reply;
  }
  auto object = std::make_shared<const std::string>(round->merged_bytes());
  core->env.tracer.Event(Severity::kDebug, "StrictReadSpreads",
                         {{"holders", uint64_t{holders.size()}}, {"needed", int64_t{holders_needed}}});
  core->figures.read_repairs_awaited += static_cast<uint64_t>(request.owners) - holders.size();
  const WritePlan spread_plan{
      .needed = holders_needed, .majority = request.by_default, .strict = true, .patient = request.patient};
  std::shared_ptr<WriteRound> spread = WriteRound::Replicate(core, round->key(), std::move(object), round->era(),
                                                             holders, spread_plan, request.deadline);
  const WriteEnd end = co_await spread->done();
  if (end.verdict == Verdict::kMet) co_return reply;
  const std::string text =
      absl::StrCat("a strict read must leave what it answers on ", holders_needed, " owners: ", spread->Describe());
  ClientReply failed = MakeReply(*core, absl::UnavailableError(text), MutationOutcome::kNotApplied);
  if (end.verdict == Verdict::kPending) failed.status = absl::DeadlineExceededError(text);
  failed.facts.needed = reply.facts.needed;
  failed.facts.answered = reply.facts.answered;
  failed.facts.primaries = reply.facts.primaries;
  failed.facts.stale = reply.facts.stale;
  co_return failed;
}

}  // namespace henge
