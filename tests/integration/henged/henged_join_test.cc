// A single real node grows to three while a client reads and writes. Members move to other ports, leave, and come back.
#include <signal.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/model/ring/cluster_state.h"
#include "henge/admin.h"
#include "henge/client.h"
#include "tests/integration/harness/henge_command.h"
#include "tests/integration/harness/henged_cluster.h"
#include "tests/support/free_address.h"

namespace henge::chaos {
namespace henged_join_test {

using std::chrono::seconds;
using ::testing::HasSubstr;

constexpr int kKeys = 100;
constexpr Duration kAdminTime = seconds(10);

// Empty if the node doesn't answer.
ClusterState StateOf(RawClient& node) {
  v1::ClusterStateReply reply;
  grpc::ClientContext context;
  if (!node.admin().GetClusterState(&context, {}, &reply).ok()) return {};
  return ClusterState::Decode(reply.state()).value_or(ClusterState());
}

class HengedJoinTest : public ::testing::Test {
 protected:
  // Starts a node on any free ports. `seed` is the one that it joins, or empty.
  std::unique_ptr<HengedProcess> Start(const std::string& data, const std::string& seed,
                                       std::vector<std::string> more = {}) {
    std::vector<std::string> flags = {"--data-dir=" + scratch_ / data, "--client-listen=127.0.0.1:0",
                                      "--peer-listen=127.0.0.1:0", "--shards=2"};
    if (!seed.empty()) flags.push_back("--join=" + seed);
    flags.insert(flags.end(), more.begin(), more.end());
    return std::make_unique<HengedProcess>(scratch_, std::move(flags));
  }

  // Reads and rewrites the next key.
  void Work(Client& client) {
    const std::string key = "key" + std::to_string(next_ % kKeys);
    const auto read = client.Get(key, {.quorum = Quorum::Default().Strict()});
    ASSERT_TRUE(read.ok()) << key << ": " << read.status();
    if (next_ >= kKeys) {
      ASSERT_EQ(read->values, std::vector{values_[next_ % kKeys]}) << key;
    }
    const std::string value = "v" + std::to_string(next_);
    const WriteResult written = client.Put(key, value, read->context, {.quorum = Quorum::Default().Strict()});
    ASSERT_TRUE(written.ok()) << key << ": " << written.status;
    values_[next_++ % kKeys] = value;
  }

  // Commits the present plan, and works until nothing moves any more.
  void CommitAndWork(Client& client, const std::string& endpoint) {
    // The state may move on in between, because new members get their votes.
    const auto begun = [&endpoint] {
      const auto plan = GetPlan(endpoint, kAdminTime);
      return plan.ok() &&
             ChangeTopology(endpoint, {.action = TopologyOrder::Action::kCommit, .planned = plan->state_version},
                            kAdminTime)
                 .ok();
    };
    ASSERT_TRUE(HengedCluster::AwaitTrue(begun));
    const auto ended = [&] {
      Work(client);
      const auto now = GetPlan(endpoint, kAdminTime);
      return HasFatalFailure() || (now.ok() && now->planned + now->copying + now->ending == 0 && now->copies == 0);
    };
    ASSERT_TRUE(HengedCluster::AwaitTrue(ended));
  }

  // Nobody removes n1 or has the member "extra" replace it, neither by a call nor by the command. All are told `why`.
  static void ExpectKept(const std::string& endpoint, bool force, const std::string& why) {
    using Action = TopologyOrder::Action;
    for (const Action action : {Action::kRemove, Action::kReplace}) {
      const absl::Status refused =
          ChangeTopology(endpoint, {.action = action, .name = "n1", .force = force, .successor = "extra"}, kAdminTime)
              .status();
      EXPECT_TRUE(absl::IsFailedPrecondition(refused)) << refused;
      EXPECT_THAT(std::string(refused.message()), HasSubstr(why));
      std::vector<std::string> command = {"cluster", "remove", "n1"};
      if (action == Action::kReplace) command = {"cluster", "replace", "n1", "extra"};
      if (force) command.emplace_back("--force");
      const HengeResult said = Henge(endpoint, command);
      EXPECT_NE(said.code, cli::ExitCode::kOk);
      EXPECT_THAT(said.err, HasSubstr(why));
    }
  }

