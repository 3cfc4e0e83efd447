// Tests the sequencer of typed keys on whole nodes, under crashes and network partitions.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/model/ring/bucket_changes.h"
#include "tests/sim/cluster/command_client.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace tenures_test {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::HasSubstr;
using Kind = CommandEnd::Kind;

class TypedScenario : public ::testing::Test {
 protected:
  explicit TypedScenario(PlantedBug planted = PlantedBug::kNone, LevelRange levels = kKnownLevels)
      : scene_({.planted = planted, .reaping = {.interval = milliseconds(500)}, .upgrade = {.levels = levels}}) {}

  void SetUp() override {
    ASSERT_TRUE(scene_.Until([this] { return scene_.Settled(); }, seconds(60)));
    scene_.Run(seconds(10));
    const absl::Status created = scene_.Change(1, [](const ClusterState& first) {
      ClusterState state = *CreateTypedBucket(first, "sloppy", BucketPlacement::kSpread, {});
      state = *CreateTypedBucket(state, "strict", BucketPlacement::kSpread, {.mode = BucketMode::kStrict});
      return CreateBucket(state, "locks", ConflictPolicy::kNone, {});
    });
    ASSERT_TRUE(created.ok()) << created;
    scene_.Run(seconds(5));
  }
  void TearDown() override { EXPECT_THAT(scene_.Troubles("DiskClassChanged"), ::testing::IsEmpty()); }

  CommandEnd Run(int node, const CommandWords& words, const char* bucket = "sloppy") {
    return AwaitCommands(scene_.scheduler(), scene_.node(node),
                         {.bucket = bucket, .commands = {words}, .budget = seconds(5)});
  }
  // Partitions the network, with the last owner and one non-owner on one side and all other nodes on the other.
  void Split() {
    for (const int one : {owners_[2], others_[0]}) {
      for (const int other : {owners_[0], owners_[1], others_[1]}) scene_.CutBoth(one, other);
    }
  }
  // Sends `words` from every node but the first owner, and crashes that owner, the sequencer, after `delay`. Restarts
  // it, and returns the outcomes of the commands.
  std::vector<CommandEnd> RunWhileTheSequencerDies(const CommandWords& words, const char* bucket, Duration delay) {
    EXPECT_TRUE(Run(owners_[0], {"GET", "{k}a"}, bucket).exclusive);
    std::vector<CommandEnd> ends;
    for (const int node : {owners_[1], owners_[2], others_[0], others_[1]}) {
      SendCommands(scene_.scheduler(), scene_.node(node), {.bucket = bucket, .commands = {words}, .budget = seconds(1)},
                   [&ends](const CommandEnd& end) { ends.push_back(end); });
    }
    scene_.Run(delay);
    ++deaths_ % 2 == 0 ? scene_.node(owners_[0]).Kill() : scene_.node(owners_[0]).PowerLoss();
    scene_.Run(seconds(2));
    scene_.Start(owners_[0]);
    scene_.Run(seconds(12));
    return ends;
  }

  // Lets a write reach only the second owner, which becomes the sequencer, returns the new value to a reader, and dies.
  // Returns what the remaining owners then read.
  std::string ReadAgainWhatOneOwnerHad() {
    Run(owners_[0], {"SET", "k", "old"});
    scene_.Run(milliseconds(100));
    scene_.Cut(owners_[0], owners_[2]);
    scene_.Cut(owners_[1], owners_[0]);
    AwaitCommands(scene_.scheduler(), scene_.node(owners_[0]),
                  {.bucket = "sloppy", .commands = {{"SET", "k", "new"}}, .budget = milliseconds(50)});
    scene_.Heal();
    scene_.node(owners_[0]).Kill();
    EXPECT_EQ(Run(owners_[1], {"GET", "k"}).value.text, "new");
    scene_.node(owners_[1]).Kill();
    scene_.Start(owners_[0]);
    scene_.Run(seconds(5));
    return Run(owners_[2], {"GET", "k"}).value.text;
  }

  Scene scene_;
  const std::vector<int> owners_ = scene_.Owners("k");
  const std::vector<int> others_ = scene_.Others("k");
  int deaths_ = 0;
};

TEST_F(TypedScenario, T2AValueThatWasShownStays) { EXPECT_EQ(ReadAgainWhatOneOwnerHad(), "new"); }

// Runs at a cluster version without log entries. Only there can a batch be applied on a minority of the owners.
class NoEntriesScenario : public TypedScenario {
 protected:
  explicit NoEntriesScenario(PlantedBug planted = PlantedBug::kNone)
      : TypedScenario(planted, {kLevelFirst, kLevelOfTerms}) {}
};

TEST_F(NoEntriesScenario, T2AValueThatWasShownStays) { EXPECT_EQ(ReadAgainWhatOneOwnerHad(), "new"); }

class NoRewriteScenario : public NoEntriesScenario {
 protected:
  NoRewriteScenario() : NoEntriesScenario(PlantedBug::kNoRewrite) {}
};

