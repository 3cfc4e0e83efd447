// Tests that writers are slowed down if they make tombstones faster than these can be erased, and that nobody else is
// slowed.
#include "replica/model/write_throttle.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <vector>

#include "replica/reaping/backlog_watch.h"
#include "tests/unit/replica/replica_rig.h"

namespace henge::node_test {
namespace write_throttle_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr uint64_t kPeriodSeconds = WriteThrottle::kPeriod / seconds(1);
constexpr MonotonicTime kStart{seconds(100)};

// A bucket whose writers obey its throttle. Rates are in records per second.
class ThrottledBucket {
 public:
  struct Load {
    uint64_t deletes = 0;
    uint64_t erasures = 0;  // The highest rate at which reaping can erase records.
    uint64_t lasting = 0;   // The rate of new keys that are never deleted.
  };
  struct Outcome {
    uint64_t dead_max = 0;
    uint64_t deleted = 0;
    int limited_periods = 0;
  };

  explicit ThrottledBucket(uint64_t backlog = 0) : counts_{backlog, backlog, backlog} {}

  Outcome Run(const Load& load, int periods) {
    Outcome outcome;
    for (int period = 0; period < periods; ++period) {
      const auto allowed = static_cast<uint64_t>(throttle_.rate().value_or(static_cast<double>(load.deletes)));
      const uint64_t deleted = kPeriodSeconds * std::min(load.deletes, allowed);
      const uint64_t erased = std::min(counts_.dead, kPeriodSeconds * load.erasures);
      throttle_.Take(deleted, kStart);
      counts_.records += deleted + kPeriodSeconds * load.lasting - erased;
      counts_.dead += deleted - erased;
      counts_.surely_dead = counts_.dead;
      counts_.cleared += erased;
      throttle_.NoteCounts(counts_);
      outcome.dead_max = std::max(outcome.dead_max, counts_.dead);
      outcome.deleted += deleted;
      outcome.limited_periods += throttle_.rate().has_value() ? 1 : 0;
    }
    return outcome;
  }
  WriteThrottle& throttle() { return throttle_; }

