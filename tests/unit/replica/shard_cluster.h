// Whole shards on one loop, one for each member, with stores in memory. The links between them can be cut.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/shards/shard.h"
#include "tests/unit/replica/fake_store_engine.h"
#include "tests/unit/replica/replica_rig.h"

namespace henge::node_test {

struct ShardClusterOptions {
  int members = 3;
  bool trees = false;  // whether the stores keep Merkle trees
  AntiEntropyOptions anti_entropy;
  BackgroundBudgetOptions background;
  std::set<PartitionId> recovering_at_1;
};

class ShardCluster {
 public:
  struct Node;

  explicit ShardCluster(ShardClusterOptions options = {});
  ~ShardCluster();

  Node& node(uint32_t id) { return *nodes[id - 1]; }
  // Starts the shard of a member anew, on its old store.
  void Start(uint32_t id);
  // Hands a client's request to a shard. The reply is there once the loop has run far enough.
  std::shared_ptr<std::optional<ClientReply>> Begin(uint32_t id, ClientRequest request);
  // The same, and lets the request end.
  ClientReply Do(uint32_t id, ClientRequest request);

  ManualClock clock;
  ManualLoop loop{clock};
  RingPtr ring;
  std::vector<std::unique_ptr<Node>> nodes;
  std::set<uint32_t> down;                               // these members refuse connections, and get none
  std::set<std::pair<uint32_t, uint32_t>> cut_requests;  // from, to
  std::set<std::pair<uint32_t, uint32_t>> cut_replies;   // by the request's from, to
  std::function<void(TreeParameters*)> tree_parameters;  // changes the parameters that a caller sends
  int merges = 0;                                        // requests to merge that were sent

 private:
  class Link;

  const ShardClusterOptions options_;
};

struct ShardCluster::Node {
  Node(ShardCluster& cluster, uint32_t id);
  ~Node();
  void Note(RecoveryNews news);

  CountingRandom random;
  RecordingTracer tracer;
  std::unique_ptr<Transport> transport;
  FakeStoreEngine engine;
  std::vector<PartitionId> whole;  // as reported last
  std::vector<PartitionId> unconfirmed;
  std::vector<PartitionId> without_source;  // reported as lost for good
  std::vector<PartitionId> lost;
  std::unique_ptr<Shard> shard;  // null: the process is gone
};

}  // namespace henge::node_test
