// A node ends the work on a backup soon after the command that ordered it has gone, whatever others ask.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "node/backup/backup_service.h"
#include "tests/scenario/backup_command.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace backup_command_test {

using std::chrono::seconds;

constexpr uint64_t kSlowBytesPerSecond = 32 << 10;
constexpr int kValues = 5;  // more than the node reads at once
constexpr size_t kValueBytes = 1'000'000;

class BackupCommandTest : public ::testing::Test {
 protected:
  SimBackupFolder folder_;
  Scene scene_{
      SceneOptions{.nodes = 1, .backups = &folder_, .background = {.bytes_per_second_max = kSlowBytesPerSecond}}};
  BackupCommand command_{scene_, 1};
};

TEST_F(BackupCommandTest, AListOfBackupsKeepsNoWorkGoing) {
  for (int i = 0; i < kValues; ++i) {
    ASSERT_TRUE(scene_.Put(1, absl::StrCat("k", i), std::string(kValueBytes, 'v')).status.ok());
  }
  BackupOrder order{.name = "b", .number = 1, .state = scene_.node(1).node().ring()->version()};
  for (const auto step : {BackupOrder::Action::kHold, BackupOrder::Action::kTake}) {
    order.action = step;
    const absl::Status taken = command_.Order(order);
    ASSERT_TRUE(taken.ok()) << taken;
  }
  ASSERT_TRUE(command_.EndOfWork(std::nullopt).ok());

  order.action = BackupOrder::Action::kRead;
  ASSERT_TRUE(command_.Order(order).ok());
  EXPECT_TRUE(command_.EndOfWork(std::nullopt).ok()) << "its command waits for it";
  ASSERT_TRUE(command_.Order(order).ok());
  EXPECT_TRUE(absl::IsCancelled(command_.EndOfWork("")));
}

TEST_F(BackupCommandTest, AHeldBackupKeepsAnotherOutUntilItIsStoppedOrForgotten) {
  const StateVersion state = scene_.node(1).node().ring()->version();
  const BackupOrder first{.action = BackupOrder::Action::kHold, .name = "first", .number = 1, .state = state};
  const BackupOrder second{.action = BackupOrder::Action::kHold, .name = "second", .number = 2, .state = state};
  ASSERT_TRUE(command_.Order(first).ok());
  ASSERT_TRUE(command_.Order({.action = BackupOrder::Action::kStop, .number = 2}).ok());
  EXPECT_THAT(command_.Order(second).ToString(), testing::HasSubstr("busy with backup first"));
  ASSERT_TRUE(command_.Order({.action = BackupOrder::Action::kStop, .number = 1}).ok());
  EXPECT_TRUE(command_.Order(second).ok());
  scene_.Run(seconds(31));
  EXPECT_TRUE(command_.Order(first).ok());
}

TEST_F(BackupCommandTest, P62AClusterThatCanGoBackRestoresNoVersionedBucketOfThisRelease) {
  scene_.Run(seconds(5));
  BackupOrder order{.name = "b", .number = 1, .state = scene_.node(1).node().ring()->version()};
  for (const auto step : {BackupOrder::Action::kHold, BackupOrder::Action::kTake}) {
    order.action = step;
    ASSERT_TRUE(command_.Order(order).ok());
  }
  ASSERT_TRUE(command_.EndOfWork(std::nullopt).ok());

  Scene older({.nodes = 1, .upgrade = {.levels = {kLevelFirst, kLevelOfReplacingWrites}}, .backups = &folder_});
  older.Run(seconds(5));
  BackupCommand restore(older, 1);
  absl::Status refusal = restore.Order(
      {.action = BackupOrder::Action::kRestore, .name = "b", .buckets = {{"default", "default", RestoreInto::kEmpty}}});
  if (refusal.ok()) refusal = restore.EndOfWork(std::nullopt);
  EXPECT_THAT(refusal.ToString(), testing::HasSubstr("needs cluster version 0.7"));
}

}  // namespace backup_command_test
}  // namespace henge::sim
