#include "membership/model/upgrade/release_gate.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/release_level.h"

namespace henge {
namespace release_gate_test {

using std::chrono::hours;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr ReleaseLevel kNext{2};

ClusterState Sample() {
  ClusterState state = *MakeInitialState("token", 3, {{"n1"}, {"n2"}, {"n3"}});
  state.version = StateVersion(9);
  return state;
}

MemberLevels Upgraded() { return {.version = StateVersion(9), .known = kKnownLevels, .mark = kLevelFirst}; }
MemberLevels Former() { return {.version = StateVersion(9), .known = {kLevelFirst, kLevelFirst}, .mark = kLevelFirst}; }

LevelReports All(const MemberLevels& levels) {
  return {{MemberId(1), levels}, {MemberId(2), levels}, {MemberId(3), levels}};
}

TEST(ReleaseLevelTest, ItsNumberIsThatOfTheRelease) {
  EXPECT_EQ(ReleaseOf(kLevelFirst), "0.1");
  EXPECT_EQ(ReleaseOf(ReleaseLevel(203)), "2.3");
  EXPECT_EQ(LevelAfter(kLevelFirst), kNext);
  EXPECT_EQ(LevelAfter(AllLevels().back()), ReleaseLevel());
  EXPECT_EQ(AllLevels().back(), kKnownLevels.newest);
}

TEST(ReleaseLevelTest, ARollingUpgradeNeedsTheLastOneFinalized) {
  const LevelRange newest{kLevelFirst, ReleaseLevel(5)};
  LevelReports reports = All({.known = newest});
  EXPECT_FALSE(IsAheadOfUnfinalizedUpgrade(ReleaseLevel(3), reports, newest)) << "all were stopped for it";
  reports[MemberId(2)].known.newest = ReleaseLevel(4);
  EXPECT_TRUE(IsAheadOfUnfinalizedUpgrade(ReleaseLevel(3), reports, newest));
  EXPECT_FALSE(IsAheadOfUnfinalizedUpgrade(ReleaseLevel(4), reports, newest));
}

TEST(ReleaseLevelTest, WhatAProgramCannotFollowNamesTheReleaseToInstall) {
  EXPECT_TRUE(CheckLevel("x", kLevelFirst, kKnownLevels).ok());
  EXPECT_TRUE(CheckLevel("x", kNext, kKnownLevels).ok());
  const absl::Status newer = CheckLevel("the store", ReleaseLevel(5), {kLevelFirst, ReleaseLevel(3)});
  EXPECT_TRUE(absl::IsFailedPrecondition(newer));
  EXPECT_THAT(std::string(newer.message()), AllOf(HasSubstr("the store is at cluster version 0.5"),
                                                  HasSubstr("up to 0.3"), HasSubstr("Install henged 0.5")));
  const absl::Status skipped = CheckLevel("the store", kLevelFirst, {ReleaseLevel(3), ReleaseLevel(4)});
  EXPECT_TRUE(absl::IsFailedPrecondition(skipped));
  EXPECT_THAT(std::string(skipped.message()), AllOf(HasSubstr("can't skip a release"), HasSubstr("henged 0.2 on all")));
}

TEST(ReleaseGateTest, EachMemberThatIsNotReadyHoldsIt) {
  const ClusterState state = Sample();
  LevelReports reports = All(Upgraded());
  EXPECT_THAT(LookAtGate(state, reports, kKnownLevels).holds, IsEmpty());
  reports[MemberId(1)] = Former();
  reports[MemberId(2)].holds = true;
  reports.erase(MemberId(3));
  const GateView view = LookAtGate(state, reports, kKnownLevels);
  EXPECT_EQ(view.next, kNext);
  ASSERT_THAT(view.holds, ElementsAre(GateView::Hold{MemberId(1), GateHold::kOldRelease},
                                      GateView::Hold{MemberId(2), GateHold::kOperator},
                                      GateView::Hold{MemberId(3), GateHold::kSilent}));
  EXPECT_THAT(TextOf(view.holds[0], kNext, state), HasSubstr("install henged 0.2 there"));
  EXPECT_THAT(TextOf(view.holds[1], kNext, state), HasSubstr("henge cluster upgrade resume"));
  EXPECT_THAT(TextOf(view.holds[2], kNext, state),
              AllOf(HasSubstr("cluster replace n3 NEW --force"), HasSubstr("cluster remove n3 --force")));
}

TEST(ReleaseGateTest, ASilentMemberMayOnlyRunARefusedRelease) {
  ClusterState state = Sample();
  const GateView::Hold silent{MemberId(3), GateHold::kSilent};
  state.level = ReleaseLevel(3);
  EXPECT_THAT(TextOf(silent, ReleaseLevel(4), state), HasSubstr("stop all nodes"));
  state.level = kOldestSpokenLevel;
  EXPECT_THAT(TextOf(silent, ReleaseLevel(5), state), ::testing::Not(HasSubstr("stop all nodes")));
}

// It runs the former release for good, and the others list it until it has read that it was removed.
TEST(ReleaseGateTest, ARemovedMemberHoldsItUntilTheOthersForgetIt) {
  ClusterState state = Sample();
  LevelReports reports = All(Upgraded());
  reports.erase(MemberId(3));
  state.members[2].status = MemberStatus::kRemoved;
  const GateView view = LookAtGate(state, reports, kKnownLevels);
  ASSERT_THAT(view.holds, ElementsAre(GateView::Hold{MemberId(3), GateHold::kRemoved}));
  EXPECT_THAT(TextOf(view.holds[0], kNext, state), HasSubstr("cluster remove n3 --force"));
  state.members.pop_back();
  EXPECT_THAT(LookAtGate(state, reports, kKnownLevels).holds, IsEmpty());
}

TEST(ReleaseGateTest, WithoutALaterLevelThereIsNothingToOpen) {
  ClusterState state = Sample();
  EXPECT_EQ(LookAtGate(state, {}, {kLevelFirst, kLevelFirst}).next, ReleaseLevel());
  state.level = kKnownLevels.newest;
  EXPECT_EQ(LookAtGate(state, {}, kKnownLevels), (GateView{.level = kKnownLevels.newest}));
}

TEST(ReleaseGateTest, BothReleasesSeeTheSameUpgrade) {
  ClusterState state = Sample();
  state.level = kKnownLevels.newest;
  LevelReports reports = All({.known = kKnownLevels});
  const ReleaseLevel later(kKnownLevels.newest.value() + 1);
  reports[MemberId(2)].known.newest = later;
  const GateView view = LookAtGate(state, reports, kKnownLevels);
  EXPECT_EQ(view.next, later);
  EXPECT_THAT(view.holds, ElementsAre(GateView::Hold{MemberId(1), GateHold::kOldRelease},
                                      GateView::Hold{MemberId(3), GateHold::kOldRelease}));
}

TEST(HoldOrderTest, AResumeEndsOnlyTheHoldsThatItFollows) {
  const HoldOrder first = HoldAfter({}, /*wall_ms=*/100);
  const HoldOrder resumed = ResumeOf(first, Sample().MemberIds());
  EXPECT_EQ(LaterOf(first, resumed), resumed);
  EXPECT_TRUE(LaterOf(resumed, HoldAfter(resumed, /*wall_ms=*/5)).holds()) << "by a clock that is behind";
  EXPECT_TRUE(LaterOf(resumed, HoldAfter({}, /*wall_ms=*/101)).holds()) << "at a node that has missed both";
  EXPECT_THAT(LaterOf(resumed, ResumeOf(first, {MemberId(2)})).untold, ElementsAre(MemberId(2)));
}

// Member 3 runs a release that keeps only whether it holds.
TEST(HoldOrderTest, AnUnnumberedHoldCountsUnlessItsMemberHasMissedTheResume) {
  const ClusterState state = Sample();
  const HoldOrder resumed = ResumeOf({.number = 100}, state.MemberIds());
  LevelReports reports = All(Upgraded());
  reports[MemberId(3)].holds = true;
  const HoldOrder missed = LastHoldOrder(state, reports, resumed, /*wall_ms=*/200);
  EXPECT_EQ(missed, ResumeOf(resumed, {MemberId(3)}));
  EXPECT_FALSE(ShouldHold(missed, MemberId(3), reports[MemberId(3)]));

  const HoldOrder heard = LastHoldOrder(state, All(Upgraded()), missed, /*wall_ms=*/200);
  EXPECT_THAT(heard.untold, IsEmpty());
  EXPECT_EQ(LastHoldOrder(state, reports, heard, /*wall_ms=*/200), HoldOrder{.number = 200});

  const LevelReports alone = {{MemberId(3), reports[MemberId(3)]}};
  EXPECT_EQ(LastHoldOrder(state, alone, {}, /*wall_ms=*/200), HoldOrder()) << "the others may know of a resume";
  EXPECT_TRUE(ShouldHold({}, MemberId(3), reports[MemberId(3)]));
}

TEST(HoldOrderTest, AnUpgradedMemberKeepsItsUnnumberedHoldUnlessItHasMissedTheResume) {
  const HoldOrder earlier{.number = 100};
  MemberHold missed{.order = {}, .unnumbered = true};
  missed.Learn(ResumeOf(earlier, {MemberId(3)}), MemberId(3), /*wall_ms=*/200);
  EXPECT_FALSE(missed.holds());

  MemberHold later{.order = {}, .unnumbered = true};
  later.Learn(earlier, MemberId(3), /*wall_ms=*/200);
  later.Learn(ResumeOf(earlier, {}), MemberId(3), /*wall_ms=*/200);
  EXPECT_TRUE(later.holds());
}

class GateClockTest : public ::testing::Test {
 protected:
  GateClock::Verdict At(int hour, const LevelReports& reports) {
    return clock_.Note(LookAtGate(Sample(), reports, kKnownLevels), MonotonicTime() + hours(hour));
  }

