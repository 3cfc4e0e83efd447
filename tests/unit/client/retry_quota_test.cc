#include "client/src/calls/retry_quota.h"

#include <gtest/gtest.h>

namespace henge::sdk {
namespace retry_quota_test {

using std::chrono::seconds;

constexpr SteadyTime kStart = SteadyTime() + seconds(100);

TEST(RetryQuotaTest, RunsOutAndIsRefilledBySuccesses) {
  RetryQuota quota(30, kStart);
  EXPECT_TRUE(quota.TryTake(14, kStart));
  EXPECT_TRUE(quota.TryTake(14, kStart));
  EXPECT_FALSE(quota.TryTake(14, kStart));
  EXPECT_EQ(quota.tokens(), 2);
  for (int i = 0; i < 12; ++i) quota.Refund(1);
  EXPECT_TRUE(quota.TryTake(14, kStart));
}

TEST(RetryQuotaTest, TimeGivesTokensBackOnceEach) {
  RetryQuota quota(30, kStart);
  EXPECT_TRUE(quota.TryTake(30, kStart));
  EXPECT_FALSE(quota.TryTake(5, kStart + 4 * RetryQuota::kRefillInterval));
  EXPECT_TRUE(quota.TryTake(5, kStart + 5 * RetryQuota::kRefillInterval));
  EXPECT_FALSE(quota.TryTake(1, kStart + 5 * RetryQuota::kRefillInterval));
}

TEST(RetryQuotaTest, NeverHoldsMoreThanItsCapacity) {
  RetryQuota quota(5, kStart);
  quota.Refund(1);
  EXPECT_EQ(quota.tokens(), 5);
  EXPECT_TRUE(quota.TryTake(5, kStart + seconds(1000)));
  EXPECT_FALSE(quota.TryTake(1, kStart + seconds(1000)));
}

TEST(RetryQuotaTest, ANegativeCapacityIsNone) {
  RetryQuota quota(-3, kStart);
  EXPECT_FALSE(quota.TryTake(1, kStart + seconds(1)));
}

}  // namespace retry_quota_test
}  // namespace henge::sdk
