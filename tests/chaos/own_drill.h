// Runs a drill that a test has written, in the way in which `henge chaos run` runs those of tools/chaos/drills.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <iostream>
#include <string>
#include <vector>

#include "core/base/status_macros.h"
#include "henge/admin.h"
#include "henge/client.h"
#include "tools/chaos/cluster/convergence.h"
#include "tools/chaos/drills/drill_run.h"
#include "tools/chaos/history/history_reader.h"
#include "tools/chaos/program/fault_run.h"

namespace henge::chaos {

// The timeout of a single call, and how long a drill waits for something that must happen.
inline constexpr std::chrono::seconds kDrillTimeout{30};
inline constexpr std::chrono::seconds kProgressTimeout{20};

inline absl::Status AwaitThat(const std::string& what, const std::function<bool()>& holds) {
  return AwaitCondition(kProgressTimeout, [&] { return holds() ? "" : "waited in vain for " + what; });
}

// Cuts the links between `side` and all other nodes.
inline absl::Status CutOff(Cluster& cluster, const Nodes& side) {
  return cluster.SetBothWays(side, Without(cluster.members(), side), {.cut = true});
}

// Creates a bucket, and waits until all nodes know it.
inline absl::Status CreateBucketEverywhere(const Cluster& cluster, const BucketOptions& bucket) {
  HENGE_ASSIGN_OR_RETURN(const uint64_t version, CreateBucket(cluster.ClientAddress(0), bucket, kDrillTimeout));
  return AwaitNodes(cluster.ClientAddresses(), kDrillTimeout, cluster.tls(), [version](const NodeStatus& status) {
    return status.state_version < version ? "it doesn't know the new bucket" : "";
  });
}

// Returns the owners of a key in a versioned or linearizable bucket, in preference order.
inline Nodes OwnersOf(const Client& client, const std::string& key) {
  Nodes owners;
  for (const NodeAddress& owner : client.Owners(key)) owners.push_back(std::stoi(owner.name.substr(1)) - 1);
  return owners;
}

// Runs the drill on a new cluster, beside a light load of carts. Expects that the drill reaches its end, that the
// cluster converges, that no node crashes, and that the checkers find nothing.
inline void ExpectDrillHolds(const Drill& drill, int nodes) {
  LocalCluster cluster({.nodes = nodes, .node_flags = {"--shards=2"}});
  const LoadOptions load{.workloads = {SiblingWorkload()}, .clients = 2, .rate = 20};
  const auto print_events = [](int second, const SecondRow& /*row*/, const std::string& events) {
    if (!events.empty()) std::cout << second << " s: " << events << "\n";
  };
  const absl::StatusOr<DrillResult> result =
      RunDrill(cluster, {.drill = &drill, .load = load, .on_second = print_events});
  ASSERT_TRUE(result.ok()) << result.status();
  const absl::StatusOr<History> history = ReadHistory(result->history_path);
  ASSERT_TRUE(history.ok()) << history.status();
  const absl::StatusOr<std::vector<std::string>> problems = ProblemsOf(*history);
  ASSERT_TRUE(problems.ok()) << problems.status();
  EXPECT_THAT(*problems, ::testing::IsEmpty());
}

}  // namespace henge::chaos
