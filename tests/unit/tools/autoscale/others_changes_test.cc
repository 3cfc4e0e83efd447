// The autoscaler while the world changes under it: the load, an operator's settings, and a second autoscaler.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <list>
#include <string>
#include <vector>

#include "tests/unit/tools/autoscale/model_cluster.h"
#include "tools/autoscale/autoscaler.h"

namespace henge::autoscale {
namespace others_changes_test {

using std::chrono::hours;
using std::chrono::minutes;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class OthersChangesTest : public ::testing::Test {
 protected:
  void Begin(uint32_t nodes, double busy, const std::vector<std::string>& claims = {"one"}) {
    cluster_ = ModelCluster(nodes);
    SetLoad(busy);
    scalers_.clear();
    news_.clear();
    for (const std::string& claim : claims) scalers_.emplace_back(policy_, Journal(), cluster_.now(), claim);
  }
  void SetLoad(double busy) {
    cluster_.load = [busy](Duration) { return busy; };
  }

  // All look before any acts.
  void Run(Duration time) {
    for (const MonotonicTime end = cluster_.now() + time; cluster_.now() < end; cluster_.Advance(policy_.interval)) {
      std::vector<Step> steps;
      for (Autoscaler& scaler : scalers_) steps.push_back(scaler.Look(cluster_.Look(scaler.ending()), cluster_.now()));
      auto step = steps.begin();
      for (Autoscaler& scaler : scalers_) {
        if (step->action != Step::Action::kNone) scaler.Done(*step, cluster_.Do(*step), cluster_.now());
        news_ += scaler.TakeNews() + " ";
        EXPECT_EQ(scaler.journal().stopped, "");
        ++step;
      }
    }
  }

  void BeginToShrink() {
    Begin(4, 0.3);
    cluster_.move_time = hours(1);
    Run(minutes(3));
    ASSERT_EQ(scalers_.front().journal().change->stage, Change::Stage::kMoving);
    cluster_.move_time = minutes(1);
  }

  const Policy policy_{.cpu = 0.6, .nodes_max = 8, .cool_down = minutes(20)};
  ModelCluster cluster_{3};
  std::list<Autoscaler> scalers_;
  std::string news_;
};

TEST_F(OthersChangesTest, HighLoadTurnsAShrinkingBackAndGrowthFollowsWithoutACoolDown) {
  for (const bool partly : {false, true}) {
    SCOPED_TRACE(partly);
    ASSERT_NO_FATAL_FAILURE(BeginToShrink());
    cluster_.turns_back_partly = partly;
    SetLoad(2.8);
    Run(minutes(6));
    EXPECT_THAT(news_, HasSubstr("n4 stays after all, because the load has risen: CPU"));
    EXPECT_THAT(cluster_.calls(), ElementsAre("add n5")) << news_;
    Run(hours(2));
    EXPECT_EQ(cluster_.node_count(), 5u);
    EXPECT_THAT(cluster_.Look(nullptr).claims, IsEmpty());
  }
}

// Else it would begin and turn back for ever.
TEST_F(OthersChangesTest, TheLoadOfItsOwnMovesTurnsNothingBack) {
  ASSERT_NO_FATAL_FAILURE(BeginToShrink());
  cluster_.move_load = 0.8;
  Run(hours(2));
  EXPECT_THAT(cluster_.calls(), ElementsAre("remove n4")) << news_;
}

TEST_F(OthersChangesTest, AStagedWeightIsNeverCommittedWheneverItComes) {
  // Before the change, and at each look until its plan.
  for (const auto& [busy, looks] : {std::pair(2.8, 9), std::pair(0.3, 8)}) {
    for (int before = 0; before <= looks; ++before) {
      SCOPED_TRACE(testing::Message() << busy << " " << before);
      Begin(4, busy);
      Run(before * policy_.interval);
      cluster_.Stage("n1", 300);
      Run(hours(1));
      EXPECT_TRUE(cluster_.staged());
      EXPECT_THAT(news_, HasSubstr("an operator has staged a change"));
      cluster_.StartOthersMoves();
      Run(hours(1));
      EXPECT_EQ(cluster_.calls().size(), 1u) << news_;
    }
  }
}

// While each member owns everything, no plan shows the weight, and nobody can commit it.
TEST_F(OthersChangesTest, AWeightOfThreeMembersNeedsTheOperatorsCommitOnce) {
  Begin(3, 2.1);
  cluster_.Stage("n1", 300);
  Run(hours(1));
  EXPECT_THAT(cluster_.calls(), ElementsAre("add n4"));
  EXPECT_TRUE(cluster_.staged());
  EXPECT_THAT(news_, HasSubstr("the plan for n4 waits, because an operator has staged a change"));
  ASSERT_TRUE(cluster_.Do({.action = Step::Action::kCommit, .plan = cluster_.Look(nullptr).version}).ok());
  for (const double busy : {0.3, 2.1}) {
    SetLoad(busy);
    Run(hours(1));
  }
  EXPECT_THAT(cluster_.calls(), ElementsAre("add n4", "remove n4", "add n4"));
  EXPECT_TRUE(cluster_.Look(nullptr).Find("n4")->owns);
}

TEST_F(OthersChangesTest, AStagedWeightIsNotCommittedWithTheDataThatComesBack) {
  ASSERT_NO_FATAL_FAILURE(BeginToShrink());
  cluster_.turns_back_partly = true;
  cluster_.Stage("n1", 300);
  SetLoad(2.8);
  Run(hours(1));
  EXPECT_TRUE(cluster_.staged());
  EXPECT_EQ(cluster_.Look(nullptr).Find("n4")->status, NodeLook::Status::kMember);
}

TEST_F(OthersChangesTest, OfTwoAutoscalersOnlyOneOrdersTheNode) {
  Begin(3, 2.1, {"one", "two"});
  Run(hours(2));
  EXPECT_THAT(cluster_.calls(), ElementsAre("add n4")) << news_;
  EXPECT_THAT(news_, HasSubstr("'henge bucket drop one --yes'"));
  SetLoad(0.3);
  Run(hours(2));
  EXPECT_THAT(cluster_.calls(), ElementsAre("add n4", "remove n4")) << news_;
  EXPECT_THAT(cluster_.Look(nullptr).claims, IsEmpty());
}

TEST_F(OthersChangesTest, ASecondAutoscalerKeepsTheCoolDownOfTheFirst) {
  Begin(3, 2.8, {"one", "two"});
  Run(minutes(20));
  EXPECT_THAT(cluster_.calls(), ElementsAre("add n4")) << news_;
  Run(hours(1));
  EXPECT_THAT(cluster_.calls(), ElementsAre("add n4", "add n5")) << news_;
}

}  // namespace others_changes_test
}  // namespace henge::autoscale
