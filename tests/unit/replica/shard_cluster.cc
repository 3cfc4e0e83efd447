#include "tests/unit/replica/shard_cluster.h"

#include <gtest/gtest.h>

#include "core/model/trees/recovery_record.h"
#include "node/shards/door.h"

namespace henge::node_test {

// Delivers at once. The call ends with the reply or at its deadline, whichever comes first.
class ShardCluster::Link final : public Transport {
 public:
  Link(ShardCluster& cluster, MemberId self) : cluster_(cluster), self_(self) {}

  void Call(MemberId to, PeerRequest request, MonotonicTime deadline, Callback done) override {
    ShardCluster& cluster = cluster_;
    if (std::holds_alternative<MergeRequest>(request)) ++cluster.merges;
    auto* tree = std::get_if<TreeRequest>(&request);
    if (tree != nullptr && cluster.tree_parameters) cluster.tree_parameters(&tree->parameters);
    const auto link = std::pair(self_.value(), to.value());
    auto once = std::make_shared<Callback>(std::move(done));
    cluster.loop.RunAt(deadline, [once] {
      if (*once) std::exchange(*once, nullptr)(absl::DeadlineExceededError("no answer"));
    });
    if (cluster.cut_requests.contains(link)) return;
    cluster.loop.Post([&cluster, link, to, deadline, once, from = self_, request = std::move(request)]() mutable {
      Shard* shard = cluster.node(to.value()).shard.get();
      if (shard == nullptr || cluster.down.contains(link.first) || cluster.down.contains(link.second)) {
        if (*once) std::exchange(*once, nullptr)(absl::UnavailableError("connection refused"));
        return;
      }
      const auto* control = std::get_if<ControlRequest>(&request);
      const bool asks_losses = control != nullptr && control->kind == ControlKind::kLosses;
      shard->Handle(from, std::move(request), deadline, [=, &cluster](absl::StatusOr<PeerReply> reply) {
        // A shard can't answer this without its node. Unless the test has taken that part, all copies are whole.
        if (asks_losses && !reply.ok()) {
          LossReport report;
          report.whole.set();
          reply = PeerReply(ControlReply{report.Encode()});
        }
        if (cluster.cut_replies.contains(link) || !*once) return;
        cluster.loop.Post([once, reply = std::move(reply)]() mutable {
          if (*once) std::exchange(*once, nullptr)(std::move(reply));
        });
      });
    });
  }

 private:
  ShardCluster& cluster_;
  MemberId self_;
};

ShardCluster::Node::Node(ShardCluster& cluster, uint32_t id)
    : random(id), transport(std::make_unique<Link>(cluster, MemberId(id))), engine(cluster.loop, StoreId(id)) {}
ShardCluster::Node::~Node() = default;

void ShardCluster::Node::Note(RecoveryNews news) {
  without_source.insert(without_source.end(), news.lost.begin(), news.lost.end());
  if (!news.whole.empty()) whole = std::move(news.whole);
  for (const auto& [partition, heard] : news.unconfirmed) unconfirmed.push_back(partition);
}

ShardCluster::ShardCluster(ShardClusterOptions options)
    : ring(MakeRing(options.members)), options_(std::move(options)) {
  for (uint32_t id = 1; id <= static_cast<uint32_t>(options_.members); ++id) {
    nodes.push_back(std::make_unique<Node>(*this, id));
    if (options_.trees) {
      EXPECT_TRUE(node(id).engine.OpenTrees(ring->cluster()).ok());
    }
    Start(id);
  }
}
ShardCluster::~ShardCluster() = default;

void ShardCluster::Start(uint32_t id) {
  Node& n = node(id);
  n.shard.reset();
  EntropyStart entropy{.options = options_.anti_entropy};
  entropy.scrub.pause_between_passes = std::chrono::seconds(10);
  if (id == 1) entropy.recovery.recovering = options_.recovering_at_1;
  entropy.settled = [&n](RecoveryNews news) { n.Note(std::move(news)); };
  entropy.lost = [&n](std::vector<PartitionId> lost, RecoveryCause) { n.lost = std::move(lost); };
  n.shard = std::make_unique<Shard>(CoordinatorOptions{.self = MemberId(id)},
                                    ShardEnvironment{clock, loop, n.random, *n.transport, n.tracer}, n.engine, ring,
                                    StampStart{}, 0, ShardHints{.budget = options_.background}, std::move(entropy));
}

std::shared_ptr<std::optional<ClientReply>> ShardCluster::Begin(uint32_t id, ClientRequest request) {
  auto reply = std::make_shared<std::optional<ClientReply>>();
  Pass<ClientRequest> pass = *Door(clock, node(id).tracer).Admit({}, std::move(request));
  node(id).shard->HandleClient(std::move(pass), [reply](ClientReply r) { *reply = std::move(r); });
  loop.Run();
  return reply;
}

ClientReply ShardCluster::Do(uint32_t id, ClientRequest request) {
  auto reply = Begin(id, std::move(request));
  loop.Pass(std::chrono::seconds(6));
  EXPECT_TRUE(reply->has_value());
  return reply->has_value() ? **reply : ClientReply{};
}

}  // namespace henge::node_test
