// Tests moves of partitions that have many records in one segment (one leaf of the Merkle tree): the speed of the move,
// and which records a former owner sends (P28).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/model/ring/slot.h"
#include "membership/topology/topology_changes.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim::large_moves_test {

using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

// In this fixture node 1 is about to give up a partition.
class LargeMovesTest : public testing::Test {
 protected:
  static constexpr size_t kKeys = 320;
  static constexpr uint8_t kSegments = 16;

  void SetUp() override {
    ASSERT_TRUE(s_.Change(2, SetMember("n1", {.weight = 80})).ok());
    const TopologyPlan plan = *PlanTopology(RingNow()->state());
    std::string tag = "t";
    while (!RingNow()->IsOwner(PartitionOf(tag), MemberId(1)) ||
           IsListed(plan.owners[PartitionOf(tag).value()], MemberId(1))) {
      tag += "t";
    }
    for (int i = 0; keys_.size() < kKeys; ++i) {
      const std::string key = absl::StrCat("{", tag, "}", i);
      if (SegmentOf(BucketId(1), key) >= kSegments) continue;
      ASSERT_TRUE(s_.Put(2, keys_.emplace_back(key), std::string(4000, 'v'), {.quorum = 3}).status.ok());
    }
  }

  RingPtr RingNow() { return s_.node(2).node().ring(); }
  void Begin() { ASSERT_TRUE(s_.Change(2, CommitPlan(*PlanTopology(RingNow()->state()), false)).ok()); }
  bool Settles(Duration limit) {
    return s_.Until([this] { return s_.Settled(); }, limit);
  }
  void SetRate(int node, uint64_t rate) { s_.node(node).node().SetRates({.bytes_per_second_max = rate}); }

  uint64_t Metric(const std::string& name) {
    std::optional<uint64_t> value;
    s_.node(1).node().CollectFigures([&](const NodeFigures& all) { value = all.figures.Of(name); });
    EXPECT_TRUE(s_.Until([&] { return value.has_value(); }, seconds(1)));
    return value.value_or(0);
  }

  Scene s_{{.nodes = 4, .shards = 2}};
  std::vector<std::string> keys_;
};

TEST_F(LargeMovesTest, ARunningMoveFollowsANewRate) {
  for (int node = 1; node <= 4; ++node) SetRate(node, 20'000);
  Begin();
  ASSERT_FALSE(Settles(seconds(20)));
  for (int node = 1; node <= 4; ++node) SetRate(node, 100'000'000);
  EXPECT_TRUE(Settles(seconds(60))) << "the old rate would take two minutes more";
  EXPECT_EQ(Metric("henge_records"), 0U);
  EXPECT_THAT(s_.Troubles(), IsEmpty());
}

TEST_F(LargeMovesTest, P28AFormerOwnerSendsOnlyTheRecordsThatDiffer) {
  Begin();
  const auto has_left = [this] { return !s_.node(1).node().ring()->Holds(PartitionOf(keys_[0]), MemberId(1)); };
  ASSERT_TRUE(s_.Until(has_left, seconds(60)));
  s_.node(1).Kill();
  s_.Run(seconds(15));
  constexpr size_t kChanged = 40;
  for (size_t i = 0; i < kChanged; ++i) {
    ASSERT_TRUE(s_.Put(2, keys_[i], "new", {.context = s_.Get(2, keys_[i]).context, .quorum = 3}).status.ok());
  }
  s_.Start(1);
  ASSERT_TRUE(Settles(seconds(120)));
  EXPECT_EQ(Metric("henge_former_records_deleted_total"), kKeys);
  EXPECT_GE(Metric("henge_former_records_sent_total"), kChanged);
  EXPECT_LE(Metric("henge_former_records_sent_total"), 2 * kChanged) << "with the whole last segment";
  EXPECT_EQ(Metric("henge_records"), 0U);
  EXPECT_THAT(s_.Get(1, keys_[0], {.quorum = 3}).values, ElementsAre("new"));
  EXPECT_THAT(s_.Troubles(), IsEmpty());
}

}  // namespace henge::sim::large_moves_test
