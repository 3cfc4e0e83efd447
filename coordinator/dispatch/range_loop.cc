#include "coordinator/dispatch/range_loop.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "coordinator/dispatch/dispatch_call.h"
#include "coordinator/dispatch/job_sending.h"
#include "coordinator/dispatch/typed_range.h"
#include "coordinator/range/range_plan.h"
#include "coordinator/replies.h"
#include "coordinator/typed/typed_operation.h"
#include "core/model/ring/shared_buckets.h"
#include "core/model/versions/read_edge.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

// A call begins no further page after this long, so that its client doesn't take the node for a silent one.
constexpr Duration kLoopTime = std::chrono::milliseconds(250);
// The keys that are deleted together. More would take the places of other clients' requests, or hold up their batch.
constexpr size_t kDeletedKeysAtOnce = 256;
// A page costs a seek in each of the partition's 256 segments, however short it is.
constexpr uint32_t kDeletedKeysOfPage = 4 * kDeletedKeysAtOnce;

// Lives in the frame of RunRangeLoop.
class RangeLoop {
 public:
  RangeLoop(DispatchCore& core, ClientRequest request, MonotonicTime deadline)
      : core_(core), request_(std::move(request)), deadline_(deadline) {
    const RangeBounds bounds = request_.range == nullptr ? RangeBounds() : *request_.range;
    query_ = {.bucket = request_.bucket,
              .prefix = request_.key,
              .start = bounds.start,
              .end = bounds.end,
              .limit = deletes() ? kDeletedKeysOfPage : kRangeKeysMax,
              .cursor = bounds.cursor,
              .consistency = request_.consistency,
              .patient = request_.patient};
    const MonotonicTime now = Now();
    const MonotonicTime latest = std::min(deadline_, request_.valid_until.value_or(deadline_));
    until_ = now + std::min(kLoopTime, (latest - now) / 2);
  }

  Task<ClientReply> Run() {
    ClientReply failure;
    do {
      failure = co_await TakePage();
    } while (failure.status.ok() && !reply_.done && Now() < until_ && !core_.draining);
    // After some progress, the client meets the failure in its next call, if it lasts.
    if (!failure.status.ok() && !has_progress_) co_return failure;
    reply_.cursor = std::move(query_.cursor);
    co_return std::move(reply_);
  }

 private:
  bool deletes() const { return request_.op == ClientOp::kDeleteRange; }
  MonotonicTime Now() const { return core_.env.clock.Now(); }
  Duration TimeLeft() const { return std::max(deadline_ - Now(), Duration{1}); }
  ClientReply Refusal(absl::Status why) const {
    return {.status = std::move(why), .outcome = MutationOutcome::kNotApplied, .facts = reply_.facts};
  }

  // Counts or deletes the next page. The result has the status OK, or is the reply to what has failed.
  Task<ClientReply> TakePage() {
    const RingPtr ring = core_.ring;
    reply_.facts.state_version = ring->version();
    const absl::StatusOr<RangePlan> plan = PlanRange(query_, *ring);
    if (!plan.ok()) co_return Refusal(plan.status());
    const Bucket* const bucket = ring->state().FindBucket(query_.bucket);
    if (deletes() && bucket->shared()) {
      absl::Status allowed = CheckSiteRole(ring->state(), *bucket, BucketUse::kWrite);
      if (!allowed.ok()) co_return Refusal(std::move(allowed));
    }
    RangeResult page = co_await ReadPage(bucket->typed);
    NoteFacts(page.facts);
    if (!page.status.ok()) co_return Refusal(std::move(page.status));
    ClientReply failure;
    size_t finished = page.entries.size();
    if (!deletes()) {
      reply_.number += std::ssize(page.entries);
    } else if (bucket->typed) {
      failure = co_await DeleteTyped(bucket, &page, &finished);
    } else {
      failure = co_await DeleteVersioned(&page, &finished);
    }
    if (finished == page.entries.size()) {
      query_.cursor = std::move(page.cursor);
      reply_.done = page.done;
      has_progress_ = true;
    } else if (finished > 0) {
      page.entries.resize(finished);
      query_.cursor = RangeCursorAfter(*plan, page, /*last=*/"", ring->state().level);
    }
    has_progress_ = has_progress_ || finished > 0 || reply_.number > 0;
    co_return failure;
  }

