#include "platform/os/usable_cpu.h"

#include <gtest/gtest.h>

#include <cmath>
#include <filesystem>
#include <fstream>

namespace henge {
namespace usable_cpu_test {

class UsableCpuTest : public ::testing::Test {
 protected:
  UsableCpuTest() {
    std::string pattern = (std::filesystem::temp_directory_path() / "henge-cgroup-XXXXXX").string();
    mount_ = mkdtemp(pattern.data());
  }
  ~UsableCpuTest() override { std::filesystem::remove_all(mount_); }

  void Limit(const std::string& file, const std::string& text) {
    std::filesystem::create_directories((mount_ / file).parent_path());
    std::ofstream(mount_ / file) << text << "\n";
  }
  double Read(const std::string& membership) { return CgroupCpuLimit(membership, mount_.string()); }

  std::filesystem::path mount_;
};

TEST_F(UsableCpuTest, TheLeastQuotaOfTheGroupsCounts) {
  EXPECT_TRUE(std::isinf(Read("0::/a/b\n")));
  Limit("a/b/cpu.max", "max 100000");
  EXPECT_TRUE(std::isinf(Read("0::/a/b\n")));
  Limit("a/cpu.max", "150000 100000");
  EXPECT_DOUBLE_EQ(Read("0::/a/b\n"), 1.5);
  Limit("cpu.max", "50000 100000");
  EXPECT_DOUBLE_EQ(Read("0::/a/b\n"), 0.5) << "a container sees its own limit at the root";
}

TEST_F(UsableCpuTest, InVersion1QuotaAndPeriodHaveFilesOfTheirOwn) {
  Limit("cpu/docker/x/cpu.cfs_quota_us", "-1");
  Limit("cpu/docker/x/cpu.cfs_period_us", "100000");
  EXPECT_TRUE(std::isinf(Read("4:cpu,cpuacct:/docker/x\n")));
  Limit("cpu/docker/x/cpu.cfs_quota_us", "250000");
  EXPECT_DOUBLE_EQ(Read("4:cpu,cpuacct:/docker/x\n"), 2.5);
  EXPECT_TRUE(std::isinf(Read("4:cpuacct:/docker/x\n")));
}

TEST_F(UsableCpuTest, ThisMachineHasSome) {
  EXPECT_GT(UsableCores(), 0);
  EXPECT_LE(UsableCores(), 100'000);
}

}  // namespace usable_cpu_test
}  // namespace henge
