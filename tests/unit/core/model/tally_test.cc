#include "core/model/quorum/tally.h"

#include <gtest/gtest.h>

namespace henge {
namespace tally_test {

constexpr MemberId kA(1), kB(2), kC(3), kD(4), kE(5);

TEST(WriteTallyTest, IsMetByEnoughDistinctNodes) {
  WriteTally tally(2, 3);
  EXPECT_EQ(tally.verdict(), Verdict::kPending);
  tally.AddDurable(kA, kA);
  EXPECT_EQ(tally.verdict(), Verdict::kPending);
  tally.AddDurable(kB, kB);
  EXPECT_EQ(tally.verdict(), Verdict::kMet);
  EXPECT_EQ(tally.primaries(), 2);
}

TEST(WriteTallyTest, P10ANodeCountsOnce) {
  WriteTally tally(2, 3);
  tally.AddDurable(kA, kA);
  tally.AddDurable(kA, kA);
  tally.AddDurable(kA, kB);
  EXPECT_EQ(tally.verdict(), Verdict::kPending);
  EXPECT_EQ(tally.durable(), 1);
}

TEST(WriteTallyTest, P10ALateOwnerAndItsFallbackAreOneCopy) {
  WriteTally tally(3, 4);
  tally.AddFailure(kA);
  tally.AddDurable(kB, kB);
  tally.AddDurable(kD, kA);
  EXPECT_TRUE(tally.Counts(kD));
  tally.AddDurable(kA, kA);
  EXPECT_EQ(tally.verdict(), Verdict::kPending) << "the delivery of the hint would leave two copies";
  EXPECT_FALSE(tally.Counts(kD));
  tally.AddDurable(kD, kC);
  EXPECT_EQ(tally.verdict(), Verdict::kMet);
  EXPECT_EQ(tally.primaries(), 2);
  EXPECT_EQ(tally.fallbacks(), 1);
}

TEST(WriteTallyTest, P10AFallbackAddsNothingToACopyThatIsHeld) {
  for (const MemberId first : {kA, kC}) {
    WriteTally tally(2, 4);
    tally.AddDurable(first, kA);
    tally.AddDurable(kD, kA);
    EXPECT_EQ(tally.durable(), 1);
    EXPECT_TRUE(tally.Counts(first));
    EXPECT_FALSE(tally.Counts(kD));
  }
}

TEST(WriteTallyTest, IsImpossibleWhenTooFewAreLeft) {
  WriteTally tally(2, 3);
  tally.AddFailure(kA);
  tally.AddFailure(kA);
  EXPECT_EQ(tally.verdict(), Verdict::kPending) << "a second failure of one node does not count";
  tally.AddFailure(kB);
  EXPECT_EQ(tally.verdict(), Verdict::kImpossible);
  tally.AddDurable(kB, kB);
  EXPECT_EQ(tally.verdict(), Verdict::kPending) << "a late answer replaces the failure";
}

TEST(WriteTallyTest, AFailureAfterTheAckTakesNothingBack) {
  WriteTally tally(1, 1);
  tally.AddDurable(kA, kA);
  tally.AddFailure(kA);
  EXPECT_EQ(tally.verdict(), Verdict::kMet);
}

TEST(WriteTallyTest, MoreThanThereAreNodesIsImpossibleAtOnce) {
  EXPECT_EQ(WriteTally(4, 3).verdict(), Verdict::kImpossible);
}

constexpr MemberId kOld[] = {kA, kB, kC}, kNew[] = {kA, kB, kD}, kFar[] = {kC, kD, kE};

TEST(WriteTallyTest, P27AMoveNeedsAQuorumInBothLists) {
  WriteTally tally(2, 3);
  tally.AlsoNeed(kOld, kNew);
  tally.AddDurable(kA, kA);
  tally.AddDurable(kC, kC);
  EXPECT_EQ(tally.verdict(), Verdict::kPending) << "only one member of the new list holds it";
  tally.AddDurable(kD, kD);
  EXPECT_EQ(tally.verdict(), Verdict::kMet);
  EXPECT_EQ(tally.primaries(), 2) << "the reply counts the owners";
}

TEST(WriteTallyTest, P27EitherListAloneMakesItImpossible) {
  WriteTally tally(2, 2);
  tally.AlsoNeed({kOld, 2}, kFar);  // none may miss it: neither A and B, nor C, D and E
  tally.AddDurable(kA, kA);
  tally.AddDurable(kB, kB);
  tally.AddDurable(kC, kC);
  tally.AddDurable(kD, kD);
  EXPECT_EQ(tally.verdict(), Verdict::kPending);
  tally.AddFailure(kE);
  EXPECT_EQ(tally.verdict(), Verdict::kImpossible);
}

// One member of the longer list may be away while a single node grows.
TEST(WriteTallyTest, P27ADefaultQuorumIsAMajorityOfEitherList) {
  WriteTally tally(1, 1);
  tally.AlsoNeed({kOld, 1}, kOld, /*majority=*/true);
  tally.AddDurable(kA, kA);
  EXPECT_EQ(tally.verdict(), Verdict::kPending);
  tally.AddFailure(kC);
  tally.AddDurable(kB, kB);
  EXPECT_EQ(tally.verdict(), Verdict::kMet);
}

// If as many could miss it as of the five owners, one copy would do, and a read of the other two would miss that.
TEST(WriteTallyTest, P27AShorterListStillMeetsEachOfItsMajorities) {
  const MemberId five[] = {kA, kB, kC, kD, kE};
  WriteTally tally(3, 5);
  tally.AlsoNeed(five, kOld);
  for (const MemberId node : {kC, kD, kE}) tally.AddDurable(node, node);
  EXPECT_EQ(tally.verdict(), Verdict::kPending);
  tally.AddDurable(kA, kA);
  EXPECT_EQ(tally.verdict(), Verdict::kMet);
}

TEST(WriteTallyTest, P27AFallbackStandsInInTheListsOfItsTarget) {
  WriteTally tally(2, 3);
  tally.AlsoNeed(kOld, kNew);
  tally.AddCandidates(1);
  tally.AddDurable(kA, kA);
  tally.AddDurable(kE, kC);  // C is in the old list alone
  EXPECT_EQ(tally.verdict(), Verdict::kPending);
  tally.AddFailure(kD);
  EXPECT_EQ(tally.verdict(), Verdict::kPending) << "B may still answer";
  tally.AddFailure(kB);
  EXPECT_EQ(tally.verdict(), Verdict::kImpossible) << "E can't stand in twice";

  WriteTally both(2, 3);
  both.AlsoNeed(kOld, kNew);
  both.AddCandidates(1);
  both.AddDurable(kA, kA);
  both.AddDurable(kE, kB);
  EXPECT_EQ(both.verdict(), Verdict::kMet) << "B is in both lists";
}

TEST(ReadTallyTest, AnOwnersAbsentIsAnAnswer) {
  ReadTally tally(2, 3);
  tally.AddAnswer(kA, /*is_owner=*/true, /*found=*/false);
  tally.AddAnswer(kA, true, false);
  EXPECT_EQ(tally.verdict(), Verdict::kPending);
  tally.AddAnswer(kB, true, true);
  EXPECT_EQ(tally.verdict(), Verdict::kMet);
  EXPECT_EQ(tally.answers(), 2);
  EXPECT_EQ(tally.owner_answers(), 2);
}

TEST(ReadTallyTest, P14AbsentFromNoOwnerDoesNotCount) {
  ReadTally tally(2, 3);
  tally.AddAnswer(kD, /*is_owner=*/false, /*found=*/false);
  tally.AddAnswer(kA, true, false);
  EXPECT_EQ(tally.verdict(), Verdict::kPending);
  EXPECT_EQ(tally.answers(), 1);
  tally.AddFailure(kB);
  EXPECT_EQ(tally.verdict(), Verdict::kImpossible);
}

TEST(ReadTallyTest, P14WithoutAnOwnerThereIsNoAnswer) {
  ReadTally tally(1, 3);
  tally.AddAnswer(kD, false, true);
  EXPECT_EQ(tally.verdict(), Verdict::kPending);
  tally.AddFailure(kA);
  EXPECT_EQ(tally.verdict(), Verdict::kPending);
  tally.AddFailure(kB);
  EXPECT_EQ(tally.verdict(), Verdict::kImpossible);
  tally.AddAnswer(kB, true, false);
  EXPECT_EQ(tally.verdict(), Verdict::kMet);
}

TEST(WriteTallyTest, FurtherCandidatesKeepItInReach) {
  WriteTally tally(2, 2);
  tally.AddFailure(kA);
  EXPECT_EQ(tally.verdict(), Verdict::kImpossible);
  tally.AddCandidates(1);
  EXPECT_EQ(tally.verdict(), Verdict::kPending);
}

TEST(ReadTallyTest, IsImpossibleWhenTooFewAreLeft) {
  ReadTally tally(2, 3);
  tally.AddFailure(kA);
  EXPECT_EQ(tally.verdict(), Verdict::kPending);
  tally.AddFailure(kC);
  EXPECT_EQ(tally.verdict(), Verdict::kImpossible);
}

}  // namespace tally_test
}  // namespace henge