 private:
  WriteThrottle throttle_;
  WriteThrottle::Counts counts_;
};

TEST(WriteThrottleTest, TheRecordsLevelOffWhateverTheWritersRate) {
  constexpr uint64_t kErasures = 10'000;
  constexpr int kPeriods = 2000;
  for (const uint64_t deletes : {11'000U, 20'000U, 100'000U, 1'000'000U}) {
    ThrottledBucket bucket;
    const ThrottledBucket::Outcome outcome = bucket.Run({.deletes = deletes, .erasures = kErasures}, kPeriods);
    EXPECT_LT(outcome.dead_max, 240 * deletes) << "the deletes of four minutes, at " << deletes;
    EXPECT_GT(outcome.deleted, kErasures * kPeriods * kPeriodSeconds * 9 / 10) << "no capacity is wasted";
  }
}

TEST(WriteThrottleTest, TheLimitEndsOnceTheRoundsKeepUp) {
  ThrottledBucket bucket;
  ASSERT_GT(bucket.Run({.deletes = 30'000, .erasures = 10'000}, 20).limited_periods, 0);
  bucket.Run({.deletes = 30'000, .erasures = 60'000}, 20);
  EXPECT_EQ(bucket.throttle().rate(), std::nullopt);
}

TEST(WriteThrottleTest, AnOldBacklogSlowsNobodyDownEvenWhileTheBucketGrows) {
  ThrottledBucket bucket(/*backlog=*/100'000'000);
  EXPECT_EQ(bucket.Run({.deletes = 5000, .erasures = 10'000, .lasting = 50'000}, 100).limited_periods, 0);
}

TEST(WriteThrottleTest, KeysThatMayNotHaveExpiredAreNoBacklog) {
  WriteThrottle throttle;
  for (uint64_t period = 1; period < 100; ++period) {
    throttle.NoteCounts({.records = 2'000'000 * period, .dead = 1'000'000 * period, .surely_dead = 1000});
    ASSERT_EQ(throttle.rate(), std::nullopt);
  }
}

TEST(WriteThrottleTest, ItGivesUpIfSlowerWritersDoNotHelp) {
  ThrottledBucket bucket;
  EXPECT_EQ(bucket.Run({.deletes = 8000}, 1000).limited_periods, 6);
}

TEST(WriteThrottleTest, TheLimitReturnsOnceTheRoundsWorkAgain) {
  ThrottledBucket bucket;
  const uint64_t backlog = bucket.Run({.deletes = 15'000}, 30).dead_max;
  ASSERT_EQ(bucket.throttle().rate(), std::nullopt);
  EXPECT_LT(bucket.Run({.deletes = 15'000, .erasures = 6000}, 2000).dead_max, backlog * 11 / 10);
}

TEST(WriteThrottleTest, AnOwnerThatTakesNoWritesSetsNoLimitUntilItDoes) {
  WriteThrottle throttle;
  uint64_t dead = 0;
  const auto grow = [&] {
    dead += 150'000;
    throttle.NoteCounts({.records = dead, .dead = dead, .surely_dead = dead});
  };
  for (int period = 0; period < 100; ++period) {
    grow();
    ASSERT_EQ(throttle.rate(), std::nullopt);
  }
  throttle.Take(150'000, kStart);
  grow();
  EXPECT_EQ(throttle.rate(), 5000);
}

TEST(WriteThrottleTest, RepliesWaitForTheirShareAndWritesBeyondTheLongestWaitAreRefused) {
  ThrottledBucket bucket;
  bucket.Run({.deletes = 2000}, WriteThrottle::kOverduePeriods + 3);
  WriteThrottle& throttle = bucket.throttle();
  ASSERT_EQ(throttle.rate(), WriteThrottle::kRateMin);
  EXPECT_EQ(throttle.Take(500, kStart), milliseconds(500));
  EXPECT_EQ(throttle.Take(1000, kStart + milliseconds(250)), milliseconds(1250));
  EXPECT_EQ(throttle.RetryAfter(500, kStart), std::nullopt);
  EXPECT_EQ(throttle.Take(1'000'000, kStart), WriteThrottle::kDelayMax);
  EXPECT_EQ(throttle.RetryAfter(500, kStart), seconds(28));
  EXPECT_EQ(throttle.RetryAfter(500, kStart + seconds(28)), std::nullopt);
  EXPECT_EQ(throttle.RetryAfter(1, kStart), std::nullopt) << "small writes don't wait for large ones";
  EXPECT_LE(throttle.Take(1, kStart), milliseconds(1));
}

class BacklogWatchTest : public ::testing::Test {
 protected:
  static constexpr BucketId kBucket{5};

  // Adds dead records to the bucket's pages (the additional records of collections) in each of `periods` periods, and
  // erases none.
  void Grow(int periods) {
    for (int period = 0; period < periods; ++period) {
      dead_ += 100'000;
      if (WriteThrottle* const throttle = books_.ThrottleOf(kBucket)) throttle->Take(100'000, rig_.clock.Now());
      rig_.engine.counted = {{.bucket = kBucket, .records = 10, .live = 10},
                             {.bucket = PageBucketOf(kBucket), .records = dead_}};
      watch_.Check();
      rig_.loop.Pass(WriteThrottle::kPeriod);
    }
  }
  bool IsLimited() const {
    const WriteThrottle* const throttle = books_.ThrottleOf(kBucket);
    return throttle != nullptr && throttle->rate().has_value();
  }

  ReplicaRig rig_;
  ReapBooks books_;
  ReapingFigures figures_;
  uint64_t dead_ = 0;
  bool can_reap_ = true;
  const Bucket bucket_{};
  BacklogWatch watch_{{rig_.clock, rig_.loop, rig_.random, rig_.transport, rig_.tracer},
                      rig_.engine,
                      books_,
                      figures_,
                      [this](BucketId) { return can_reap_ ? &bucket_ : nullptr; }};
};

TEST_F(BacklogWatchTest, ABucketIsLimitedUntilItsBacklogHasGone) {
  Grow(5);
  EXPECT_FALSE(IsLimited());
  Grow(6);
  EXPECT_TRUE(IsLimited());
  rig_.engine.counted = {{.bucket = kBucket, .records = 10, .live = 10}};
  rig_.loop.Pass(WriteThrottle::kPeriod);
  EXPECT_EQ(books_.ThrottleOf(kBucket), nullptr);
}

TEST_F(BacklogWatchTest, NobodyIsSlowedDownWhileAMemberIsDown) {
  Grow(11);
  ASSERT_TRUE(IsLimited());
  can_reap_ = false;
  Grow(1);
  EXPECT_FALSE(IsLimited());
  can_reap_ = true;
  Grow(5);
  EXPECT_FALSE(IsLimited()) << "the rounds get time to catch up";
}

}  // namespace write_throttle_test
}  // namespace henge::node_test
