#include "platform/os/usable_memory.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

namespace henge {
namespace usable_memory_test {

constexpr uint64_t kNone = UINT64_MAX;

class UsableMemoryTest : public ::testing::Test {
 protected:
  UsableMemoryTest() {
    std::string pattern = (std::filesystem::temp_directory_path() / "henge-cgroup-XXXXXX").string();
    mount_ = mkdtemp(pattern.data());
  }
  ~UsableMemoryTest() override { std::filesystem::remove_all(mount_); }

  void Limit(const std::string& file, const std::string& text) {
    std::filesystem::create_directories((mount_ / file).parent_path());
    std::ofstream(mount_ / file) << text << "\n";
  }
  uint64_t Read(const std::string& membership) { return CgroupMemoryLimit(membership, mount_.string()); }

  std::filesystem::path mount_;
};

TEST_F(UsableMemoryTest, TheLeastLimitOfTheGroupsCounts) {
  EXPECT_EQ(Read("0::/a/b\n"), kNone);
  Limit("a/b/memory.max", "max");
  EXPECT_EQ(Read("0::/a/b\n"), kNone);
  Limit("a/memory.max", "5000");
  Limit("c/memory.max", "10");
  EXPECT_EQ(Read("0::/a/b\n"), 5000u);
  Limit("a/b/memory.max", "4000");
  EXPECT_EQ(Read("0::/a/b\n"), 4000u);
  EXPECT_EQ(Read("0::/\n"), kNone);
}

TEST_F(UsableMemoryTest, TheLimitAtWhichAGroupIsSlowedDownCountsToo) {
  Limit("a/b/memory.max", "5000");
  Limit("a/b/memory.high", "max");
  EXPECT_EQ(Read("0::/a/b\n"), 5000u);
  Limit("a/b/memory.high", "4000");
  EXPECT_EQ(Read("0::/a/b\n"), 4000u);
  Limit("a/memory.high", "3000");
  EXPECT_EQ(Read("0::/a/b\n"), 3000u);
  Limit("a/b/memory.max", "2000");
  EXPECT_EQ(Read("0::/a/b\n"), 2000u);
}

TEST_F(UsableMemoryTest, InVersion1TheControllerHasAFolder) {
  Limit("memory/docker/x/memory.limit_in_bytes", "7000");
  Limit("memory/memory.limit_in_bytes", "9223372036854771712");
  EXPECT_EQ(Read("5:devices:/docker/x\n4:memory:/docker/x\n0::/\n"), 7000u);
  EXPECT_EQ(Read("4:memory:/\n"), 9223372036854771712u);
}

TEST_F(UsableMemoryTest, AContainerSeesItsLimitAtTheRoot) {
  Limit("memory/memory.limit_in_bytes", "6000");
  Limit("memory.max", "8000");
  EXPECT_EQ(Read("4:memory:/docker/not-mounted\n"), 6000u);
  EXPECT_EQ(Read("0::/\n"), 8000u);
  for (const char* odd : {"", "\n", "4:memory\n", "4:memory:\n", "::", "0::x"}) EXPECT_EQ(Read(odd), kNone) << odd;
}

TEST_F(UsableMemoryTest, ThisMachineHasSome) {
  EXPECT_GT(UsableMemoryBytes(), 64u << 20);
  EXPECT_LT(UsableMemoryBytes(), kNone);
}

}  // namespace usable_memory_test
}  // namespace henge
