#include "tools/cli/doctor/machine_checks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

namespace henge::cli {
namespace machine_checks_test {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

MachineFacts GoodMachine() {
  return {
      .folder = "/data",
      .files_max = 65536,
      .memory_bytes = uint64_t{4} << 30,
      .clock_synchronised = true,
      .disk = DiskProbe{
          .bytes = uint64_t{100} << 30, .free_bytes = uint64_t{60} << 30, .sync_time = std::chrono::microseconds(900)}};
}

TEST(MachineChecksTest, AGoodMachineHasNoFindings) { EXPECT_THAT(CheckMachine(GoodMachine()), IsEmpty()); }

TEST(MachineChecksTest, EachLackIsFoundTheWorstFirst) {
  MachineFacts facts = GoodMachine();
  facts.files_max = 1024;
  facts.memory_bytes = 100 << 20;
  facts.clock_synchronised = false;
  facts.disk->free_bytes = 900 << 20;
  const std::vector<Finding> findings = CheckMachine(facts);
  ASSERT_THAT(findings, SizeIs(4));
  EXPECT_EQ(findings[0].urgency, Urgency::kCritical);
  EXPECT_THAT(findings[0].problem, HasSubstr("900.0 MiB are free in /data"));
  EXPECT_THAT(findings[1].problem, HasSubstr("1024 files"));
  EXPECT_THAT(findings[2].problem, HasSubstr("100.0 MiB of memory"));
  EXPECT_THAT(findings[3].problem, HasSubstr("not synchronised"));
}

TEST(MachineChecksTest, AFolderThatIsMissingIsCritical) {
  const MachineFacts facts = ReadMachine("/no/such/folder");
  const std::vector<Finding> findings = CheckMachine(facts);
  ASSERT_FALSE(findings.empty());
  EXPECT_EQ(findings[0].urgency, Urgency::kCritical);
  EXPECT_THAT(findings[0].fix, HasSubstr("mkdir -p /no/such/folder"));
}

TEST(MachineChecksTest, TheProbeMeasuresAndLeavesNothing) {
  const std::filesystem::path folder = std::filesystem::path(testing::TempDir()) / "henge_machine_checks";
  std::filesystem::create_directory(folder);
  const MachineFacts facts = ReadMachine(folder.string());
  ASSERT_TRUE(facts.disk.ok()) << facts.disk.status();
  EXPECT_GT(facts.disk->bytes, facts.disk->free_bytes);
  EXPECT_GT(facts.files_max, 0u);
  EXPECT_TRUE(std::filesystem::is_empty(folder));
  std::filesystem::remove(folder);
}

}  // namespace machine_checks_test
}  // namespace henge::cli
