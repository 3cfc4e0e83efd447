#include "tools/cli/transfer/run_health.h"

#include <gtest/gtest.h>

#include "tools/cli/transfer/rules/send_pace.h"

namespace henge::cli {
namespace run_health_test {

TEST(RunHealthTest, ABucketThatIsMissingOrClosedEndsTheRunAtOnce) {
  for (const absl::Status& why : {absl::NotFoundError("no bucket"), absl::PermissionDeniedError("no right")}) {
    RunHealth health(256);
    EXPECT_FALSE(health.Note(1, why));
    EXPECT_EQ(health.verdict(), why);
  }
}

TEST(RunHealthTest, ARecordAtFaultEndsNothing) {
  RunHealth health(2);
  for (uint64_t line = 1; line < 10; ++line) EXPECT_TRUE(health.Note(line, absl::InvalidArgumentError("too long")));
  health.End();
  EXPECT_TRUE(health.verdict().ok());
  EXPECT_EQ(health.trouble().lines, 0u);
}

TEST(RunHealthTest, TroubleEndsTheRunOnceAllInFlightHaveFailed) {
  RunHealth health(100);
  const size_t first = health.window();
  EXPECT_LT(first, 100u);
  health.Note(1, absl::OkStatus());
  EXPECT_EQ(health.window(), 100u);
  for (uint64_t line = 2; line <= 100; ++line) health.Note(line, absl::UnavailableError("down"));
  EXPECT_TRUE(health.verdict().ok());
  health.Note(101, absl::DeadlineExceededError("late"));
  EXPECT_FALSE(health.verdict().ok());
  EXPECT_EQ(health.trouble().line, 2u);
  EXPECT_EQ(health.trouble().lines, 100u);
}

TEST(RunHealthTest, AFewRecordsThatAllMetTroubleCountAsTheClusters) {
  RunHealth down(256), shaky(256);
  down.Note(1, absl::UnavailableError("down"));
  down.End();
  EXPECT_TRUE(absl::IsUnavailable(down.verdict()));
  shaky.Note(1, absl::OkStatus());
  shaky.Note(2, absl::UnavailableError("down"));
  shaky.End();
  EXPECT_TRUE(shaky.verdict().ok());
}

TEST(RunHealthTest, AFewLargeRecordsThatFailInARowEndTheRun) {
  RunHealth health(256);
  health.Note(1, absl::OkStatus());
  for (uint64_t line = 2; line < 6; ++line) {
    EXPECT_TRUE(health.verdict().ok());
    health.Note(line, absl::DeadlineExceededError("late"), /*share=*/2);
  }
  EXPECT_FALSE(health.verdict().ok());
}

TEST(SendPaceTest, EarlyAnswersOpenTheWindowAndSlowOnesHalveItOnce) {
  using std::chrono::seconds;
  SendPace pace(seconds(4));
  const SendPace::Clock::time_point start(seconds(1));
  const auto send_window = [&](seconds took) {
    const uint64_t bytes = pace.window();
    pace.Begin(bytes);
    EXPECT_FALSE(pace.HasRoomFor(1));
    pace.End(bytes, start, start + took);
  };
  EXPECT_TRUE(pace.HasRoomFor(2 * SendPace::kBytesMax));
  for (int i = 0; i < 20; ++i) send_window(seconds(0));
  EXPECT_EQ(pace.window(), SendPace::kBytesMax);
  send_window(seconds(2));
  send_window(seconds(3));
  EXPECT_EQ(pace.window(), SendPace::kBytesMax / 2);
}

}  // namespace run_health_test
}  // namespace henge::cli
