// henge cluster plan, commit, abort, join, weight, zone, leave, stay.
#include <nlohmann/json.hpp>

#include <mutex>

#include "tests/unit/tools/cli/cli_fixture.h"
#include "tools/cli/cluster/join_guide.h"

namespace henge::cli {
namespace topology_command_test {

using nlohmann::json;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

class TopologyCommandTest : public CliTest {
 protected:
  TopologyCommandTest() {
    plan_.set_state_version(12);
    plan_.set_copies(100);
    plan_.set_copy_bytes(1 << 20);
    auto* member = plan_.add_members();
    member->set_name("n4");
    member->set_status("joining");
    member->set_weight(100);
    member->set_owned_after(100);
    member->set_gains(100);
    member->set_share_permille(250);
    Serve();
    for (size_t i = 0; i < 3; ++i) {
      cluster_.node(i).OnChangeTopology([this](const v1::ChangeTopologyRequest& request) {
        std::lock_guard lock(mutex_);
        asked_ = request;
        return answer_;
      });
    }
    answer_.set_state_version(13);
  }

  void Serve() {
    for (size_t i = 0; i < 3; ++i) cluster_.node(i).SetPlan(plan_);
  }

  std::mutex mutex_;
  v1::PlanReply plan_;
  v1::ChangeTopologyRequest asked_;
  v1::ChangeTopologyReply answer_;
};

TEST_F(TopologyCommandTest, APlanShowsWhatMovesAndHowToBeginIt) {
  CliResult shown = Run({"cluster", "plan"});
  EXPECT_EQ(shown.code, ExitCode::kOk) << shown.err;
  EXPECT_THAT(shown.out, HasSubstr("25.0 %"));
  EXPECT_THAT(shown.out, Not(HasSubstr("is down")));
  EXPECT_THAT(shown.out,
              HasSubstr("100 copies of partitions would move, about 100.0 MiB. To do it: henge cluster commit 12\n"));
  const json plan = json::parse(Run({"cluster", "plan", "-o", "json"}).out);
  EXPECT_EQ(plan["plan"], 12);
  EXPECT_EQ(plan["members"][0]["gains"], 100);
  EXPECT_EQ(plan["members"][0]["gains_bytes"], 100 << 20);
  plan_.add_broken_rules("n1 has no room");
  plan_.add_unkept_rules("two copies lie in one zone");
  Serve();
  shown = Run({"cluster", "plan"});
  EXPECT_THAT(shown.out, HasSubstr("breaks a rule: n1 has no room"));
  EXPECT_THAT(shown.out, HasSubstr("note: two copies lie in one zone"));
  EXPECT_THAT(shown.out, HasSubstr("henge cluster commit 12 --force"));
}

TEST_F(TopologyCommandTest, ARefusedPlanIsAFailure) {
  plan_.set_refusal("every member is leaving");
  Serve();
  CliResult shown = Run({"cluster", "plan"});
  EXPECT_EQ(shown.code, ExitCode::kError);
  EXPECT_EQ(shown.out, "");
  EXPECT_THAT(shown.err, HasSubstr("there is no plan: every member is leaving"));
  shown = Run({"cluster", "plan", "-o", "json"});
  EXPECT_EQ(shown.code, ExitCode::kError);
  EXPECT_EQ(json::parse(shown.out)["refusal"], "every member is leaving");
}

TEST_F(TopologyCommandTest, APlanNamesTheMemberThatIsDownAndWhatItWouldHoldUp) {
  plan_.mutable_members(0)->set_holds_up(70);
  Serve();
  const std::string shown = Run({"cluster", "plan"}).out;
  EXPECT_THAT(shown, HasSubstr("\nn4 is down: 70 partitions of this plan would wait for it, and no other plan could"));
  EXPECT_LT(shown.find("n4 is down"), shown.find("henge cluster commit 12"));
  EXPECT_EQ(json::parse(Run({"cluster", "plan", "-o", "json"}).out)["members"][0]["holds_up"], 70);
}

TEST_F(TopologyCommandTest, APlanShowsTheCopiesInEachZoneBeforeAndAfter) {
  EXPECT_THAT(Run({"cluster", "plan"}).out, Not(HasSubstr("COPIES"))) << "nobody has named a zone";
  for (const char* name : {"n1", "n2"}) {
    auto* member = plan_.add_members();
    member->set_name(name);
    member->set_zone("a");
    member->set_owned_before(100);
    member->set_owned_after(50);
  }
  Serve();
  EXPECT_THAT(Run({"cluster", "plan"}).out, HasSubstr("\n"
                                                      "ZONE    COPIES  AFTER\n"
                                                      "- (n4)       0    100\n"
                                                      "a          200    100\n"));
}

TEST_F(TopologyCommandTest, MovesAreShownWithWhomTheyWaitFor) {
  plan_.set_refusal("partitions are still moving");
  plan_.set_copying(7);
  auto* wait = plan_.add_waits();
  wait->set_name("n2");
  wait->set_reason("silent");
  wait->set_partitions(3);
  Serve();
  const CliResult shown = Run({"cluster", "plan"});
  EXPECT_EQ(shown.code, ExitCode::kOk);
  EXPECT_THAT(shown.out, HasSubstr("7 partitions are moving"));
  EXPECT_THAT(shown.out, HasSubstr("3 partitions wait for n2, which does not answer"));
  wait->set_partitions(0);
  Serve();
  EXPECT_THAT(Run({"cluster", "status"}).out, HasSubstr("'henge cluster remove n2 --force'"));
}

TEST_F(TopologyCommandTest, AWaitEndsWithItsTimeout) {
  plan_.set_copying(7);
  Serve();
  const CliResult waited = Run({"--timeout", "300ms", "cluster", "wait"});
  EXPECT_EQ(waited.code, ExitCode::kUnavailable);
  EXPECT_THAT(waited.err, HasSubstr("DEADLINE_EXCEEDED: the moves have not ended within --timeout, and go on: 7 part"));
}

TEST_F(TopologyCommandTest, AnAbortIsAdvisedOnlyIfMovesCanTurnBack) {
  auto* wait = plan_.add_waits();
  wait->set_name("n2");
  wait->set_reason("no-room");
  wait->set_partitions(3);
  plan_.set_copying(3);
  Serve();
  EXPECT_THAT(Run({"cluster", "status"}).out, HasSubstr("free space there, or 'henge cluster abort'\n"));
  plan_.set_copying(0);
  plan_.set_ending(3);
  Serve();
  EXPECT_THAT(Run({"cluster", "status"}).out, HasSubstr("n2, whose disk has no room for them: free space there\n"));
}

TEST_F(TopologyCommandTest, StatusShowsABarWithRateAndTimeLeft) {
  EXPECT_EQ(Run({"cluster", "status"}).out, "no partition moves\n");
  plan_.set_copying(10);
  plan_.set_copies_begun(100);
  plan_.set_copies_left(75);
  plan_.set_time_ms(5000);
  Serve();
  const json moves = json::parse(Run({"cluster", "status", "-o", "json"}).out);
  EXPECT_EQ(moves["bytes_per_second"], 5 << 20);
  EXPECT_EQ(moves["seconds_left"], 15);
  EXPECT_THAT(Run({"cluster", "status"}).out,
              HasSubstr("\n[======>                 ] 25 % copied, about 5.0 MiB/s, 15 s left\n"));
  auto* wait = plan_.add_waits();
  wait->set_name("n2");
  wait->set_reason("silent");
  wait->set_partitions(3);
  Serve();
  EXPECT_THAT(Run({"cluster", "status"}).out, HasSubstr("about 5.0 MiB/s, a member is silent\n"));
  plan_.set_paused(2);
  Serve();
  const CliResult paused = Run({"cluster", "status"});
  EXPECT_THAT(paused.out, HasSubstr("25 % copied, about 5.0 MiB/s, paused\n"));
  EXPECT_THAT(paused.out, HasSubstr("2 are paused, see 'henge cluster resume'"));
}

TEST_F(TopologyCommandTest, StatusSaysHowToMakeMissingCopies) {
  plan_.set_short_of_copies(1);
  Serve();
  EXPECT_THAT(Run({"cluster", "status"}).out,
              HasSubstr("there are too few copies of 1 partition: 'henge cluster commit 12' makes the missing ones"));
  EXPECT_EQ(json::parse(Run({"cluster", "status", "-o", "json"}).out)["partitions_short_of_copies"], 1);
  plan_.set_copying(10);
  Serve();
  EXPECT_THAT(Run({"cluster", "status"}).out, HasSubstr("after these moves there will still be too few copies"));
}

TEST_F(TopologyCommandTest, AWaitEndsWhenNothingMoves) {
  plan_.set_state_version(13);  // that of the commit
  Serve();
  const CliResult waited = Run({"cluster", "commit", "12", "--wait"});
  EXPECT_EQ(waited.code, ExitCode::kOk);
  EXPECT_THAT(waited.err, HasSubstr("nothing moves any more"));
  EXPECT_EQ(json::parse(Run({"cluster", "wait", "-o", "json"}).out)["moving"], false);
  EXPECT_THAT(Run({"cluster", "leave", "n2", "--wait"}).err, HasSubstr("--wait belongs to"));
}

TEST_F(TopologyCommandTest, AWaitGoesOnUntilAMemberThatOwnsNothingHasLeft) {
  auto* leaver = plan_.add_members();
  leaver->set_name("n9");
  leaver->set_status("leaving");
  Serve();
  const CliResult waited = Run({"--timeout", "300ms", "cluster", "wait"});
  EXPECT_EQ(waited.code, ExitCode::kOk);
  EXPECT_THAT(waited.err, HasSubstr("n9 has not left yet"));
  auto* silent = plan_.add_waits();
  silent->set_name("n9");
  silent->set_reason("silent");
  Serve();
  EXPECT_EQ(Run({"cluster", "wait"}).err.find("has not left yet"), std::string::npos) << "it can't leave by itself";
}

TEST_F(TopologyCommandTest, AWaitFailsIfTheMovesWereTurnedBack) {
  for (const uint32_t owned : {100u, 0u}) {
    SCOPED_TRACE(owned);
    plan_.set_state_version(12);
    Serve();
    for (size_t i = 0; i < 3; ++i) {
      cluster_.node(i).OnChangeTopology([this, owned](const v1::ChangeTopologyRequest&) {
        std::lock_guard lock(mutex_);
        plan_.set_state_version(13);
        plan_.mutable_members(0)->set_owned_before(owned);
        Serve();
        return answer_;
      });
    }
    const CliResult waited = Run({"cluster", "commit", "12", "--wait"});
    EXPECT_EQ(waited.code, owned == 100 ? ExitCode::kOk : ExitCode::kError) << waited.err;
    EXPECT_EQ(waited.err.find("turned the moves back") != std::string::npos, owned == 0) << waited.err;
  }
}

TEST_F(TopologyCommandTest, EachActionSendsItsOrder) {
  EXPECT_EQ(Run({"cluster", "weight", "n2", "300"}).code, ExitCode::kOk);
  EXPECT_EQ(asked_.action(), v1::TOPOLOGY_ACTION_SET);
  EXPECT_EQ(asked_.name(), "n2");
  EXPECT_EQ(asked_.weight(), 300u);
  EXPECT_FALSE(asked_.has_zone());
  EXPECT_EQ(Run({"cluster", "zone", "n2", "west"}).code, ExitCode::kOk);
  EXPECT_EQ(asked_.zone(), "west");
  EXPECT_THAT(Run({"cluster", "leave", "n2"}).out, HasSubstr("nothing moves until you commit"));
  EXPECT_EQ(asked_.action(), v1::TOPOLOGY_ACTION_LEAVE);
  EXPECT_EQ(Run({"cluster", "stay", "n2"}).code, ExitCode::kOk);
  EXPECT_EQ(asked_.action(), v1::TOPOLOGY_ACTION_STAY);
  EXPECT_EQ(Run({"cluster", "commit", "12", "--force"}).code, ExitCode::kOk);
  EXPECT_EQ(asked_.action(), v1::TOPOLOGY_ACTION_COMMIT);
  EXPECT_EQ(asked_.planned(), 12u);
  EXPECT_TRUE(asked_.force());
  EXPECT_THAT(Run({"cluster", "abort"}).out, HasSubstr("unless 'henge cluster stay NAME' keeps it"));
  EXPECT_EQ(asked_.action(), v1::TOPOLOGY_ACTION_ABORT);
  EXPECT_EQ(Run({"cluster", "pause"}).code, ExitCode::kOk);
  EXPECT_EQ(asked_.action(), v1::TOPOLOGY_ACTION_PAUSE);
  EXPECT_EQ(Run({"cluster", "resume"}).code, ExitCode::kOk);
  EXPECT_EQ(asked_.action(), v1::TOPOLOGY_ACTION_RESUME);
}

TEST_F(TopologyCommandTest, SplitsHaveTheirOwnOrdersWhichAnOlderNodeRefuses) {
  EXPECT_EQ(Run({"cluster", "pause", "--splits"}).code, ExitCode::kOk);
  EXPECT_EQ(asked_.action(), v1::TOPOLOGY_ACTION_PAUSE_SPLITS);
  answer_.set_code(static_cast<uint32_t>(absl::StatusCode::kInvalidArgument));
  EXPECT_THAT(Run({"cluster", "resume", "--splits"}).err, HasSubstr("finish the upgrade first"));
  EXPECT_EQ(asked_.action(), v1::TOPOLOGY_ACTION_RESUME_SPLITS);
}

TEST_F(TopologyCommandTest, AnotherNumberOfCopiesIsStagedAndAnOlderNodeRefusesIt) {
  EXPECT_THAT(Run({"cluster", "replicas", "5"}).out, HasSubstr("is to be 5; nothing moves until you commit"));
  EXPECT_EQ(asked_.action(), v1::TOPOLOGY_ACTION_SET_REPLICAS);
  EXPECT_EQ(asked_.replicas(), 5u);
  EXPECT_THAT(Run({"cluster", "replicas", "many"}).err, HasSubstr("'many' is not a number of copies"));
  answer_.set_code(static_cast<uint32_t>(absl::StatusCode::kInvalidArgument));
  EXPECT_THAT(Run({"cluster", "replicas", "5"}).err, HasSubstr("finish the upgrade first"));
}

TEST_F(TopologyCommandTest, APlanThatOnlyLowersTheNumberOfCopiesCanBeCommitted) {
  plan_.set_copies(0);
  plan_.set_replicas(3);
  (*plan_.mutable_other_replicas())[5] = 16384;
  Serve();
  const std::string shown = Run({"cluster", "plan"}).out;
  EXPECT_THAT(shown, HasSubstr("the number of copies would be 3; now 16384 partitions have 5 copies"));
  EXPECT_THAT(shown, HasSubstr("would be deleted. To do it: henge cluster commit 12\n"));
  EXPECT_EQ(json::parse(Run({"cluster", "status", "-o", "json"}).out)["other_replicas"]["5"], 16384);
}

TEST_F(TopologyCommandTest, APlanMayOnlyChangeFirstOwners) {
  plan_.set_copies(0);
  plan_.set_reordered(2);
  Serve();
  EXPECT_THAT(Run({"cluster", "plan"}).out, HasSubstr("another first owner. To do it: henge cluster commit 12\n"));
}

TEST_F(TopologyCommandTest, JoinTellsHowToStartANode) {
  const CliResult told = Run({"cluster", "join"});
  EXPECT_EQ(told.code, ExitCode::kOk) << told.err;
  EXPECT_THAT(told.out, HasSubstr("\nhenged --name=n4 --data-dir=data/n4 --join=127.0.0.1:1,127.0.0.1:2,127.0.0.1:3 "
                                  "--client-listen=127.0.0.1:0 --peer-listen=127.0.0.1:0\n"));
  EXPECT_THAT(told.out, Not(HasSubstr("henge pki")));
  EXPECT_EQ(json::parse(Run({"cluster", "join", "-o", "json"}).out)["name"], "n4");
  EXPECT_THAT(Run({"cluster", "join", "n4"}).err, HasSubstr("Tell how to start a node"));
}

TEST(JoinGuideTest, OtherMachinesNeedCertificatesOrPermission) {
  ClusterState state =
      *MakeInitialState("t", 3,
                        {{.name = "n1", .client_address = "10.0.0.1:7400", .peer_address = "10.0.0.1:7401"},
                         {.name = "n2", .client_address = "10.0.0.2:7400", .peer_address = "10.0.0.2:7401"},
                         {.name = "n4", .client_address = "10.0.0.4:7400", .peer_address = "10.0.0.4:7401"}});
  state.members[1].status = MemberStatus::kLeaving;
  const JoinGuide encrypted = GuideToJoin(state, true);
  EXPECT_EQ(encrypted.certificates, "henge pki issue n4a --dir pki --host HOST") << "n4 is taken";
  EXPECT_THAT(encrypted.options, ElementsAre("--name=n4a", "--data-dir=data/n4a", "--join=10.0.0.1:7401,10.0.0.4:7401",
                                             "--client-listen=0.0.0.0:7400", "--peer-listen=0.0.0.0:7401",
                                             "--client-advertise=HOST:7400"));
  const JoinGuide open = GuideToJoin(state, false);
  EXPECT_EQ(open.certificates, "");
  EXPECT_EQ(open.options.back(), "--insecure-any-address=yes");
}

TEST_F(TopologyCommandTest, BadArgumentsAndRefusalsAreExplained) {
  EXPECT_THAT(Run({"cluster", "weight", "n2"}).err, HasSubstr("henge cluster weight NAME WEIGHT"));
  EXPECT_THAT(Run({"cluster", "weight", "n2", "much"}).err, HasSubstr("'much' is not a weight"));
  EXPECT_THAT(Run({"cluster", "commit", "it"}).err, HasSubstr("not a plan number"));
  EXPECT_THAT(Run({"cluster", "leave", "n2", "--force"}).err, HasSubstr("--force belongs to"));
  answer_.set_code(static_cast<uint32_t>(absl::StatusCode::kAborted));
  answer_.set_message("the plan was made from version 12");
  const CliResult refused = Run({"cluster", "commit", "12"});
  EXPECT_NE(refused.code, ExitCode::kOk);
  EXPECT_THAT(refused.err, HasSubstr("the plan was made from version 12"));
}

}  // namespace topology_command_test
}  // namespace henge::cli
