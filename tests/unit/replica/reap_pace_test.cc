// How the rounds of reaping follow the load of the clients.
#include <gtest/gtest.h>

#include <chrono>

#include "replica/model/reap_backlog.h"
#include "replica/model/reap_slots.h"

namespace henge {
namespace reap_pace_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr MonotonicTime kStart{seconds(100)};
constexpr size_t kUsual = 1024;
constexpr size_t kLargest = ReapBacklog::kRecordsMax;

TEST(ReapSlotsTest, ASlotTakesTheRecordsOfTheTimeThatHasPassed) {
  constexpr double kRate = 10'000;
  ReapSlots slots;
  slots.Expect(1000, kStart);
  EXPECT_EQ(slots.Take(1000, kRate, kStart), 40U) << "an idle time earns nothing";
  EXPECT_EQ(slots.Take(960, kRate, kStart + milliseconds(3)), 0U);
  EXPECT_EQ(slots.Take(960, kRate, kStart + milliseconds(50)), 500U) << "a long turn of the loop";
}

TEST(ReapSlotsTest, ManyWaitingRecordsRaiseTheRateButNoSlotIsEndless) {
  ReapSlots slots;
  slots.Expect(kLargest, kStart);
  EXPECT_EQ(slots.Take(kLargest, /*usual_rate=*/1, kStart), ReapSlots::kSlotRecordsMax);
}

TEST(ReapBacklogTest, RoundsGrowBeforeWritersAreSlowedDown) {
  ReapBacklog backlog;
  for (int round = 0; round < 4; ++round) {
    const size_t records = backlog.RecordsMax(kUsual);
    backlog.NoteFullRound({.records = records, .inflow = records}, kStart);
    EXPECT_EQ(backlog.WriteDelay(kStart), Duration{0});
  }
  ASSERT_EQ(backlog.RecordsMax(kUsual), kLargest);
  backlog.NoteFullRound({.records = kLargest, .inflow = kLargest}, kStart);
  EXPECT_EQ(backlog.WriteDelay(kStart), milliseconds(1));
  backlog.NoteFullRound({.records = kLargest, .inflow = kLargest}, kStart);
  EXPECT_EQ(backlog.WriteDelay(kStart), milliseconds(4));
  EXPECT_EQ(backlog.WriteDelay(kStart + seconds(61)), Duration{0}) << "no round has confirmed it";
}

TEST(ReapBacklogTest, AnOldBacklogSlowsNobodyDown) {
  ReapBacklog backlog;
  for (int round = 0; round < 100; ++round) backlog.NoteFullRound({.records = kLargest, .inflow = kUsual}, kStart);
  EXPECT_TRUE(backlog.is_over());
}

TEST(ReapBacklogTest, LongKeysSlowWritersDownOnlyIfAPassFindsMany) {
  const ReapBacklog::FullRound round{.records = kUsual, .key_bytes = ReapBacklog::kKeyBytesMax, .inflow = kUsual};
  ReapBacklog backlog;
  for (size_t records = kUsual; records < kLargest; records += kUsual) backlog.NoteFullRound(round, kStart);
  EXPECT_EQ(backlog.WriteDelay(kStart), Duration{0});
  backlog.NoteFullRound(round, kStart);
  EXPECT_EQ(backlog.WriteDelay(kStart), milliseconds(1));
}

TEST(ReapBacklogTest, TheDelayEndsWithinAPassIfTheWritersDo) {
  ReapBacklog backlog;
  for (int round = 0; round < 2; ++round) backlog.NoteFullRound({.records = kLargest, .inflow = kLargest}, kStart);
  ASSERT_EQ(backlog.WriteDelay(kStart), milliseconds(4));
  for (int round = 0; round < 3; ++round) backlog.NoteFullRound({.records = kLargest}, kStart);
  EXPECT_EQ(backlog.WriteDelay(kStart), Duration{0});
}

TEST(ReapBacklogTest, ItIsOverAfterSomeLooksWithoutAFullRound) {
  ReapBacklog backlog;
  backlog.NoteFullRound({.records = kLargest, .inflow = kLargest}, kStart);
  EXPECT_EQ(backlog.WriteDelay(kStart), milliseconds(1));
  backlog.NoteEnd();
  EXPECT_EQ(backlog.WriteDelay(kStart), Duration{0});
  EXPECT_EQ(backlog.RecordsMax(kUsual), 4 * kUsual);
  backlog.NoteEnd();
  backlog.NoteEnd();
  EXPECT_TRUE(backlog.is_over());
}

}  // namespace reap_pace_test
}  // namespace henge
