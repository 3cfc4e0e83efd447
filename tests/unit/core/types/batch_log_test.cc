#include "sequencer/model/batch_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

namespace henge {
namespace batch_log_test {

using enum JobTrace;

constexpr PartitionId kPartition(7);

MonotonicTime At(int64_t ms) { return MonotonicTime(std::chrono::milliseconds(ms)); }
RecordKey Key(const char* name) { return {kPartition, BucketId(1), name}; }
bool Lost(const std::vector<JobTrace>& traces, size_t holders, bool alone = false) {
  return ShowsJobLost(traces, holders, alone);
}

TEST(BatchLogTest, T30ARetryRunsOnlyIfNoDiskCanHaveTheJob) {
  EXPECT_TRUE(Lost({kNone, kNone}, 3));
  EXPECT_TRUE(Lost({kRun, kNone, kNone}, 3, /*alone=*/true));
  EXPECT_FALSE(Lost({kRun, kNone}, 3)) << "the third may have taken it";
  EXPECT_FALSE(Lost({kNone, kNone}, 3, /*alone=*/true));
  EXPECT_FALSE(Lost({kRunAlone, kNone, kNone}, 3));
  EXPECT_FALSE(Lost({kNone, kNone, kNone}, 5));
  EXPECT_FALSE(Lost({}, 1));
}

TEST(BatchLogTest, OnlyTheLastBatchOfAnEarlierTermIsInDoubt) {
  BatchLog log(At(0));
  log.NoteTaken(kPartition, Term(1), {.number = 2}, {Key("last")}, At(1));
  log.NoteTaken(kPartition, Term(1), {.number = 1}, {Key("overtaken")}, At(2));
  log.NoteTaken(kPartition, Term(2), {.number = 1}, {Key("present")}, At(3));
  EXPECT_THAT(log.InDoubt(kPartition, Term(2)), ::testing::ElementsAre(Key("last")));
}

TEST(BatchLogTest, SaysWhatItHasForgotten) {
  BatchLog log(At(0), /*bytes_max=*/4096);
  for (uint64_t i = 1; i <= 100; ++i) {
    log.NoteTaken(kPartition, Term(1), {.number = i, .results = {{OpId{i, 1}, "reply"}}}, {}, At(i));
  }
  EXPECT_GT(log.complete_since(), At(50));
  for (uint64_t i = 1; i <= 100; ++i) EXPECT_EQ(log.Find({i, 1}) != nullptr, At(i) > log.complete_since()) << i;
  EXPECT_EQ(log.Find({100, 1})->result, "reply");
}

}  // namespace batch_log_test
}  // namespace henge