  GateClock clock_{hours(24)};
};

TEST_F(GateClockTest, ItOpensSomeTimeAfterAllAreReady) {
  EXPECT_EQ(At(1, All(Former())), GateClock::Verdict::kClosed);
  EXPECT_EQ(clock_.due(), std::nullopt);
  EXPECT_EQ(At(2, All(Upgraded())), GateClock::Verdict::kReady);
  EXPECT_EQ(clock_.due(), MonotonicTime() + hours(26));
  EXPECT_EQ(At(25, All(Upgraded())), GateClock::Verdict::kRuns);
  EXPECT_EQ(At(26, All(Upgraded())), GateClock::Verdict::kDue);
}

TEST_F(GateClockTest, AMemberThatGoesBackStartsTheTimeAnew) {
  EXPECT_EQ(At(2, All(Upgraded())), GateClock::Verdict::kReady);
  LevelReports back = All(Upgraded());
  back[MemberId(2)] = Former();
  EXPECT_EQ(At(20, back), GateClock::Verdict::kClosed);
  EXPECT_EQ(At(30, All(Upgraded())), GateClock::Verdict::kReady);
  EXPECT_EQ(At(53, All(Upgraded())), GateClock::Verdict::kRuns);
}

TEST_F(GateClockTest, WhileAMemberIsSilentOrAnOperatorHoldsItStaysClosedAndTheTimeRunsOn) {
  EXPECT_EQ(At(2, All(Upgraded())), GateClock::Verdict::kReady);
  LevelReports silent = All(Upgraded());
  silent.erase(MemberId(2));
  EXPECT_EQ(At(30, silent), GateClock::Verdict::kClosed);
  LevelReports held = All(Upgraded());
  held[MemberId(1)].holds = true;
  EXPECT_EQ(At(31, held), GateClock::Verdict::kClosed);
  EXPECT_EQ(At(32, All(Upgraded())), GateClock::Verdict::kDue);
}

TEST_F(GateClockTest, ANodeThatHasJustStartedGoesOnFromWhatTheOthersSay) {
  LevelReports reports = All(Upgraded());
  reports[MemberId(2)].waited_s = 21 * 3600;
  reports[MemberId(3)].waited_s = 20 * 3600;
  LevelReports back = reports;
  back[MemberId(2)] = Former();
  EXPECT_EQ(At(29, back), GateClock::Verdict::kClosed);
  EXPECT_EQ(At(30, reports), GateClock::Verdict::kReady);
  EXPECT_EQ(clock_.due(), MonotonicTime() + hours(34));
  EXPECT_EQ(At(34, reports), GateClock::Verdict::kDue);
}

TEST_F(GateClockTest, WhereNobodyCanGoBackNobodyWaits) {
  MemberLevels marked = Upgraded();
  marked.mark = kNext;
  LevelReports some = All(marked);
  some[MemberId(2)] = Upgraded();
  EXPECT_EQ(At(2, some), GateClock::Verdict::kReady);
  EXPECT_EQ(At(3, All(marked)), GateClock::Verdict::kDue);
}

// Later releases add fields to these messages.
TEST(LevelMessageTest, FieldsOfLaterReleasesAreIgnored) {
  const HoldOrder order = ResumeOf({.number = 5}, {MemberId(2), MemberId(300)});
  const LevelCall call{.ask = LevelAsk::kMark, .cluster = ClusterId(9), .version = StateVersion(300), .level = kNext};
  EXPECT_EQ(LevelCall::Decode(call.Encode()).value(), call);
  LevelCall ordered = call;
  ordered.order = order;
  EXPECT_EQ(ordered.Encode(), call.Encode() + "\x05\x01\x02\x02\xac\x02") << "earlier releases ignore the order";
  EXPECT_EQ(LevelCall::Decode(ordered.Encode() + "more").value(), ordered);
  MemberLevels levels = Upgraded();
  EXPECT_EQ(MemberLevels::Decode(levels.Encode()).value(), levels);
  levels.left_s = 0;
  levels.waited_s = 86'400;
  EXPECT_EQ(MemberLevels::Decode(levels.Encode()).value(), levels);
  MemberLevels with_order = levels;
  with_order.order = order;
  EXPECT_TRUE(with_order.Encode().starts_with(levels.Encode()));
  EXPECT_EQ(MemberLevels::Decode(with_order.Encode() + "more").value(), with_order);
  for (size_t size = 0; size < call.Encode().size(); ++size) {
    EXPECT_FALSE(LevelCall::Decode(call.Encode().substr(0, size)).ok()) << size;
  }
  for (size_t size = 0; size < levels.Encode().size(); ++size) {
    EXPECT_FALSE(MemberLevels::Decode(levels.Encode().substr(0, size)).ok()) << size;
  }
  EXPECT_TRUE(absl::IsFailedPrecondition(MemberLevels::Decode("\x02").status()));
  std::string wrong = call.Encode();
  wrong[1] = 9;
  EXPECT_TRUE(absl::IsInvalidArgument(LevelCall::Decode(wrong).status()));
}

}  // namespace release_gate_test
}  // namespace henge
