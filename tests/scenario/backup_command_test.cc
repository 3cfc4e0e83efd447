// A node ends the work on a backup soon after the command that ordered it has gone, whatever others ask.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "node/backup/backup_service.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace backup_command_test {

using std::chrono::seconds;

constexpr uint64_t kSlowBytesPerSecond = 32 << 10;
constexpr int kValues = 5;  // more than the node reads at once
constexpr size_t kValueBytes = 1'000'000;

class BackupCommandTest : public ::testing::Test {
 protected:
  BackupService& backups() { return scene_.node(1).backups(); }

  absl::Status Order(BackupOrder order) {
    std::optional<absl::Status> answer;
    backups().Serve(std::move(order), [&answer](const absl::Status& status) { answer = status; });
    scene_.Until([&answer] { return answer.has_value(); }, seconds(20));
    return answer.value_or(absl::DeadlineExceededError("the order got no answer"));
  }

  // With a name as `henge backup list` and a second `create` do, without one as the command that waits for the work.
  std::optional<BackupWork> Look(const std::optional<std::string>& name) {
    std::optional<BackupWork> work;
    bool done = false;
    backups().Look(name, [&work, &done](const absl::StatusOr<BackupService::View>& view) {
      if (view.ok()) work = view->work;
      done = true;
    });
    scene_.Until([&done] { return done; }, seconds(20));
    return work;
  }

  // Asks every few seconds until the present work has ended.
  absl::Status EndOfWork(const std::optional<std::string>& name) {
    for (int looks = 0; looks < 100; ++looks) {
      const std::optional<BackupWork> work = Look(name);
      if (work.has_value() && !work->running) return work->status;
      scene_.Run(seconds(5));
    }
    return absl::DeadlineExceededError("the work does not end");
  }

  SimBackupFolder folder_;
  Scene scene_{
      SceneOptions{.nodes = 1, .backups = &folder_, .background = {.bytes_per_second_max = kSlowBytesPerSecond}}};
};

TEST_F(BackupCommandTest, AListOfBackupsKeepsNoWorkGoing) {
  for (int i = 0; i < kValues; ++i) {
    ASSERT_TRUE(scene_.Put(1, absl::StrCat("k", i), std::string(kValueBytes, 'v')).status.ok());
  }
  BackupOrder order{.name = "b", .number = 1, .state = scene_.node(1).node().ring()->version()};
  for (const auto step : {BackupOrder::Action::kHold, BackupOrder::Action::kTake}) {
    order.action = step;
    const absl::Status taken = Order(order);
    ASSERT_TRUE(taken.ok()) << taken;
  }
  ASSERT_TRUE(EndOfWork(std::nullopt).ok());

  order.action = BackupOrder::Action::kRead;
  ASSERT_TRUE(Order(order).ok());
  EXPECT_TRUE(EndOfWork(std::nullopt).ok()) << "its command waits for it";
  ASSERT_TRUE(Order(order).ok());
  EXPECT_TRUE(absl::IsCancelled(EndOfWork("")));
}

TEST_F(BackupCommandTest, AHeldBackupKeepsAnotherOutUntilItIsStoppedOrForgotten) {
  const StateVersion state = scene_.node(1).node().ring()->version();
  const BackupOrder first{.action = BackupOrder::Action::kHold, .name = "first", .number = 1, .state = state};
  const BackupOrder second{.action = BackupOrder::Action::kHold, .name = "second", .number = 2, .state = state};
  ASSERT_TRUE(Order(first).ok());
  ASSERT_TRUE(Order({.action = BackupOrder::Action::kStop, .number = 2}).ok());
  EXPECT_THAT(Order(second).ToString(), testing::HasSubstr("busy with backup first"));
  ASSERT_TRUE(Order({.action = BackupOrder::Action::kStop, .number = 1}).ok());
  EXPECT_TRUE(Order(second).ok());
  scene_.Run(seconds(31));
  EXPECT_TRUE(Order(first).ok());
}

}  // namespace backup_command_test
}  // namespace henge::sim
