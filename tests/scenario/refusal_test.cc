// Requests through outages (I23): none fails whose owners could serve it before its deadline.
#include <gtest/gtest.h>

#include <iostream>
#include <string>
#include <vector>

#include "tests/sim/cluster/refusal_checker.h"

namespace henge::sim {
namespace refusal_test {

TEST(RefusalTest, I23NoRequestFailsWhoseOwnersCouldServeIt) {
  int persisted = 0;
  for (uint64_t seed = 1; seed <= 21; ++seed) {
    const RefusalRunOptions options = RefusalRunOptions::FromSeed(seed);
    const RefusalRunResult result = RunThroughOutages(options);
    persisted += result.persisted;
    std::cout << "seed " << seed << ", outage " << static_cast<int>(options.outage) << ", " << options.nodes
              << " nodes: " << result.requests << " requests, " << result.failed << " failed, "
              << result.violations.size() << " of them wrongly, " << result.persisted << " persisted\n";
    EXPECT_TRUE(result.violations.empty()) << "seed " << seed << ": " << result.violations[0].what;
    EXPECT_GT(result.requests, 300) << "seed " << seed;
  }
  EXPECT_GT(persisted, 100) << "no request had to persist";
}

TEST(RefusalTest, I23NoRequestFailsThatCountsOrDeletesARange) {
  for (uint64_t seed = 1; seed <= static_cast<uint64_t>(Outage::kLast) + 1; ++seed) {
    RefusalRunOptions options = RefusalRunOptions::FromSeed(seed);
    options.uses_ranges = true;
    options.clients = 6;
    const RefusalRunResult result = RunThroughOutages(options);
    for (const Violation& found : result.violations) ADD_FAILURE() << "seed " << seed << ": " << found.what;
    EXPECT_GT(result.requests, 150) << "seed " << seed;
  }
}

// All three owners of a key are gone, and a put, a get and a delete go on with the two nodes that are left.
TEST(RefusalTest, P14AKeyWithoutItsOwnersIsReadFromItsStandIns) {
  Scene s;
  const std::vector<int> owners = s.Owners("k"), others = s.Others("k");
  std::string empty_key;
  for (int i = 0; empty_key.empty(); ++i) {
    const std::string key = "e" + std::to_string(i);
    if (s.Others(key) == others) empty_key = key;
  }
  s.Run(std::chrono::seconds(3));  // a node that has just started waits for its connections
  for (int owner : owners) s.node(owner).PowerLoss();
  ASSERT_TRUE(s.Put(others[0], "k", "v", {.quorum = 2}).status.ok());
  for (int node : others) {
    const SimTime before = s.scheduler().now();
    for (const uint32_t quorum : {1u, 2u}) {
      const ClientReply read = s.Get(node, "k", {.quorum = quorum});
      ASSERT_TRUE(read.status.ok()) << read.status;
      EXPECT_EQ(read.values, std::vector<std::string>{"v"});
      EXPECT_TRUE(read.facts.without_owner);
    }
    const ClientReply nothing = s.Get(node, empty_key, {.quorum = 2});
    EXPECT_TRUE(absl::IsUnavailable(nothing.status)) << "never \"not found\": " << nothing.status;
    EXPECT_TRUE(nothing.facts.without_owner) << "a read before a put can go on without it";
    EXPECT_LT(s.scheduler().now() - before, std::chrono::seconds(2));
  }
  const ClientReply read = s.Get(others[1], "k", {.quorum = 2});
  ASSERT_TRUE(s.Put(others[1], "k", "w", {.context = read.context, .quorum = 2}).status.ok());
  for (int owner : owners) s.Start(owner);
  EXPECT_TRUE(s.Until([&] { return s.Hints() == 0 && s.OwnersEqual("k"); }, std::chrono::seconds(90)));
  const ClientReply back = s.Get(owners[0], "k", {.quorum = 3});
  EXPECT_EQ(back.values, std::vector<std::string>{"w"}) << "the context of the stand-ins covered the first value";
  EXPECT_FALSE(back.facts.without_owner);
  EXPECT_EQ(s.Troubles(), std::vector<std::string>());
}

TEST(PlantedBugTest, I23RequestsThatDoNotWaitForTheirOwnersAreFound) {
  size_t found = 0;
  for (uint64_t seed = 1; seed <= 6 && found == 0; ++seed) {
    RefusalRunOptions options = RefusalRunOptions::FromSeed(seed);
    options.bug = PlantedBug::kHastyRefusals;
    found = RunThroughOutages(options).violations.size();
  }
  EXPECT_GT(found, 0u);
}

}  // namespace refusal_test
}  // namespace henge::sim
