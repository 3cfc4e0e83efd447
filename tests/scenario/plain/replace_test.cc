// Tests puts and deletes that replace all of a key's values, and the contexts in their replies, on whole nodes (P50 to
// P53).
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/scenario/plain/plain_scene.h"
#include "tests/sim/world.h"

namespace henge::sim::plain {
namespace replace_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

// Writes a value that the third owner misses, and returns that owner.
int WriteBehindThirdOwner(Scene& s, const std::string& value, const Ask& ask = {}) {
  const std::vector<int> owners = s.Owners("k");
  s.network().SetFilter([third = static_cast<HostId>(owners[2])](auto, auto to, const std::string& bytes) {
    return to.host == third && bytes.find("missed") != std::string::npos;
  });
  EXPECT_TRUE(s.Put(owners[0], "k", absl::StrCat("missed ", value), ask).status.ok());
  s.Run(milliseconds(20));
  return owners[2];
}

TEST(ReplaceTest, P50EqualReplicasNeedOneRound) {
  Scene s({.nodes = 3});
  Begin(s);
  for (const int node : {1, 2, 3}) ASSERT_TRUE(s.Put(node, "k", absl::StrCat(node), {.quorum = 3}).status.ok());
  ASSERT_EQ(AllValues(s, "k").size(), 3u);
  const ClientReply put = Await(s, 2, Replacing(s, "k", "new"));
  ASSERT_TRUE(put.status.ok()) << put.status;
  EXPECT_EQ(put.siblings, 1u);
  EXPECT_FALSE(put.facts.partial);
  EXPECT_EQ(s.Count("ReplacedInSecondRound"), 0);
  EXPECT_EQ(AllValues(s, "k"), Values{"new"});
}

TEST(ReplaceTest, P50AnOwnerThatIsBehindReplacesWhatTheAcksName) {
  for (const uint32_t w : {1u, 2u}) {
    Scene s({.nodes = 3});
    Begin(s);
    const int behind = WriteBehindThirdOwner(s, "old");
    const ClientReply put = Await(s, behind, Replacing(s, "k", "new", {.quorum = w}));
    ASSERT_TRUE(put.status.ok()) << put.status;
    EXPECT_EQ(s.Count("ReplacedInSecondRound"), 1);
    EXPECT_EQ(AllValues(s, "k"), Values{"new"});
    EXPECT_EQ(s.Troubles(), Values());
  }
}

TEST(ReplaceTest, P50ADeleteDoesSoToo) {
  Scene s({.nodes = 3});
  Begin(s);
  ASSERT_TRUE(s.Delete(WriteBehindThirdOwner(s, "old"), "k").status.ok());
  EXPECT_EQ(s.Count("ReplacedInSecondRound"), 1);
  EXPECT_EQ(AllValues(s, "k"), Values());
}

TEST(ReplaceTest, P50TheLastWriterWinsAgainstAClockThatWasAhead) {
  Scene s({.nodes = 3});
  ASSERT_NO_FATAL_FAILURE(Create(s, "last", {}, ConflictPolicy::kLastWriterWins));
  s.Run(seconds(5));
  s.node(s.Owners("k")[0]).JumpClock(milliseconds(400));
  const int behind = WriteBehindThirdOwner(s, "old", {.bucket = "last"});
  ASSERT_TRUE(Await(s, behind, Replacing(s, "k", "new", {.bucket = "last"})).status.ok());
  EXPECT_EQ(s.Count("ReplacedInSecondRound"), 1);
  EXPECT_EQ(AllValues(s, "k", "last"), Values{"new"});
}

TEST(ReplaceTest, P50AStrictWriteReadsFirst) {
  Scene s({.nodes = 3});
  Begin(s);
  const int behind = WriteBehindThirdOwner(s, "old");
  s.network().SetFilter(nullptr);
  ASSERT_TRUE(Await(s, behind, Replacing(s, "k", "new", {.strict = true})).status.ok());
  EXPECT_EQ(s.Count("ReplacedInSecondRound"), 0);
  EXPECT_EQ(AllValues(s, "k"), Values{"new"});
}

// The replicas' acks arrive after the attempt's deadline. By then the client may have written again through another
// node, so the coordinator must not go on to replace further values.
TEST(ReplaceTest, P51NoSecondRoundBeginsLateAndTheRetryMakesUpForIt) {
  Scene s({.nodes = 3});
  Begin(s);
  const std::vector<int> owners = s.Owners("k");
  const int behind = WriteBehindThirdOwner(s, "old");
  ASSERT_TRUE(absl::IsNotFound(s.Get(behind, "other").status)) << "the client hears the node's clock";
  for (const int owner : {owners[0], owners[1]}) {
    s.network().Clog(static_cast<HostId>(owner), static_cast<HostId>(behind), s.scheduler().now() + milliseconds(80));
  }
  ClientRequest request = Replacing(s, "k", "new");
  EXPECT_FALSE(s.Call(behind, request, milliseconds(40)).status.ok());
  s.Run(milliseconds(200));
  EXPECT_EQ(s.Record(owners[0], "k").siblings().size(), 2u);
  request.retry = true;
  ASSERT_TRUE(Await(s, owners[1], request).status.ok());
  EXPECT_EQ(AllValues(s, "k"), Values{"new"});
}

// A retry would overrule the late attempt (P62), so only a write without one shows what the time limit prevents.
TEST(ReplaceTest, P51ALateWriteWithoutARetryErasesNoNewerOne) {
  for (const PlantedBug planted : {PlantedBug::kNone, PlantedBug::kLateReplaces}) {
    Scene s({.nodes = 3, .planted = planted});
    Begin(s);
    ASSERT_TRUE(absl::IsNotFound(s.Get(1, "k").status)) << "the client hears the node's clock";
    s.network().Clog(ClientHost(1), 1, s.scheduler().now() + milliseconds(300));
    EXPECT_FALSE(s.Call(1, Replacing(s, "k", "late"), milliseconds(100)).status.ok());
    ASSERT_TRUE(Await(s, 2, Replacing(s, "k", "newer")).status.ok());
    s.Run(milliseconds(1000));
    EXPECT_EQ(AllValues(s, "k"), Values{planted == PlantedBug::kNone ? "newer" : "late"});
  }
}

TEST(ReplaceTest, P52AChainOfReceiptsKeepsTheValueOfAnotherWriter) {
  Scene s({.nodes = 3});
  Begin(s);
  ASSERT_TRUE(s.Put(1, "k", "theirs", {.quorum = 3}).status.ok());
  ClientReply mine = s.Put(1, "k", "0");
  for (int i = 1; i <= 150; ++i) {
    ASSERT_NE(mine.context, "");
    mine = s.Put(i < 100 ? 1 : 1 + i % 3, "k", absl::StrCat(i), {.context = mine.context});
    ASSERT_TRUE(mine.status.ok()) << mine.status;
  }
  EXPECT_EQ(AllValues(s, "k"), (Values{"150", "theirs"}));
  ASSERT_TRUE(s.Delete(1, "k", {.context = mine.context}).status.ok());
  EXPECT_EQ(AllValues(s, "k"), Values{"theirs"});
}

TEST(ReplaceTest, P52AnOwnerThatLacksTheWritersVersionFetchesIt) {
  Scene s({.nodes = 3});
  Begin(s);
  const std::vector<int> owners = s.Owners("k");
  const int behind = WriteBehindThirdOwner(s, "theirs");
  const ClientReply mine = s.Put(owners[0], "k", "mine");
  ASSERT_TRUE(s.Record(behind, "k").empty());
  s.network().SetFilter(nullptr);
  ASSERT_TRUE(s.Delete(behind, "k", {.context = mine.context}).status.ok());
  EXPECT_EQ(AllValues(s, "k"), Values{"missed theirs"});
}

TEST(ReplaceTest, P53ADeleteThatKnowsNothingOfTheOwnersIsRefused) {
  Scene s;
  Begin(s);
  const int other = s.Others("k")[0];
  const ClientReply oldest = s.Put(other, "k", "oldest", {.quorum = 3});
  CutOwnersFromOthers(s, "k");
  s.Run(seconds(20));
  const ClientReply put = Await(s, other, Replacing(s, "k", "newer"));
  ASSERT_TRUE(put.status.ok()) << put.status;
  EXPECT_TRUE(put.facts.without_owner);
  const ClientReply read = s.Get(other, "k");
  ASSERT_EQ(read.values, Values{"newer"});
  for (const std::string& context : {std::string(), put.context, read.context}) {
    const ClientReply deleted = s.Delete(other, "k", {.context = context});
    EXPECT_TRUE(absl::IsUnavailable(deleted.status)) << deleted.status;
    EXPECT_EQ(deleted.outcome, MutationOutcome::kNotApplied);
  }
  // This context covers the versions that the owners hold, so the delete succeeds without reaching any owner.
  EXPECT_TRUE(s.Delete(other, "k", {.context = oldest.context}).status.ok());
  s.Heal();
  ASSERT_TRUE(s.Until([&s] { return s.Hints() == 0; }, seconds(120)));
  EXPECT_EQ(AllValues(s, "k"), Values{"newer"});
}

TEST(ReplaceTest, OneWriterLeavesOneValueAtALoneOwner) {
  Scene s({.nodes = 3});
  ASSERT_NO_FATAL_FAILURE(Create(s, "one", {.write_quorum = 1}));
  s.Run(seconds(5));
  s.node(2).Kill();
  s.node(3).Kill();
  for (int i = 0; i < 150; ++i) {
    const ClientReply put = Await(s, 1, Replacing(s, "k", absl::StrCat(i), {.bucket = "one"}));
    ASSERT_TRUE(put.status.ok()) << put.status;
    ASSERT_EQ(put.siblings, 1u);
    ASSERT_TRUE(put.facts.partial);
  }
}

// `henge-sim --profile plain-writes --seed N` shows the log of a seed that fails.
TEST(ReplaceSeedsTest, I53PlainWritesUnderFaults) {
  constexpr uint64_t kSeeds = 20;
  uint64_t acked = 0;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const RunResult result = RunWorld(WorldOptions::FromSeed(seed, Profile::kPlainWrites));
    for (const Violation& v : result.violations)
      ADD_FAILURE() << "seed " << seed << ": " << v.invariant << ": " << v.what;
    acked += result.replaces_acked;
  }
  EXPECT_GT(acked, 100 * kSeeds);
}

TEST(ReplaceSeedsTest, I53PlantedBugsAreFound) {
  constexpr uint64_t kSeedsMax = 150;
  for (const char* name :
       {"one-round-replaces", "ownerless-deletes", "empty-receipts", "forgotten-attempts", "false-refusals"}) {
    bool found = false;
    for (uint64_t seed = 1; seed <= kSeedsMax && !found; ++seed) {
      WorldOptions options = WorldOptions::FromSeed(seed, Profile::kPlainWrites);
      options.bug = ParsePlantedBug(name);
      for (const Violation& v : RunWorld(options).violations) found = found || v.invariant == "I53";
    }
    EXPECT_TRUE(found) << name;
  }
}

}  // namespace replace_test
}  // namespace henge::sim::plain
