#include "membership/topology/move_pace.h"

#include <gtest/gtest.h>

namespace henge {
namespace move_pace_test {

using std::chrono::seconds;

MonotonicTime At(int second) { return MonotonicTime() + seconds(second); }

TEST(MovePaceTest, TheFirstLookHasTheAveragePace) {
  MovePace pace;
  EXPECT_EQ(pace.TimeLeft(At(0), At(3), 1000, 1000), Duration(0));
  EXPECT_EQ(pace.TimeLeft(At(0), At(10), 1000, 750), seconds(30) + MovePace::kLastStepsTime);
}

TEST(MovePaceTest, MovesThatStandNearTheirEndTakeAsLongAgain) {
  MovePace pace;
  EXPECT_LT(pace.TimeLeft(At(0), At(10), 10'000, 1), seconds(6));
  EXPECT_EQ(pace.TimeLeft(At(0), At(60), 10'000, 1), seconds(50));
}

TEST(MovePaceTest, AFastBeginIsForgotten) {
  MovePace pace;
  Duration left{0};
  for (int second = 10; second <= 110; ++second) left = pace.TimeLeft(At(0), At(second), 10'000, 1010 - second);
  EXPECT_EQ(left, seconds(900) + MovePace::kLastStepsTime);
}

TEST(MovePaceTest, LaterMovesBeginAnew) {
  MovePace pace;
  pace.TimeLeft(At(0), At(10), 10'000, 0);
  EXPECT_EQ(pace.TimeLeft(At(100), At(110), 100, 50), seconds(10) + MovePace::kLastStepsTime);
}

}  // namespace move_pace_test
}  // namespace henge