  Task<RangeResult> ReadPage(bool typed) {
    RangeQuery query = query_;
    query.budget = TimeLeft();
    // A delete in a versioned bucket needs the contexts.
    query.keys_only = typed || !deletes();
    // The quorum of such a delete is its W. Its pages have the bucket's R.
    if (!query.keys_only) query.consistency = {.mode = request_.consistency.mode};
    if (typed) co_return co_await RunTypedRange(&core_, std::move(query));
    Completion<RangeResult> page;
    core_.cluster.ReadRange(std::move(query), [page](RangeResult&& read) mutable { page.Set(std::move(read)); });
    co_return co_await page;
  }

  // The reply has the facts of the last page, or of a partial one.
  void NoteFacts(const ReplyFacts& facts) {
    if (reply_.facts.partial) return;
    reply_.facts = facts;
    reply_.facts.snapshot = false;
  }

  // Returns whether this call deletes further keys of `page`. It always tries the first ones.
  bool GoesOn(const RangeResult& page, size_t finished) const {
    return finished < page.entries.size() && (finished == 0 || Now() < until_);
  }

  static std::span<RangeEntry> NextKeys(RangeResult* page, size_t finished) {
    return std::span(page->entries).subspan(finished, std::min(kDeletedKeysAtOnce, page->entries.size() - finished));
  }

  // Each delete covers the versions that the page has shown, so one that was written since stays. `finished` becomes
  // the number of keys before the first failure.
  Task<ClientReply> DeleteVersioned(RangeResult* page, size_t* finished) {
    ClientReply failure;
    *finished = 0;
    while (failure.status.ok() && GoesOn(*page, *finished)) {
      failure = co_await DeleteTogether(NextKeys(page, *finished), finished);
    }
    co_return failure;
  }

  // Adds the number of keys before the first failure to `finished`.
  Task<ClientReply> DeleteTogether(std::span<RangeEntry> entries, size_t* finished) {
    std::vector<Completion<ClientReply>> ends(entries.size());
    for (size_t i = 0; i < ends.size(); ++i) {
      ClientRequest one{.op = ClientOp::kDelete,
                        .bucket = request_.bucket,
                        .key = entries[i].key,
                        .context = std::move(entries[i].context),
                        .consistency = request_.consistency,
                        .budget = TimeLeft(),
                        .patient = request_.patient,
                        .valid_until = request_.valid_until};
      // A version vector that is too long has no context, and a delete without one replaces all that the key holds.
      if (one.context == kCoversNothing) one.context.clear();
      core_.cluster.Coordinate(std::move(one),
                               [end = ends[i]](ClientReply reply) mutable { end.Set(std::move(reply)); });
    }
    ClientReply failure;
    for (size_t i = 0; i < ends.size(); ++i) {
      ClientReply reply = co_await ends[i];
      if (reply.status.ok()) {
        ++reply_.number;
        if (failure.status.ok()) ++*finished;
      } else if (failure.status.ok() || reply.outcome == MutationOutcome::kUnknown) {
        failure = std::move(reply);
      }
    }
    co_return failure;
  }

