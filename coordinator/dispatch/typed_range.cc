#include "coordinator/dispatch/typed_range.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "coordinator/dispatch/dispatch_call.h"
#include "coordinator/dispatch/job_sending.h"
#include "coordinator/range/range_plan.h"
#include "coordinator/scan/scan_parts.h"
#include "coordinator/typed/typed_operation.h"
#include "core/base/status_macros.h"
#include "core/model/ring/stored_key.h"
#include "sequencer/model/range_draft.h"

namespace henge {
namespace {

static_assert(kListedValueBytesMax == kScannedValueBytesMax, "a range shows the values that a scan does");
static_assert(RangeDraft::kPageBytesMax <= kPageWireBytesMax && kRangeBytesMax <= kListedBytesMax);

RangeEntry EntryForClient(JobPage::Entry entry, const OperationPlace& place) {
  RangeEntry shown{.key = std::move(entry.key), .values = {}, .expires_at_ms = {}, .context = {}};
  if (entry.type.empty()) return shown;
  // No present key has the version 0, which stands for one that the sequencer could only learn by loading the key.
  shown.context = entry.version == 0 ? std::string(kCoversNothing) : ContextOfVersion(entry.version, shown.key, place);
  shown.members_omitted = entry.members_omitted;
  if (entry.type == NameOf(KeyType::kString) && !entry.members_omitted) shown.values.push_back(std::move(entry.text));
  if (entry.expires_at_ms != 0) shown.expires_at_ms = {std::min(entry.expires_at_ms, kExpiresAtMsMax)};
  for (JobPage::Field& field : entry.fields) shown.fields.emplace_back(std::move(field.name), std::move(field.value));
  shown.type = std::move(entry.type);
  return shown;
}

absl::Status TakePage(const JobResult& answer, const RangePlan& plan, const OperationPlace& place,
                      RangeResult* result) {
  if (answer.replies.size() != 1) return absl::DataLossError("the sequencer has sent no page");
  if (const std::string& reply = answer.replies.front(); reply.starts_with('-')) {
    HENGE_ASSIGN_OR_RETURN(const RespValue error, ParseRespValue(reply));
    return StatusOfErrorReply(error.text);
  }
  HENGE_ASSIGN_OR_RETURN(JobPage page, JobPage::Decode(answer.replies.front()));
  result->entries.reserve(page.entries.size());
  for (JobPage::Entry& entry : page.entries) {
    if (entry.expires_at_ms != 0) result->now_ms = place.now_ms;
    result->entries.push_back(EntryForClient(std::move(entry), place));
  }
  result->done = page.done;
  result->cursor = RangeCursorAfter(plan, *result, page.last, place.level);
  result->facts.snapshot = answer.exclusive;
  result->facts.partial = !answer.exclusive;
  return absl::OkStatus();
}

// Makes one attempt. Returns nullopt if the bucket was paused or its tablet has split, and the caller should try again.
Task<std::optional<absl::Status>> TryPage(DispatchCore* core, const RangeQuery* query, MonotonicTime deadline,
                                          RangeResult* result) {
  const RingPtr ring = core->ring;
  const absl::StatusOr<RangePlan> plan = PlanRange(*query, *ring);
  if (!plan.ok()) co_return plan.status();
  const Bucket& bucket = *ring->state().FindBucket(query->bucket);
  if (!bucket.typed) co_return absl::UnavailableError("the bucket was replaced by one of another kind: try again");
  OperationPlace place = PlaceOfKey(*ring, bucket, query->prefix, /*now_ms=*/0);
  if (absl::Status fits = CheckTypedQuorum(query->consistency, place); !fits.ok()) co_return fits;
  CommandJob job = JobInBucket(bucket, /*writes=*/false);
  job.range = JobRange{plan->keys, plan->bytes_max, query->keys_only};
  const ClientRequest envelope = EnvelopeOfPrefix(ClientOp::kQuery, bucket, *query);
  SequencedReply reply = co_await SendJob(core, &envelope, &job, deadline, Duration{0});
  result->facts = reply.facts;
  if (!reply.status.ok()) co_return reply.status;
  if (reply.result.need == JobResult::Need::kSuccessor) {
    Task<absl::Status> waiting =
        AwaitEndOfPause(core, &job, [core, deadline] { return core->env.clock.Now() < deadline; });
    absl::Status resumed = co_await waiting;
    co_return resumed.ok() ? std::nullopt : std::optional(std::move(resumed));
  }
  place.now_ms = core->env.clock.WallNow().time_since_epoch().count();
  co_return TakePage(reply.result, *plan, place, result);
}

}  // namespace

ClientRequest EnvelopeOfPrefix(ClientOp op, const Bucket& bucket, const RangeQuery& query) {
  return {.op = op,
          .bucket = query.bucket,
          .key = StoredKey(bucket, query.prefix).key.substr(0, kKeyBytesMax),
          .consistency = query.consistency,
          .patient = query.patient};
}

Task<RangeResult> RunTypedRange(DispatchCore* core, RangeQuery query) {
  const MonotonicTime deadline = CommandDeadline(*core, query.budget, Duration{0});
  RangeResult result;
  result.facts = {.state_version = core->ring->version(), .coordinator = core->options.self};
  std::optional<absl::Status> ended;
  while (!ended.has_value()) ended = co_await TryPage(core, &query, deadline, &result);
  result.status = *std::move(ended);
  result.facts.typed = true;
  co_return result;
}

}  // namespace henge
