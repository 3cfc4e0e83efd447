// Blocking commands on whole nodes: their order, their cost, and what faults do to them (T39).
#include <chrono>
#include <functional>
#include <map>

#include "absl/strings/str_cat.h"
#include "core/runtime/client_wait.h"
#include "membership/topology/topology_changes.h"
#include "membership/topology/topology_plan.h"
#include "tests/scenario/typed/dispatcher_scene.h"

namespace henge::sim {
namespace blocking_test {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

std::string Popped(const absl::AlphaNum& item) {
  return absl::StrCat("*2\r\n$1\r\nq\r\n$", item.size(), "\r\n", item, "\r\n");
}

class BlockingScenario : public DispatcherScene {
 protected:
  void SetUp() override {
    DispatcherScene::SetUp();
    ASSERT_EQ(Do(owners_[0], {"LLEN", "q"}), ":0\r\n");
    scene_.Run(seconds(1));
  }

  std::vector<Client> BlockInTurn(const std::vector<int>& nodes, size_t count, Duration pause = Duration{0}) {
    std::vector<Client> clients;
    for (size_t i = 0; i < count; ++i, scene_.Run(pause)) clients.push_back(Block(nodes[i % nodes.size()]));
    return clients;
  }
  std::string ReplyOf(const Client& client) { return Await(client.reply).replies.at(0); }
  static CommandWords PushOf(size_t count) {
    CommandWords push = {"RPUSH", "q"};
    for (size_t i = 0; i < count; ++i) push.push_back(absl::StrCat(i));
    return push;
  }
  void ExpectServedInOrder(int pusher, const std::vector<Client>& clients) {
    Do(pusher, PushOf(clients.size()));
    for (size_t i = 0; i < clients.size(); ++i) ASSERT_EQ(ReplyOf(clients[i]), Popped(i));
    EXPECT_EQ(Do(pusher, {"LLEN", "q"}), ":0\r\n");
  }
  uint64_t Figure(int node, const char* name) {
    uint64_t sum = 0;
    for (int shard = 0; shard < 2; ++shard) sum += scene_.node(node).node().shard(shard).Figures().figures.Of(name);
    return sum;
  }
  Duration TimeOf(const std::function<void()>& action) {
    const SimTime begun = scene_.scheduler().now();
    action();
    return scene_.scheduler().now() - begun;
  }
  // Splits the network, with the last owner and `other_` on one side.
  void Split() {
    for (const int one : {owners_[2], other_}) {
      for (const int another : {owners_[0], owners_[1], scene_.Others(tag_)[1]}) scene_.CutBoth(one, another);
    }
  }

