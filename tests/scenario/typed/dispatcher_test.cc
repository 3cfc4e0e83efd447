// The path of commands from a client's node to their sequencers: databases, roles, order, limits and failures.
#include "absl/strings/str_cat.h"
#include "tests/scenario/typed/dispatcher_scene.h"

namespace henge::sim {
namespace dispatcher_test {

using std::chrono::seconds;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr char kOk[] = "+OK\r\n";

class DispatcherScenario : public DispatcherScene {};

TEST_F(DispatcherScenario, ManyClientsAtAllNodesCreateADatabaseOnce) {
  const uint64_t before = State(1).version.value();
  std::vector<Pending> calls(500);
  for (size_t i = 0; i < calls.size(); ++i)
    calls[i] = Send(1 + static_cast<int>(i % 5), {.database = 3, .commands = {{"INCR", "n"}}});
  for (const Pending& call : calls) ASSERT_THAT(Await(call).replies, ElementsAre(StartsWith(":")));
  EXPECT_EQ(Do(1, {"GET", "n"}, 3), "$3\r\n500\r\n");
  EXPECT_EQ(State(1).version.value(), before + 1);
  Order({.action = BucketOrder::Action::kDrop, .name = "redis-3"});
  EXPECT_EQ(Do(2, {"GET", "n"}, 3), "$-1\r\n");
}

TEST_F(DispatcherScenario, ASequencerThatHasMissedANewDatabaseIsAskedAgain) {
  ASSERT_EQ(Do(other_, {"SET", "k", "v"}), kOk);
  for (const int database : {1, 2}) {
    scene_.Isolate(owners_[0]);
    ASSERT_TRUE(scene_.Change(other_, [database](const ClusterState& s) { return CreateDatabase(s, database); }).ok());
    scene_.Heal();
    ASSERT_EQ(FindDatabase(State(owners_[0]), database), nullptr);
    EXPECT_EQ(database == 1 ? Do(other_, {"INCR", "n"}, 1) : Do(other_, {"MOVE", "k", "2"}), ":1\r\n");
  }
}

TEST_F(DispatcherScenario, ABadCommandFailsAlone) {
  const CommandReply reply =
      Call(other_, {.commands = {{"INCR", "n"}, {"NOSUCH"}, {"GET"}, {}, {"INCR", "n"}, {"DBSIZE"}}});
  EXPECT_THAT(reply.replies, ElementsAre(":1\r\n", StartsWith("-ERR unknown command"), StartsWith("-ERR wrong number"),
                                         HasSubstr("empty"), ":2\r\n", ":1\r\n"));
  EXPECT_THAT(Call(1, {.commands = {{"INCR", "n"}, {"GET"}}, .transaction = true}).replies,
              ElementsAre(StartsWith("-ERR")));
  EXPECT_THAT(Do(1, {"SET", "n", std::string(kJobBytesMax, 'x')}), HasSubstr("(8 MiB)"));
  EXPECT_EQ(Do(1, {"INCR", "n"}), ":3\r\n");
  EXPECT_THAT(Do(1, {"GET", "n"}, kRedisDatabases), HasSubstr("out of range"));
  EXPECT_TRUE(absl::IsInvalidArgument(Call(1, {.bucket = "default", .commands = {{"GET", "n"}}}).status));
  EXPECT_TRUE(absl::IsNotFound(Call(1, {.bucket = "none", .commands = {{"GET", "n"}}}).status));
  EXPECT_TRUE(absl::IsInvalidArgument(Call(1, {}).status));
}

TEST_F(DispatcherScenario, T38ASpreadBucketKeepsTheOrderOfEachKeyAndSplitsOnlySixCommands) {
  Order({.name = "wide", .kind = "typed", .placement = "spread", .redis_db = 0});
  Order({.name = "locks", .kind = "linearizable", .redis_db = 1});
  for (const int database : {0, 1}) {
    CommandRequest request{.database = database};
    std::vector<std::string> sums;
    for (int i = 0; i < 80; ++i) {
      request.commands.push_back({"INCR", absl::StrCat("n", i % 7)});
      sums.push_back(absl::StrCat(":", i / 7 + 1, "\r\n"));
    }
    EXPECT_EQ(Call(1, request).replies, sums);
    request.commands = {{"MSET", "a", "1", "b", "2", "a", "3"}, {"MGET", "b", "c", "a"}, {"EXISTS", "a", "a", "b", "c"},
                        {"MSETNX", "c", "1", "d", "2"},         {"MSET", "c", "1", "d"}, {"DEL", "a", "b", "c", "a"}};
    EXPECT_THAT(Call(2, request).replies,
                ElementsAre(kOk, "*3\r\n$1\r\n2\r\n$-1\r\n$1\r\n3\r\n", ":3\r\n", StartsWith("-CROSSSLOT"),
                            StartsWith("-ERR wrong number"), ":2\r\n"));
    request = {.database = database, .commands = {{"INCR", "{t}a"}, {"INCR", "{t}b"}}, .transaction = true};
    EXPECT_THAT(Call(3, request).replies[0], StartsWith(database == 0 ? "*2\r\n:1\r\n:1\r\n" : "-CROSSSLOT"));
    EXPECT_THAT(Do(4, {"EVAL", "return redis.call('flushdb')", "0"}, database), StartsWith("-"));
  }
}

TEST_F(DispatcherScenario, AJobGetsTheDatabasesAndListingsThatItAsksFor) {
  Order({.name = "elsewhere", .kind = "typed", .redis_db = 2});
  const CommandWords count = {"EVAL", "return #redis.call('keys', '*')", "0"};
  EXPECT_THAT(
      Call(other_,
           {.commands =
                {{"MSET", "a", "1", "b", "2"}, count, {"MOVE", "a", "1"}, count, {"MOVE", "b", "2"}, {"GET", "b"}}})
          .replies,
      ElementsAre(kOk, ":2\r\n", ":1\r\n", ":1\r\n", StartsWith("-"), "$1\r\n2\r\n"));
  scene_.node(owners_[0]).Kill();
  EXPECT_THAT(Call(other_, {.commands = {{"SELECT", "1"}, {"KEYS", "*"}}, .transaction = true}).replies,
              ElementsAre("*2\r\n+OK\r\n*1\r\n$1\r\na\r\n"));
}

TEST_F(DispatcherScenario, LargeRepliesLeaveTheRestToTheClient) {
  ASSERT_EQ(Do(other_, {"SET", "large", std::string(600'000, 'x')}), kOk);
  CommandRequest request;
  for (int i = 0; i < 5; ++i) request.commands.insert(request.commands.end(), {{"GET", "large"}, {"INCR", "n"}});
  while (!request.commands.empty()) {
    CommandReply reply = Call(other_, request);
    ASSERT_EQ(reply.replies.size() + reply.rest.size(), request.commands.size());
    EXPECT_LE(reply.replies.size(), 6U);
    request.commands = std::move(reply.rest);
  }
  EXPECT_EQ(Do(other_, {"GET", "n"}), "$1\r\n5\r\n");
}

TEST_F(DispatcherScenario, T40AFailureSaysWhetherTheCommandMayHaveRun) {
  ASSERT_EQ(Do(other_, {"SET", "n", "1"}), kOk);
  for (int node = 1; node <= scene_.size(); ++node) {
    if (node != other_) scene_.Cut(node, other_);
  }
  const CommandReply lost = Call(other_, {.commands = {{"INCR", "n"}, {"GET", "n"}, {"DBSIZE"}, {"INCR", "n"}}});
  const auto no_effect = StartsWith("-ERR the command had no effect");
  EXPECT_THAT(lost.replies, ElementsAre(StartsWith("-ERR the outcome is unknown"), no_effect, no_effect, no_effect));
  EXPECT_TRUE(lost.in_doubt);
  EXPECT_EQ(Do(owners_[0], {"GET", "n"}), "$1\r\n2\r\n");
  EXPECT_THAT(Do(other_, {"GET", "n"}, 1), AllOf(no_effect, HasSubstr("majority")));
}

TEST_F(DispatcherScenario, FullDisksAreNamed) {
  planned_alarm_ = "DiskClassChanged";
  ASSERT_EQ(Do(other_, {"SET", "k", "v"}), kOk);
  for (int node = 1; node <= scene_.size(); ++node) scene_.node(node).LeaveFree(kSimFreeBytesForWrites / 2);
  scene_.Run(seconds(11));
  EXPECT_THAT(Do(other_, {"SET", "k", "w"}), AllOf(StartsWith("-"), HasSubstr("disk")));
  EXPECT_EQ(Do(other_, {"GET", "k"}), "$1\r\nv\r\n");
  EXPECT_EQ(Do(other_, {"FLUSHDB"}), kOk);
}

TEST_F(DispatcherScenario, ADrainWaitsForAllStepsOfARequest) {
  const Pending call = Send(other_, {.commands = {{"SET", "a", "1"}, {"KEYS", "*"}, {"MOVE", "a", "1"}}});
  scene_.node(other_).ShutDown([] {});
  EXPECT_THAT(Await(call).replies, ElementsAre(kOk, "*1\r\n$1\r\na\r\n", ":1\r\n"));
  EXPECT_TRUE(scene_.Until([this] { return !scene_.node(other_).running(); }, kPatience));
}

}  // namespace dispatcher_test
}  // namespace henge::sim
