#include <gtest/gtest.h>

#include <optional>
#include <utility>
#include <vector>

#include "coordinator/pacing/admission.h"
#include "coordinator/pacing/key_turns.h"
#include "coordinator/pacing/share_budget.h"

namespace henge {
namespace bounds_test {

TEST(ShareBudget, LetsAShareOfTheRequestsThroughAfterTheBurst) {
  ShareBudget budget(0.1, 5);
  for (int i = 0; i < 5; ++i) EXPECT_TRUE(budget.TryTake());
  EXPECT_FALSE(budget.TryTake());
  int taken = 0;
  for (int i = 0; i < 1000; ++i) {
    budget.OnRequest();
    taken += budget.TryTake() ? 1 : 0;
  }
  EXPECT_EQ(taken, 100);
}

TEST(ShareBudget, SavesUpNoMoreThanTheBurst) {
  ShareBudget budget(0.5, 3);
  for (int i = 0; i < 1000; ++i) budget.OnRequest();
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(budget.TryTake());
  EXPECT_FALSE(budget.TryTake());
}

TEST(ShareBudget, AShareOfZeroGivesNothingBack) {
  ShareBudget budget(0, 1);
  EXPECT_TRUE(budget.TryTake());
  for (int i = 0; i < 1000; ++i) budget.OnRequest();
  EXPECT_FALSE(budget.TryTake());
}

TEST(Admission, RefusesAboveTheCountAndTakesAgainWhenATicketEnds) {
  Admission admission(2, 1000);
  Admission::Ticket first = admission.Enter(1);
  {
    Admission::Ticket second = admission.Enter(1);
    EXPECT_TRUE(second.admitted());
    EXPECT_FALSE(admission.Enter(1).admitted());
    EXPECT_EQ(admission.count(), 2) << "a refused request takes no place";
  }
  EXPECT_TRUE(admission.Enter(1).admitted());
  EXPECT_EQ(admission.count(), 1);
}

TEST(Admission, RefusesAboveTheBytes) {
  Admission admission(100, 1000);
  Admission::Ticket first = admission.Enter(600);
  EXPECT_FALSE(admission.Enter(401).admitted());
  EXPECT_TRUE(admission.Enter(400).admitted());
  EXPECT_EQ(admission.bytes(), 600u);
}

TEST(Admission, LetsARequestLargerThanTheBoundInAlone) {
  Admission admission(100, 1000);
  Admission::Ticket large = admission.Enter(5000);
  EXPECT_TRUE(large.admitted());
  EXPECT_FALSE(admission.Enter(1).admitted());
}

TEST(Admission, AMovedTicketIsGivenBackOnce) {
  Admission admission(10, 1000);
  {
    Admission::Ticket first = admission.Enter(7);
    Admission::Ticket moved = std::move(first);
    EXPECT_EQ(admission.count(), 1);
  }
  EXPECT_EQ(admission.count(), 0);
  EXPECT_EQ(admission.bytes(), 0u);
}

TEST(KeyTurns, HasPlacesForSoManyPerKey) {
  KeyTurns turns;
  const RecordKey key{PartitionId(1), BucketId(1), "k"};
  ASSERT_TRUE(turns.Await(key).has_value());
  std::vector<Completion<bool>> waiting;
  for (size_t i = 0; i < kTurnsWaitingMax; ++i) {
    const std::optional<Completion<bool>> turn = turns.Await(key);
    ASSERT_TRUE(turn.has_value()) << i;
    EXPECT_FALSE(turn->is_set());
    waiting.push_back(*turn);
  }
  EXPECT_FALSE(turns.Await(key).has_value());
  EXPECT_TRUE(turns.Await({PartitionId(1), BucketId(1), "other"}).has_value());
  waiting[0].Set(false);
  EXPECT_TRUE(turns.Await(key).has_value()) << "one gave up its place";
  turns.End(key);
  EXPECT_TRUE(waiting[1].is_set());
}

}  // namespace bounds_test
}  // namespace henge
