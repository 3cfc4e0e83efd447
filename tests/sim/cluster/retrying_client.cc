#include "tests/sim/cluster/retrying_client.h"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/src/calls/retry_policy.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"

namespace henge::sim {
namespace {

// As in client/src/transport/connection.cc.
constexpr Duration kAvoidedAfterRefusal = std::chrono::milliseconds(100);
constexpr Duration kAvoidedAfterSilence = std::chrono::milliseconds(1000);
constexpr int kFailuresToAvoid = 3;
// As in client/src/transport/dispatcher.cc.
constexpr int kPassedOnMax = 3;
constexpr Duration kLastReadTime = std::chrono::seconds(120);
// How long a node may take to greet a client before it counts as not connected.
constexpr Duration kGreetingTime = std::chrono::milliseconds(100);

}  // namespace

struct RetryingClient::Call {
  ClientRequest request;
  SimTime deadline;
  Done done;
  int attempts = 0;
  int moves = 0;                  // attempts that ended because their node needed too long
  int passed_on = 0;              // attempts with `wants_majority` that a node has refused
  bool maybe_applied = false;     // an attempt's outcome is unknown
  bool may_redo = false;          // as in the last reply
  uint32_t failed_item = 0;       // likewise
  std::set<MemberId> tried = {};  // in this round of attempts
  MemberId tried_last = {};
  MemberId sent_last = {};
  std::string via = {};
  SimTime begun = {};
  SimTime valid_until = {};  // of the last attempt
};

RetryingClient::RetryingClient(Place place, HostId host, SimRandom random, double elsewhere)
    : place_(std::move(place)),
      elsewhere_(elsewhere),
      random_(std::move(random)),
      client_(place_.scheduler, place_.network, host) {}

void RetryingClient::Start(ClientRequest request, SimTime deadline, Done done) {
  Attempt(std::make_shared<Call>(Call{
      .request = std::move(request), .deadline = deadline, .done = std::move(done), .begun = place_.scheduler.now()}));
}

std::optional<ClientReply> RetryingClient::ReadFromAll(const std::string& bucket, const std::string& key) {
  ClientRequest request{.op = ClientOp::kGet, .bucket = bucket, .key = key};
  const auto owners = static_cast<uint32_t>(place_.ring()->Owners(PartitionOf(key)).size());
  request.consistency = {owners, /*has_quorum=*/true, QuorumMode::kStrict};
  const SimTime deadline = place_.scheduler.now() + kLastReadTime;
  const auto end = std::make_shared<std::optional<Result>>();
  Start(std::move(request), deadline, [end](Result result) { *end = std::move(result); });
  place_.scheduler.RunUntilTrue([&end] { return end->has_value(); }, deadline + std::chrono::seconds(1));
  if (!end->has_value() || !(*end)->answered) return std::nullopt;
  return std::move((*end)->reply);
}

PartitionId RetryingClient::PartitionFor(const ClientRequest& request) const {
  const RingPtr ring = place_.ring();
  const Bucket* const bucket = ring->state().FindBucket(request.bucket);
  return bucket == nullptr ? PartitionOf(request.key) : StoredKey(*bucket, request.key).partition;
}

std::vector<MemberId> RetryingClient::NodesFor(const ClientRequest& request) const {
  const RingPtr ring = place_.ring();
  const std::span<const MemberId> owners = ring->Owners(PartitionFor(request));
  std::vector<MemberId> nodes(owners.begin(), owners.end());
  for (const Member& member : ring->state().members) {
    const bool owns = std::find(owners.begin(), owners.end(), member.id) != owners.end();
    if (!owns && member.status != MemberStatus::kRemoved) nodes.push_back(member.id);
  }
  return nodes;
}

// As RingView::Choose (client/src/transport/ring_view.h).
MemberId RetryingClient::Choose(Call& call) {
  const std::vector<MemberId> nodes = NodesFor(call.request);
  if (random_.Chance(elsewhere_)) return nodes[random_.Below(nodes.size())];
  const auto is_fresh = [&](MemberId node) {
    return !call.tried.contains(node) && health_[node].avoid_until <= place_.scheduler.now();
  };
  for (int round = 0; round < 2; ++round) {
    const auto fresh = std::find_if(nodes.begin(), nodes.end(), is_fresh);
    if (fresh != nodes.end()) return *fresh;
    call.tried = {call.tried_last};
  }
  const auto other = std::find_if(nodes.begin(), nodes.end(), [&](MemberId node) { return node != call.tried_last; });
  return other == nodes.end() ? nodes.front() : *other;
}

// As RingView::HasUntriedOwner.
bool RetryingClient::HasUntriedOwner(const Call& call) {
  const RingPtr ring = place_.ring();
  return std::ranges::any_of(ring->Owners(PartitionFor(call.request)), [&](MemberId owner) {
    // Only a silent node is avoided for longer than one that has refused a call.
    const bool answers = health_[owner].avoid_until <= place_.scheduler.now() + kAvoidedAfterRefusal;
    return answers && !call.tried.contains(owner);
  });
}

void RetryingClient::Attempt(const CallPtr& call) {
  ++call->attempts;
  const MemberId node = Choose(*call);
  call->tried.insert(node);
  call->tried_last = node;
  if (client_.Hears(node)) return Send(call, node);
  client_.Greet(node, kGreetingTime, [this, call, node](const absl::StatusOr<ClientReply>& greeting) {
    if (greeting.ok()) return Send(call, node);
    Avoid(node, kAvoidedAfterRefusal);
    const sdk::AttemptFailure failure{
        .code = absl::StatusCode::kUnavailable, .cause = sdk::AttemptFailure::Cause::kNotSent, .did_nothing = true};
    RetryOrEnd(call, failure, absl::UnavailableError("the node is not connected"));
  });
}

void RetryingClient::Send(const CallPtr& call, MemberId node) {
  const Duration left = call->deadline - place_.scheduler.now();
  if (left <= Duration(0)) return End(call, absl::DeadlineExceededError("no time is left for the call"));
  ClientRequest& request = call->request;
  request.retry = call->maybe_applied;
  request.attempt = IsMutation(request.op) ? static_cast<uint32_t>(call->attempts) : 0;
  request.wants_majority = call->passed_on < kPassedOnMax && HasUntriedOwner(*call);
  request.budget = sdk::ServerBudget(left);
  if (request.retry && node != call->sent_last) {
    place_.tracer.Event(Severity::kInfo, "WriteSentElsewhere", {{"member", uint64_t{node.value()}}});
  }
  call->sent_last = node;
  absl::StrAppend(&call->via, call->via.empty() ? "" : ",", node.value());
  const Duration patience = RetryPolicy().patience * (int64_t{1} << std::min(call->moves, sdk::kPatienceDoublingsMax));
  request.retry_age = request.retry ? place_.scheduler.now() + std::min(left, patience) - call->begun : Duration{0};
  Duration validity = std::min(left, patience);
  if (request.replace && call->attempts == 1) validity = validities_[node].For(request.value.size(), 0, validity);
  call->valid_until = place_.scheduler.now() + validity;
  auto done = [this, call, node, sent = place_.scheduler.now()](absl::StatusOr<ClientReply> reply) {
    if (!reply.ok()) return OnSilence(call, node, reply.status());
    if (call->request.replace) validities_[node].NoteAnswer(place_.scheduler.now() - sent);
    OnReply(call, node, *std::move(reply));
  };
  client_.Call(node, request, std::min(left, patience), std::move(done), validity);
}

// As Dispatcher::OnReply.
void RetryingClient::OnReply(const CallPtr& call, MemberId node, ClientReply reply) {
  const bool read = !IsMutation(call->request.op);
  const bool not_applied = reply.outcome == MutationOutcome::kNotApplied;
  if (reply.status.ok() || (read && absl::IsNotFound(reply.status) && !not_applied)) {
    health_.erase(node);
    return call->done({std::move(reply), /*answered=*/true, call->attempts, call->via});
  }
  // A sequencer's verdict speaks for all attempts.
  const bool is_typed_write = reply.facts.typed && !read && !IsRangeOp(call->request.op);
  if ((reply.facts.linearizable || is_typed_write) && reply.facts.needed > 0) {
    return call->done({std::move(reply), /*answered=*/false, call->attempts, call->via});
  }
  // The node has asked no replica.
  const bool refused = reply.facts.needed == 0;
  sdk::AttemptFailure failure{.code = reply.status.code()};
  failure.read = read;
  failure.retry_after = std::chrono::milliseconds(reply.retry_after_ms);
  failure.did_nothing = read ? refused : not_applied || (refused && call->maybe_applied);
  if (!read && !failure.did_nothing) call->maybe_applied = true;
  if (failure.code == absl::StatusCode::kDeadlineExceeded) ++call->moves;
  if (failure.code == absl::StatusCode::kAborted && not_applied) call->maybe_applied = false;
  call->may_redo = reply.may_redo;
  call->failed_item = reply.failed_item;
  const bool is_passed_on = failure.did_nothing && failure.code == absl::StatusCode::kUnavailable;
  if (call->request.wants_majority && is_passed_on) ++call->passed_on;
  // A node with an older cluster state, such as one with a new disk, may not know the bucket.
  const bool behind =
      reply.facts.state_version != StateVersion() && reply.facts.state_version < place_.ring()->version();
  if (failure.did_nothing && behind && absl::IsNotFound(reply.status)) failure.code = absl::StatusCode::kUnavailable;
  if (failure.did_nothing && reply.busy_key) {
    call->tried.clear();
    call->tried_last = {};
    call->passed_on = 0;
  } else if (sdk::IsTransient(failure.code)) {
    if (failure.did_nothing) {
      Avoid(node, kAvoidedAfterRefusal);
    } else if (++health_[node].failures >= kFailuresToAvoid) {
      Avoid(node, kAvoidedAfterSilence);
    }
  }
  RetryOrEnd(call, failure, std::move(reply.status));
}

// The connection broke, or no answer came in time.
void RetryingClient::OnSilence(const CallPtr& call, MemberId node, absl::Status why) {
  if (IsMutation(call->request.op)) call->maybe_applied = true;
  if (place_.scheduler.now() >= call->deadline) return End(call, std::move(why));
  sdk::AttemptFailure failure{.code = absl::StatusCode::kUnavailable, .cause = sdk::AttemptFailure::Cause::kLost};
  if (absl::IsDeadlineExceeded(why)) {
    ++call->moves;
    Avoid(node, kAvoidedAfterSilence);
    failure.cause = sdk::AttemptFailure::Cause::kLate;
  } else if (const Bucket* bucket = place_.ring()->state().FindBucket(call->request.bucket);
             bucket != nullptr &&
             UndoesLaterWrites(call->request.op, ReplacesAll(call->request),
                               bucket->typed ? ConflictPolicy::kLastWriterWins : bucket->conflict)) {
    failure.valid_for = std::max(call->valid_until - place_.scheduler.now(), Duration{0});
  }
  RetryOrEnd(call, failure, std::move(why));
}

void RetryingClient::RetryOrEnd(const CallPtr& call, const sdk::AttemptFailure& failure, absl::Status status) {
  const Duration left = call->deadline - place_.scheduler.now();
  const sdk::RetryVerdict verdict = sdk::DecideRetry(RetryPolicy(), failure, call->attempts, left, random_.Next64());
  if (verdict.retry) {
    place_.scheduler.After(verdict.delay, [this, call] { Attempt(call); });
  } else if (failure.valid_for > Duration{0} && call->request.op == ClientOp::kDeleteRange) {
    // The caller's next write must not meet a step that is still on its way.
    place_.scheduler.After(failure.valid_for, [this, call, status] { End(call, status); });
  } else {
    End(call, std::move(status));
  }
}

void RetryingClient::End(const CallPtr& call, absl::Status status) {
  ClientReply reply;
  reply.status = std::move(status);
  reply.outcome = call->maybe_applied ? MutationOutcome::kUnknown : MutationOutcome::kNotApplied;
  reply.may_redo = call->may_redo;
  reply.failed_item = call->failed_item;
  call->done({std::move(reply), /*answered=*/false, call->attempts, call->via});
}

}  // namespace henge::sim
