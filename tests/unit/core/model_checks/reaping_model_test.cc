// P20 to P24: no history of a small world brings a deleted value back, refuses what was acknowledged, or loses a write.
// Leaving out a phase, or taking one too early, does.
#include <gtest/gtest.h>

#include "absl/strings/str_join.h"
#include "tests/unit/core/model_checks/reaping_model.h"

namespace henge {
namespace reaping_model_test {

using reaping_model::Explore;
using reaping_model::Loss;
using reaping_model::Result;
using reaping_model::Scenario;

void ExpectSafe(const Scenario& scenario) {
  const Result result = Explore(scenario);
  EXPECT_EQ(result.fault, "") << absl::StrJoin(result.history, "\n");
  EXPECT_TRUE(result.complete) << "only " << result.states << " states were seen";
  EXPECT_TRUE(result.erased) << "nothing was ever erased, so the test shows nothing";
  ::testing::Test::RecordProperty("states", static_cast<int>(result.states));
}

void ExpectFault(const Scenario& scenario, const std::string& fault) {
  const Result result = Explore(scenario);
  EXPECT_EQ(result.fault, fault);
  EXPECT_FALSE(result.history.empty());
  std::cout << result.fault << ":\n  " << absl::StrJoin(result.history, "\n  ") << "\n";
}

constexpr char kCameBack[] = "a deleted value came back";

TEST(ReapingModelTest, P20DeletedValuesStayGone) { ExpectSafe({.messages_max = 2}); }

TEST(ReapingModelTest, P20DeletedValuesStayGoneOverTwoRounds) { ExpectSafe({.rounds = 2}); }

TEST(ReapingModelTest, P20AWriteDuringTheRoundStays) {
  ExpectSafe({.writer = 1});
  ExpectSafe({.requests_max = 1, .writer = 2});
}

TEST(ReapingModelTest, P41ATouchThatOneNodeHoldsOutlastsEveryRound) {
  ExpectSafe({.requests_max = 1, .touches = true});
  ExpectSafe({.rounds = 2, .requests_max = 1, .touches = true});
}

TEST(ReapingModelTest, P41AnErasureThatOverlooksTouchesLosesOne) {
  ExpectFault({.requests_max = 1, .touches = true, .overlooks_touches = true}, "an acknowledged write is lost");
}

TEST(ReapingModelTest, P21WithoutTheFenceRequestsUnderWayAreRefused) {
  ExpectFault(
      {.order = {ReapPhase::kProve, ReapPhase::kRaise, ReapPhase::kClose, ReapPhase::kFloor, ReapPhase::kErase}},
      "a member refuses a request that is under way");
}

TEST(ReapingModelTest, P22WithoutAFloorALateCopyComesBack) {
  ExpectFault({.order = {ReapPhase::kProve, ReapPhase::kRaise, ReapPhase::kDrain, ReapPhase::kClose, ReapPhase::kErase},
               .judge_refusals = false},
              kCameBack);
}

TEST(ReapingModelTest, P23ErasingBeforeTheFloorBringsTheValueBack) {
  ExpectFault({.order = {ReapPhase::kProve, ReapPhase::kRaise, ReapPhase::kDrain, ReapPhase::kClose, ReapPhase::kErase,
                         ReapPhase::kFloor},
               .judge_refusals = false},
              kCameBack);
}

TEST(ReapingModelTest, P20AFenceBeforeTheProofBringsTheValueBack) {
  ExpectFault({.order = {ReapPhase::kRaise, ReapPhase::kDrain, ReapPhase::kClose, ReapPhase::kProve, ReapPhase::kFloor,
                         ReapPhase::kErase},
               .judge_refusals = false},
              kCameBack);
}

TEST(ReapingModelTest, P21AHintWithTheStampOfItsDeliveryBringsTheValueBack) {
  ExpectFault({.keep_hint_stamps = false, .judge_refusals = false}, kCameBack);
}

TEST(ReapingModelTest, P22AFloorBeforeTheFenceRefusesAHint) {
  ExpectFault({.order = {ReapPhase::kProve, ReapPhase::kRaise, ReapPhase::kDrain, ReapPhase::kFloor, ReapPhase::kClose,
                         ReapPhase::kErase}},
              "the owner refuses a hint that was acknowledged");
}

TEST(ReapingModelTest, P24AnOwnerWithAnEmptyDiskBringsNothingBack) {
  ExpectSafe({.requests_max = 1, .loss = Loss::kWiped, .loser = 1, .writer = 1});
  ExpectSafe({.requests_max = 1, .loss = Loss::kWiped, .loser = 0, .writer = 2});
}

TEST(ReapingModelTest, P24AnOwnerWithAnOldDiskBringsNothingBack) {
  ExpectSafe({.requests_max = 1, .loss = Loss::kRolledBack, .loser = 0, .writer = 0});
}

TEST(ReapingModelTest, P24AnOldDiskHasNoPartInTheNextRound) {
  Scenario scenario{
      .other_keys = true, .rounds = 2, .messages_max = 0, .requests_max = 1, .loss = Loss::kRolledBack, .loser = 1};
  ExpectSafe(scenario);
  scenario.loser = 0;
  ExpectSafe(scenario);
  scenario.compare_eras = false;
  ExpectFault(scenario, kCameBack);
}

TEST(ReapingModelTest, P24AFallbackWithAnOldDiskBringsNothingBack) {
  ExpectSafe({.requests_max = 1, .loss = Loss::kRolledBack, .loser = 2, .writer = 2});
}

}  // namespace reaping_model_test
}  // namespace henge
