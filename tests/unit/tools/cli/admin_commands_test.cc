#include <limits>
#include <nlohmann/json.hpp>

#include "tests/unit/tools/cli/admin_fixture.h"

namespace henge::cli {
namespace admin_commands_test {

using nlohmann::json;
using testing::HasSubstr;
using testing::Not;

TEST_F(AdminCommandsTest, HealthIsThatOfTheFirstNode) {
  EXPECT_EQ(Run({"health"}).code, ExitCode::kOk);
  v1::NodeStatusReply waiting;
  waiting.set_name("n1");
  waiting.set_serves_nobody("this node reaches too few others");
  cluster_.node(0).SetStatus(waiting);
  const CliResult result = Run({"health"});
  EXPECT_EQ(result.code, ExitCode::kUnavailable);
  EXPECT_THAT(result.out, HasSubstr("n1 serves no clients: this node reaches too few others"));
}

TEST_F(AdminCommandsTest, QuestionsToTwoClustersAreRefused) {
  const FakeCluster other(1, 1);
  for (const char* command : {"status", "ring", "entropy", "wait-converged"}) {
    const CliResult result = Run({command, "-e", absl::StrCat(cluster_.endpoints(), ", ", other.endpoints())});
    EXPECT_EQ(result.code, ExitCode::kError) << command;
    EXPECT_THAT(result.err, HasSubstr("two clusters: " + other.endpoints() + " is in another one")) << command;
    EXPECT_EQ(result.out, "") << command;
  }
  // Nobody knows of whom a silent endpoint is, and an address translation gives a member another address.
  const std::string& member = cluster_.node(1).address();
  const std::string translated = "localhost" + member.substr(member.find(':'));
  EXPECT_EQ(Run({"status", "-e", absl::StrCat(cluster_.node(0).address(), ",", translated, ",127.0.0.1:1")}).code,
            ExitCode::kOk);
}

// A single node answers these.
TEST_F(AdminCommandsTest, QuestionsToOneNodeOfTwoClustersAreRefused) {
  const FakeCluster other(1, 1);
  const std::string both = absl::StrCat(cluster_.endpoints(), ",", other.endpoints());
  for (const std::vector<std::string>& command : std::vector<std::vector<std::string>>{{"bucket", "list"},
                                                                                       {"cluster", "plan"},
                                                                                       {"cluster", "status"},
                                                                                       {"cluster", "wait"},
                                                                                       {"cluster", "upgrade"}}) {
    std::vector<std::string> words = command;
    words.insert(words.end(), {"-e", both});
    const CliResult result = Run(words);
    EXPECT_EQ(result.code, ExitCode::kError) << command[1];
    EXPECT_THAT(result.err, HasSubstr("two clusters")) << command[1];
  }
  const CliResult doctor = Run({"doctor", "-e", both});
  EXPECT_EQ(static_cast<int>(doctor.code), 2);
  EXPECT_THAT(doctor.out, HasSubstr("nodes of two clusters: " + other.endpoints()));
}

TEST_F(AdminCommandsTest, StatusHasALineForEachNode) {
  CliResult result = Run({"status"});
  EXPECT_EQ(result.code, ExitCode::kOk);
  EXPECT_EQ(result.err, "");
  EXPECT_THAT(result.out, HasSubstr("NAME"));
  for (size_t i = 0; i < 3; ++i) EXPECT_THAT(result.out, HasSubstr(cluster_.node(i).address()));
  EXPECT_THAT(result.out, HasSubstr("serving"));
  EXPECT_THAT(result.out, HasSubstr("100.0 %"));
  EXPECT_THAT(result.out, HasSubstr("3.0 MiB"));
  EXPECT_THAT(result.out, HasSubstr("  1 h  "));
  EXPECT_THAT(result.out, HasSubstr("1234"));
  EXPECT_THAT(result.out, HasSubstr("3 of 3 members serve. All keys can be read and written; 1 more may fail"));
  EXPECT_THAT(result.out, Not(HasSubstr("n2 0.7 ms")));
  EXPECT_THAT(Run({"status", "--peers"}).out, HasSubstr("n1 sees n2 0.7 ms, n3 0.7 ms"));
}

TEST_F(AdminCommandsTest, AStatusFitsATerminalOf80Columns) {
  for (size_t i = 0; i < 3; ++i) {
    statuses_[i].set_uptime_s(86'399);
    statuses_[i].mutable_keys(0)->set_live(123'456'789);
    SetFigure(&statuses_[i], "henge_data_bytes", uint64_t{900} << 30);
    cluster_.node(i).SetStatus(statuses_[i]);
  }
  const std::string shown = Run({"status"}).out;
  EXPECT_THAT(shown, AllOf(HasSubstr("123456789"), HasSubstr("900.0 GiB"), HasSubstr("  23 h  ")));
  std::istringstream lines(shown);
  for (std::string line; std::getline(lines, line);) EXPECT_LE(line.size(), 80u) << line;
}

TEST_F(AdminCommandsTest, StatusCountsEachKeyOnceHoweverManyNodesHoldIt) {
  const json keys = json::parse(Run({"status", "-o", "json"}).out)["keys"];
  EXPECT_EQ(keys, json::parse(R"([{"bucket": "default", "live": 1234, "records": 1300, "estimated": false}])"));
  cluster_.node(2).Stop();
  const json without = json::parse(Run({"status", "-o", "json"}).out)["keys"];
  EXPECT_EQ(without[0]["live"], 1234);
  EXPECT_EQ(without[0]["estimated"], true) << "the third node may hold keys that the others miss";
}

TEST_F(AdminCommandsTest, StatusSaysThatThereIsNoQuorumAndFails) {
  cluster_.node(1).Stop();
  const CliResult one_away = Run({"status"});
  EXPECT_EQ(one_away.code, ExitCode::kOk);
  EXPECT_THAT(one_away.out, HasSubstr("2 of 3 members serve. All keys can be read and written; no other may fail"));
  cluster_.node(2).Stop();
  const CliResult two_away = Run({"status"});
  EXPECT_EQ(two_away.code, ExitCode::kUnavailable);
  EXPECT_THAT(two_away.out, HasSubstr("1 of 3 members serves. There is no quorum: no key can be read or written"));
  const CliResult parsed = Run({"status", "-o", "json"});
  EXPECT_EQ(parsed.code, ExitCode::kUnavailable);
  EXPECT_EQ(json::parse(parsed.out)["quorum"], false);
}

TEST_F(AdminCommandsTest, StatusNamesWhatANodeDoesInsteadOfServing) {
  statuses_[1].set_state("recovering");
  statuses_[1].set_recovering_partitions(16384);
  statuses_[1].mutable_keys(0)->set_records(442);
  cluster_.node(1).SetStatus(statuses_[1]);
  const CliResult rebuilding = Run({"status"});
  EXPECT_EQ(rebuilding.code, ExitCode::kOk);
  EXPECT_THAT(rebuilding.out, HasSubstr("rebuilding 34 %"));
  EXPECT_THAT(rebuilding.out, HasSubstr("no other may fail")) << "its reads don't count yet";
  statuses_[0].set_state("waiting");
  statuses_[0].set_serves_nobody("this node reaches too few others");
  cluster_.node(0).SetStatus(statuses_[0]);
  const CliResult waiting = Run({"status"});
  EXPECT_EQ(waiting.code, ExitCode::kUnavailable);
  EXPECT_THAT(waiting.err, HasSubstr("n1 serves no clients: this node reaches too few others"));
  EXPECT_THAT(waiting.out, HasSubstr("no key can be read"));
}

// A problem that is over leaves no warning. A counter alone, which never falls, is none.
TEST_F(AdminCommandsTest, StatusForgetsAProblemThatIsOver) {
  statuses_[0].add_second_processes("n3");
  SetFigure(&statuses_[0], "henge_second_processes_refused_total", 5);
  SetFigure(&statuses_[0], "henge_foreign_peers_refused_total", 5);
  cluster_.node(0).SetStatus(statuses_[0]);
  EXPECT_THAT(Run({"status"}).err, AllOf(HasSubstr("n1 refuses a second live process of n3"),
                                         HasSubstr("n1 refuses peers of another cluster")));
  statuses_[0].clear_second_processes();
  for (v1::Figure& figure : *statuses_[0].mutable_figures()) figure.set_lately(0);
  cluster_.node(0).SetStatus(statuses_[0]);
  EXPECT_EQ(Run({"status"}).err, "");
}

TEST_F(AdminCommandsTest, StatusPointsAtAClockThatIsOff) {
  statuses_[2].set_clock_ahead_ms(-7'200'000);
  cluster_.node(2).SetStatus(statuses_[2]);
  EXPECT_THAT(Run({"status"}).err, HasSubstr("n3's clock is 2 h 0 min behind those of most members"));
}

TEST_F(AdminCommandsTest, AnUnreachableNodeIsShownWithTheReason) {
  statuses_[0].mutable_peers(1)->set_connected(false);
  statuses_[1].mutable_peers(0)->set_disqualified(true);
  cluster_.node(0).SetStatus(statuses_[0]);
  cluster_.node(1).SetStatus(statuses_[1]);
  cluster_.node(2).Stop();
  CliResult result = Run({"status"});
  EXPECT_EQ(result.code, ExitCode::kOk);
  EXPECT_THAT(result.out, HasSubstr("unreachable"));
  EXPECT_THAT(result.out, HasSubstr("n3 not connected"));
  EXPECT_THAT(result.out, HasSubstr("n1 slow"));
  EXPECT_THAT(result.err, HasSubstr("n3 is unreachable: "));
  EXPECT_THAT(result.err, HasSubstr("Connection refused"));
  json document = json::parse(Run({"status", "-o", "json"}).out);
  EXPECT_EQ(document["members"][2]["reachable"], false);
  EXPECT_THAT(document["members"][2]["error"].get<std::string>(), HasSubstr("refused"));
}

// Like those of release 0.6, the fake nodes pass no calls on.
TEST_F(AdminCommandsTest, MembersThatAnOldNodeReachesCountAsServing) {
  for (v1::PeerStatus& peer : *statuses_[0].mutable_peers()) peer.set_liveness("alive");
  cluster_.node(0).SetStatus(statuses_[0]);
  cluster_.node(1).Stop();
  cluster_.node(2).Stop();
  const CliResult status = Run({"status"});
  EXPECT_EQ(status.code, ExitCode::kOk);
  EXPECT_THAT(status.out, AllOf(HasSubstr("3 of 3 members serve"), HasSubstr(" alive ")));
  EXPECT_THAT(status.err, HasSubstr("n2 counts as serving, since n1 reaches it"));
  EXPECT_THAT(Run({"doctor"}).out, AllOf(HasSubstr("n1 reaches it"), Not(HasSubstr("cluster recover"))));
}

TEST_F(AdminCommandsTest, AMemberThatHasLeftAndStoppedIsForgottenSoon) {
  ClusterState state = cluster_.state();
  state.version = StateVersion(2);
  state.members[2].status = MemberStatus::kRemoved;
  for (size_t i = 0; i < 2; ++i) cluster_.node(i).SetState(state);
  cluster_.node(2).Stop();
  EXPECT_THAT(Run({"status"}).err, AllOf(HasSubstr("n3 has left"), HasSubstr("henge cluster remove n3 --force"),
                                         Not(HasSubstr("unreachable"))));
}

TEST_F(AdminCommandsTest, StatusSaysWhoCanNotReachWhom) {
  statuses_[0].set_state("waiting");
  statuses_[0].mutable_peers(1)->set_connected(false);
  for (size_t i = 0; i < 3; ++i) {
    statuses_[i].mutable_peers(0)->set_liveness("dead");
    cluster_.node(i).SetStatus(statuses_[i]);
  }
  EXPECT_THAT(Run({"status"}).out,
              HasSubstr("n1 can't reach n2, n3. Through it, no key can be read or written\n"
                        "n2, n3 can't reach n1. Through them, all keys can be read and written\n"
                        "2 of 3 members serve. The network is partitioned. Only n2, n3 can read and write all keys\n"));
  json document = json::parse(Run({"status", "-o", "json"}).out);
  EXPECT_EQ(document["network_partitioned"], true);
  EXPECT_EQ(document["sides"][0]["cannot_reach"], json({"n2", "n3"}));
  EXPECT_EQ(document["sides"][0]["quorum"], false);
}

TEST_F(AdminCommandsTest, EachNodeSaysWhomItHoldsAlive) {
  statuses_[0].mutable_peers(0)->set_liveness("alive");
  statuses_[0].mutable_peers(1)->set_liveness("dead");
  statuses_[0].mutable_peers(1)->set_incarnation(6);
  statuses_[0].mutable_peers(1)->set_connected(false);
  statuses_[1].mutable_peers(1)->set_liveness("suspect");
  SetFigure(&statuses_[1], "henge_gossip_bad_messages_total", 5);
  for (size_t i = 0; i < 2; ++i) cluster_.node(i).SetStatus(statuses_[i]);
  CliResult result = Run({"status", "--peers"});
  EXPECT_THAT(result.out, HasSubstr("n2 0.7 ms, n3 dead (not connected)"));
  EXPECT_THAT(result.out, HasSubstr("n1 0.7 ms, n3 suspect"));
  EXPECT_THAT(result.err, HasSubstr("n2 was sent just now 5 gossip messages that it can't read"));
  json document = json::parse(Run({"status", "-o", "json"}).out);
  const json& peer = document["members"][0]["status"]["peers"][1];
  EXPECT_EQ(peer["liveness"], "dead");
  EXPECT_EQ(peer["incarnation"], 6);
  EXPECT_EQ(document["members"][1]["status"]["figures"]["henge_gossip_bad_messages_total"], 5);
}

TEST_F(AdminCommandsTest, StatusIsThatOfTheNewestClusterState) {
  ClusterState next = cluster_.state();
  next.version = StateVersion(5);
  for (size_t i = 1; i < 3; ++i) {
    cluster_.node(i).SetState(next);
    statuses_[i].set_state_version(5);
    cluster_.node(i).SetStatus(statuses_[i]);
  }
  EXPECT_THAT(Run({"status", "-e", cluster_.node(0).address()}).err,
              HasSubstr("n1 has version 1 of the cluster state, not 5"));
}

// As after the loss of a member while data moved.
TEST_F(AdminCommandsTest, StatusNamesPartitionsWithTooFewCopiesAndHowToMakeThem) {
  ClusterState state = cluster_.state();
  for (size_t p = 0; p < 7; ++p) state.owners[p].pop_back();
  for (size_t i = 0; i < 3; ++i) cluster_.node(i).SetState(state);
  const CliResult result = Run({"status"});
  EXPECT_EQ(result.code, ExitCode::kOk);
  EXPECT_THAT(result.err, HasSubstr("there are too few copies of 7 partitions: 'henge cluster commit 1' makes"));
  EXPECT_EQ(json::parse(Run({"status", "-o", "json"}).out)["partitions_short_of_copies"], 7);
}

TEST_F(AdminCommandsTest, StatusPointsAtWhatIsOdd) {
  statuses_[0].set_cluster(7);
  statuses_[1].set_name("n9");
  statuses_[1].set_state_version(5);
  statuses_[2].set_disk("full");
  SetFigure(&statuses_[2], "henge_dot_collisions_total", 1);
  SetFigure(&statuses_[2], "henge_unknown_calls_refused_total", 6);
  SetFigure(&statuses_[2], "henge_aae_refused_total", 7);
  SetFigure(&statuses_[2], "henge_aae_rounds_refused_total", 8);
  SetFigure(&statuses_[2], "henge_hints_refused_total", 9, "full");
  SetFigure(&statuses_[2], "henge_hints_refused_total", 10, "no member");
  SetFigure(&statuses_[2], "henge_hints_unreadable", 11);
  for (size_t i = 0; i < 3; ++i) cluster_.node(i).SetStatus(statuses_[i]);
  std::string err = Run({"status"}).err;
  EXPECT_THAT(err, HasSubstr("n1 answers for another cluster"));
  EXPECT_THAT(err, HasSubstr("answers n9, not n2"));
  EXPECT_THAT(err, HasSubstr("version 5 of the cluster state, not 1"));
  EXPECT_THAT(err, HasSubstr("short of room: it refuses all writes"));
  EXPECT_THAT(err, HasSubstr("reused identity"));
  EXPECT_THAT(err, HasSubstr("n3 refuses calls, 6 just now, of peers"));
  EXPECT_THAT(err, HasSubstr("n3 has refused 7 anti-entropy rounds just now, and its peers 8 of its own"));
  EXPECT_THAT(err, HasSubstr("n3 refuses hints, 9 just now"));
  EXPECT_THAT(err, HasSubstr("n3 was sent 10 hints just now for members that are not in the cluster"));
  EXPECT_THAT(err, HasSubstr("n3 can't read 11 hints, as its disk is damaged"));
}

TEST_F(AdminCommandsTest, StatusAsJsonHasTheFigures) {
  v1::Figure* durations = statuses_[0].add_figures();
  durations->set_name("henge_request_duration_seconds");
  durations->set_kind(v1::FIGURE_KIND_HISTOGRAM);
  durations->set_value(5);
  durations->set_sum(0.25);
  for (double up_to : {0.1, std::numeric_limits<double>::infinity()}) {
    durations->add_buckets()->set_up_to(up_to);
    durations->mutable_buckets(durations->buckets_size() - 1)->set_count(up_to < 1 ? 4 : 1);
  }
  cluster_.node(0).SetStatus(statuses_[0]);
  json document = json::parse(Run({"status", "-o", "json"}).out);
  EXPECT_EQ(document["state_version"], 1);
  EXPECT_EQ(document["replicas"], 3);
  ASSERT_EQ(document["members"].size(), 3u);
  const json& first = document["members"][0];
  EXPECT_EQ(first["name"], "n1");
  EXPECT_EQ(first["owned_share"], 1.0);
  EXPECT_EQ(first["status"]["state"], "serving");
  const json& figures = first["status"]["figures"];
  EXPECT_EQ(first["status"]["keys"][0]["live"], 1234);
  EXPECT_EQ(figures["henge_request_duration_seconds"],
            json::parse(R"({"count": 5, "sum": 0.25, "up_to": {"0.1": 4, "inf": 1}})"));
  EXPECT_EQ(first["status"]["peers"][0]["latency_p95_us"], 700);
}

TEST_F(AdminCommandsTest, RingShowsSharesAndPlacement) {
  CliResult ring = Run({"ring"});
  EXPECT_EQ(ring.code, ExitCode::kOk);
  EXPECT_THAT(ring.out, HasSubstr("16384 partitions, 3 replicas each, 1 replica set\n"));
  EXPECT_THAT(ring.out, HasSubstr(cluster_.node(2).address()));
  json document = json::parse(Run({"ring", "-o", "json"}).out);
  EXPECT_EQ(document["partitions"], 16384);
  EXPECT_EQ(document["members"][1]["owned_partitions"], 16384);
}

TEST_F(AdminCommandsTest, RingOfAKeyShowsItsOwnersInOrder) {
  FakeCluster five(5, 3);
  json document = json::parse(Run({"ring", "{tag}x", "-o", "json", "-e", five.node(0).address()}).out);
  EXPECT_EQ(document["hashed"], "tag");
  ASSERT_EQ(document["owners"].size(), 3u);
  EXPECT_EQ(document["fallbacks"].size(), 2u);
  for (size_t i = 0; i < 3; ++i) {
    std::string name = document["owners"][i];
    EXPECT_EQ(five.state().FindMemberByName(name)->client_address, five.Owner("{tag}x", i).address());
  }
  std::string text = Run({"ring", "{tag}x", "-e", five.node(0).address()}).out;
  EXPECT_THAT(text, HasSubstr("owner 1"));
  EXPECT_THAT(text, HasSubstr("fallback 2"));
  EXPECT_THAT(text, HasSubstr("hash tag   tag"));
}

TEST_F(AdminCommandsTest, NoNodeAtAllIsUnavailable) {
  for (size_t i = 0; i < 3; ++i) cluster_.node(i).Stop();
  for (const char* command : {"status", "ring"}) {
    CliResult result = Run({command});
    EXPECT_EQ(result.code, ExitCode::kUnavailable) << command;
    EXPECT_THAT(result.err, HasSubstr("Is henged running"));
  }
}

TEST_F(AdminCommandsTest, ClusterBootstrapNamesWhoNeverStarts) {
  EXPECT_EQ(Run({"cluster", "bootstrap"}).code, ExitCode::kUsage);
  std::string asked;
  cluster_.node(0).OnBootstrap([&asked](const v1::BootstrapRequest& request) {
    for (const std::string& name : request.without()) asked += name + " ";
    v1::BootstrapReply reply;
    reply.set_state_version(2);
    return reply;
  });
  const CliResult bound = Run({"cluster", "bootstrap", "--without", "n3"});
  EXPECT_EQ(bound.code, ExitCode::kOk) << bound.err;
  EXPECT_EQ(asked, "n3 ");
  EXPECT_THAT(bound.out, HasSubstr("without n3, cluster state version 2"));
  cluster_.node(0).OnBootstrap([](const v1::BootstrapRequest&) {
    v1::BootstrapReply reply;
    reply.set_code(static_cast<uint32_t>(absl::StatusCode::kFailedPrecondition));
    reply.set_message("n3 has started");
    return reply;
  });
  const CliResult refused = Run({"cluster", "bootstrap", "--without", "n3"});
  EXPECT_NE(refused.code, ExitCode::kOk);
  EXPECT_THAT(refused.err, HasSubstr("n3 has started"));
}

// A recovery shows its plan, and runs only with --force (P32).
TEST_F(AdminCommandsTest, ClusterRecoverShowsWhatItDoesAndDoesItByForceOnly) {
  v1::RecoverRequest asked;
  cluster_.node(0).OnRecover([&asked](const v1::RecoverRequest& request) {
    asked = request;
    v1::RecoverReply reply;
    auto* stays = reply.add_members();
    stays->set_name("n2"), stays->set_stays(true), stays->set_owned_before(10), stays->set_owned_after(16384);
    stays->set_recovering(16374);
    reply.add_members()->set_name("n3");
    reply.set_partitions_lost(17);
    reply.set_partitions_at_risk(23);
    reply.set_done(request.force());
    if (request.force()) reply.set_cluster(0xabc), reply.add_unconfirmed("n2");
    reply.set_state_version(1 << 20);
    return reply;
  });
  const CliResult shown = Run({"cluster", "recover"});
  EXPECT_EQ(shown.code, ExitCode::kOk) << shown.err;
  EXPECT_FALSE(asked.force());
  EXPECT_EQ(asked.survivors_size(), 0);
  EXPECT_THAT(shown.out, HasSubstr("nothing was changed"));
  EXPECT_THAT(shown.out, HasSubstr("17 have lost all owners"));
  EXPECT_THAT(shown.out, HasSubstr("given up"));
  const CliResult done = Run({"cluster", "recover", "--force", "--survivor", "n2", "--survivor", "n1"});
  EXPECT_EQ(done.code, ExitCode::kOk) << done.err;
  EXPECT_TRUE(asked.force());
  ASSERT_EQ(asked.survivors_size(), 2);
  EXPECT_EQ(asked.survivors(0), "n2");
  EXPECT_THAT(done.out, HasSubstr("0000000000000abc"));
  EXPECT_THAT(done.err, HasSubstr("not confirmed by n2"));
  const CliResult json = Run({"cluster", "recover", "-o", "json"});
  EXPECT_THAT(json.out, HasSubstr("\"partitions_at_risk\": 23"));
}

TEST_F(AdminCommandsTest, ClusterRecoverTellsWhyItRefuses) {
  EXPECT_EQ(Run({"cluster", "recover", "--without", "n3"}).code, ExitCode::kUsage);
  EXPECT_EQ(Run({"cluster", "bootstrap", "--without", "n3", "--force"}).code, ExitCode::kUsage);
  for (const auto& [code, exit] : {std::pair{absl::StatusCode::kFailedPrecondition, ExitCode::kError},
                                   std::pair{absl::StatusCode::kUnavailable, ExitCode::kUnavailable}}) {
    cluster_.node(0).OnRecover([code = code](const v1::RecoverRequest&) {
      v1::RecoverReply reply;
      reply.set_code(static_cast<uint32_t>(code));
      reply.set_message("nothing was changed, because");
      return reply;
    });
    const CliResult refused = Run({"cluster", "recover", "--force"});
    EXPECT_EQ(refused.code, exit);
    EXPECT_THAT(refused.err, HasSubstr("nothing was changed, because"));
  }
}

}  // namespace admin_commands_test
}  // namespace henge::cli
