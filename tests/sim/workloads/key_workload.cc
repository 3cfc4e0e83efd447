#include "tests/sim/workloads/key_workload.h"

#include <chrono>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/model/ring/slot.h"

namespace henge::sim {
namespace {

using std::chrono::milliseconds;

constexpr int kFirstKeyUser = 200;
// Values that are set lie this far apart, so that increments never lead from one to the next.
constexpr int64_t kValueSpacing = 10'000;

// Copies the outcome, version and value of `reply` into `operation`.
void NoteReply(const ClientReply& reply, SimTime now, KeyOperation* operation) {
  const bool done = reply.status.ok() || operation->op == ClientOp::kGet;
  operation->end = done ? KeyOperation::End::kDone : KeyOperation::End::kHindered;
  operation->ended = now;
  operation->version = reply.version;
  operation->value = reply.number;
  if (!reply.values.empty() && !absl::SimpleAtoi(reply.values[0], &operation->value)) operation->value = -1;
}

}  // namespace

KeyWorkload::KeyWorkload(const SequencedOptions& options, const SimRandom& random, SequencedPlace place)
    : options_(options), place_(place), random_(random.Split("splits")) {
  for (int i = 0; i < options.clients; ++i) {
    const SimRandom own = random.Split("user", static_cast<uint64_t>(i));
    users_.emplace_back(new User{
        i, own,
        RetryingClient(place_.ForClients(), ClientHost(kFirstKeyUser + i), own.Split("client"), options.elsewhere)});
  }
}

std::vector<std::string> KeyWorkload::Keys() const {
  std::vector<std::string> keys;
  keys.reserve(static_cast<size_t>(options_.keys));
  // Each pair of keys shares a hash tag, and so a partition and its sequencer.
  for (int i = 0; i < options_.keys; ++i) keys.push_back(absl::StrCat("key/{", i / 2, "}", i));
  return keys;
}

void KeyWorkload::Start(SimTime until) {
  until_ = until;
  running_ = options_.clients;
  for (const std::unique_ptr<User>& user : users_) Act(*user);
  if (options_.splits) SplitLater();
}

// Schedules a network partition that puts the first key's sequencer and the first client on one side. The client is cut
// off from all other nodes, because it would otherwise soon switch to one of them.
void KeyWorkload::SplitLater() {
  place_.scheduler.After(random_.Between(milliseconds(100), milliseconds(1000)), [this] {
    const SimTime end = place_.scheduler.now() + random_.Between(milliseconds(600), milliseconds(1800));
    if (end >= until_) return;
    const RingPtr ring = place_.watch.At(place_.watch.newest());
    const auto sequencer = static_cast<HostId>(ring->Owners(PartitionOf(Keys().front())).front().value());
    std::vector<std::pair<HostId, HostId>> links;
    for (HostId node = 1; node <= static_cast<HostId>(place_.nodes.size()); ++node) {
      if (node != sequencer) links.insert(links.end(), {{sequencer, node}, {ClientHost(kFirstKeyUser), node}});
    }
    for (int i = 1; i < options_.clients; ++i) links.emplace_back(sequencer, ClientHost(kFirstKeyUser + i));
    for (const auto& [one, other] : links) {
      place_.network.Cut(one, other);
      place_.network.Cut(other, one);
    }
    // The isolated client sometimes only reads, because a failed write would make the isolated sequencer stop serving.
    users_.front()->only_reads = random_.OneIn(2);
    place_.scheduler.After(end - place_.scheduler.now(), [this, links] {
      for (const auto& [one, other] : links) {
        place_.network.Mend(one, other);
        place_.network.Mend(other, one);
      }
      users_.front()->only_reads = false;
      SplitLater();
    });
  });
}

KeyOperation KeyWorkload::Draw(User& user, const std::string& key, ClientRequest* request) {
  constexpr ClientOp kMix[] = {ClientOp::kGet,       ClientOp::kGet,  ClientOp::kGet,      ClientOp::kGet,
                               ClientOp::kSet,       ClientOp::kSet,  ClientOp::kDeleteIf, ClientOp::kIncrement,
                               ClientOp::kIncrement, ClientOp::kTouch};
  KeyOperation operation{
      .client = user.number, .op = kMix[user.random.Below(std::size(kMix))], .begun = place_.scheduler.now()};
  const bool expires = user.random.Chance(options_.expiring);
  if (user.only_reads || (operation.op == ClientOp::kTouch && !expires)) operation.op = ClientOp::kGet;
  *request = {.op = operation.op, .bucket = kLinearizableBucket, .key = key};
  if (operation.op == ClientOp::kGet) return operation;
  request->op_id = {user.random.Next64(), uint64_t{1} << 42};
  if (operation.op == ClientOp::kIncrement) request->delta = operation.operand = 1;
  if (operation.op == ClientOp::kSet) request->value = absl::StrCat(operation.operand = ++values_ * kValueSpacing);
  if (expires && (operation.op == ClientOp::kSet || operation.op == ClientOp::kTouch)) {
    const auto ttl = std::chrono::ceil<std::chrono::milliseconds>(user.random.Between(kTtlMax / 40, kTtlMax));
    request->ttl_ms = ttl.count();
    // The value may expire slightly early, because each change of the sequencer may round the remaining TTL down.
    operation.may_end = options_.timely ? operation.begun + ttl - std::chrono::milliseconds(10) : operation.begun;
  }
  if (operation.op != ClientOp::kSet && operation.op != ClientOp::kDeleteIf) return operation;
  const KeyOperation& seen = user.seen[key];
  auto condition = static_cast<KeyCondition>(user.random.Below(4));
  if (condition == KeyCondition::kVersion && seen.version == 0) condition = KeyCondition::kAbsent;
  request->condition = operation.condition = condition;
  if (condition == KeyCondition::kVersion) operation.expected = static_cast<int64_t>(request->version = seen.version);
  if (condition == KeyCondition::kValue) request->expected = absl::StrCat(operation.expected = seen.value);
  return operation;
}

void KeyWorkload::Act(User& user) {
  if (place_.scheduler.now() >= until_) {
    --running_;
    return;
  }
  const std::string key = Keys()[user.random.Below(static_cast<uint64_t>(options_.keys))];
  ClientRequest request;
  const KeyOperation operation = Draw(user, key, &request);
  user.client.Start(std::move(request), place_.scheduler.now() + options_.timeout,
                    [this, &user, key, operation](const RetryingClient::Result& result) {
                      OnEnd(user, key, operation, result.reply);
                      place_.scheduler.After(user.random.Exponential(options_.think_time_mean),
                                             [this, &user] { Act(user); });
                    });
}

void KeyWorkload::OnEnd(User& user, const std::string& key, KeyOperation operation, const ClientReply& reply) {
  const bool unknown = operation.op != ClientOp::kGet && reply.outcome == MutationOutcome::kUnknown;
  const bool answered = !unknown && reply.facts.needed > 0;
  ++(answered ? place_.counts.answered : unknown ? place_.counts.unknown : place_.counts.refused);
  if (answered) {
    NoteReply(reply, place_.scheduler.now(), &operation);
    user.seen[key] = operation;
    if (reply.status.ok() && operation.op == ClientOp::kSet) user.seen[key].value = operation.operand;
  }
  if (place_.tracer.Enabled(Severity::kDebug)) {
    place_.tracer.Event(Severity::kDebug, "KeyOperationEnded",
                        {{"key", key}, {"operation", operation.Describe()}, {"status", reply.status.ToString()}});
  }
  if (answered || unknown) history_[key].push_back(operation);
}

void KeyWorkload::NoteRead(const std::string& key, SimTime begun, const ClientReply& reply) {
  NoteReply(reply, place_.scheduler.now(), &history_[key].emplace_back(KeyOperation{.client = -1, .begun = begun}));
}

void KeyWorkload::Check(Violations* violations) const {
  for (const auto& [key, operations] : history_) CheckLinearizable(key, operations, violations);
}

}  // namespace henge::sim
