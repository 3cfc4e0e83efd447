// The autoscaler on a model of a cluster: humps of load, noise, faults of the scale command, and crashes at each
// instant.
#include "tools/autoscale/autoscaler.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/unit/tools/autoscale/model_cluster.h"

namespace henge::autoscale {
namespace autoscaler_test {

using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Up from 1.2 busy nodes to 2.6, and down again.
double Hump(Duration time) {
  const double hour = std::chrono::duration<double>(time).count() / 3600;
  return 1.2 + 1.4 * std::exp(-(hour - 2) * (hour - 2) * 4);
}

class AutoscalerTest : public ::testing::Test {
 protected:
  AutoscalerTest() { Restart(); }

  void Restart() {
    scaler_ = std::make_unique<Autoscaler>(policy_, durable_, cluster_.now(), absl::StrCat("claim", ++starts_));
  }

  // As the command does it. `crash_at`: the process dies at this instant, counted over all steps, and starts again.
  void Run(Duration time, int crash_at = -1) {
    const auto crashes = [&] { return instant_++ == crash_at; };
    for (const MonotonicTime end = cluster_.now() + time; cluster_.now() < end; cluster_.Advance(policy_.interval)) {
      const Step step = scaler_->Look(cluster_.Look(scaler_->ending()), cluster_.now());
      Note();
      if (step.action != Step::Action::kNone && crashes()) {
        Restart();
        continue;
      }
      if (!keeps_late_ || step.action == Step::Action::kNone) durable_ = scaler_->journal();
      if (step.action == Step::Action::kNone) continue;
      if (crashes()) {
        Restart();
        continue;
      }
      const absl::StatusOr<uint64_t> result = cluster_.Do(step);
      if (crashes()) {
        Restart();
        continue;
      }
      scaler_->Done(step, result, cluster_.now());
      Note();
      if (crashes()) {
        Restart();
        continue;
      }
      durable_ = scaler_->journal();
    }
  }

  // Five hours from the start, with one hump of load.
  void RunHump(int crash_at) {
    cluster_ = ModelCluster(3);
    cluster_.load = Hump;
    durable_ = {};
    news_.clear();
    instant_ = 0;
    Restart();
    Run(hours(5), crash_at);
  }
  bool RepeatsACall() const {
    const std::vector<std::string>& calls = cluster_.calls();
    return std::any_of(calls.begin(), calls.end(),
                       [&calls](const std::string& call) { return std::count(calls.begin(), calls.end(), call) > 1; });
  }

  // n4 has joined, and is to get its share of the data.
  ClusterLook LookBeforeItsShare() {
    cluster_ = ModelCluster(4);
    durable_.change = Change{.grows = true, .stage = Change::Stage::kPlanned, .node = "n4"};
    Restart();
    ClusterLook look = cluster_.Look(nullptr);
    look.nodes[3].owns = false;
    return look;
  }
  // n4 is leaving, and is to give its data to the others.
  ClusterLook LookBeforeItLeaves() {
    cluster_ = ModelCluster(4);
    cluster_.load = [](Duration) { return 0.3; };
    Run(policy_.window + policy_.interval + seconds(1));
    EXPECT_TRUE(durable_.change.has_value() && durable_.change->stage == Change::Stage::kPlanned);
    return cluster_.Look(nullptr);
  }
  // Why the autoscaler tells the leaving node to stay.
  std::string WhyItStays(const ClusterLook& look) {
    const Step step = scaler_->Look(look, cluster_.now());
    EXPECT_EQ(step.action, Step::Action::kStay);
    scaler_->Done(step, cluster_.Do(step), cluster_.now());
    return scaler_->journal().stopped;
  }

  void Note() {
    if (std::string news = scaler_->TakeNews(); !news.empty()) news_ += news + "\n";
  }

