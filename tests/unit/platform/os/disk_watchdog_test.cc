#include "platform/os/disk_watchdog.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <future>
#include <thread>

namespace henge {
namespace disk_watchdog_test {

using std::chrono::milliseconds;
using testing::HasSubstr;

// The timeout of the test ends a wait in vain.
absl::Status AwaitCheck(const DiskWatchdog& watchdog, bool ok) {
  for (;; std::this_thread::yield()) {
    if (absl::Status now = watchdog.Check(); now.ok() == ok) return now;
  }
}

WatchedDisk HangsUntil(std::promise<void>& thaw) {
  return {"/mnt/one", [thawed = thaw.get_future().share()] {
            thawed.wait();
            return absl::OkStatus();
          }};
}

TEST(DiskWatchdogTest, NamesADiskForAsLongAsItHangs) {
  std::promise<void> thaw;
  const DiskWatchdog watchdog({HangsUntil(thaw)}, {.pause = milliseconds(1), .timeout = milliseconds(10)});
  EXPECT_THAT(std::string(AwaitCheck(watchdog, false).message()),
              HasSubstr("disk of /mnt/one has not finished a write"));
  thaw.set_value();
  EXPECT_TRUE(AwaitCheck(watchdog, true).ok());
}

TEST(DiskWatchdogTest, EndsAlthoughTheDiskHangs) {
  std::promise<void> thaw;
  {
    const DiskWatchdog watchdog({HangsUntil(thaw)}, {.timeout = milliseconds(1)});
    EXPECT_FALSE(AwaitCheck(watchdog, false).ok());
  }
  thaw.set_value();
}

TEST(DiskWatchdogTest, OneProbeForEachDiskLeavesNoFileAndFindsADeletedDirectory) {
  const std::string top = testing::TempDir() + "disk_watchdog_" + std::to_string(getpid());
  std::filesystem::create_directories(top + "/data");
  const std::vector<WatchedDisk> disks = DisksOf({top, top + "/data", top + "/absent"});
  ASSERT_EQ(disks.size(), 1u);
  EXPECT_TRUE(disks[0].probe().ok());
  std::filesystem::remove(top + "/data");
  EXPECT_TRUE(std::filesystem::is_empty(top));
  const DiskWatchdog watchdog(disks);
  EXPECT_THAT(std::string(AwaitCheck(watchdog, false).message()), HasSubstr(top + "/data was deleted"));
  std::filesystem::remove(top);
}

}  // namespace disk_watchdog_test
}  // namespace henge
