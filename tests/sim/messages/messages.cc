#include "tests/sim/messages/messages.h"

#include <array>
#include <chrono>
#include <map>
#include <memory>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "coordinator/channels/channel_hub.h"
#include "core/base/status_macros.h"
#include "membership/state/bucket_order.h"
#include "tests/sim/cluster/command_client.h"
#include "tests/sim/cluster/scene.h"
#include "tests/sim/messages/message_ledger.h"

namespace henge::sim {
namespace messages {

using std::chrono::milliseconds;
using std::chrono::seconds;
using FaultKind = MessagesPlan::FaultKind;

constexpr char kChannel[] = "news";
constexpr char kStoredBucket[] = "orders";
constexpr char kCacheBucket[] = "pages";
constexpr std::array kTags = {"{a}", "{b}", "{c}"};
constexpr std::array kFaultNames = {"kill", "power-loss", "shut-down", "freeze", "isolation", "broken-connections"};
constexpr Duration kRequestTimeout = seconds(5);
constexpr Duration kDeliveryTimeout = seconds(30);

enum class Publisher : uint8_t { kDirect, kTransactions, kScripts, kCache };

class Run {
 public:
  Run(const MessagesPlan& plan, std::function<void(const std::string&)> show)
      : plan_(plan),
        random_(SimRandom(plan.seed).Split("clients")),
        show_(show),
        scene_({.seed = plan.seed,
                .nodes = plan.nodes,
                .shards = plan.shards,
                .link = plan.link,
                .planted = plan.bug,
                .show = std::move(show)}) {}

  RunResult Perform();

 private:
  class Listener final : public Subscriber {
   public:
    Listener(Run& run, size_t index) : run_(run), index_(index) {}
    uint64_t id() const override { return index_; }
    void Deliver(const ChannelMessagePtr& message, const std::string* /*pattern*/) override {
      size_t id = 0;
      HENGE_CHECK(absl::SimpleAtoi(message->payload.substr(0, message->payload.find(' ')), &id));
      MessageLedger::Subscription& subscription = run_.ledger_.subscriptions[index_];
      run_.Log(absl::StrCat("n", subscription.node, " gets ", id));
      subscription.received.push_back(id);
    }

   private:
    Run& run_;
    const size_t index_;
  };

  SimTime now() { return scene_.scheduler().now(); }
  void Log(const std::string& what) {
    if (show_) show_(absl::StrCat(now().time_since_epoch() / std::chrono::microseconds(1), "us ", what));
  }
  void CreateBuckets();
  void Subscribe(int node);
  void EndSubscriptions(int node);
  void Resubscribe(int node);
  void PublishLater(Publisher kind, int node);
  void PublishDirectly(size_t id, std::string payload);
  void PublishInJob(size_t id, Publisher kind, const std::string& payload);
  void Inject(const MessagesPlan::Fault& fault);
  void SetIsolation(int node, bool is_isolated);

