#include "sequencer/typed/batch_events.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/model/messages/expired_events.h"
#include "core/model/ring/stored_key.h"
#include "core/runtime/timer_await.h"
#include "sequencer/model/job_failures.h"

namespace henge {
namespace {

// After this long a job without room goes back to its client's node and waits there, because that node would take a
// longer silence for a failure of the sequencer.
constexpr Duration kRoomWaitMax = std::chrono::milliseconds(100);
constexpr Duration kRoomPollInterval = std::chrono::milliseconds(2);
constexpr Duration kReceiptTimeout = std::chrono::seconds(5);
constexpr Duration kReceiptPause = std::chrono::milliseconds(200);
// FindReceipt() stops asking whether a batch took effect after this time, because owners that don't answer for so long
// have failed.
constexpr Duration kReceiptSearchTimeout = std::chrono::minutes(2);

// Adds a receipt to the open batch: a tombstone with a random key, which proves later that the batch took effect.
// Returns a query for the version of that key. The version is 0 only if the tombstone doesn't exist.
SequencedRequest AddReceipt(Tenure& tenure, const Bucket& bucket) {
  SequencedRequest question;
  question.typed = true;
  question.key = NumberedKeyIn(bucket, tenure.partition(), tenure.core.env.random.Next64());
  const LoadedKeyPtr receipt = tenure.keys.Of(question.key, tenure.id());
  receipt->head.Create({.writer = tenure.writer()}, KeyType::kString, /*expires_at=*/0);
  tenure.AddKey(receipt, /*stores=*/false);

  CommandJob& job = question.job;
  job.databases.push_back({.bucket = bucket.id, .role = Role::kRead});
  job.commands.emplace_back(1, "watch").emplace_back(ClientKey(bucket, question.key.key));
  question.request = {.op = ClientOp::kQuery, .bucket = bucket.name, .key = question.key.key, .patient = true};
  question.request.consistency.mode = QuorumMode::kStrict;
  return question;
}

}  // namespace

// A blocking command never waits, because it would lose its turn. It only pops what other jobs have pushed, and those
// do wait.
bool BatchEvents::LacksRoom(TypedJob* job, const JobKeyspace& run) const {
  if (run.messages().empty() || job->commands().wait.has_value() || core_.outlet.has_room(run.messages())) return false;
  job->messages.clear();
  for (const ChannelMessage& message : run.messages()) job->messages.push_back({message.channel, "", message.sharded});
  job->stage = TypedJob::Stage::kLacksRoom;
  job->awaits_room_until = std::min(job->awaits_room_until, job->PauseUntil(core_.env.clock.Now(), kRoomWaitMax));
  return true;
}

Task<absl::Status> BatchEvents::AwaitRoom(TypedJob* job) {
  const std::vector<ChannelMessage> channels = std::exchange(job->messages, {});
  while (core_.env.clock.Now() < job->awaits_room_until) {
    co_await SleepUntil(core_.env.executor, core_.env.clock.Now() + kRoomPollInterval);
    if (core_.outlet.has_room(channels)) co_return absl::OkStatus();
  }
  job->client_delay = kNoRoomRetryAfter;
  co_return NoRoomForMessagesError();
}

void BatchEvents::Add(Tenure& tenure, const JobKeyspace& run, std::vector<ChannelMessage> messages) {
  const auto written =
      std::ranges::find_if(run.used(), [&run](const JobKeyspace::Use& use) { return run.HasWritten(*use.key); });
  const bool needs_receipt = !tenure.keeps_messages() && !run.is_cache() && written != run.used().end();
  if (needs_receipt && std::ranges::any_of(messages, IsExpiredEvent)) {
    std::ranges::copy_if(messages, std::back_inserter(ExpiriesOf(tenure, *written->key).events), IsExpiredEvent);
  }
  MessageRun added = tenure.AddMessages(std::move(messages), run.is_cache());
  tasks_.Spawn(PublishOnCommit(tenure.Commit(), std::move(added)));
}

BatchEvents::Expiries& BatchEvents::ExpiriesOf(Tenure& tenure, const LoadedKey& written) {
  const auto [place, is_new] = expiries_.try_emplace({tenure.id(), written.batch});
  Expiries& expiries = place->second;
  if (!is_new) return expiries;
  const Bucket& bucket = *core_.ring->state().FindBucket(written.key.bucket);
  expiries = {AddReceipt(tenure, bucket), core_.reaping.requests.Begin(), tenure.alone()};
  tasks_.Spawn(PublishIfGivenUp(tenure.Commit(), place->first));
  return expiries;
}

// Publishes the messages in a task of their own, because the job's attempt may time out before the commit, and a retry
// finds only the result.
Task<void> BatchEvents::PublishOnCommit(StatusCompletion committed, MessageRun messages) {
  const MonotonicTime ran = core_.env.clock.Now();
  const absl::Status status = co_await committed;
  if (!status.ok()) co_return;
  // The wall clock may have jumped during the wait, and must not make the messages seem older than they are.
  const int64_t waited_ms = (core_.env.clock.Now() - ran) / std::chrono::milliseconds(1);
  messages.wall_ms = std::max<int64_t>(core_.env.clock.WallNow().time_since_epoch().count() - waited_ms, 0);
  core_.outlet.publish(std::move(messages));
}

Task<void> BatchEvents::PublishIfGivenUp(StatusCompletion committed, BatchName name) {
  const absl::Status status = co_await committed;
  Expiries expiries = std::move(expiries_.extract(name).mapped());
  if (status.ok() || absl::IsCancelled(status)) co_return;
  // An owner that serves without a majority stores its own copy at once. Its batch has therefore taken effect, and
  // FindReceipt() need not check that.
  bool counts = expiries.alone;
  if (!counts) counts = co_await FindReceipt(expiries.question);
  if (counts) core_.outlet.publish(MessageRun::Unnumbered(std::move(expiries.events)));
}

Task<bool> BatchEvents::FindReceipt(SequencedRequest question) {
  Clock& clock = core_.env.clock;
  for (const MonotonicTime until = clock.Now() + kReceiptSearchTimeout; clock.Now() < until && !core_.draining;) {
    co_await SleepUntil(core_.env.executor, clock.Now() + kReceiptPause);
    question.deadline = clock.Now() + kReceiptTimeout;
    const auto call = std::make_shared<SequencedCall>();
    static_cast<SequencedRequest&>(*call) = question;
    Task<void> asking = route_(call);
    co_await asking;
    const SequencedReply& reply = call->reply;
    if (absl::IsNotFound(reply.status)) break;
    if (reply.status.ok() && !reply.result.replies.empty()) co_return reply.result.replies.front() != ":0\r\n";
  }
  co_return false;
}

}  // namespace henge
