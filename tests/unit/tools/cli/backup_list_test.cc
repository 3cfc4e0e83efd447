#include "tools/cli/backup/backup_list.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"

namespace henge::cli {
namespace backup_list_test {

using ::testing::ElementsAre;
using ::testing::Key;
using ::testing::Pair;

// Returns a backup that began on `day` at `hour`. Day 0 is a Monday.
ListedBackup At(uint64_t day, uint64_t hour = 3) {
  return {.begun_ms = ((20'003 + day) * 24 + hour) * 3'600'000, .parts = 3};
}

TEST(RetentionTest, TheNewestOfEachDayAndWeekStays) {
  ListedBackups backups;
  for (uint64_t day = 0; day <= 22; ++day) backups[absl::StrCat("d", absl::Dec(day, absl::kZeroPad2))] = At(day);
  backups["d22-early"] = At(22, 1);
  backups.erase("d21");
  EXPECT_THAT(FindKept(backups, {.daily = 3, .weekly = 3}, {}),
              ElementsAre(Pair("d13", "weekly"), Pair("d19", "daily"), Pair("d20", "daily"), Pair("d22", "daily")));
  EXPECT_THAT(FindKept(backups, {.last = 2}, {}), ElementsAre(Key("d22"), Key("d22-early")));
}

TEST(RetentionTest, EachBaseOfAKeptOneStays) {
  ListedBackups backups{{"a", At(0)}, {"b", At(1)}, {"c", At(2)}, {"d", At(3)}, {"e", At(0)}, {"foreign", At(9)}};
  backups["d"].needs = {"b"};
  backups["b"].needs = {"a"};
  backups["foreign"].needs = {"e"};
  EXPECT_THAT(
      FindKept(backups, {.last = 1}, {{"foreign", "spared"}}),
      ElementsAre(Pair("a", "a base of b"), Pair("b", "a base of d"), Pair("d", "recent"), Key("e"), Key("foreign")));
}

TEST(RetentionTest, TheSequenceNumberCountsForMoreThanAClockThatWasAhead) {
  ListedBackups backups{{"ahead", At(9)}, {"newest", At(1)}};
  backups["ahead"].sequence = 1;
  backups["newest"].sequence = 2;
  EXPECT_THAT(FindKept(backups, {.last = 1}, {}), ElementsAre(Pair("newest", "recent")));
}

TEST(RetentionTest, OneFromTheFutureWithoutASequenceNumberTakesNoPlace) {
  const ListedBackups backups{{"ahead", At(9)}, {"newest", At(1)}, {"old", At(0)}};
  EXPECT_THAT(FindKept(backups, {.last = 1}, {}, At(2).begun_ms),
              ElementsAre(Pair("ahead", "of unknown age"), Pair("newest", "recent")));
}

TEST(RetentionTest, OneThatIsNotWholeTakesNoPlace) {
  ListedBackups backups{
      {"old", At(0)}, {"whole", At(1)}, {"new", At(2)}, {"unfinished", {.problem = "n1: is being written"}}};
  backups["old"].missing = backups["new"].missing = {"n3"};
  EXPECT_THAT(FindKept(backups, {.daily = 1}, {}), ElementsAre(Key("new"), Key("unfinished"), Pair("whole", "daily")));
  backups.erase("whole");
  EXPECT_EQ(FindKept(backups, {.daily = 1}, {}).size(), backups.size());
}

}  // namespace backup_list_test
}  // namespace henge::cli