  Policy policy_{.cpu = 0.6, .nodes_max = 8};
  ModelCluster cluster_{3};
  Journal durable_;
  std::unique_ptr<Autoscaler> scaler_;
  std::string news_;
  int instant_ = 0;
  int starts_ = 0;
  bool keeps_late_ = false;  // a planted bug
};

TEST_F(AutoscalerTest, OneHumpOfLoadIsFollowedUpAndDownOnce) {
  cluster_.load = Hump;
  cluster_.noise = 0.5;
  Run(hours(5));
  EXPECT_THAT(cluster_.calls(), ElementsAre("add n4", "add n5", "remove n5", "remove n4")) << news_;
  EXPECT_EQ(cluster_.node_count(), 3u);
}

TEST_F(AutoscalerTest, NoisyLoadNearATargetDoesNotFlap) {
  cluster_.noise = 0.8;
  for (double busy : {1.5, 1.7, 1.8, 1.9}) {
    SCOPED_TRACE(busy);
    const size_t before = cluster_.calls().size();
    cluster_.load = [busy](Duration) { return busy; };
    Run(hours(24));
    EXPECT_LE(cluster_.calls().size() - before, 1u) << news_;
  }
  EXPECT_EQ(cluster_.node_count(), 4u);
}

TEST_F(AutoscalerTest, ACrashAtAnyInstantRepeatsNoCall) {
  int finished = 0;
  for (int crash_at = 0;; ++crash_at) {
    SCOPED_TRACE(crash_at);
    RunHump(crash_at);
    EXPECT_FALSE(RepeatsACall());
    EXPECT_EQ(cluster_.Look(nullptr).claims.size(), durable_.stopped.empty() ? 0u : 1u);
    // If it died just before a call, nobody knows whether the command ran: an operator has to look.
    if (durable_.stopped.empty()) {
      EXPECT_THAT(cluster_.calls(), ElementsAre("add n4", "add n5", "remove n5", "remove n4")) << news_;
      ++finished;
    } else {
      EXPECT_THAT(durable_.stopped, HasSubstr("after the scale command"));
    }
    if (instant_ <= crash_at) break;
  }
  EXPECT_GT(finished, 30) << "of all instants, only those four before a call need an operator";
  EXPECT_EQ(instant_ - finished + 1, 4);
}

// The test above would find a journal that is written only after the step.
TEST_F(AutoscalerTest, AJournalThatIsKeptTooLateRepeatsACall) {
  keeps_late_ = true;
  int repeats = 0;
  for (int crash_at = 0; crash_at == 0 || instant_ >= crash_at; ++crash_at) {
    RunHump(crash_at);
    repeats += RepeatsACall() ? 1 : 0;
  }
  EXPECT_GT(repeats, 0);
}

TEST_F(AutoscalerTest, ExitStatus0ProvesNothingAndANodeThatNeverJoinsStopsFurtherChanges) {
  cluster_.load = [](Duration) { return 2.5; };
  cluster_.never_joins = true;
  Run(hours(1));
  EXPECT_THAT(cluster_.calls(), ElementsAre("add n4"));
  EXPECT_THAT(durable_.stopped, HasSubstr("n4 is no member yet"));
  Restart();
  Run(hours(1));
  EXPECT_THAT(cluster_.calls(), ElementsAre("add n4")) << "a restart clears nothing";

  // It joins late, and is used instead of another one.
  cluster_.joins_as = "n4";
  cluster_.never_joins = false;
  ASSERT_TRUE(cluster_.Do({.action = Step::Action::kAddNode, .node = "n4"}).ok());
  Run(minutes(10));
  EXPECT_THAT(news_, HasSubstr("n4 is a member by now"));
  scaler_->Clear(cluster_.now());
  cluster_.joins_as.clear();
  Run(hours(1));
  EXPECT_THAT(cluster_.calls(), ElementsAre("add n4", "add n4", "add n5")) << "the second one was the test's";
  EXPECT_EQ(cluster_.node_count(), 5u);
}

TEST_F(AutoscalerTest, AnotherNodeThanTheNamedOneIsFound) {
  cluster_.load = [](Duration) { return 2.5; };
  cluster_.joins_as = "x7";
  Run(hours(1));
  EXPECT_THAT(cluster_.calls(), ElementsAre("add n4"));
  EXPECT_THAT(durable_.stopped, HasSubstr("n4 is no member, but x7 is"));
}

TEST_F(AutoscalerTest, ASecondNodeBesideTheNamedOneIsFoundWheneverItJoins) {
  // Together with the named node, while that gets its data, and after the change.
  for (const seconds later : {seconds(20), seconds(40), seconds(200)}) {
    SCOPED_TRACE(later.count());
    cluster_ = ModelCluster(3);
    cluster_.load = [](Duration) { return 2.5; };
    cluster_.also_joins = "x7";
    cluster_.also_join_time = later;
    durable_ = {};
    Restart();
    Run(hours(1));
    EXPECT_THAT(cluster_.calls(), ElementsAre("add n4")) << news_;
    EXPECT_THAT(durable_.stopped, HasSubstr("1 node has joined that the autoscaler did not ask for: x7"));
    EXPECT_THAT(scaler_->unasked(), ElementsAre("x7"));
    Restart();
    Run(hours(1));
    EXPECT_NE(durable_.stopped, "") << "a restart clears nothing";
    scaler_->Clear(cluster_.now());
    Run(hours(1));
    EXPECT_EQ(durable_.stopped, "");
    EXPECT_THAT(cluster_.calls(), ElementsAre("add n4")) << "both nodes are used";
  }
}

TEST_F(AutoscalerTest, ASecondNodeGetsNoDataBeforeAnOperatorHasLooked) {
  cluster_.load = [](Duration) { return 2.5; };
  cluster_.also_joins = "x7";
  Run(hours(1));
  const ClusterLook look = cluster_.Look(nullptr);
  ASSERT_EQ(look.nodes.size(), 5u);
  EXPECT_FALSE(look.nodes[3].owns || look.nodes[4].owns);
}

// For example, a supervisor keeps the number of containers.
TEST_F(AutoscalerTest, ANodeThatComesInPlaceOfTheEndedOneIsFound) {
  cluster_ = ModelCluster(4);
  cluster_.also_joins = "x7";
  Run(hours(1));
  EXPECT_THAT(cluster_.calls(), ElementsAre("remove n4"));
  EXPECT_THAT(durable_.stopped, HasSubstr("did not ask for: x7"));
}

TEST_F(AutoscalerTest, AMemberStaysIfItsDataWouldGoToANodeThatNobodyAskedFor) {
  ClusterLook look = LookBeforeItLeaves();
  look.nodes.push_back({.name = "x7", .id = 5, .totals = NodeTotals()});
  EXPECT_EQ(WhyItStays(look), "n4 stays, because 1 node has joined that the autoscaler did not ask for: x7");
}

TEST_F(AutoscalerTest, ANodeThatAnOperatorStartsLaterIsNoReasonToStop) {
  cluster_.load = [](Duration) { return 2.1; };
  Run(minutes(30));
  ASSERT_THAT(cluster_.calls(), ElementsAre("add n4"));
  ClusterLook look = cluster_.Look(nullptr);
  look.nodes.push_back({.name = "x7", .id = 5, .totals = NodeTotals()});
  scaler_->Look(look, cluster_.now());
  EXPECT_EQ(scaler_->journal().stopped, "");
  EXPECT_THAT(scaler_->unasked(), IsEmpty());
}

TEST_F(AutoscalerTest, OfTwoAutoscalersOnlyOneEndsTheNode) {
  cluster_ = ModelCluster(4);
  Autoscaler second(policy_, Journal(), cluster_.now());
  Autoscaler* const scalers[] = {scaler_.get(), &second};
  for (const MonotonicTime end = cluster_.now() + hours(1); cluster_.now() < end; cluster_.Advance(policy_.interval)) {
    std::vector<Step> steps;  // both look before either acts
    for (Autoscaler* scaler : scalers) {
      steps.push_back(scaler->Look(cluster_.Look(scaler->ending()), cluster_.now()));
    }
    for (size_t i = 0; i < steps.size(); ++i) {
      if (steps[i].action == Step::Action::kNone) continue;
      scalers[i]->Done(steps[i], cluster_.Do(steps[i]), cluster_.now());
    }
  }
  EXPECT_THAT(cluster_.calls(), ElementsAre("remove n4"));
  EXPECT_EQ(cluster_.node_count(), 3u);
}

// The second order is refused, because the first one comes through just before it.
TEST_F(AutoscalerTest, ALeaveThatComesThroughLateGoesOn) {
  for (const bool restarts : {false, true}) {
    SCOPED_TRACE(restarts);
    cluster_ = ModelCluster(4);
    durable_ = {};
    Restart();
    ClusterLook look;
    Step step;
    for (int i = 0; i < 20 && step.action != Step::Action::kLeave; ++i) {
      cluster_.Advance(policy_.interval);
      look = cluster_.Look(nullptr);
      step = scaler_->Look(look, cluster_.now());
      if (step.action == Step::Action::kClaim) scaler_->Done(step, cluster_.Do(step), cluster_.now());
    }
    ASSERT_EQ(step.action, Step::Action::kLeave);
    durable_ = scaler_->journal();
    if (restarts) {
      Restart();
    } else {
      scaler_->Done(step, absl::UnavailableError("the cluster state was not changed in time"), cluster_.now());
    }
    step = scaler_->Look(look, cluster_.now());
    ASSERT_EQ(step.action, Step::Action::kLeave);
    cluster_.Let("n4", NodeLook::Status::kLeaving);
    scaler_->Done(step, cluster_.Do(step), cluster_.now());
    Run(hours(1));
    EXPECT_THAT(cluster_.calls(), ElementsAre("remove n4"));
    EXPECT_EQ(cluster_.node_count(), 3u);
  }
}

TEST_F(AutoscalerTest, ANodeThatDiesBeforeItsPlanGetsNoData) {
  ClusterLook look = LookBeforeItsShare();
  look.nodes[3].totals.reset();
  look.copies_planned = 100;
  EXPECT_EQ(scaler_->Look(look, cluster_.now()).action, Step::Action::kNone);
  EXPECT_EQ(scaler_->journal().stopped, "");
  EXPECT_EQ(scaler_->Look(look, cluster_.now() + policy_.patience + seconds(1)).action, Step::Action::kNone);
  EXPECT_EQ(scaler_->journal().stopped, "n4 has joined, but no longer answers: look at its log");
}

TEST_F(AutoscalerTest, ALateNodeIsAnnouncedOnlyOnceItCanBeUsed) {
  cluster_ = ModelCluster(4);
  cluster_.Let("n4", NodeLook::Status::kJoining);
  durable_ = {.change = Change{.grows = true, .stage = Change::Stage::kCalled, .node = "n4"},
              .stopped = "the others don't reach n4"};
  Restart();
  Run(minutes(1));
  EXPECT_EQ(news_, "stopped: the others don't reach n4\n");
  cluster_.Let("n4", NodeLook::Status::kMember);
  Run(minutes(1));
  EXPECT_THAT(news_, HasSubstr("n4 is a member by now"));
}

TEST_F(AutoscalerTest, AProcessThatDoesNotEndIsFoundAndSoIsAWrongVictim) {
  cluster_ = ModelCluster(4);
  cluster_.never_ends = true;
  Run(hours(1));
  EXPECT_THAT(cluster_.calls(), ElementsAre("remove n4"));
  EXPECT_THAT(durable_.stopped, HasSubstr("that process still answers at n4"));

  cluster_ = ModelCluster(5);
  cluster_.ends_instead = "n2";
  durable_ = {};
  Restart();
  Run(hours(2));
  EXPECT_THAT(cluster_.calls(), ElementsAre("remove n5")) << "and no second one, while a member is down";
  EXPECT_THAT(durable_.stopped, HasSubstr("still answers at n5, and n2 no longer answers"));
}

TEST_F(AutoscalerTest, AFailureOfTheCommandIsNotRepeated) {
  const Step call{.action = Step::Action::kAddNode, .node = "n4"};
  scaler_->Done(call, absl::DeadlineExceededError("it did not end within 5 min and was killed"), cluster_.now());
  EXPECT_EQ(scaler_->journal().stopped, "the scale command was to add n4: it did not end within 5 min and was killed");
  durable_ = scaler_->journal();
  cluster_.load = [](Duration) { return 2.5; };
  Run(hours(1));
  EXPECT_THAT(cluster_.calls(), IsEmpty());
}

TEST_F(AutoscalerTest, ItGrowsWhileAMemberIsDownAndShrinksOnlyWhenAllAreBack) {
  cluster_.load = [](Duration) { return 2.1; };
  cluster_.Fail("n2", true);
  Run(minutes(15));
  EXPECT_THAT(cluster_.calls(), ElementsAre("add n4"));
  cluster_.load = [](Duration) { return 0.3; };
  Run(hours(1));
  EXPECT_THAT(cluster_.calls(), ElementsAre("add n4"));
  EXPECT_THAT(news_, HasSubstr("blocked by not-converged: n2 is unreachable"));
  cluster_.Fail("n2", false);
  Run(hours(1));
  EXPECT_THAT(cluster_.calls(), ElementsAre("add n4", "remove n4"));
}

TEST_F(AutoscalerTest, WhatAnOperatorTurnsBackIsNotDoneAgain) {
  cluster_.load = [](Duration) { return 2.5; };
  cluster_.move_time = hours(1);
  Run(minutes(10));
  ASSERT_EQ(durable_.change->stage, Change::Stage::kMoving);
  cluster_.TurnMovesBack();
  Run(hours(1));
  EXPECT_THAT(durable_.stopped, HasSubstr("turned back the moves that were to give n4 its data"));

  cluster_ = ModelCluster(4);
  cluster_.move_time = hours(1);
  durable_ = {};
  Restart();
  Run(minutes(10));
  cluster_.TurnMovesBack();
  cluster_.Let("n4", NodeLook::Status::kMember);
  Run(hours(1));
  EXPECT_THAT(durable_.stopped, HasSubstr("n4 was to leave, but somebody else has told it to stay"));
  EXPECT_THAT(cluster_.calls(), IsEmpty());
}

TEST_F(AutoscalerTest, APlanThatBreaksARuleTakesNobodyAway) {
  ClusterLook look = LookBeforeItLeaves();
  look.broken_rules = {"n1 has no room"};
  EXPECT_EQ(WhyItStays(look), "n4 stays, because the plan without it breaks a rule: n1 has no room");
}

// For example, another member was removed by force meanwhile.
TEST_F(AutoscalerTest, AMemberWithoutWhichThereIsNoPlanStays) {
  cluster_ = ModelCluster(4);
  durable_ = {.change = Change{.stage = Change::Stage::kPlanned, .node = "n4"}};
  Restart();
  cluster_.Let("n4", NodeLook::Status::kLeaving);
  ClusterLook look = cluster_.Look(nullptr);
  look.copies_planned = 0;
  look.refusal = "too few copies would be left";
  EXPECT_EQ(WhyItStays(look), "n4 stays, because there is no plan without it: too few copies would be left");
}

TEST_F(AutoscalerTest, ALeaveThatAnOperatorHasNotCommittedWaits) {
  for (const bool grows : {true, false}) {
    SCOPED_TRACE(grows);
    cluster_ = ModelCluster(5);
    durable_ = {.change = Change{.grows = grows, .stage = Change::Stage::kPlanned, .node = "n5"}};
    Restart();
    if (!grows) cluster_.Let("n5", NodeLook::Status::kLeaving);
    const auto next = [&] {
      ClusterLook look = cluster_.Look(nullptr);
      look.nodes[4].owns = !grows;
      look.copies_planned = 100;
      return scaler_->Look(look, cluster_.now()).action;
    };
    cluster_.Let("n2", NodeLook::Status::kLeaving);
    EXPECT_EQ(next(), Step::Action::kNone);
    EXPECT_THAT(scaler_->TakeNews(), HasSubstr("'henge cluster stay n2'"));
    cluster_.Let("n2", NodeLook::Status::kMember);
    EXPECT_EQ(next(), Step::Action::kCommit);
  }
}

TEST_F(AutoscalerTest, ANodeThatLagsBehindRepeatsNoOrder) {
  cluster_ = ModelCluster(4);
  cluster_.load = [](Duration) { return 0.3; };
  const ClusterLook old = cluster_.Look(nullptr);
  Run(minutes(2));
  ASSERT_TRUE(durable_.change.has_value());
  EXPECT_EQ(scaler_->Look(old, cluster_.now()).action, Step::Action::kNone);
  EXPECT_EQ(scaler_->journal().stopped, "");
}

TEST_F(AutoscalerTest, ANodeThatLagsBehindHidesNoMember) {
  ClusterLook look = LookBeforeItsShare();
  look.copies_planned = 100;
  const Step step = scaler_->Look(look, cluster_.now());
  ASSERT_EQ(step.action, Step::Action::kCommit);
  scaler_->Done(step, absl::AbortedError("the state has moved on"), cluster_.now());
  --look.version;
  look.nodes.pop_back();
  EXPECT_EQ(scaler_->Look(look, cluster_.now()).action, Step::Action::kNone);
  EXPECT_EQ(scaler_->journal().stopped, "");
}

TEST_F(AutoscalerTest, MovesThatAnOperatorHasBegunComeBeforeThoseToANewNode) {
  ClusterLook look = LookBeforeItsShare();
  look.moving = 7;
  EXPECT_EQ(scaler_->Look(look, cluster_.now()).action, Step::Action::kNone);
  look.moving = 0;
  look.copies_planned = 100;
  EXPECT_EQ(scaler_->Look(look, cluster_.now()).action, Step::Action::kCommit);
  EXPECT_EQ(scaler_->journal().stopped, "");
}

// The operator's commit comes between the look of the autoscaler and its own order.
TEST_F(AutoscalerTest, MovesThatAnOperatorHasBegunComeBeforeALeave) {
  for (const Change::Stage stage : {Change::Stage::kChosen, Change::Stage::kPlanned}) {
    SCOPED_TRACE(static_cast<int>(stage));
    cluster_ = ModelCluster(4);
    cluster_.load = [](Duration) { return 0.3; };
    durable_ = {.change = Change{.stage = stage, .node = "n4", .address = "n4", .store = 4}};
    Restart();
    cluster_.Let("n4", NodeLook::Status::kLeaving);
    cluster_.StartOthersMoves();
    Run(hours(1));
    EXPECT_EQ(durable_.stopped, "");
    EXPECT_THAT(cluster_.calls(), ElementsAre("remove n4")) << news_;
    EXPECT_EQ(cluster_.node_count(), 3u);
  }
}

}  // namespace autoscaler_test
}  // namespace henge::autoscale
