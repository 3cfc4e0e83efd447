#include "tools/autoscale/verdict.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"

namespace henge::autoscale {
namespace verdict_test {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class VerdictTest : public ::testing::Test {
 protected:
  VerdictTest() { SetNodes(4); }

  void SetNodes(uint32_t count) {
    look_ = {.replicas = 3};
    for (uint32_t i = 1; i <= count; ++i) {
      look_.nodes.push_back({.name = absl::StrCat("n", i), .id = i, .owns = true, .totals = NodeTotals()});
    }
    load_.nodes = count;
  }
  Verdict Judged() { return Judge(policy_, load_, look_, past_); }
  // The rules that hold the wish back.
  std::vector<std::string> Rules() {
    std::vector<std::string> rules;
    for (const Hold& hold : Judged().holds) rules.emplace_back(hold.rule);
    return rules;
  }

  Policy policy_{.cpu = 0.6, .requests = 1000, .disk = 0.7, .p99 = milliseconds(20), .nodes_max = 6};
  Load load_{.cpu = 0.5, .requests = 500, .disk = 0.3, .p99 = milliseconds(5)};
  ClusterLook look_;
  Past past_;
};

TEST_F(VerdictTest, NoNodeJoinsForALoadInOnePartition) {
  load_.cpu = 0.9;
  load_.work = {"redis-0", 0.95};
  EXPECT_THAT(Rules(), ElementsAre("together"));
  EXPECT_THAT(Judged().holds.at(0).text, HasSubstr("henge bucket convert redis-0 --placement spread"));
  load_.disk = 0.8;
  EXPECT_THAT(Rules(), IsEmpty()) << "a new node would take other data";
  load_.data = {"redis-0", 0.9};
  EXPECT_THAT(Rules(), ElementsAre("together"));
}

TEST_F(VerdictTest, EachTargetThatIsPassedCallsForANode) {
  EXPECT_EQ(Judged().wish, Wish::kStay);
  EXPECT_THAT(Judged().why, HasSubstr("with one node fewer: CPU 67 % above 48 %"));
  load_.cpu = 0.61;
  EXPECT_EQ(Judged().wish, Wish::kGrow);
  EXPECT_EQ(Judged().why, "CPU 61 % above 60 %");
  EXPECT_THAT(Rules(), IsEmpty());
  load_ = {.nodes = 4, .cpu = 0.1, .requests = 1001};
  EXPECT_EQ(Judged().why, "requests/s of a node 1001 above 1000");
  load_ = {.nodes = 4, .cpu = 0.1, .disk = 0.8};
  EXPECT_EQ(Judged().why, "disk 80 % above 70 %");
  EXPECT_FALSE(Judged().slowed.has_value());
  load_ = {.nodes = 4, .cpu = 0.1, .p99 = milliseconds(30)};
  EXPECT_EQ(Judged().why, "p99 30 ms above 20 ms");
  load_.p99 = milliseconds(1500);
  EXPECT_EQ(Judged().why, "p99 1500 ms above 20 ms");
  EXPECT_TRUE(Judged().slowed.has_value());
}

TEST_F(VerdictTest, PausedMovesAreNamed) {
  load_.cpu = 0.9;
  look_.moving = 7;
  look_.paused = true;
  EXPECT_THAT(Rules(), ElementsAre("paused"));
}

TEST_F(VerdictTest, ASmallRateKeepsItsDigits) {
  policy_.requests = 0.001;
  load_.requests = 0.25;
  EXPECT_EQ(Judged().why, "requests/s of a node 0.25 above 0.001");
}

TEST_F(VerdictTest, ANodeGoesOnlyIfTheOthersStayWellBelowEachTarget) {
  load_ = {.nodes = 4, .cpu = 0.35, .requests = 500, .disk = 0.3, .p99 = milliseconds(5)};
  EXPECT_EQ(Judged().wish, Wish::kShrink) << "47 % is below 48 %";
  EXPECT_EQ(Judged().leaver, "n4");
  load_.cpu = 0.37;
  EXPECT_EQ(Judged().wish, Wish::kStay);
  load_.cpu = 0.1;
  load_.p99 = milliseconds(17);
  EXPECT_THAT(Judged().why, HasSubstr("p99 17 ms above 16 ms"));
  load_.p99 = milliseconds(5);
  load_.disk = 0.5;
  EXPECT_THAT(Judged().why, HasSubstr("disk 67 % above 56 %"));
  load_.disk = 0.3;
  load_.cpu.reset();
  EXPECT_THAT(Judged().why, HasSubstr("a node doesn't say how much CPU time it may use"));
}

// More nodes make requests faster, at the same load: that alone is no reason to take one away again.
TEST_F(VerdictTest, WhatWasTooSlowForSoManyNodesStaysSo) {
  load_ = {.nodes = 4, .cpu = 0.1, .requests = 300, .disk = 0.1, .p99 = milliseconds(5)};
  past_.slow = {3, 1100};
  EXPECT_EQ(Judged().wish, Wish::kStay);
  EXPECT_THAT(Judged().why, HasSubstr("3 nodes were too slow at 1100 requests/s, and there are 1200 now"));
  load_.requests = 200;
  EXPECT_EQ(Judged().wish, Wish::kShrink);
  load_.requests = 300;
  SetNodes(5);
  EXPECT_EQ(Judged().wish, Wish::kShrink) << "four nodes were fast enough";
}

TEST_F(VerdictTest, OverloadDoesNotHoldGrowthBack) {
  load_.cpu = 0.9;
  look_.nodes[1].totals.reset();
  look_.unconverged = "n2 is unreachable";
  EXPECT_EQ(Judged().wish, Wish::kGrow);
  EXPECT_THAT(Rules(), IsEmpty());
  load_.cpu = 0.1;
  EXPECT_EQ(Judged().wish, Wish::kShrink);
  EXPECT_THAT(Rules(), ElementsAre("not-converged"));
}

TEST_F(VerdictTest, TheNumberOfNodesHasBounds) {
  load_.cpu = 0.9;
  SetNodes(6);
  EXPECT_THAT(Rules(), ElementsAre("nodes-max"));
  look_.nodes[5].owns = false;  // it is there already, and only needs data
  EXPECT_THAT(Rules(), IsEmpty());
  look_.nodes[5].totals.reset();
  EXPECT_THAT(Rules(), ElementsAre("nodes-max")) << "it doesn't answer, so another node would have to come";
  load_.cpu = 0.1;
  policy_.nodes_min = 4;
  SetNodes(4);
  EXPECT_THAT(Rules(), ElementsAre("nodes-min"));
  policy_.nodes_min = 0;
  SetNodes(3);
  EXPECT_THAT(Rules(), ElementsAre("replicas"));
  SetNodes(2);
  EXPECT_EQ(Judged().wish, Wish::kGrow) << "each replica needs a node";
  SetNodes(7);
  load_.cpu = 0.5;
  EXPECT_EQ(Judged().wish, Wish::kShrink) << "the policy pays for six";
  EXPECT_EQ(Judged().why, "there are 7 nodes, more than --nodes-max allows: nodes leave until 6 are left");
}

TEST_F(VerdictTest, OneChangeAtATime) {
  for (const double cpu : {0.9, 0.1}) {
    load_.cpu = cpu;
    past_.since_change = minutes(1);
    EXPECT_THAT(Rules(), ElementsAre("cool-down"));
    past_.since_change = minutes(5);
    EXPECT_THAT(Rules(), IsEmpty());
    look_.moving = 7;
    EXPECT_THAT(Rules(), ElementsAre("other-change"));
    look_.moving = 0;
    look_.copies_planned = 100;
    EXPECT_THAT(Rules(), ElementsAre("staged-change"));
    look_.copies_planned = 0;
    look_.broken_rules = {"two copies lie in one zone"};
    EXPECT_THAT(Rules(), ElementsAre("broken-rule"));
    look_.broken_rules.clear();
    for (const auto status : {NodeLook::Status::kJoining, NodeLook::Status::kLeaving, NodeLook::Status::kRemoved}) {
      SetNodes(5);
      look_.nodes[4].status = status;
      EXPECT_THAT(Rules(), ElementsAre("other-change"));
    }
    SetNodes(4);
  }
}

TEST_F(VerdictTest, ReplicasStayInTheirZones) {
  load_.cpu = 0.1;
  const char* zones[] = {"a", "b", "b", "c"};
  for (size_t i = 0; i < 4; ++i) look_.nodes[i].zone = zones[i];
  EXPECT_EQ(Judged().leaver, "n3") << "n4 is alone in its zone";
  EXPECT_THAT(Rules(), IsEmpty());
  look_.nodes[2].zone = "d";
  EXPECT_EQ(Judged().leaver, "n4") << "three zones are enough";
  look_.nodes[0].owns = false;
  EXPECT_EQ(Judged().leaver, "n1") << "it has no data to move";
}

TEST_F(VerdictTest, AStatefulSetLosesOnlyItsLastNode) {
  load_.cpu = 0.1;
  policy_.remove_last = true;
  look_.nodes[1].name = "n10";
  look_.nodes[0].owns = false;
  EXPECT_EQ(Judged().leaver, "n10") << "although n4 has joined later, and n1 is idle";
  look_.nodes[2].zone = look_.nodes[3].zone = "a";
  EXPECT_THAT(Rules(), ElementsAre("zones"));
}

}  // namespace verdict_test
}  // namespace henge::autoscale