  TempDir scratch_;
  std::vector<std::string> values_ = std::vector<std::string>(kKeys);
  size_t next_ = 0;
};

TEST_F(HengedJoinTest, ASingleNodeGrowsUnderLoadAndItsMembersMayMove) {
  // A crash has interrupted the deletion of an earlier member's data.
  std::filesystem::create_directories(scratch_ / "a/data.left/more");
  auto first = Start("a", "");
  ASSERT_TRUE(first->AwaitReady());
  EXPECT_FALSE(std::filesystem::exists(scratch_ / "a/data.left"));
  auto client = Client::Connect(first->client_address());
  ASSERT_TRUE(client.ok()) << client.status();
  for (int i = 0; i < kKeys; ++i) ASSERT_NO_FATAL_FAILURE(Work(*client));
  auto second = Start("b", first->peer_address());
  ASSERT_TRUE(second->AwaitReady());
  auto third = Start("c", second->peer_address(), {"--name=extra"});
  ASSERT_TRUE(third->AwaitReady());
  // It has the only copy of all data.
  ExpectKept(first->client_address(), /*force=*/true, "n1 answers, so it can hand over its data");
  ASSERT_NO_FATAL_FAILURE(CommitAndWork(*client, first->client_address()));

  // The member comes back on other ports, without being told its cluster, and serves alone with one of the others.
  third->Kill();
  third = Start("c", "");
  ASSERT_TRUE(third->AwaitReady());
  first->Kill();
  for (int i = 0; i < 2 * kKeys; ++i) ASSERT_NO_FATAL_FAILURE(Work(*client));
  ExpectKept(third->client_address(), /*force=*/false, "n1 owns 16384 partitions, which would have one copy less");
}

TEST_F(HengedJoinTest, WhoCanNotJoinIsToldWhyAndWhoHasLeftJoinsAnew) {
  auto first = Start("a", "", {"--cluster-token=right"});
  ASSERT_TRUE(first->AwaitReady());
  const auto refusal = [&](const std::string& seed, std::vector<std::string> more) {
    auto refused = Start("x", seed, std::move(more));
    EXPECT_EQ(refused->AwaitExit()->code, 1);
    return refused->Stderr();
  };
  EXPECT_THAT(refusal(first->peer_address(), {"--cluster-token=wrong"}), HasSubstr("another token"));
  EXPECT_THAT(refusal(first->peer_address(), {"--name=n1"}), HasSubstr("give this node another name"));
  EXPECT_THAT(refusal(first->client_address(), {}), HasSubstr("give a member's peer port"));

  auto second = Start("b", first->peer_address());
  ASSERT_TRUE(second->AwaitReady());
  const std::string endpoint = first->client_address();
  const auto leave = ChangeTopology(endpoint, {.action = TopologyOrder::Action::kLeave, .name = "n2"}, kAdminTime);
  ASSERT_TRUE(leave.ok()) << leave.status();
  ASSERT_TRUE(second->AwaitStderr("LeftCluster"));
  second->Signal(SIGTERM);
  ASSERT_TRUE(second->AwaitExit().has_value());
  // Only the cluster that it has left can say that nobody needs its store any more.
  auto other = Start("o", "");
  ASSERT_TRUE(other->AwaitReady());
  second = Start("b", other->peer_address());
  EXPECT_EQ(second->AwaitExit()->code, 1);
  EXPECT_THAT(second->Stderr(), HasSubstr("has left another cluster"));
  other->Signal(SIGTERM);
  ASSERT_TRUE(other->AwaitExit().has_value());
  other = Start("o", first->peer_address());
  EXPECT_EQ(other->AwaitExit()->code, 1);
  EXPECT_THAT(other->Stderr(), HasSubstr("a cluster of this node alone"));

  std::filesystem::create_directories(scratch_ / "b/hints.damaged");
  second = Start("b", first->peer_address());
  ASSERT_TRUE(second->AwaitReady());
  EXPECT_FALSE(std::filesystem::exists(scratch_ / "b/hints.damaged")) << "it belongs to the member that has left";
  const auto plan = GetPlan(endpoint, kAdminTime);
  ASSERT_TRUE(plan.ok()) << plan.status();
  ASSERT_EQ(plan->members.size(), 2u);
  EXPECT_EQ(plan->members[1].name, "n3") << "it is a new member";
  EXPECT_THAT(first->Stderr(), testing::Not(HasSubstr("ForeignStateRefused")));
  EXPECT_THAT(second->Stderr(), testing::Not(HasSubstr("PeerRefused")));
}

TEST_F(HengedJoinTest, AMemberThatHasJoinedStartsAgainOnAnEmptyDisk) {
  auto first = Start("a", "");
  ASSERT_TRUE(first->AwaitReady());
  std::vector<std::string> flags = {"--data-dir=" + scratch_ / "b", "--client-listen=" + FreeAddress(),
                                    "--peer-listen=" + FreeAddress(), "--join=" + first->peer_address(), "--zone=east"};
  auto second = std::make_unique<HengedProcess>(scratch_, flags);
  ASSERT_TRUE(second->AwaitReady());
  auto client = Client::Connect(first->client_address());
  ASSERT_TRUE(client.ok()) << client.status();
  for (int i = 0; i < kKeys; ++i) ASSERT_NO_FATAL_FAILURE(Work(*client));
  ASSERT_NO_FATAL_FAILURE(CommitAndWork(*client, first->client_address()));
  second->Kill();
  std::filesystem::remove_all(scratch_ / "b");
  flags.back() = "--zone=west";
  second = std::make_unique<HengedProcess>(scratch_, flags);
  ASSERT_TRUE(second->AwaitListening() && second->AwaitStderr("StoreBoundAnew")) << second->Stderr();
  EXPECT_THAT(second->Stderr(), HasSubstr("'henge cluster zone n2 west'"));
  EXPECT_THAT(Henge(first->client_address(), {"doctor"}).out, HasSubstr("'henge cluster zone n2 west'"));
  RawClient back(second->client_address());
  EXPECT_TRUE(HengedCluster::AwaitTrue([&back] { return back.Figure("henge_keys") == kKeys; }));
  EXPECT_EQ(StateOf(back).members.size(), 2u);
}

TEST_F(HengedJoinTest, AMemberIsRefusedOnlyIfAllItsSeedsBelongToAnotherCluster) {
  auto first = Start("a", "");
  auto other = Start("o", "");
  ASSERT_TRUE(first->AwaitReady() && other->AwaitReady());
  const std::string own = first->peer_address(), foreign = other->peer_address();
  auto second = Start("b", own);
  ASSERT_TRUE(second->AwaitReady());
  second->Kill();
  second = Start("b", foreign);
  const auto refused = second->AwaitExit();
  ASSERT_TRUE(refused.has_value());
  EXPECT_EQ(refused->code, 1);
  EXPECT_THAT(second->Stderr(), HasSubstr("member n2 of another cluster than the one at " + foreign));

  const auto starts_with = [&](const std::string& seeds) {
    second = Start("b", seeds);
    const bool started = second->AwaitListening();
    second->Kill();
    return started;
  };
  EXPECT_TRUE(starts_with(foreign + "," + own));
  first->Signal(SIGSTOP);
  EXPECT_TRUE(starts_with(own)) << "the seed hangs";
  first->Kill();
  first = std::make_unique<HengedProcess>(
      scratch_, std::vector<std::string>{"--data-dir=" + scratch_ / "empty", "--client-listen=127.0.0.1:0",
                                         "--peer-listen=" + own});
  ASSERT_TRUE(first->AwaitReady());
  EXPECT_TRUE(starts_with(own)) << "the seed has lost its disk, and founded a cluster of its own";
}

TEST_F(HengedJoinTest, AMemberCatchesUpAlthoughAllThatItKnowsHaveLeft) {
  auto first = Start("a", "");
  ASSERT_TRUE(first->AwaitReady());
  const std::vector<std::string> flags = {"--data-dir=" + scratch_ / "b", "--client-listen=" + FreeAddress(),
                                          "--peer-listen=" + FreeAddress(), "--join=" + first->peer_address()};
  auto away = std::make_unique<HengedProcess>(scratch_, flags);
  ASSERT_TRUE(away->AwaitReady());
  away->Kill();
  auto third = Start("c", first->peer_address());
  ASSERT_TRUE(third->AwaitReady());
  auto fourth = Start("d", first->peer_address());
  ASSERT_TRUE(fourth->AwaitReady());
  const auto is_done = [&third](const std::vector<std::string>& command) {
    return HengedCluster::AwaitTrue([&] { return Henge(third->client_address(), command).code == cli::ExitCode::kOk; });
  };
  RawClient asked(third->client_address());
  ASSERT_TRUE(HengedCluster::AwaitTrue([&asked] { return StateOf(asked).Voters().size() == 3; }));
  first->Kill();
  ASSERT_TRUE(is_done({"cluster", "remove", "n1", "--force"}));

  away = std::make_unique<HengedProcess>(scratch_, flags);
  ASSERT_TRUE(away->AwaitListening());
  RawClient back(away->client_address());
  ASSERT_TRUE(HengedCluster::AwaitTrue([&back] { return StateOf(back).FindMemberByName("n4") != nullptr; }));
  EXPECT_TRUE(HengedCluster::AwaitTrue([&back] { return back.Put("key", "value").ok(); }));
}

TEST_F(HengedJoinTest, AMemberThatHasMissedAnothersMoveLearnsItFromThatOne) {
  auto first = Start("a", "");
  ASSERT_TRUE(first->AwaitReady());
  const std::vector<std::string> flags = {"--data-dir=" + scratch_ / "b", "--client-listen=" + FreeAddress(),
                                          "--peer-listen=" + FreeAddress(), "--join=" + first->peer_address()};
  auto away = std::make_unique<HengedProcess>(scratch_, flags);
  ASSERT_TRUE(away->AwaitReady());
  auto third = Start("c", first->peer_address());
  ASSERT_TRUE(third->AwaitReady());
  RawClient asked(third->client_address());
  ASSERT_TRUE(HengedCluster::AwaitTrue([&asked] { return StateOf(asked).Voters().size() == 3; }));
  away->Kill();
  third->Kill();
  third = Start("c", "");
  ASSERT_TRUE(third->AwaitListening() && third->AwaitStderr("AddressChanged"));
  first->Kill();

  away = std::make_unique<HengedProcess>(scratch_, flags);
  ASSERT_TRUE(away->AwaitListening());
  RawClient back(away->client_address());
  EXPECT_TRUE(HengedCluster::AwaitTrue([&] {
    const ClusterState state = StateOf(back);
    const Member* const moved = state.FindMemberByName("n3");
    return moved != nullptr && moved->peer_address == third->peer_address();
  }));
}

// The others would dial themselves.
TEST_F(HengedJoinTest, AMemberDoesNotMoveToWhereTheOthersCanNotReachIt) {
  auto first = Start("a", "", {"--peer-advertise=192.0.2.1:7401"});
  ASSERT_TRUE(first->AwaitReady());
  const std::string dial = "--peer-dial=n1=" + first->peer_address();
  auto second = Start("b", first->peer_address(), {dial});
  ASSERT_TRUE(second->AwaitReady());
  second->Kill();
  second = Start("b", "", {dial});
  EXPECT_EQ(second->AwaitExit()->code, 1);
  EXPECT_THAT(second->Stderr(), HasSubstr("can't reach it"));
}

// Only the node that is asked can't reach the member.
TEST_F(HengedJoinTest, AMemberThatOthersReachIsNotRemovedByForce) {
  auto first = Start("a", "");
  ASSERT_TRUE(first->AwaitReady());
  auto second = Start("b", first->peer_address());
  ASSERT_TRUE(second->AwaitReady());
  auto third = Start("c", first->peer_address());
  ASSERT_TRUE(third->AwaitReady());
  first->Kill();
  first = Start("a", "", {"--peer-dial=n3=127.0.0.1:1"});
  ASSERT_TRUE(first->AwaitReady());
  const HengeResult kept = Henge(first->client_address(), {"cluster", "remove", "n3", "--force"});
  EXPECT_NE(kept.code, cli::ExitCode::kOk);
  EXPECT_THAT(kept.err, HasSubstr("other members may"));
  third->Kill();
  const auto removed = [&first] {
    return Henge(first->client_address(), {"cluster", "remove", "n3", "--force"}).code == cli::ExitCode::kOk;
  };
  EXPECT_TRUE(HengedCluster::AwaitTrue(removed));
}

}  // namespace henged_join_test
}  // namespace henge::chaos
