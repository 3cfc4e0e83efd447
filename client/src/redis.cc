// Runs Redis commands. Each batch of commands is one call of Kv.Execute.
//
// The client has no table of commands, so it can't distinguish reads from writes. While an earlier attempt is
// unanswered, the client flags the next attempt as a retry. A node refuses a retry that contains a write, so no write
// runs twice.
#include "henge/redis.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "client/src/calls/latch.h"
#include "client/src/calls/redis_wire.h"
#include "client/src/calls/retry_policy.h"
#include "client/src/calls/wire.h"
#include "client/src/impl.h"
#include "client/src/transport/single_call.h"
#include "core/base/backoff.h"
#include "core/model/messages/blocking_words.h"
#include "core/model/ring/databases.h"
#include "core/model/ring/slot.h"

namespace henge {
inline namespace v0 {
namespace {

using sdk::AttemptFailure;
using sdk::SteadyClock;
using sdk::SteadyDuration;
using sdk::SteadyTime;
using NodePtr = std::shared_ptr<sdk::Connection>;
using ExecuteCall = sdk::SingleCall<v1::ExecuteRequest, v1::ExecuteReply>;

constexpr SteadyDuration kExecuteBusyPause = std::chrono::milliseconds(20);
constexpr SteadyDuration kExecuteProbeTime = std::chrono::seconds(1);

// A result has a value even if its batch has no command.
size_t ValueCountOf(const RedisBatch& batch) { return std::max<size_t>(batch.commands.size(), 1); }

// Returns how long the request may block. Only its first command can block: when a node reaches a later blocking
// command, it replies without running that command.
SteadyDuration WaitTimeOfRequest(const v1::ExecuteRequest& request) {
  const auto& words = request.commands(0).words();
  if (request.transaction()) return {};
  return WaitTimeOf(std::vector<std::string>(words.begin(), words.end())).value_or(Duration{0});
}

// Guesses the partition from the first argument, which is the key of most commands. A wrong guess costs one extra hop.
PartitionId LikelyPartition(const ClusterState& state, const v1::ExecuteRequest& request) {
  const Bucket* bucket = request.bucket().empty() ? FindDatabase(state, static_cast<int>(request.redis_db()))
                                                  : state.FindBucket(request.bucket());
  const auto& words = request.commands(0).words();
  const std::string_view key = words.size() > 1 ? std::string_view(words[1]) : std::string_view();
  return bucket == nullptr ? PartitionOf(key) : bucket->tablets.PartitionOfKey(key);
}

void StartExecute(sdk::IoLoop& loop, NodePtr node, sdk::SingleTerms terms, v1::ExecuteRequest request,
                  ExecuteCall::Done done) {
  const auto method = [](const sdk::NodeStubs& stubs, auto* context, const v1::ExecuteRequest& sent, auto* queue) {
    return stubs.kv->AsyncExecute(context, sent, queue);
  };
  ExecuteCall::Run(loop, std::move(node), std::move(terms), method, std::move(request), std::move(done));
}

// Sends an empty request to find out whether an unresponsive node is back. A real write is unfit for this test: if the
// node is still down, the write's outcome would be unknown.
void ProbeNode(const NodePtr& node) {
  StartExecute(node->loop(), node, {sdk::SingleKind::kRead, SteadyClock::now() + kExecuteProbeTime}, {},
               [node](const sdk::SingleEnd& end, v1::ExecuteReply&) {
                 if (end.status.ok()) node->NoteAnswer(SteadyClock::now());
               });
}

// Ends the wait of a blocking command in a way that loses no item: the command's own call then gets its reply. The
// request takes the command's channel, since another one may lead to another node.
void EndWait(sdk::IoLoop& loop, const NodePtr& node, const sdk::NodeStubsPtr& stubs, uint64_t wait_id) {
  v1::ExecuteRequest request;
  request.set_wait_id(wait_id);
  request.set_ends_wait(true);
  StartExecute(loop, node, {sdk::SingleKind::kCommand, SteadyClock::now() + kExecuteProbeTime, stubs},
               std::move(request), [](const sdk::SingleEnd&, v1::ExecuteReply&) {});
}

// One batch in flight, on the engine's first loop. Its calls keep it alive.
class RedisRun : public std::enable_shared_from_this<RedisRun> {
 public:
  // `engine` expires with the last copy of the client. If `adds_waits`, the time that a command blocks extends the
  // deadline.
  RedisRun(std::weak_ptr<sdk::Engine> engine, v1::ExecuteRequest request, SteadyTime deadline, bool adds_waits,
           std::function<void(RedisResult)> done)
      : engine_(std::move(engine)),
        request_(std::move(request)),
        commands_(static_cast<size_t>(request_.commands_size())),
        deadline_(deadline),
        adds_waits_(adds_waits),
        done_(std::move(done)) {}

  void Ask() {
    const std::shared_ptr<sdk::Engine> engine = engine_.lock();
    if (engine == nullptr || engine->dispatcher().closed()) return Fail(absl::CancelledError("the client has ended"));
    const SteadyTime now = SteadyClock::now();
    if (now >= deadline_) return Fail(absl::DeadlineExceededError("no answer in time: give the call a longer timeout"));
    if (++round_.attempts == 1) round_.wait = WaitTimeOfRequest(request_);
    const bool blocks = round_.wait > SteadyDuration{};
    if (blocks && engine->operations().is_closing()) return Fail(sdk::ClientClosed());
    const NodePtr node = Choose(*engine->topology().view(), now);
    const sdk::NodeStubsPtr stubs =
        blocks && node != nullptr ? node->channel().GetForWait().value_or(nullptr) : nullptr;
    if (node == nullptr || (blocks && stubs == nullptr)) {
      return RetryOrFail(*engine, AttemptFailure::Cause::kNotSent, engine->topology().NoneConnected());
    }
    if (blocks) EndWaitAtClose(*engine, node, stubs);
    request_.set_retry(round_.may_have_run());
    const SteadyDuration time = deadline_ - now + (adds_waits_ ? round_.wait : SteadyDuration{});
    const auto budget = std::chrono::ceil<std::chrono::microseconds>(sdk::ServerBudget(node->TimeAtNode(time)));
    request_.set_budget_us(static_cast<uint64_t>(budget.count()));
    ++round_.open;
    StartExecute(engine->loop(), node,
                 {blocks ? sdk::SingleKind::kBlocks : sdk::SingleKind::kCommand, now + time, stubs}, request_,
                 [self = shared_from_this(), node, round = round_.number](const sdk::SingleEnd& end, auto& reply) {
                   if (round == self->round_.number) self->OnEnded(node, end, reply);
                 });
    round_.replacements = node->replacements();
    round_.asked_at = now;
    round_.time_for_answer = node->TimeForAnswer();
    if (!blocks) AskAnotherIfSilent(*engine, node, now);
  }

 private:
  // The attempts for the commands that have no reply yet.
  struct Round {
    int number = 0;
    int attempts = 0;
    int open = 0;            // attempts in flight
    int silences = 0;        // attempts that took too long
    size_t denials = 0;      // attempts for which a node has denied the right
    absl::Status lost = {};  // why an attempt has ended without an answer
    // True once a node has refused a retry. Nodes refuse only retries that write, so the batch contains a write.
    bool writes = false;
    std::vector<const sdk::Connection*> tried = {};
    SteadyDuration wait = {};    // How long the first command may block.
    SteadyDuration waited = {};  // How far blocking has extended the deadline.
    SteadyTime asked_at = {};
    int replacements = 0;                 // Those of the connection that was asked last, at that time.
    SteadyDuration time_for_answer = {};  // The time to allow for an answer from the node asked last.

    bool may_have_run() const { return open > 0 || !lost.ok(); }
  };

  void EndWaitAtClose(sdk::Engine& engine, const NodePtr& node, const sdk::NodeStubsPtr& stubs) {
    request_.set_wait_id(engine.random().Next() | 1);
    const auto end_wait = [&loop = engine.loop(), node, stubs, id = request_.wait_id()] {
      EndWait(loop, node, stubs, id);
    };
    at_close_ = engine.operations().At(sdk::CloseStep::kEndWaits, [end_wait](const auto&) { end_wait(); });
  }

  NodePtr Choose(const sdk::RingView& view, SteadyTime now) {
    if (view.ring() == nullptr) return nullptr;
    const PartitionId partition = LikelyPartition(view.ring()->state(), request_);
    const auto fresh = [&](sdk::Connection* node) {
      if (node->ready() && !node->Serves(now) && node->Admits(now)) ProbeNode(node->shared_from_this());
      return node->Serves(now) && std::ranges::count(round_.tried, node) == 0;
    };
    sdk::Connection* chosen = view.Find(partition, fresh);
    if (chosen == nullptr) {
      round_.tried.clear();
      chosen = view.Find(partition, fresh);
    }
    if (chosen == nullptr) chosen = view.Find(partition, [](sdk::Connection* node) { return node->ready(); });
    if (chosen == nullptr) return nullptr;
    round_.tried.push_back(chosen);
    return chosen->shared_from_this();
  }

  // Asks another node if `node` doesn't answer in time. The first attempt is not cancelled: if the batch writes, other
  // nodes refuse the retry, and only the first node can reply.
  void AskAnotherIfSilent(sdk::Engine& engine, const NodePtr& node, SteadyTime now) {
    const Millis patience = engine.options().retry.patience;
    if (patience <= Millis::zero()) return;
    const SteadyTime due = now + BackoffAfter(round_.silences, patience, sdk::kPatienceDoublingsMax);
    engine.loop().RunAt(due, [weak = weak_from_this(), node, round = round_.number, attempt = round_.attempts] {
      const std::shared_ptr<RedisRun> self = weak.lock();
      if (self != nullptr && self->round_.number == round && self->round_.attempts == attempt) self->OnSilence(node);
    });
  }

  void OnSilence(const NodePtr& node) {
    const std::shared_ptr<sdk::Engine> engine = engine_.lock();
    if (engine == nullptr || round_.open == 0 || round_.writes) return;
    ++round_.silences;
    node->loop().Post([node] { node->NoteSilence(SteadyClock::now()); });
    const bool may_go_on = round_.attempts != engine->options().retry.attempts_max;
    if (!may_go_on) return;
    if (engine->topology().view()->HasOther(*node) || node->replacements() != round_.replacements) return Ask();
    // A new connection may yet replace the silent one.
    AskAnotherIfSilent(*engine, node, SteadyClock::now());
  }

  void OnEnded(const NodePtr& node, const sdk::SingleEnd& end, v1::ExecuteReply& reply) {
    const std::shared_ptr<sdk::Engine> engine = engine_.lock();
    if (engine == nullptr) return Fail(absl::CancelledError("the client has ended"));
    const absl::Status& transport = end.status;
    --round_.open;
    at_close_.reset();
    if (adds_waits_) {
      const SteadyDuration waited = std::min(SteadyClock::now() - round_.asked_at, round_.wait - round_.waited);
      round_.waited += waited;
      deadline_ += waited;
    }
    if (transport.ok()) return OnReply(*engine, node, end.shown, reply);
    const std::string why = absl::StrCat(node->address(), ": ", transport.message());
    if (absl::IsUnimplemented(transport)) return Fail(absl::UnimplementedError(why));
    const absl::Status error =
        absl::IsDeadlineExceeded(transport) ? absl::DeadlineExceededError(why) : absl::UnavailableError(why);
    if (!end.was_sent) return RetryOrFail(*engine, AttemptFailure::Cause::kNotSent, error);
    round_.lost = error;
    if (absl::IsResourceExhausted(transport) && absl::StrContains(transport.message(), "larger than max")) {
      return Fail(absl::OutOfRangeError(
          absl::StrCat(why, ": a node before release 0.7 sends no larger reply, so ask for less at once")));
    }
    RetryOrFail(*engine, AttemptFailure::Cause::kLost, round_.lost);
  }

  void OnReply(sdk::Engine& engine, const NodePtr& node, const sdk::Proof& shown, v1::ExecuteReply& reply) {
    node->loop().Post([node] { node->NoteAnswer(SteadyClock::now()); });
    engine.topology().OnStateVersion(reply.state_version());
    absl::Status status = node->Explain(sdk::StatusOf(reply.code(), reply.message()));
    if (!status.ok() && reply.outcome() == v1::OUTCOME_NOT_APPLIED) {
      round_.writes |= absl::IsAborted(status);
      // A node with an older cluster state may not know the bucket yet.
      const bool behind = absl::IsNotFound(status) && reply.state_version() < engine.topology().known_version();
      if (behind || absl::IsAborted(status)) status = absl::UnavailableError(status.message());
      const bool may_pass = sdk::IsDenial(status) &&
                            (node->Renew(status, shown) || engine.topology().MayAskAnother(status, ++round_.denials));
      return RetryOrFail(engine, AttemptFailure::Cause::kAnswered, std::move(status), may_pass);
    }
    const int wanted = request_.transaction() ? 1 : request_.commands_size();
    if (reply.results().empty() || reply.results_size() > wanted) {
      status.Update(absl::InternalError(absl::StrCat("a reply with ", reply.results_size(), " results of ", wanted)));
    }
    for (v1::CommandValue& value : *reply.mutable_results()) result_.values.push_back(sdk::TakeRedisValue(value));
    result_.exclusive &= reply.exclusive();
    if (status.ok() && reply.results_size() < wanted) {
      request_.mutable_commands()->DeleteSubrange(0, reply.results_size());
      round_ = {.number = round_.number + 1};
      return Ask();
    }
    result_.status = std::move(status);
    if (result_.ok()) sdk::JudgeRedisValues(request_.transaction(), &result_);
    End();
  }

  // `may_pass`: another attempt may succeed, whatever the code of `status` is.
  void RetryOrFail(sdk::Engine& engine, AttemptFailure::Cause cause, absl::Status status, bool may_pass = false) {
    if (round_.open > 0) return;
    if (round_.writes && !round_.lost.ok()) return Fail(round_.lost);
    AttemptFailure failure{.code = status.code(), .cause = cause, .did_nothing = true};
    if (may_pass) failure.code = absl::StatusCode::kUnavailable;
    if (absl::IsResourceExhausted(status)) failure.retry_after = kExecuteBusyPause;
    const SteadyTime now = SteadyClock::now();
    const SteadyDuration left = deadline_ - now - round_.time_for_answer;
    const sdk::RetryVerdict verdict =
        sdk::DecideRetry(engine.options().retry, failure, round_.attempts, left, engine.random().Next());
    if (!verdict.retry) return Fail(std::move(status));
    engine.loop().RunAt(now + verdict.delay, [self = shared_from_this()] { self->Ask(); });
  }

  void Fail(absl::Status status) {
    result_.status = std::move(status);
    result_.outcome = round_.may_have_run() || !result_.values.empty() ? Outcome::kUnknown : Outcome::kNotApplied;
    End();
  }

  void End() {
    ++round_.number;  // Attempts still in flight are ignored from here on.
    result_.values.resize(commands_);
    std::exchange(done_, nullptr)(std::move(result_));
  }

  const std::weak_ptr<sdk::Engine> engine_;
  v1::ExecuteRequest request_;
  const size_t commands_;
  SteadyTime deadline_;
  const bool adds_waits_;
  std::function<void(RedisResult)> done_;
  Round round_;
  sdk::Operations::ListenerPtr at_close_;  // while a command blocks
  RedisResult result_;
};

}  // namespace

void Redis::ExecuteBatchAsync(RedisBatch batch, std::function<void(RedisResult)> done) const {
  auto& impl = sdk::ClientParts::Of(client_);
  const std::shared_ptr<sdk::Engine> engine(impl.shared_from_this(), &impl.engine());
  const size_t values = ValueCountOf(batch);
  if (!impl.Begin("execute", options_.bucket, &done, values)) return;
  absl::StatusOr<v1::ExecuteRequest> request = sdk::ExecuteRequestOf(std::move(batch), options_);
  if (!request.ok()) {
    engine->loop().Post(
        [done = std::move(done), why = request.status(), values] { done(sdk::Refusal<RedisResult>(why, values)); });
    return;
  }
  auto run = std::make_shared<RedisRun>(engine, *std::move(request), impl.DeadlineOf(options_.timeout),
                                        !options_.timeout.has_value(), std::move(done));
  engine->loop().Post([run = std::move(run)] { run->Ask(); });
}

RedisResult Redis::ExecuteBatch(RedisBatch batch) const {
  absl::Status may_block = sdk::ClientParts::Of(client_).CheckMayBlock();
  if (!may_block.ok()) return sdk::Refusal<RedisResult>(may_block, ValueCountOf(batch));
  RedisResult result;
  sdk::Latch latch;
  ExecuteBatchAsync(std::move(batch), [&](RedisResult end) {
    result = std::move(end);
    latch.Arrive();
  });
  latch.Wait();
  return result;
}

RedisResult Redis::Execute(std::vector<std::string> command) const {
  RedisBatch batch;
  batch.commands.push_back(std::move(command));
  return ExecuteBatch(std::move(batch));
}

}  // namespace v0
}  // namespace henge
