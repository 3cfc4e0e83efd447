// A cluster of one member with two shards, on a loop that the test turns.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/model/ring/slot.h"
#include "node/shards/node.h"
#include "tests/unit/replica/fake_store_engine.h"

namespace henge::frontend_test {

struct LoneNode {
  explicit LoneNode(DoorAccess access = {}) {
    NodeOptions options;
    options.self = MemberId(1);
    options.state = *MakeInitialState("t", 3, {{.name = "n1"}});
    options.access = std::move(access);
    NodeEnvironment environment{{}, engine};
    for (int i = 0; i < 2; ++i) environment.shards.push_back({clock, loop, random, transport, tracer});
    node = std::make_unique<Node>(std::move(options), std::move(environment));
    HENGE_CHECK(node->Start().ok());
  }

  // The key number `n` among those of `shard`.
  std::string KeyOf(int shard, int n) const {
    for (int i = 0;; ++i) {
      std::string key = "k" + std::to_string(i);
      if (node->ShardOfPartition(PartitionOf(key)) == shard && n-- == 0) return key;
    }
  }

  coordinator_test::ManualClock clock;
  coordinator_test::ManualLoop loop{clock};
  coordinator_test::CountingRandom random{9};
  coordinator_test::RecordingTracer tracer;
  coordinator_test::FakeTransport transport{loop};
  node_test::FakeStoreEngine engine{loop, StoreId(77)};
  std::unique_ptr<Node> node;
};

}  // namespace henge::frontend_test
