// Last-writer-wins buckets under broken clocks (P9, H45): jumps of minutes and of years, back and forth, with restarts.
#include <gtest/gtest.h>

#include <string>

#include "core/model/ring/bucket_changes.h"
#include "tests/sim/cluster/scene.h"
#include "tests/sim/world.h"

namespace henge::sim {
namespace lww_test {

WorldOptions ClocksAreBroken(uint64_t seed) {
  WorldOptions options = WorldOptions::FromSeed(seed);
  options.topology = {};
  options.updates.clients = 0;
  options.faults = {.crashes = true, .kills = true, .clock_jumps = true, .events = 16};
  options.workload.clients = 1;
  options.workload.ops_per_client = 5;
  options.workload.expiring = 0;
  options.lww = options.workload;
  options.lww.bucket = kLwwBucket;
  options.lww.first_client = 50;
  options.lww.clients = 4;
  options.lww.keys = 3;
  options.lww.ops_per_client = 60;
  options.lww.blind_puts = 30;
  options.lww.w = options.lww.r = 0;
  options.lww.refusals_are_final = options.link.duplicate == 0;
  return options;
}

TEST(LwwScenarioTest, H45NoWriteIsSwallowedByAVersionThatItsWriterHadSeen) {
  uint64_t acked = 0, ahead = 0, floors_ignored = 0;
  for (uint64_t seed = 1; seed <= 16; ++seed) {
    const RunResult result = RunWorld(ClocksAreBroken(seed), [&](const std::string& line) {
      ahead += line.find("StampTooFarAhead") != std::string::npos ? 1 : 0;
      floors_ignored += line.find("StampFloorIgnored") != std::string::npos ? 1 : 0;
    });
    std::string text = "seed " + std::to_string(seed);
    for (const Violation& v : result.violations) text += "\n  " + v.invariant + ": " + v.what;
    EXPECT_TRUE(result.violations.empty()) << text;
    acked += result.lww_acked;
  }
  // The clocks did disturb the run.
  EXPECT_GT(acked, 400u);
  EXPECT_GT(ahead, 30u) << "stamps that were too far ahead were merged";
  EXPECT_GT(floors_ignored, 0u) << "a node started after its clock had been far ahead";
}

// A node that is ten years ahead writes a key, and its clock is set right afterwards.
class WrongYear {
 public:
  explicit WrongYear(bool exceed) : scene({.nodes = 3, .exceed_future_stamps = exceed}) {
    const StateChange with_bucket = [](const ClusterState& state) {
      return CreateBucket(state, "last", ConflictPolicy::kLastWriterWins, {});
    };
    EXPECT_TRUE(scene.Change(1, with_bucket).ok());
    scene.Run(std::chrono::seconds(5));
    scene.node(1).JumpClock(kTenYears);
    scene.Run(std::chrono::seconds(10));
    EXPECT_TRUE(scene.Put(1, "k", "from the future", InLast()).status.ok());
    scene.node(1).JumpClock(-kTenYears);
    scene.node(1).Kill();
    scene.Start(1);
    scene.Run(std::chrono::seconds(10));
  }
  static Ask InLast() { return {.bucket = "last"}; }

  static constexpr Duration kTenYears = std::chrono::hours(24 * 3650);
  Scene scene;
};

TEST(LwwScenarioTest, H45ANodeWithAClockFromTheFutureSaysSo) {
  WrongYear wrong(/*exceed=*/false);
  EXPECT_EQ(wrong.scene.Count("ClockOff", 1), 1);
  EXPECT_EQ(wrong.scene.Count("ClockOff"), 1) << "the others are right";
  for (int node : {1, 2, 3}) {
    EXPECT_EQ(wrong.scene.Put(node, "k", "now", WrongYear::InLast()).status.code(), absl::StatusCode::kUnavailable);
  }
  EXPECT_TRUE(wrong.scene.Put(2, "another key", "now", WrongYear::InLast()).status.ok());
}

TEST(LwwScenarioTest, H45TheOperatorCanMakeAKeyFromTheFutureWritableAgain) {
  WrongYear wrong(/*exceed=*/true);
  Scene& scene = wrong.scene;
  for (int node : {1, 2, 3}) {
    const std::string value = "by n" + std::to_string(node);
    const ClientReply put = scene.Put(node, "k", value, WrongYear::InLast());
    ASSERT_TRUE(put.status.ok()) << put.status;
    scene.Run(std::chrono::seconds(1));
    for (int reader : {1, 2, 3}) {
      EXPECT_EQ(scene.Get(reader, "k", WrongYear::InLast()).values, std::vector<std::string>{value});
    }
  }
  ASSERT_TRUE(scene.Delete(2, "k", WrongYear::InLast()).status.ok());
  EXPECT_TRUE(scene.Get(3, "k", WrongYear::InLast()).values.empty());
  EXPECT_TRUE(scene.Put(3, "k", "again", WrongYear::InLast()).status.ok());
  EXPECT_TRUE(scene.Troubles().empty());
}

}  // namespace lww_test
}  // namespace henge::sim
