#include "platform/runtime/worker_pause.h"

#include <gtest/gtest.h>

#include <vector>

namespace henge::worker_pause_test {

using std::chrono::microseconds;
using Load = WorkerPause::Load;

constexpr Load kFew{.requests = WorkerPause::kRequestsMin - 1};
constexpr Load kMany{.requests = WorkerPause::kRequestsMin};
constexpr Load kUrgent{.requests = 60, .urgent = true};
constexpr Duration kPeriodOfMany =
    WorkerPause::kPeriodOfDisk + WorkerPause::kPeriodOfRequest * static_cast<int>(kMany.requests);
constexpr Duration kSync = microseconds(100);

Duration PauseAfter(const Load& last, Duration took, const Load& next) {
  WorkerPause pause;
  pause.OnBatchEnd(last, took);
  return pause.Choose(next, took);
}

// Runs a batch whose pause, if it has one, gathers `gain` requests. Returns whether it had one.
bool Pauses(WorkerPause& pause, uint64_t gain) {
  pause.OnBatchEnd(kMany, kSync);
  if (pause.Choose(kMany, kSync) == Duration::zero()) return false;
  pause.OnPauseEnd(kMany, {.requests = kMany.requests + gain});
  return true;
}

TEST(WorkerPauseTest, TheFirstBatchAndALightLoadDoNotWait) {
  EXPECT_EQ(WorkerPause().Choose(kMany, Duration::zero()), Duration::zero());
  EXPECT_EQ(PauseAfter(kFew, kSync, kMany), Duration::zero());
}

TEST(WorkerPauseTest, ABusyWorkerWaitsOutItsPeriod) {
  EXPECT_EQ(PauseAfter(kMany, kSync, kFew), (WorkerPause::kPeriodsPerBatch - 1) * kSync);
  EXPECT_EQ(PauseAfter(kMany, kPeriodOfMany - kSync, kFew), kSync);
}

TEST(WorkerPauseTest, ThePeriodGrowsWithTheBatchesUpToItsBound) {
  constexpr Duration kTook = microseconds(700);
  EXPECT_EQ(PauseAfter({.requests = 20}, kTook, kMany) - PauseAfter({.requests = 19}, kTook, kMany),
            WorkerPause::kPeriodOfRequest);
  EXPECT_EQ(PauseAfter({.requests = 10'000}, kTook, kMany), WorkerPause::kPeriodMax - kTook);
}

TEST(WorkerPauseTest, ASlowDiskGetsNoPause) {
  EXPECT_EQ(PauseAfter(kMany, kPeriodOfMany, kMany), Duration::zero());
  EXPECT_EQ(PauseAfter({.requests = 10'000}, WorkerPause::kPeriodMax, kMany), Duration::zero());
}

TEST(WorkerPauseTest, AnUrgentItemNeitherWaitsNorMakesOthersWait) {
  EXPECT_EQ(PauseAfter(kMany, kSync, kUrgent), Duration::zero());
  EXPECT_EQ(PauseAfter(kUrgent, kSync, kMany), Duration::zero());
}

TEST(WorkerPauseTest, PausesGoOnWhileTheyGather) {
  WorkerPause pause;
  for (int i = 0; i < 100; ++i) EXPECT_TRUE(Pauses(pause, /*gain=*/1)) << i;
}

TEST(WorkerPauseTest, PausesThatGatherNothingBecomeRareAndReturnWithTheLoad) {
  WorkerPause pause;
  std::vector<int> paused;
  for (int i = 0; i < 200; ++i) {
    if (Pauses(pause, /*gain=*/0)) paused.push_back(i);
  }
  EXPECT_EQ(paused, (std::vector{0, 2, 5, 10, 19, 36, 69, 134, 199}));
  for (uint32_t i = 0; i < WorkerPause::kSkippedPausesMax; ++i) EXPECT_FALSE(Pauses(pause, /*gain=*/1));
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(Pauses(pause, /*gain=*/1));
}

TEST(WorkerPauseTest, APauseThatAnUrgentItemHasEndedCountsNeitherWay) {
  WorkerPause pause;
  pause.OnPauseEnd(kMany, {.requests = kMany.requests, .urgent = true});
  EXPECT_TRUE(Pauses(pause, /*gain=*/0));
  pause.OnPauseEnd(kMany, kUrgent);
  EXPECT_FALSE(Pauses(pause, /*gain=*/0));
}

}  // namespace henge::worker_pause_test
