#include "platform/net/accept_pace.h"

#include <gtest/gtest.h>

namespace henge {
namespace accept_pace_test {

constexpr MonotonicTime kNow{std::chrono::hours(1)};
constexpr Duration kTick = std::chrono::milliseconds(10);

// How many of endless newcomers are taken, if the port looks at them each tick.
int TakenWithin(AcceptPace* pace, MonotonicTime from, Duration time) {
  int taken = 0;
  for (MonotonicTime now = from; now < from + time; now += kTick) {
    for (; pace->Admits(now); ++taken) pace->Take(now);
  }
  return taken;
}

TEST(AcceptPaceTest, AStormIsSpreadAndAFewAreTakenAtOnce) {
  AcceptPace pace(200, 50);
  EXPECT_EQ(TakenWithin(&pace, kNow, kTick), 50);
  EXPECT_NEAR(TakenWithin(&pace, kNow + kTick, std::chrono::seconds(10)), 2000, 5);
}

TEST(AcceptPaceTest, AQuietTimeIsNotSavedUpBeyondTheFew) {
  AcceptPace pace(200, 50);
  TakenWithin(&pace, kNow, kTick);
  EXPECT_EQ(TakenWithin(&pace, kNow + std::chrono::hours(1), kTick), 50);
}

TEST(AcceptPaceTest, WithoutABoundAllAreTaken) {
  AcceptPace pace(0, 50);
  for (int i = 0; i < 100'000; ++i) {
    ASSERT_TRUE(pace.Admits(kNow));
    pace.Take(kNow);
  }
}

}  // namespace accept_pace_test
}  // namespace henge
