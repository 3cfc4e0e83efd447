// Short faults on real processes under load: nothing is lost, no write fails, and the cluster converges. henge-chaos
// measures the speed, on an idle machine.
#include <gtest/gtest.h>

#include "tools/chaos/program/fault_report.h"
#include "tools/chaos/program/fault_run.h"

namespace henge::chaos {
namespace henged_fault_test {

class HengedFault : public ::testing::TestWithParam<Fault> {};

TEST_P(HengedFault, LosesNothingFailsNoWriteAndComesTogether) {
  FaultRunOptions options;
  options.fault = GetParam();
  options.tls = options.fault == Fault::kKill;
  options.warm_up = std::chrono::seconds(1);
  options.before = std::chrono::seconds(1);
  options.during = std::chrono::seconds(9);  // longer than gossip takes
  options.after = std::chrono::seconds(1);
  options.keys = 1024;
  options.load.clients = 16;
  const absl::StatusOr<FaultReport> report = RunFault(options);
  ASSERT_TRUE(report.ok()) << report.status();
  EXPECT_GT(report->acked, 100u);
  EXPECT_TRUE(report->safe()) << ChartOf(*report) << VerdictOf(*report);
}

// Members change and leave under 64 clients, and a third one dies twice.
TEST(HengedMovesFault, LosesNothingAndFailsNoRequest) {
  FaultRunOptions options;
  options.fault = Fault::kMoves;
  options.warm_up = std::chrono::seconds(1);
  options.before = std::chrono::seconds(1);
  options.during = std::chrono::seconds(9);
  options.after = std::chrono::seconds(1);
  options.keys = 512;
  const absl::StatusOr<FaultReport> report = RunFault(options);
  ASSERT_TRUE(report.ok()) << report.status();
  EXPECT_GT(report->acked, 100u);
  EXPECT_GT(report->moved_s, 0);
  EXPECT_TRUE(report->safe()) << ChartOf(*report) << VerdictOf(*report);
  EXPECT_EQ(report->failed_reads(), 0u) << VerdictOf(*report);
}

// Five members with certificates grow to seven and go back to four under 64 clients, and one of them dies twice.
TEST(HengedGrowthFault, LosesNothingAndFailsNoRequest) {
  FaultRunOptions options;
  options.fault = Fault::kGrowth;
  options.tls = true;
  options.warm_up = std::chrono::seconds(1);
  options.before = std::chrono::seconds(1);
  options.after = std::chrono::seconds(1);
  options.during = std::chrono::seconds(8);
  options.keys = 512;
  options.load.pause = Millis(40);
  const absl::StatusOr<FaultReport> report = RunFault(options);
  ASSERT_TRUE(report.ok()) << report.status();
  EXPECT_GT(report->acked, 100u);
  EXPECT_TRUE(report->safe()) << ChartOf(*report) << VerdictOf(*report);
}

// One node returns with an old copy of its disk, and another one with an empty disk, while clients delete and touch.
TEST(HengedDisksFault, BringsNothingBackAndLeavesNoDeletedRecord) {
  FaultRunOptions options;
  options.fault = Fault::kDisks;
  options.warm_up = std::chrono::seconds(1);
  options.before = std::chrono::seconds(1);
  options.during = std::chrono::seconds(2);
  options.after = std::chrono::seconds(1);
  options.convergence = std::chrono::seconds(60);
  options.keys = 512;
  options.load.clients = 16;
  const absl::StatusOr<FaultReport> report = RunFault(options);
  ASSERT_TRUE(report.ok()) << report.status();
  EXPECT_GT(report->acked, 100u);
  EXPECT_TRUE(report->safe()) << ChartOf(*report) << VerdictOf(*report);
  EXPECT_GT(report->copies_discarded, 0u) << "nothing was erased since the copy, so the test shows little";
  EXPECT_GT(report->records_erased, 0u);
}

INSTANTIATE_TEST_SUITE_P(Faults, HengedFault,
                         ::testing::Values(Fault::kKill, Fault::kPause, Fault::kIsolate, Fault::kSplit,
                                           Fault::kPartial),
                         [](const auto& info) { return std::string(NameOf(info.param)); });

}  // namespace henged_fault_test
}  // namespace henge::chaos
