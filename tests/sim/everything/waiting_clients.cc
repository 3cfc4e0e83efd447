// The clients of the profile `everything` that block or watch, and the clients that write what they wait for.
#include <algorithm>

#include "tests/sim/everything/actors.h"

namespace henge::sim {
namespace {

// The longest wait at the end of a run. In this time anti-entropy must spread the writes that an owner took without a
// majority, and the watcher must find a running node.
constexpr Duration kLastNewsTime = std::chrono::seconds(150);

// Returns the entry ids in a reply to XREAD or XREADGROUP for one stream.
std::vector<std::string> IdsIn(const RespValue& reply) {
  std::vector<std::string> ids;
  for (const RespValue& stream : reply.elements) {
    for (const RespValue& entry : stream.elements.at(1).elements) ids.push_back(entry.elements.at(0).text);
  }
  return ids;
}

struct Tail {
  bool is_blocked = false;
  bool has_ended = false;
  Stage::Reply reply;
};

Task<void> AwaitNextEntry(Stage* stage, std::string key, std::shared_ptr<Tail> tail) {
  PortClient client{kBankBucket, stage->AnyNode(), std::chrono::seconds(25), [tail] { tail->is_blocked = true; }};
  tail->reply = co_await stage->Call(&client, "xread block 20000 streams " + key + " $");
  tail->has_ended = true;
}

// Checks that a reader that blocked before an entry was added gets that entry, whatever happens to its bucket meanwhile
// (I49).
Task<void> FollowStream(Stage* stage) {
  PortClient writer{kBankBucket, stage->AnyNode()};
  const std::string key = stage->AnyTag() + "tail";
  while (stage->clients_work()) {
    const auto tail = std::make_shared<Tail>();
    const SimTime begun = stage->now();
    stage->Start("a blocked reader", AwaitNextEntry(stage, key, tail));
    do {
      co_await stage->Sleep(stage->random.Exponential(std::chrono::milliseconds(300)));
    } while (!tail->is_blocked && !tail->has_ended);
    const RespValue added = co_await stage->Insist(&writer, "xadd " + key + " * field value");
    const bool is_in_time = stage->now() < begun + std::chrono::seconds(20);
    while (!tail->has_ended) co_await stage->Sleep(std::chrono::milliseconds(20));
    if (is_in_time && tail->reply.has_value() && IdsIn(*tail->reply).empty())
      stage->Report("I49", "a blocked reader has missed " + added.text);
  }
}

// Checks that neither a flush nor a conversion restarts the timeout of a blocked command (I49).
Task<void> WaitInVain(Stage* stage, std::string bucket) {
  constexpr Duration kWait = std::chrono::seconds(3);
  PortClient client{std::move(bucket), stage->AnyNode(), kWait};
  const SimTime begun = stage->now();
  const Stage::Reply reply = co_await stage->Call(&client, "blpop " + stage->AnyTag() + "none 3");
  const Duration late = stage->now() - begun - kWait;
  // The command's last attempt counts as a write and may queue behind a large write, so the reply may be late.
  const bool may_be_late = stage->plan.has_faults() || stage->has_moved || stage->plan.Has(Happening::kLargeValue);
  if (reply.has_value() && (late < Duration{0} || (late > kWait / 3 && !may_be_late))) {
    stage->Report("I49", absl::StrCat("a wait in ", client.bucket, " has ended ", late / std::chrono::milliseconds(1),
                                      " ms late"));
  }
}

// Adds jobs to a stream and consumes them. The client never leaves `node`, so that both sides of a network partition
// keep their clients.
Task<void> UseJobs(Stage* stage, int node) {
  while (stage->clients_work()) {
    co_await stage->Sleep(stage->random.Exponential(std::chrono::milliseconds(200)));
    PortClient client{kJobsBucket, node, std::chrono::seconds(2)};
    const Stage::Reply added = co_await stage->Call(&client, "xadd jobs * field value");
    if (added.has_value()) stage->jobs_added.insert(added->text);
    if (stage->random.OneIn(2)) continue;
    const Stage::Reply taken =
        co_await stage->Call(&client, "xreadgroup group workers one count 3 block 50 streams jobs >");
    for (std::string& id : IdsIn(taken.value_or(RespValue()))) stage->jobs_delivered.insert(std::move(id));
  }
}

bool WatcherShows(const Stage& stage, const RespValue& value) {
  const auto shown = stage.watcher->keys().find(stage.watcher->query().key);
  const bool has_value = shown != stage.watcher->keys().end() && !shown->second.values.empty();
  return stage.watcher->current() && (has_value ? shown->second.values.front() : "") == value.text;
}

}  // namespace

void StartWaitingClients(Stage* stage) {
  stage->Start("the writer of a stream", FollowStream(stage));
  for (const char* const bucket : {kBankBucket, kScratchBucket}) stage->Start("a waiter", WaitInVain(stage, bucket));
  const RingPtr ring = stage->ring();
  for (const MemberId owner : ring->Owners(PartitionOf(stage->tags.front()))) {
    stage->Start("a worker", UseJobs(stage, static_cast<int>(owner.value())));
  }
  Scene& scene = stage->scene;
  const bool of_bank = stage->random.OneIn(2);
  stage->watcher =
      std::make_unique<SimWatcher>(WatchQuery{of_bank ? kBankBucket : kControlBucket,
                                              of_bank ? stage->tags.back() + "account0" : stage->tags.front() + "own"},
                                   stage->random.Split("watcher"),
                                   SequencedPlace{scene.scheduler(), scene.network(), scene.nodes(), stage->watch,
                                                  stage->tracer, stage->result.sequenced});
  stage->watcher->Start();
}

// Checks that the consumer group gets every acknowledged job (I50), and that the watcher catches up. A job whose
// delivery was lost stays in the stream's pending list, so the consumer also reads that list.
Task<void> JudgeWaitingClients(Stage* stage) {
  PortClient worker{kJobsBucket, stage->AnyNode(), std::chrono::seconds(1)};
  PortClient reader{stage->watcher->query().bucket, stage->AnyNode(), std::chrono::seconds(1)};
  stage->watcher->Hurry();
  for (const SimTime limit = stage->now() + kLastNewsTime;;) {
    const RespValue taken = co_await stage->Insist(
        &worker, "xreadgroup group workers one streams jobs >;xreadgroup group workers one streams jobs 0");
    for (std::string& id : IdsIn(taken.elements.at(1))) stage->jobs_delivered.insert(std::move(id));
    const RespValue value = co_await stage->Insist(&reader, "get " + stage->watcher->query().key);
    const bool has_all_jobs = std::ranges::includes(stage->jobs_delivered, stage->jobs_added);
    if (has_all_jobs && WatcherShows(*stage, value)) break;
    if (stage->now() > limit && has_all_jobs) co_return stage->Report("I29", "the watcher stays behind");
    if (stage->now() > limit) co_return stage->Report("I50", "the group never gets some acknowledged entries");
    co_await stage->Sleep(std::chrono::seconds(1));
  }
  for (const Violation& violation : stage->watcher->violations()) stage->result.violations.push_back(violation);
}

}  // namespace henge::sim