  const MessagesPlan& plan_;
  SimRandom random_;
  const std::function<void(const std::string&)> show_;
  MessageLedger ledger_;
  bool clients_work_ = true;
  Scene scene_;  // Declared last, because its nodes and events refer to the members above.
};

void Run::CreateBuckets() {
  scene_.Until(
      [this] { return scene_.Settled() && scene_.node(1).node().ring()->state().level >= kLevelOfKeptMessages; },
      kDeliveryTimeout);
  const StateChange create = [](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    HENGE_ASSIGN_OR_RETURN(
        const ClusterState next,
        (*ChangeOf({.name = kStoredBucket, .mode = "strict", .kind = "typed", .tablets = "2"}))(state));
    return (*ChangeOf({.name = kCacheBucket, .kind = "cache", .max_memory_bytes = kCacheBoundMin}))(next);
  };
  const auto exists = [this] { return scene_.node(1).node().ring()->state().FindBucket(kCacheBucket) != nullptr; };
  for (const SimTime limit = now() + kDeliveryTimeout; !exists() && now() < limit; scene_.Run(seconds(1))) {
    Log(scene_.Change(1, create).ToString());
  }
}

void Run::Subscribe(int node) {
  const size_t index = ledger_.subscriptions.size();
  ledger_.subscriptions.push_back({node});
  Node& process = scene_.node(node).node();
  process.executor(0).Post([this, &process, index] {
    HENGE_CHECK(
        process.channels().Subscribe(std::make_shared<Listener>(*this, index), ChannelKind::kPlain, {kChannel}).ok());
    process.channels().AwaitKnown([this, index] { ledger_.subscriptions[index].confirmed_at = now(); });
  });
}

void Run::EndSubscriptions(int node) {
  for (size_t index = 0; index < ledger_.subscriptions.size(); ++index) {
    MessageLedger::Subscription& subscription = ledger_.subscriptions[index];
    if (subscription.node != node || std::exchange(subscription.has_ended, true)) continue;
    Node& process = scene_.node(node).node();
    process.executor(0).Post([&process, index] { process.channels().Forget(index); });
  }
}

// Leaves the node without a subscriber for a while, so that the others may stop sending to it.
void Run::Resubscribe(int node) {
  if (!scene_.node(node).running()) return;
  EndSubscriptions(node);
  scene_.scheduler().After(random_.Exponential(seconds(1)), [this, node] {
    if (scene_.node(node).running()) Subscribe(node);
  });
}

// A client doesn't wait for its replies, so that it goes on whatever happens to its node.
void Run::PublishLater(Publisher kind, int node) {
  scene_.scheduler().After(random_.Exponential(plan_.client_pause), [this, kind, node] {
    if (!clients_work_) return;
    PublishLater(kind, node);
    if (!scene_.node(node).running() || scene_.node(node).paused()) return;
    const size_t id = ledger_.messages.size();
    ledger_.messages.push_back({.node = node, .is_direct = kind == Publisher::kDirect, .sent_at = now()});
    std::string payload = absl::StrCat(id, " ", std::string(plan_.payload_bytes, 'x'));
    kind == Publisher::kDirect ? PublishDirectly(id, std::move(payload)) : PublishInJob(id, kind, payload);
  });
}

void Run::PublishDirectly(size_t id, std::string payload) {
  SimNode& node = scene_.node(ledger_.messages[id].node);
  if (!node.node().door().Check().ok()) return;
  auto done = [this, id, sequence = absl::StrCat(node.name(), "/", node.starts())](const std::vector<int64_t>&) {
    MessageLedger::Message& message = ledger_.messages[id];
    message.acknowledged_at = now();
    message.sequence = sequence;
    message.rank = static_cast<int64_t>(id);
  };
  node.node().executor(0).Post([&process = node.node(), payload = std::move(payload), done = std::move(done)] {
    process.channels().Publish({{kChannel, payload}}, done);
  });
}

// The counter beside the message tells the order of the writes. A cache may lose its counter, so its messages have no
// rank.
void Run::PublishInJob(size_t id, Publisher kind, const std::string& payload) {
  const bool of_cache = kind == Publisher::kCache;
  const std::string key = absl::StrCat(kTags[random_.Below(kTags.size())], "count");
  CommandRequest request{.bucket = of_cache ? kCacheBucket : kStoredBucket, .budget = kRequestTimeout};
  request.transaction = kind != Publisher::kScripts;
  if (request.transaction) {
    request.commands = {{"incr", key}, {"publish", kChannel, payload}};
  } else {
    const char* const script = "redis.call('PUBLISH', ARGV[1], ARGV[2]) return {redis.call('INCR', KEYS[1])}";
    request.commands = {{"eval", script, "1", key, kChannel, payload}};
  }
  SimNode& node = scene_.node(ledger_.messages[id].node);
  SendCommands(scene_.scheduler(), node, std::move(request), [this, id, key, of_cache](const CommandEnd& end) {
    Log(absl::StrCat("message ", id, " of ", key, ": ", end.value.text));
    if (end.kind != CommandEnd::Kind::kAnswered || end.value.elements.empty()) return;
    MessageLedger::Message& message = ledger_.messages[id];
    message.acknowledged_at = now();
    if (of_cache) return;
    message.sequence = key;
    message.rank = end.value.elements.front().integer;
  });
}

void Run::SetIsolation(int node, bool is_isolated) {
  SimNetwork& network = scene_.network();
  for (int other = 1; other <= plan_.nodes; ++other) {
    if (other == node) continue;
    for (const auto& [from, to] : {std::pair(node, other), std::pair(other, node)}) {
      is_isolated ? network.Cut(from, to) : network.Mend(from, to);
    }
    // A connection that has lost messages can't continue.
    if (!is_isolated) network.BreakConnection(node, other);
  }
}

void Run::Inject(const MessagesPlan::Fault& fault) {
  SimNode& node = scene_.node(fault.node);
  const bool ends_process = fault.kind <= FaultKind::kShutDown;
  const SimTime begun_at = now();
  Log(absl::StrCat("fault ", kFaultNames[static_cast<size_t>(fault.kind)], " at n", fault.node));
  if (ends_process) EndSubscriptions(fault.node);
  if (fault.kind == FaultKind::kKill) node.Kill();
  if (fault.kind == FaultKind::kPowerLoss) node.PowerLoss();
  if (fault.kind == FaultKind::kIsolation) SetIsolation(fault.node, true);
  if (fault.kind == FaultKind::kShutDown) {
    node.ShutDown([] {});
    scene_.Until([&node] { return !node.running(); }, kDeliveryTimeout);
  }
  if (fault.kind == FaultKind::kFreeze) {
    node.set_paused(true);
    node.Pause();
  }
  if (fault.kind != FaultKind::kBrokenConnections) scene_.Run(fault.lasts);
  if (fault.kind >= FaultKind::kIsolation) SetIsolation(fault.node, false);
  if (node.paused()) node.Resume();
  node.set_paused(false);
  if (ends_process) {
    scene_.Start(fault.node);
    EndSubscriptions(fault.node);
    Subscribe(fault.node);
  }
  Log("the fault has ended");
  ledger_.faults.push_back({fault.node, ends_process, begun_at, now()});
}

RunResult Run::Perform() {
  CreateBuckets();
  for (int node = 1; node <= plan_.nodes; ++node) {
    Subscribe(node);
    for (const Publisher kind :
         {Publisher::kDirect, Publisher::kTransactions, Publisher::kScripts, Publisher::kCache}) {
      PublishLater(kind, node);
    }
  }
  for (const MessagesPlan::Fault& fault : plan_.faults) {
    if (random_.OneIn(3)) Resubscribe(static_cast<int>(1 + random_.Below(plan_.nodes)));
    scene_.Run(fault.after);
    // Without further requests, only the replicas themselves can notice that a sequencer has left messages behind.
    if (&fault == &plan_.faults.back() && random_.OneIn(3)) clients_work_ = false;
    Inject(fault);
  }
  scene_.Run(milliseconds(500));
  clients_work_ = false;
  scene_.Run(kRequestTimeout + seconds(1));
  for (const SimTime limit = now() + kDeliveryTimeout; !ledger_.IsDelivered() && now() < limit;) scene_.Run(seconds(1));
  RunResult result{.seed = plan_.seed, .violations = ledger_.Judge(), .mutations = ledger_.messages.size()};
  for (const MessageLedger::Message& message : ledger_.messages) result.acked += message.acknowledged_at ? 1 : 0;
  for (const std::string& trouble : scene_.Troubles()) result.violations.push_back({"I5", trouble});
  result.events = scene_.scheduler().executed();
  result.fingerprint = scene_.scheduler().Unseed();
  return result;
}

}  // namespace messages

MessagesPlan MessagesPlan::FromSeed(uint64_t seed, PlantedBug bug) {
  using std::chrono::milliseconds;
  SimRandom random = SimRandom(seed).Split("messages");
  MessagesPlan plan{.seed = seed, .bug = bug};
  plan.nodes = random.OneIn(2) ? 3 : 5;
  plan.shards = static_cast<int>(1 + random.Below(2));
  plan.link.delay_mean = random.Between(milliseconds(0), milliseconds(3)) + std::chrono::microseconds(100);
  if (random.OneIn(2)) plan.link.duplicate = plan.link.reorder = 0.02;
  plan.client_pause = random.Between(milliseconds(20), milliseconds(200));
  for (uint64_t left = 1 + random.Below(4); left > 0; --left) {
    plan.faults.push_back({static_cast<FaultKind>(random.Below(messages::kFaultNames.size())),
                           static_cast<int>(1 + random.Below(plan.nodes)),
                           random.Between(milliseconds(100), milliseconds(1500)),
                           random.Between(milliseconds(50), milliseconds(3000))});
  }
  // A few runs publish so much that the queue to a frozen node fills up.
  if (random.OneIn(16)) {
    plan.payload_bytes = size_t{256} << 10;
    plan.client_pause = milliseconds(100);
    plan.faults = {{FaultKind::kFreeze, plan.faults.front().node, milliseconds(200), milliseconds(2500)}};
  }
  return plan;
}

std::string MessagesPlan::Describe() const {
  using std::chrono::milliseconds;
  std::string text = absl::StrCat("nodes=", nodes, " shards=", shards, " payload=", payload_bytes,
                                  " pause_ms=", client_pause / milliseconds(1), " |");
  for (const Fault& fault : faults) {
    absl::StrAppend(&text, " +", fault.after / milliseconds(1), " ",
                    messages::kFaultNames[static_cast<size_t>(fault.kind)], ":n", fault.node, "/",
                    fault.lasts / milliseconds(1));
  }
  return text;
}

RunResult RunMessages(const MessagesPlan& plan, std::function<void(const std::string&)> show) {
  return messages::Run(plan, std::move(show)).Perform();
}

}  // namespace henge::sim
