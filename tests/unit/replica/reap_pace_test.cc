// Tests how the pace of tombstone erasure (reaping) follows the load of the clients.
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

void RunFullRound(ReapBacklog* backlog, size_t arrivals) {
  const size_t records = backlog->RecordsMax(kUsual);
  backlog->NoteRoundBegin();
  for (size_t i = 0; i < arrivals; ++i) backlog->NoteArrival();
  backlog->NoteFullRound(records);
}

TEST(ReapBacklogTest, RoundsGrowWithTheWritersAndShrinkAfterAFailure) {
  ReapBacklog backlog;
  for (int round = 0; round < 5; ++round) RunFullRound(&backlog, backlog.RecordsMax(kUsual));
  EXPECT_EQ(backlog.RecordsMax(kUsual), kLargest);
  backlog.NoteFailure();
  EXPECT_EQ(backlog.RecordsMax(kUsual), kLargest / 2);
}

TEST(ReapBacklogTest, AnOldBacklogGoesInUsualRounds) {
  ReapBacklog backlog;
  for (int round = 0; round < 100; ++round) RunFullRound(&backlog, kUsual / 8);
  EXPECT_TRUE(backlog.is_over());
}

TEST(ReapBacklogTest, ItIsOverAfterSomeLooksWithoutAFullRound) {
  ReapBacklog backlog;
  RunFullRound(&backlog, kUsual);
  backlog.NoteEnd();
  EXPECT_EQ(backlog.RecordsMax(kUsual), 4 * kUsual);
  backlog.NoteEnd();
  backlog.NoteEnd();
  EXPECT_TRUE(backlog.is_over());
}

}  // namespace reap_pace_test
}  // namespace henge
