#include "core/base/backoff.h"

#include <gtest/gtest.h>

#include <chrono>
#include <climits>

namespace henge::backoff_test {

using std::chrono::milliseconds;

TEST(BackoffTest, AnyCountOfFailuresStaysWithinTheBounds) {
  EXPECT_EQ(BackoffAfter(-1, milliseconds(5), 4), milliseconds(5));
  EXPECT_EQ(BackoffAfter(3, milliseconds(5), 4), milliseconds(40));
  EXPECT_EQ(BackoffAfter(INT_MAX, milliseconds(5), 4), milliseconds(80));
}

TEST(BackoffTest, APauseDoublesFromTheShortestToTheLongest) {
  milliseconds pause{0};
  for (const int expected : {3, 6, 10, 10}) {
    pause = NextBackoff(pause, milliseconds(10), milliseconds(3));
    EXPECT_EQ(pause.count(), expected);
  }
}

}  // namespace henge::backoff_test
