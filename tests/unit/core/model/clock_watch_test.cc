#include "membership/model/gossip/clock_watch.h"

#include <gtest/gtest.h>

#include <vector>

namespace henge {
namespace clock_watch_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr WallTime kWall{milliseconds(1'750'000'000'000)};
constexpr MonotonicTime kNow{std::chrono::hours(3)};
constexpr auto kTenYears = milliseconds(int64_t{10} * 365 * 86'400'000);

std::vector<MemberId> Members(std::vector<uint32_t> ids) { return {ids.begin(), ids.end()}; }

TEST(ClockWatch, KnowsNothingBeforeMostPeersWereHeard) {
  ClockWatch watch;
  EXPECT_EQ(watch.AheadMs(Members({2, 3}), kWall, kNow), std::nullopt);
  watch.Hear(MemberId(2), kWall + kTenYears, kNow);
  EXPECT_EQ(watch.AheadMs(Members({2, 3}), kWall, kNow), std::nullopt) << "one peer of two may be the wrong one";
  EXPECT_EQ(watch.AheadMs(Members({2}), kWall, kNow), -kTenYears.count()) << "the only live peer counts";
}

TEST(ClockWatch, OneWrongPeerDoesNotMakeThisClockWrong) {
  ClockWatch watch;
  watch.Hear(MemberId(2), kWall + kTenYears, kNow);
  watch.Hear(MemberId(3), kWall + milliseconds(5), kNow);
  EXPECT_EQ(watch.AheadMs(Members({2, 3}), kWall, kNow), -5);
}

TEST(ClockWatch, AJumpOfTheOwnClockShowsWithoutAnotherMessage) {
  ClockWatch watch;
  watch.Hear(MemberId(2), kWall, kNow);
  watch.Hear(MemberId(3), kWall, kNow);
  EXPECT_EQ(watch.AheadMs(Members({2, 3}), kWall + seconds(9), kNow + seconds(9)), 0) << "time passes for all";
  EXPECT_EQ(watch.AheadMs(Members({2, 3}), kWall + kTenYears, kNow), kTenYears.count());
}

}  // namespace clock_watch_test
}  // namespace henge
