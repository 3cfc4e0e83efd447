#include "tests/sim/checkers/wall_log.h"

#include <gtest/gtest.h>

#include "tests/sim/seams/sim_clock.h"

namespace henge::sim {
namespace wall_log_test {

using std::chrono::hours;
using std::chrono::seconds;

constexpr int64_t kHourMs = 3'600'000;

TEST(WallLogTest, ShowsWhatTheClockOfAProcessShows) {
  SimScheduler scheduler(1);
  SimClock clock(scheduler, {});
  WallLog log;
  for (const Duration by : {Duration(hours(1)), Duration(-hours(3)), Duration(seconds(7))}) {
    scheduler.RunFor(seconds(10));
    clock.JumpWall(by);
    log.Jump(scheduler.now(), by);
    scheduler.RunFor(seconds(5));
    const WallSpan now = log.Between(scheduler.now(), scheduler.now());
    EXPECT_EQ(now.lowest_ms, clock.WallNow().time_since_epoch().count());
    EXPECT_EQ(now.highest_ms, now.lowest_ms);
  }
}

TEST(WallLogTest, ASpanContainsAllThatTheClockShowedMeanwhile) {
  WallLog log;
  log.Jump(SimTime(seconds(10)), hours(1));
  log.Jump(SimTime(seconds(20)), -hours(3));
  const int64_t begin_ms = RightWallMs(SimTime());
  const WallSpan before = log.Between(SimTime(seconds(2)), SimTime(seconds(5)));
  EXPECT_EQ(before.lowest_ms, begin_ms + 2000);
  EXPECT_EQ(before.highest_ms, begin_ms + 5000);
  const WallSpan all = log.Between(SimTime(seconds(5)), SimTime(seconds(30)));
  EXPECT_EQ(all.lowest_ms, begin_ms + 20'000 - 2 * kHourMs);
  EXPECT_EQ(all.highest_ms, begin_ms + 20'000 + kHourMs);
}

}  // namespace wall_log_test
}  // namespace henge::sim