  const std::vector<int> survivors_ = {owners_[1], other_, owners_[2]};
};

TEST_F(BlockingScenario, TheFirstToComeIsServedFirstAfterManyRenewals) {
  const std::vector<Client> clients = BlockInTurn({1, 2, 3, 4, 5}, 10, milliseconds(370));
  scene_.Run(seconds(70));
  ExpectServedInOrder(other_, clients);
  EXPECT_EQ(Figure(owners_[0], "henge_typed_blocked_commands"), 0U);
}

TEST_F(BlockingScenario, AWaiterComesBeforeTheNextCommandButAfterATransaction) {
  Client client = Block(other_);
  Call(owners_[0], {.commands = {{"RPUSH", "q", "a"}, {"DEL", "q"}}, .transaction = true});
  EXPECT_THAT(Call(owners_[0], {.commands = {{"RPUSH", "q", "b"}, {"LPOP", "q"}}}).replies,
              ElementsAre(":1\r\n", "$-1\r\n"));
  EXPECT_EQ(ReplyOf(client), Popped("b"));

  client = Block(other_);
  Send(owners_[0], {.commands = {{"RPUSH", "q", "c"}}});
  EXPECT_EQ(Do(owners_[0], {"LPOP", "q"}), "$-1\r\n");
  EXPECT_EQ(ReplyOf(client), Popped("c"));
}

TEST_F(BlockingScenario, AWaiterOfTheSequencersNodeIsServedInTheBatchOfThePush) {
  const Client last = Block(owners_[0]);
  Block(owners_[0], {"BLMOVE", "first", "q", "LEFT", "LEFT", "0"});
  const uint64_t batches = Figure(owners_[0], "henge_typed_batches_total");
  Do(other_, {"RPUSH", "first", "a"});
  EXPECT_EQ(ReplyOf(last), Popped("a"));
  EXPECT_EQ(Figure(owners_[0], "henge_typed_batches_total"), batches + 1);
}

TEST_F(BlockingScenario, ALongLineCostsNeitherARunNorARoundTripForEachWaiter) {
  const Client first = Block(other_);
  const std::vector<Client> clients = BlockInTurn(survivors_, 500);
  scene_.Run(milliseconds(10));
  const uint64_t probes = Figure(owners_[0], "henge_typed_probes_total");
  Do(other_, {"RPUSH", "q", "a"});
  EXPECT_EQ(ReplyOf(first), Popped("a"));
  EXPECT_LE(Figure(owners_[0], "henge_typed_probes_total"), probes + 2);
  // A round trip takes half a millisecond.
  EXPECT_LT(TimeOf([&] { ExpectServedInOrder(other_, clients); }), milliseconds(60));
}

TEST_F(BlockingScenario, AnEntryReachesAllReadersAndOneConsumerOfEachGroup) {
  std::vector<Client> served;
  std::vector<Client> waiting = {Block(1, {"BLPOP", "s", "0"}), Block(2, {"XREAD", "BLOCK", "0", "STREAMS", "s", "9"})};
  for (const char* group : {"a", "b"}) {
    Do(1, {"XGROUP", "CREATE", "s", group, "$", "MKSTREAM"});
    served.push_back(Block(3, {"XREADGROUP", "GROUP", group, "one", "BLOCK", "0", "STREAMS", "s", ">"}));
    waiting.push_back(Block(4, {"XREADGROUP", "GROUP", group, "two", "BLOCK", "0", "STREAMS", "s", ">"}));
    served.push_back(Block(5, {"XREAD", "BLOCK", "0", "STREAMS", "s", "$"}));
  }
  Do(1, {"XADD", "s", "5-5", "f", "v"});
  for (const Client& client : served) EXPECT_THAT(ReplyOf(client), HasSubstr("5-5"));
  Do(1, {"PEXPIRE", "s", "100"});
  for (const Client& client : waiting) EXPECT_FALSE(client.reply->has_value());
  EXPECT_LT(TimeOf([&] { EXPECT_THAT(ReplyOf(waiting.back()), HasSubstr("NOGROUP")); }), milliseconds(150));
}

TEST_F(BlockingScenario, AWaitEndsWithItsTimeoutOrItsBudgetAndHoldsNoEarlierReplyBack) {
  const Duration waited = TimeOf([&] { EXPECT_EQ(Do(other_, {"BLPOP", "q", "7.5"}), "*-1\r\n"); });
  EXPECT_NEAR(waited / milliseconds(1), 7500, 20);
  const CommandReply cut = Call(other_, {.commands = {{"BLPOP", "q", "0"}, {"INCR", "n"}}, .budget = seconds(2)});
  EXPECT_TRUE(absl::IsDeadlineExceeded(cut.status) && !cut.in_doubt) << cut.status;
  const CommandReply before = Call(other_, {.commands = {{"INCR", "n"}, {"BLPOP", "q", "0"}}});
  EXPECT_THAT(before.replies, ElementsAre(":1\r\n"));
  EXPECT_EQ(before.rest.size(), 1U);
  EXPECT_EQ(Figure(owners_[0], "henge_typed_blocked_commands"), 0U);
}

TEST_F(BlockingScenario, NothingIsPoppedForAClientThatHasGoneOrWhoseNodeHas) {
  const Client gone = Block(owners_[2]);
  BlockInTurn({other_}, 20);
  const std::vector<Client> clients = BlockInTurn({owners_[1]}, 3);
  scene_.node(other_).PowerLoss();
  gone.wait->Stop(ClientWait::Reason::kGone);
  EXPECT_LT(TimeOf([&] { ExpectServedInOrder(owners_[0], clients); }), milliseconds(250)) << "one pause for all 20";
  scene_.Run(seconds(4));
  EXPECT_EQ(Figure(owners_[0], "henge_typed_blocked_commands"), 0U);
}

TEST_F(BlockingScenario, AnElementGoesBackIfItsClientLeavesDuringTheClaim) {
  for (int delay = 0; delay < 12'000; delay += 500) {
    const Client client = Block(other_);
    const Pending push = Send(owners_[0], {.commands = {PushOf(2)}});
    scene_.Run(microseconds(delay));
    if (client.reply->has_value()) client.wait->NoteReplyLost();
    client.wait->Stop(ClientWait::Reason::kGone);
    scene_.Run(seconds(1));
    ASSERT_EQ(Do(other_, {"LPOP", "q", "9"}), "*2\r\n$1\r\n0\r\n$1\r\n1\r\n") << delay;
  }
}

TEST_F(BlockingScenario, AHeldTransactionRunsOnceWheneverItsNodeIsCutOff) {
  const ClientWait::Connection connection{seconds(60), [] { return false; }};
  int answered_late = 0;
  for (int delay = 0; delay < 6000; delay += 500) {
    SCOPED_TRACE(delay);
    const auto wait = std::make_shared<ClientWait>(nullptr, connection);
    const int node = owners_[delay / 500 % 2];
    const std::string key = absl::StrCat("n", delay);
    const Pending held = Send(node, {.commands = {{"INCR", key}}, .transaction = true, .wait = wait});
    scene_.Run(microseconds(delay));
    scene_.Isolate(node);
    scene_.Run(seconds(30));
    const bool was_held = !held->has_value();
    scene_.Heal();
    const CommandReply reply = Await(held);
    scene_.Run(seconds(15));
    const std::string count = Do(other_, {"INCRBY", key, "0"});
    ASSERT_THAT(reply.replies, ElementsAre("*1\r\n:1\r\n"));
    ASSERT_EQ(count, ":1\r\n");
    if (was_held) ++answered_late;
  }
  EXPECT_GT(answered_late, 0);
}

TEST_F(BlockingScenario, NoWriteBeginsWhileTheMajorityShutsDown) {
  for (const int node : {owners_[1], owners_[2]}) scene_.node(node).node().Drain([] {});
  scene_.Run(milliseconds(200));
  const Pending write = Send(owners_[0], {.commands = {{"INCR", "n"}}});
  scene_.Run(milliseconds(200));
  EXPECT_FALSE(write->has_value());
  for (const int node : {owners_[1], owners_[2]}) {
    scene_.node(node).Kill();
    scene_.Start(node);
  }
  EXPECT_THAT(Await(write).replies, ElementsAre(":1\r\n"));
}

TEST_F(BlockingScenario, EachElementIsPoppedOnceWheneverTheSequencerDies) {
  for (int delay = 0; delay < 12'000; delay += 500) {
    SCOPED_TRACE(delay);
    Do(owners_[0], {"LLEN", "q"});
    const std::vector<Client> clients = BlockInTurn(survivors_, 3);
    const Pending push = Send(other_, {.commands = {PushOf(4)}});
    scene_.Run(microseconds(delay));
    delay % 1000 == 0 ? scene_.node(owners_[0]).Kill() : scene_.node(owners_[0]).PowerLoss();
    ASSERT_THAT(Await(push).replies, ElementsAre(":4\r\n"));
    ASSERT_THAT((std::vector{ReplyOf(clients[0]), ReplyOf(clients[1]), ReplyOf(clients[2])}),
                ::testing::UnorderedElementsAre(Popped(0), Popped(1), Popped(2)));
    scene_.Start(owners_[0]);
    scene_.Run(seconds(12));
    ASSERT_EQ(Do(owners_[0], {"LPOP", "q", "9"}), "*1\r\n$1\r\n3\r\n");
  }
  EXPECT_GT(scene_.Count("JobFound"), 0);
  EXPECT_GT(scene_.Count("JobLost"), 0);
}

TEST_F(BlockingScenario, TheOrderOutlastsATakeoverAndTheSequencersReturn) {
  const std::vector<Client> clients = BlockInTurn(survivors_, 9, milliseconds(370));
  scene_.node(owners_[0]).PowerLoss();
  scene_.Run(seconds(5));
  scene_.Start(owners_[0]);
  scene_.Run(seconds(20));
  ExpectServedInOrder(other_, clients);
}

TEST_F(BlockingScenario, WaitersHoldUpNoShutdown) {
  const Client own = Block(owners_[0]);
  const std::vector<Client> clients = BlockInTurn(survivors_, 3);
  const auto stopped = std::make_shared<bool>(false);
  scene_.node(owners_[0]).ShutDown([stopped] { *stopped = true; });
  EXPECT_TRUE(scene_.Until([&] { return *stopped; }, milliseconds(400)));
  EXPECT_THAT(ReplyOf(own), HasSubstr("had no effect: this node is shutting down"));
  scene_.Run(seconds(2));
  ExpectServedInOrder(other_, clients);
}

TEST_F(BlockingScenario, WaitersFollowTheirPartitionWhenItMoves) {
  const std::vector<Client> clients = BlockInTurn(survivors_, 6, milliseconds(370));
  ASSERT_EQ(scene_.Change(other_, LetLeave(absl::StrCat("n", owners_[0]))), absl::OkStatus());
  ASSERT_EQ(scene_.Change(other_, CommitPlan(*PlanTopology(State(other_)), false)), absl::OkStatus());
  ASSERT_TRUE(scene_.Until([this] { return State(other_).members.size() == 4; }, seconds(600)));
  ExpectServedInOrder(other_, clients);
}

TEST_F(BlockingScenario, AWaiterThatIsCutOffLosesNothingAndIsServedAlone) {
  const Client minority = Block(other_);
  const Client majority = Block(owners_[1]);
  Split();
  Do(owners_[0], {"RPUSH", "q", "a"});
  EXPECT_EQ(ReplyOf(majority), Popped("a"));
  scene_.Run(seconds(20));
  Do(owners_[2], {"RPUSH", "q", "b"});
  EXPECT_EQ(ReplyOf(minority), Popped("b"));
  EXPECT_FALSE(Await(minority.reply).exclusive);
}

TEST_F(BlockingScenario, AMergeWakesAWaiter) {
  Split();
  Do(owners_[2], {"LLEN", "q"});
  ASSERT_EQ(Do(owners_[2], {"RPUSH", "q", "a"}), ":1\r\n");
  const Client client = Block(owners_[1]);
  scene_.Heal();
  const RecordKey key = StoredKey(*FindDatabase(State(1), 0), "q");
  ASSERT_TRUE(scene_.Until([&] { return !scene_.node(owners_[0]).ReadRecord(key).empty(); }, kPatience));
  EXPECT_LT(TimeOf([&] { EXPECT_EQ(ReplyOf(client), Popped("a")); }), milliseconds(30));
}

TEST_F(BlockingScenario, AWaiterLeavesASequencerThatHasLostItsMajority) {
  const Client client = Block(owners_[0]);
  scene_.Isolate(owners_[0]);
  EXPECT_THAT(ReplyOf(client), HasSubstr("had no effect: the key needs a majority"));
}

TEST_F(BlockingScenario, MessagesThatComeTwiceOrLateLoseNoElement) {
  constexpr int kItems = 300;
  scene_.network().SetDefaultLink({.duplicate = 0.3, .reorder = 0.3});
  std::map<std::string, int> replies;
  std::vector<Pending> workers(6);
  for (int step = 0; step < kItems + 400; ++step, scene_.Run(milliseconds(step % 5 * 15))) {
    if (step < kItems) Send(owners_[0], {.commands = {{"RPUSH", "q", absl::StrCat(step)}}});
    for (size_t i = 0; i < workers.size(); ++i) {
      if (workers[i] != nullptr && !workers[i]->has_value()) continue;
      if (workers[i] != nullptr) ++replies[(*workers[i])->replies.at(0)];
      workers[i] = Send(survivors_[i % 3], {.commands = {{"BLPOP", "q", i < 2 ? "0" : "0.03"}}});
    }
  }
  for (int item = 0; item < kItems; ++item) ASSERT_EQ(replies[Popped(item)], 1) << item;
}

TEST_F(BlockingScenario, AWaiterBeyondTheLimitIsRefusedUntilAnotherLeaves) {
  CommandWords large(100'000, "q");
  large.front() = "BLPOP";
  large.back() = "0";
  const Client first = Block(owners_[0], large);
  EXPECT_THAT(Do(owners_[0], large), HasSubstr("too many blocked clients"));
  first.wait->Stop(ClientWait::Reason::kTimeout);
  EXPECT_EQ(ReplyOf(first), "*-1\r\n");
  ExpectServedInOrder(other_, {Block(owners_[0], large)});
}

}  // namespace blocking_test
}  // namespace henge::sim