TEST_F(NoRewriteScenario, T2WithoutTheRuleItGoesBack) { EXPECT_EQ(ReadAgainWhatOneOwnerHad(), "old"); }

TEST_F(TypedScenario, T30EachJobRunsOnceAndWithinASecondWheneverTheSequencerDies) {
  const CommandWords both = {"EVAL", "redis.call('incr', '{k}b') return redis.call('incr', KEYS[1])", "1", "{k}a"};
  std::set<int64_t> numbers;
  for (int delay = 0; delay < 10'000; delay += 250) {
    for (const CommandEnd& end : RunWhileTheSequencerDies(both, "sloppy", microseconds(delay))) {
      ASSERT_TRUE(end.exclusive) << delay << ": " << end.value.text;
      ASSERT_TRUE(numbers.insert(end.value.integer).second) << delay;
    }
    for (const char* key : {"{k}a", "{k}b"})
      ASSERT_EQ(Run(owners_[0], {"GET", key}).value.text, absl::StrCat(numbers.size()));
  }
  EXPECT_GT(scene_.Count("JobFound"), 0);
  EXPECT_GT(scene_.Count("JobLost"), 0);
}

TEST_F(NoEntriesScenario, T30AReplyThatATermHasMissedIsNotGiven) {
  ASSERT_EQ(Run(owners_[0], {"INCR", "{k}n"}).value.integer, 1);
  scene_.Run(milliseconds(100));
  // Only the last owner gets the next batch, and nothing that it sends arrives. The second owner then becomes the
  // sequencer with the first owner's vote.
  scene_.Cut(owners_[0], owners_[1]);
  for (int node = 1; node <= scene_.size(); ++node) scene_.Cut(owners_[2], node);
  CommandEnd first;
  SendCommands(scene_.scheduler(), scene_.node(owners_[0]),
               {.bucket = "sloppy", .commands = {{"INCR", "{k}n"}}, .budget = seconds(8)},
               [&first](const CommandEnd& end) { first = end; });
  scene_.Run(milliseconds(1600));
  scene_.network().Mend(static_cast<HostId>(owners_[0]), static_cast<HostId>(owners_[1]));
  const CommandEnd second = Run(owners_[1], {"INCR", "{k}n"});
  scene_.Heal();
  scene_.Run(seconds(10));
  EXPECT_TRUE(second.exclusive) << second.value.text;
  EXPECT_EQ(second.value.integer, 2);
  EXPECT_THAT(first.value.text, HasSubstr("may have missed it")) << first.value.integer;
  EXPECT_EQ(Run(owners_[1], {"GET", "{k}n"}).value.text, "3");
}

TEST_F(TypedScenario, T8OneClientWinsALockOfALinearizableBucketWheneverTheSequencerDies) {
  for (int delay = 0; delay < 6'000; delay += 500) {
    int winners = 0;
    for (const CommandEnd& end :
         RunWhileTheSequencerDies({"SET", "{k}a", "me", "NX", "PX", "3000"}, "locks", microseconds(delay))) {
      ASSERT_EQ(end.kind, Kind::kAnswered) << delay << ": " << end.value.text;
      winners += end.value.text == "OK" ? 1 : 0;
    }
    ASSERT_EQ(winners, 1) << delay;
    Run(owners_[0], {"DEL", "{k}a"}, "locks");
  }
  EXPECT_GT(scene_.Count("FirstAttemptFound"), 0);
  EXPECT_THAT(Run(owners_[0], {"HSET", "{k}a", "f", "v"}, "locks").value.text, HasSubstr("only strings"));
}

TEST_F(TypedScenario, T7BothSidesGoOnAndNobodyMissesAWriteOfTheirOwnAfterwards) {
  ASSERT_EQ(Run(owners_[0], {"INCRBY", "{k}n", "100"}).value.integer, 100);
  scene_.Run(milliseconds(100));
  Split();
  EXPECT_EQ(Run(others_[0], {"GET", "{k}n"}).value.text, "100");
  const CommandEnd minority = Run(others_[0], {"INCRBY", "{k}n", "20"});
  EXPECT_EQ(minority.value.integer, 120) << minority.value.text;
  EXPECT_FALSE(minority.exclusive);
  EXPECT_EQ(scene_.Hints(), 1U) << "the second copy";
  EXPECT_TRUE(Run(others_[1], {"INCRBY", "{k}n", "3"}).exclusive);
  EXPECT_THAT(Run(others_[0], {"GET", "{k}s"}, "strict").value.text, HasSubstr("needs a majority"));
  scene_.node(others_[0]).Kill();
  scene_.Heal();
  CommandEnd read;
  for (int i = 0; i < 500 && !read.exclusive; ++i, scene_.Run(milliseconds(10)))
    read = Run(owners_[2], {"GET", "{k}n"});
  EXPECT_TRUE(read.exclusive);
  EXPECT_EQ(read.value.text, "123");
}

