#include "node/shards/node_figures.h"

#include <gtest/gtest.h>

namespace henge {
namespace node_figures_test {

using std::chrono::milliseconds;

TEST(NodeFiguresTest, APeerIsAsItsWorstShardSeesItAndHintsAddUp) {
  NodeFigures sum;
  AddTo(&sum, {.hints = {{MemberId(3), 5, 500, 70, MemberId(4)}},
               .health = {{MemberId(3), false, milliseconds(9), milliseconds(2)}}});
  AddTo(&sum,
        {.hints = {{MemberId(2), 1, 100, 90}, {MemberId(3), 2, 200, 60}},
         .health = {{MemberId(2), false, milliseconds(1)}, {MemberId(3), true, milliseconds(4), milliseconds(5)}}});
  ASSERT_EQ(sum.health.size(), 2u);
  EXPECT_EQ(sum.health[0].peer, MemberId(2));
  EXPECT_FALSE(sum.health[0].disqualified);
  EXPECT_TRUE(sum.health[1].disqualified);
  EXPECT_EQ(sum.health[1].latency_p95, milliseconds(9));
  EXPECT_EQ(sum.health[1].write_latency_p95, milliseconds(5));
  ASSERT_EQ(sum.hints.size(), 2u);
  EXPECT_EQ(sum.hints[1].hints, 7u);
  EXPECT_EQ(sum.hints[1].bytes, 700u);
  EXPECT_EQ(sum.hints[1].oldest_ms, 60);
  EXPECT_EQ(sum.hints[1].awaited, MemberId(4));
}

}  // namespace node_figures_test
}  // namespace henge
