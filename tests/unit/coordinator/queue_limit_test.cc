#include "coordinator/pacing/queue_limit.h"

#include <gtest/gtest.h>

namespace henge::coordinator_test {
namespace queue_limit_test {

using std::chrono::milliseconds;
using Work = QueueLimit::Work;

class QueueLimitTest : public ::testing::Test {
 protected:
  // One interval with `requests`, of which the luckiest waits for `least`.
  void Pass(Duration least, int requests = 10) {
    for (int i = 0; i < requests; ++i) {
      now_ += options_.interval / requests;
      limit_.Observe(least + milliseconds(i), /*in_flight=*/limit_.limit(), now_);
    }
  }

  const QueueLimitOptions options_{.most = 1000, .least = 100};
  QueueLimit limit_{options_};
  MonotonicTime now_ = MonotonicTime() + std::chrono::hours(1);
};

TEST_F(QueueLimitTest, AllIsLetInWhileSomeRequestsAreBegunAtOnce) {
  for (int i = 0; i < 20; ++i) Pass(milliseconds(0), 100);  // the last of each interval waits for 99 ms
  EXPECT_EQ(limit_.limit(), 1000);
  EXPECT_TRUE(limit_.Admits(Work::kRead, 999));
  EXPECT_TRUE(limit_.Admits(Work::kWrite, 999));
  EXPECT_FALSE(limit_.Admits(Work::kRead, 1000));
}

TEST_F(QueueLimitTest, AStandingQueueShrinksItToTheLeast) {
  Pass(milliseconds(30));
  Pass(milliseconds(30));
  EXPECT_LT(limit_.limit(), 1000);
  for (int i = 0; i < 20; ++i) Pass(milliseconds(30));
  EXPECT_EQ(limit_.limit(), 100);
}

TEST_F(QueueLimitTest, WritesAreRefusedBeforeReads) {
  for (int i = 0; i < 20; ++i) Pass(milliseconds(30));
  EXPECT_FALSE(limit_.Admits(Work::kWrite, 80));
  EXPECT_TRUE(limit_.Admits(Work::kRead, 80));
}

TEST_F(QueueLimitTest, GrowsAgainWithinThreeSecondsOrOverAPause) {
  for (int i = 0; i < 20; ++i) Pass(milliseconds(30));
  for (int i = 0; i < 30; ++i) Pass(milliseconds(1));
  EXPECT_EQ(limit_.limit(), 1000);
  for (int i = 0; i < 20; ++i) Pass(milliseconds(30));
  now_ += std::chrono::minutes(1);
  Pass(milliseconds(1));
  EXPECT_EQ(limit_.limit(), 1000);
}

TEST_F(QueueLimitTest, AShardThatStoodStillForASecondMayCatchUp) {
  for (int i = 0; i < 5; ++i) Pass(milliseconds(1));
  now_ += std::chrono::seconds(1);
  for (int i = 0; i < 15; ++i) Pass(milliseconds(1000 - 60 * i));
  EXPECT_EQ(limit_.limit(), 1000);
  for (int i = 0; i < 20; ++i) Pass(milliseconds(100));
  EXPECT_LT(limit_.limit(), 1000) << "it doesn't catch up";
}

TEST_F(QueueLimitTest, ClientsAreToldToWaitTheLongerTheMoreAreRefused) {
  Pass(milliseconds(30), 100);
  const Duration few = limit_.Refuse(0);
  for (int i = 0; i < 90; ++i) limit_.Refuse(0);
  const Duration many = limit_.Refuse(0);
  EXPECT_GE(few, milliseconds(10));
  EXPECT_GT(many, 4 * few);
  for (int i = 0; i < 100'000; ++i) limit_.Refuse(0);
  EXPECT_LE(limit_.Refuse(UINT64_MAX), milliseconds(1500));
}

TEST_F(QueueLimitTest, RefusedRequestsOfPeersDoNotMakeClientsWaitLonger) {
  for (int i = 0; i < 10'000; ++i) limit_.Refuse(0);
  EXPECT_LE(limit_.Refuse(0), milliseconds(20));
}

TEST_F(QueueLimitTest, ClientsThatAreRefusedTogetherComeBackSpread) {
  Pass(milliseconds(30));
  const Duration soon = limit_.Refuse(0);
  const Duration late = limit_.Refuse(static_cast<uint64_t>(milliseconds(39).count() * 1'000'000));
  EXPECT_GE(late, 2 * soon);
}

}  // namespace queue_limit_test
}  // namespace henge::coordinator_test
