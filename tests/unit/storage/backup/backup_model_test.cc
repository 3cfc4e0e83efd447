// P42: no history of a small world brings a deleted value back from a backup, loses a later write, or makes a backup
// that misses what was acknowledged. Leaving out one rule does.
#include <gtest/gtest.h>

#include <iostream>

#include "absl/strings/str_join.h"
#include "tests/unit/storage/backup/backup_model.h"

namespace henge {
namespace backup_model_test {

using backup_model::Explore;
using backup_model::Result;
using backup_model::Scenario;
using backup_model::Start;

Result ExpectSafe(const Scenario& scenario) {
  Result result = Explore(scenario);
  EXPECT_EQ(result.fault, "") << absl::StrJoin(result.history, "\n");
  EXPECT_TRUE(result.erased) << "nothing was ever erased, so the test shows nothing";
  ::testing::Test::RecordProperty("states", static_cast<int>(result.states));
  return result;
}

void ExpectFault(const Scenario& scenario, const std::string& fault) {
  const Result result = Explore(scenario);
  EXPECT_EQ(result.fault, fault);
  std::cout << result.fault << ":\n  " << absl::StrJoin(result.history, "\n  ") << "\n";
}

TEST(BackupModelTest, P42ARestoreBringsBackWhatWasLostAndNothingThatWasDeleted) {
  EXPECT_TRUE(ExpectSafe({}).restored) << "no history restores anything";
  ExpectSafe({.start = Start::kDeleted});
  ExpectSafe({.start = Start::kHinted});
}

TEST(BackupModelTest, P42WithoutOldStampsADeletedValueComesBack) {
  ExpectFault({.stamps_old = false}, "a deleted value came back");
}

TEST(BackupModelTest, P42WithoutAPauseOfReapingABackupShowsADeletedValue) {
  ExpectFault({.start = Start::kDeleted, .holds_reaping = false}, "the backup shows a deleted value");
}

TEST(BackupModelTest, P42HintsThatAreTakenLastMissAWrite) {
  ExpectFault({.start = Start::kHinted, .hints_first = false}, "the backup misses an acknowledged write");
}

}  // namespace backup_model_test
}  // namespace henge
