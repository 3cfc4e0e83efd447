#include "core/base/remote_clock.h"

#include <gtest/gtest.h>

namespace henge {
namespace remote_clock_test {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr MonotonicTime kOurs{hours(1)};
constexpr MonotonicTime kTheirs{hours(500)};

TEST(RemoteClockTest, IsBehindByTheFastestMessage) {
  RemoteClock clock;
  EXPECT_FALSE(clock.At(kOurs).has_value());
  clock.Hear(kTheirs, kOurs + milliseconds(30));
  EXPECT_EQ(clock.At(kOurs + seconds(1) + milliseconds(30)), kTheirs + seconds(1) - std::chrono::microseconds(500));
  clock.Hear(kTheirs, kOurs + milliseconds(2));
  clock.Hear(kTheirs + milliseconds(10), kOurs + milliseconds(90));
  const Duration behind = kTheirs + milliseconds(88) - *clock.At(kOurs + milliseconds(90));
  EXPECT_GE(behind, Duration{0});
  EXPECT_LT(behind, milliseconds(1));
}

// Clocks drift, so what was heard long ago is worth less.
TEST(RemoteClockTest, FollowsASlowerClock) {
  RemoteClock clock;
  for (int minute = 0; minute < 600; ++minute) {
    const Duration passed = std::chrono::minutes(minute);
    clock.Hear(kTheirs + passed - passed / 5000, kOurs + passed);
  }
  const Duration passed = std::chrono::minutes(599);
  EXPECT_LE(*clock.At(kOurs + passed), kTheirs + passed - passed / 5000);
}

TEST(RemoteClockTest, ATimeOnTheWireIsNeverZeroAndNeverTooLarge) {
  EXPECT_EQ(TimeToWire(MonotonicTime{}), 1u);
  EXPECT_EQ(TimeFromWire(TimeToWire(kTheirs)), kTheirs);
  EXPECT_GT(TimeFromWire(UINT64_MAX), kTheirs);
}

}  // namespace remote_clock_test
}  // namespace henge