TEST_F(TypedScenario, T7OneBrokenLinkMakesNoSecondSequencer) {
  scene_.CutBoth(owners_[0], owners_[2]);
  for (int i = 1; i <= 60; ++i, scene_.Run(milliseconds(100))) {
    const CommandEnd end = Run(owners_[i % 3], {"INCR", "{k}n"});
    ASSERT_EQ(end.value.integer, i) << end.value.text;
    ASSERT_TRUE(end.exclusive);
  }
}

TEST_F(TypedScenario, T7ANodeWithoutASecondDiskRefuses) {
  scene_.Isolate(owners_[0]);
  scene_.Run(seconds(30));
  const CommandEnd end = Run(owners_[0], {"INCR", "{k}n"});
  EXPECT_EQ(end.kind, Kind::kRefused);
  EXPECT_THAT(end.value.text, HasSubstr("w = 2"));
}

TEST_F(TypedScenario, T13ACounterStaysSmallOverManyTerms) {
  int64_t sum = 0;
  for (int restart = 0; restart < 30; ++restart) {
    scene_.node(owners_[0]).Kill();
    scene_.Start(owners_[0]);
    for (int i = 0; i < 3; ++i) {
      scene_.Run(seconds(4));
      ASSERT_EQ(Run(owners_[0], {"INCR", "{k}n"}).value.integer, ++sum);
    }
  }
  const BucketId bucket = scene_.node(1).node().ring()->state().FindBucket("sloppy")->id;
  const Object record = scene_.node(owners_[1]).ReadRecord({PartitionOf("k"), bucket, "{k}n"});
  EXPECT_LT(record.siblings().at(0).value.size(), 450U);
}

TEST_F(TypedScenario, T37AScriptThatFindsItsKeysOneByOneTakesEffectOnce) {
  for (int i = 0; i < 5; ++i) Run(1, {"SET", absl::StrCat("{k}", i), absl::StrCat("{k}", i + 1)});
  scene_.node(owners_[0]).Kill();
  const char* const walk =
      "local key = KEYS[1] while key do redis.call('hincrby', '{k}h', 'steps', 1) key = redis.call('getdel', key) end";
  EXPECT_TRUE(Run(owners_[1], {"EVAL", walk, "1", "{k}0"}).exclusive);
  EXPECT_EQ(Run(owners_[2], {"HGET", "{k}h", "steps"}).value.text, "6");
}

TEST_F(TypedScenario, AScriptBeyondALimitChangesNothing) {
  Run(1, {"HSET", "{k}h", "a", "1", "b", "2"});
  const RespValue before = Run(1, {"HGETALL", "{k}h"}).value;
  const std::string begin =
      "redis.call('hdel', KEYS[1], 'a') redis.call('del', KEYS[1]) redis.call('hset', KEYS[1], 'c', 3) ";
  const std::string grows = "for i = 6, 9 do redis.call('hset', KEYS[1], i, ('x'):rep(1024):rep(i * 1024)) end";
  EXPECT_THAT(Run(1, {"EVAL", begin + grows, "1", "{k}h"}).value.text, HasSubstr("the limit is"));
  EXPECT_THAT(Run(1, {"EVAL", begin + "redis.call('get', 'far')", "1", "{k}h"}).value.text, HasSubstr("CROSSSLOT"));
  EXPECT_EQ(Run(1, {"HGETALL", "{k}h"}).value, before);
}

TEST_F(TypedScenario, AScriptMayCatchTheRefusalOfAnotherSlotsKey) {
  const std::string script =
      "local caught = not pcall(redis.call, 'del', KEYS[1], 'far') "
      "return redis.call('append', KEYS[1], tostring(caught) .. redis.pcall('set', 'far', 1).err:sub(1, 9))";
  Run(1, {"SET", "{k}s", "kept "});
  Run(1, {"EVAL", script, "1", "{k}s"});
  EXPECT_EQ(Run(1, {"GET", "{k}s"}).value.text, "kept trueCROSSSLOT");
}

TEST_F(TypedScenario, P37OneFullDiskStopsNothingAndThreeStopOnlyNewValues) {
  for (int full = 0; full < 3; ++full) {
    if (full < 2) {
      EXPECT_EQ(Run(owners_[0], {"INCR", "{k}n"}).value.integer, full + 1);
    }
    scene_.node(owners_[full]).LeaveFree(kSimFreeBytesForWrites * 3 / 4);
    scene_.Run(seconds(15));
  }
  const CommandEnd refused = Run(others_[0], {"INCR", "{k}n"});
  EXPECT_EQ(refused.kind, Kind::kRefused);
  EXPECT_THAT(refused.value.text, HasSubstr("disk"));
  EXPECT_EQ(Run(others_[0], {"GETDEL", "{k}n"}).value.text, "2");
}

}  // namespace tenures_test
}  // namespace henge::sim
