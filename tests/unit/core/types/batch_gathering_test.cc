#include "sequencer/model/batch_gathering.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>

namespace henge::batch_gathering_test {

using std::chrono::microseconds;
using std::chrono::milliseconds;

constexpr MonotonicTime kCommit = MonotonicTime() + std::chrono::seconds(1);
constexpr Duration kRound = microseconds(800);
constexpr Duration kLook = kRound / BatchGathering::kLooksPerRound;

BatchGathering After(Duration round, size_t answered, size_t waiting) {
  BatchGathering gathering;
  gathering.OnCommit(kCommit, round, answered, waiting);
  return gathering;
}

// Returns how long after the commit the batch leaves, if `joined` says how many jobs it has after a given time.
Duration WaitOf(BatchGathering gathering, const std::function<size_t(Duration)>& joined) {
  MonotonicTime now = kCommit;
  while (const std::optional<MonotonicTime> next = gathering.Look(now, joined(now - kCommit))) {
    EXPECT_GT(*next, now);
    now = *next;
  }
  return now - kCommit;
}

// The batch has `first` jobs at the commit, and gets a further one after each `gap`.
std::function<size_t(Duration)> Stream(size_t first, Duration gap) {
  return [=](Duration since) { return first + static_cast<size_t>(since / gap); };
}

TEST(BatchGatheringTest, TheFirstBatchAndThatOfALoneClientLeaveAtOnce) {
  EXPECT_EQ(BatchGathering().Look(kCommit, 1), std::nullopt);
  EXPECT_EQ(After(kRound, /*answered=*/1, /*waiting=*/0).Look(kCommit + kLook, 1), std::nullopt);
}

TEST(BatchGatheringTest, ABatchWaitsUntilTheAnsweredClientsAreBack) {
  EXPECT_EQ(WaitOf(After(kRound, /*answered=*/60, /*waiting=*/2), Stream(2, kLook / 5)), 12 * kLook);
}

TEST(BatchGatheringTest, ABatchLeavesAtTheFirstLookThatFindsNoNewJob) {
  EXPECT_EQ(WaitOf(After(kRound, /*answered=*/60, /*waiting=*/2), [](Duration) { return 2; }), kLook);
  const auto half_come_back = [](Duration since) { return std::min<size_t>(30, Stream(2, kLook / 14)(since)); };
  EXPECT_EQ(WaitOf(After(kRound, /*answered=*/60, /*waiting=*/2), half_come_back), 3 * kLook);
}

TEST(BatchGatheringTest, ASteadyStreamOfIndependentClientsCostsOneLook) {
  EXPECT_EQ(WaitOf(After(kRound, /*answered=*/80, /*waiting=*/80), Stream(80, kRound / 80)), kLook);
}

TEST(BatchGatheringTest, TheWaitIsBoundedAlthoughJobsKeepJoining) {
  EXPECT_EQ(WaitOf(After(kRound, /*answered=*/10'000, /*waiting=*/0), Stream(1, kLook)),
            BatchGathering::kRoundsOfWait * kRound);
  EXPECT_EQ(WaitOf(After(std::chrono::seconds(3), /*answered=*/10'000, /*waiting=*/0), Stream(1, kLook)),
            BatchGathering::kWaitMax);
}

TEST(BatchGatheringTest, LooksFollowTheRoundWithinTheirBounds) {
  EXPECT_EQ(After(microseconds(20), 8, 0).Look(kCommit, 1), kCommit + BatchGathering::kLookMin);
  EXPECT_EQ(After(milliseconds(80), 8, 0).Look(kCommit, 1), kCommit + BatchGathering::kLookMax);
  EXPECT_EQ(After(Duration::zero(), 8, 0).Look(kCommit, 1), std::nullopt);
}

TEST(BatchGatheringTest, AJobThatComesLongAfterTheCommitDoesNotWait) {
  EXPECT_EQ(After(kRound, 60, 0).Look(kCommit + BatchGathering::kRoundsOfWait * kRound, 1), std::nullopt);
}

TEST(BatchGatheringTest, OnlyOneBatchWaitsAfterEachCommit) {
  BatchGathering gathering = After(kRound, 60, 0);
  ASSERT_EQ(gathering.Look(kCommit, 1), kCommit + kLook);
  ASSERT_EQ(gathering.Look(kCommit + kLook, 1), std::nullopt);
  EXPECT_TRUE(gathering.IsComplete(0));
}

}  // namespace henge::batch_gathering_test
