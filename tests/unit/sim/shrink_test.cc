#include "tests/sim/search/shrink.h"

#include <gtest/gtest.h>

namespace henge::sim {
namespace shrink_test {

TEST(ShrinkTest, LeavesWhatTheFailureNeedsAndItsNamesRepeatThat) {
  WorldOptions options = WorldOptions::FromSeed(1, Profile::kHotKeys);
  options.faults.pauses = options.faults.crashes = true;
  // The shrinker can remove the moves only after it has reduced the keys. The reduction of the keys comes later in its
  // list, so it needs a second pass.
  const auto fails = [](const WorldOptions& o) {
    return o.faults.pauses && o.workload.clients >= 3 && (o.Moves() || o.workload.keys == 1);
  };
  for (const std::string& name : Shrink(options, fails)) ASSERT_TRUE(Reduce(name, &options));
  EXPECT_TRUE(fails(options));
  EXPECT_EQ(options.workload.clients, 3);
  EXPECT_EQ(options.nodes, 3U);
  EXPECT_FALSE(options.Moves() || options.faults.crashes);
  EXPECT_FALSE(Reduce("no-such-thing", &options));
}

}  // namespace shrink_test
}  // namespace henge::sim