  // Each key is a command of its own, so that the sequencer may end the job after any of them. `finished` becomes the
  // number of keys that are gone.
  Task<ClientReply> DeleteTyped(const Bucket* bucket, RangeResult* page, size_t* finished) {
    CommandJob job = JobInBucket(*bucket, /*writes=*/true);
    ClientRequest envelope = EnvelopeOfPrefix(ClientOp::kCommand, *bucket, query_);
    envelope.valid_until = request_.valid_until;
    *finished = 0;
    while (GoesOn(*page, *finished)) {
      job.commands.clear();
      for (const RangeEntry& entry : NextKeys(page, *finished)) job.commands.push_back({"del", entry.key});
      SequencedReply answer = co_await SendDeletes(&envelope, &job);
      const absl::StatusOr<JobResult> result = ResultOfJob(job, &answer);
      if (!answer.status.ok()) co_return std::move(static_cast<ClientReply&>(answer));
      if (!result.ok()) co_return ClientReply{.status = result.status(), .outcome = MutationOutcome::kUnknown};
      if (result->need == JobResult::Need::kSuccessor) {
        Task<absl::Status> waiting = AwaitEndOfPause(&core_, &job, [this] { return Now() < deadline_; });
        absl::Status resumed = co_await waiting;
        co_return Refusal(std::move(resumed));
      }
      if (result->replies.empty()) co_return Refusal(absl::InternalError("the sequencer has deleted no key"));
      reply_.facts.partial = reply_.facts.partial || !result->exclusive;
      for (const std::string& bytes : result->replies) {
        const RespValue deleted = ParseRespValue(bytes).value_or(RespValue());
        if (deleted.kind != RespValue::Kind::kInteger) co_return Refusal(StatusOfErrorReply(deleted.text));
        reply_.number += deleted.integer;
        ++*finished;
      }
      // The sequencer asks for this pause while reaping or a copy is behind. What doesn't fit into this call stays in
      // the throttle's account, and has a later call refused.
      const MonotonicTime paused_until = Now() + std::chrono::milliseconds(answer.retry_after_ms);
      if (answer.retry_after_ms > 0) co_await SleepUntil(core_.env.executor, std::min(paused_until, until_));
    }
    co_return ClientReply();
  }

  // Works like SendJob(), but leaves the pause that a successful reply asks for to the caller.
  Task<SequencedReply> SendDeletes(const ClientRequest* envelope, const CommandJob* job) {
    const auto call = std::make_shared<SequencedCall>();
    call->request = *envelope;
    call->request.budget = TimeLeft();
    call->job = *job;
    const MonotonicTime sent = Now();
    Completion<SequencedReply> answered;
    core_.cluster.SendJob(call, sent,
                          [answered](SequencedCall& ended) mutable { answered.Set(std::move(ended.reply)); });
    SequencedReply reply = co_await answered;
    if (!absl::IsNotFound(reply.status)) co_return reply;
    co_return co_await RepeatWhileRefused(&core_, envelope, job, sent, deadline_, std::move(reply));
  }

  DispatchCore& core_;
  const ClientRequest request_;
  const MonotonicTime deadline_;
  MonotonicTime until_;  // No further page begins from this time on.
  RangeQuery query_;     // Its cursor stands behind the keys that are done.
  ClientReply reply_;
  bool has_progress_ = false;
};

}  // namespace

Task<ClientReply> RunRangeLoop(DispatchCore* core, ClientRequest request, MonotonicTime deadline) {
  const bool follows_attempt = request.retry && IsMutation(request.op);
  const char* const name = IsMutation(request.op) ? "deleting a range" : "counting a range";
  ClientReply reply{.status = CheckFeature(name, kLevelOfTransactions, core->ring->state().level),
                    .outcome = MutationOutcome::kNotApplied};
  if (IsMutation(request.op) && request.valid_until.value_or(deadline) <= core->env.clock.Now()) {
    reply.status.Update(TooLateError());
  }
  if (reply.status.ok()) {
    RangeLoop loop(*core, std::move(request), deadline);
    reply = co_await loop.Run();
  }
  // No sequencer knows the earlier attempts of this request, so none can tell that they have deleted nothing.
  const bool typed = std::exchange(reply.facts.typed, false);
  if (follows_attempt) NoteEarlierAttempt(&reply);
  reply.facts.typed = typed;
  co_return reply;
}

}  // namespace henge
