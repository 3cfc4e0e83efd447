#include "coordinator/pacing/patience.h"

#include <gtest/gtest.h>

namespace henge {
namespace patience_test {

using std::chrono::milliseconds;

constexpr Duration kP95 = milliseconds(20);

TEST(Patience, AForwardedMutationHasMoreTimeThanARead) {
  const Duration read = PatienceWith(kP95);
  EXPECT_EQ(read, milliseconds(60));
  const Duration write = PatienceWithMutation(kP95, kP95, /*strict=*/false, std::chrono::seconds(3));
  EXPECT_EQ(write, milliseconds(200));
  EXPECT_EQ(PatienceWithMutation(kP95, kP95, /*strict=*/true, std::chrono::seconds(3)), std::chrono::seconds(1));
  EXPECT_EQ(PatienceWithMutation(kP95, kP95, /*strict=*/true, milliseconds(30)), write);
}

TEST(Patience, AReplicaInReachIsWaitedForToTheDeadline) {
  for (Standing seen : {Standing::kWell, Standing::kLate, Standing::kDisqualified}) {
    EXPECT_FALSE(PatienceBeforeLeaving(seen, /*held_dead=*/false, /*at_once=*/true, kP95).has_value());
  }
}

TEST(Patience, AReplicaThatOnlyGossipHoldsDeadHasItsTime) {
  EXPECT_EQ(PatienceBeforeLeaving(Standing::kWell, /*held_dead=*/true, true, kP95), kPatienceMin);
  EXPECT_EQ(PatienceBeforeLeaving(Standing::kLate, true, true, milliseconds(300)), milliseconds(620));
  EXPECT_EQ(PatienceBeforeLeaving(Standing::kDisqualified, true, true, kP95), Duration{0}) << "the requests agree";
}

TEST(Patience, P39ASilentReplicaIsWaitedForNoLongerThanAnswersUsuallyTake) {
  EXPECT_EQ(PatienceBeforeLeaving(Standing::kSilent, /*held_dead=*/false, /*at_once=*/true, kP95), Duration{0});
  EXPECT_EQ(PatienceBeforeLeaving(Standing::kSilent, false, /*at_once=*/false, kP95), kP95);
}

TEST(Patience, PausesGrowAndStayBelowHalfASecond) {
  EXPECT_EQ(PauseBeforeRepeat(/*refused=*/true, 0, kP95), milliseconds(10));
  EXPECT_EQ(PauseBeforeRepeat(true, 3, kP95), milliseconds(80));
  EXPECT_EQ(PauseBeforeRepeat(true, 1000, kP95), milliseconds(200));
  EXPECT_EQ(PauseBeforeRepeat(/*refused=*/false, 0, kP95), kPatienceMin);
  EXPECT_EQ(PauseBeforeRepeat(false, 0, std::chrono::seconds(9)), milliseconds(300));
}

}  // namespace patience_test
}  // namespace henge
