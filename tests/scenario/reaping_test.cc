// Reaping on whole nodes (P20 to P24, P40): deleted records are erased, and nothing brings their values back.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/model/versions/object_builder.h"
#include "membership/topology/lost_member.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace reaping_test {

using std::chrono::minutes;
using std::chrono::seconds;
using Values = std::vector<std::string>;

SceneOptions Reaping(uint64_t seed = 1) {
  SceneOptions options{.seed = seed};
  options.reaping.enabled = true;
  options.reaping.interval = seconds(2);
  return options;
}

void PutAndDelete(Scene& s, const std::string& key) {
  const int owner = s.Owners(key)[0];
  const ClientReply put = s.Put(owner, key, "old", {.quorum = 3});
  ASSERT_TRUE(put.status.ok()) << put.status;
  const ClientReply deleted = s.Delete(owner, key, {.context = put.context, .quorum = 3, .strict = true});
  ASSERT_TRUE(deleted.status.ok()) << deleted.status;
}

void ExpectGone(Scene& s, const std::string& key) {
  for (int node : s.Owners(key)) {
    const ClientReply reply = s.Get(node, key, {.quorum = 1});
    EXPECT_TRUE(absl::IsNotFound(reply.status)) << key << " through n" << node << ": " << reply.status;
  }
}

TEST(ReapingTest, P23DeletedRecordsAreErasedOnAllOwners) {
  Scene s(Reaping());
  std::vector<std::string> keys;
  for (int i = 0; i < 50; ++i) keys.push_back(absl::StrCat("k", i));
  for (const std::string& key : keys) PutAndDelete(s, key);
  const ClientReply live = s.Put(1, "live", "v", {.quorum = 3});
  ASSERT_TRUE(live.status.ok()) << live.status;
  EXPECT_TRUE(
      s.Until([&] { return std::all_of(keys.begin(), keys.end(), [&](auto& k) { return s.Erased(k); }); }, minutes(2)));
  for (const std::string& key : keys) ExpectGone(s, key);
  EXPECT_EQ(s.Get(2, "live", {.quorum = 3}).values, Values{"v"});
  EXPECT_EQ(s.Troubles(), Values());
}

// A key that is written again after its reaping keeps its new value, whatever the old contexts say.
TEST(ReapingTest, H2AKeyLivesAgainAfterItsReaping) {
  Scene s(Reaping(2));
  PutAndDelete(s, "k");
  const std::string context = s.Get(s.Owners("k")[0], "k").context;
  ASSERT_TRUE(s.Until([&] { return s.Erased("k"); }, minutes(2)));
  const ClientReply blind = s.Put(s.Owners("k")[0], "k", "new", {.quorum = 3});
  ASSERT_TRUE(blind.status.ok()) << blind.status;
  const ClientReply known = s.Put(s.Owners("k")[1], "k", "newer", {.context = context, .quorum = 3});
  ASSERT_TRUE(known.status.ok()) << "what was handed out is taken back: " << known.status;
  Values values = s.Get(s.Owners("k")[2], "k", {.quorum = 3}).values;
  std::sort(values.begin(), values.end());
  EXPECT_EQ(values, (Values{"new", "newer"}));
  s.Run(seconds(30));
  EXPECT_TRUE(s.OwnersEqual("k"));
  EXPECT_EQ(s.Troubles(), Values());
}

// The store gets one write for both, whose vector lacks that of the erased record. That is no violation of I6.
TEST(ReapingTest, I6AnErasureAndTheNextWriteMayShareABatch) {
  Scene s({.nodes = 3});
  PutAndDelete(s, "k");
  const RecordKey key = s.At("k");
  const uint64_t hash = RecordHash(s.node(1).TreeKey(), key.bucket, key.key, s.Record(1, "k").Encode());
  Object next;
  ObjectBuilder::Add(next, {.dot = {{StoreId(9), Lifetime(1), 1}, 1}, .value = "new"});
  s.node(1).OnEachShard([&](Shard& shard) {
    shard.replica().Erase(key, hash, Sync::kLater, [](const auto& erased) { EXPECT_TRUE(erased.value_or(false)); });
    shard.replica().Merge({.key = key, .epoch = s.ring().Epoch(key.partition), .object = next.Encode()},
                          [](const auto& merged) { EXPECT_TRUE(merged.ok()); });
  });
  s.Run(std::chrono::milliseconds(100));
  EXPECT_EQ(s.Record(1, "k"), next);
  EXPECT_EQ(s.Troubles(), Values());
}

// An owner misses the delete during a long cut. Nothing is erased before it is back.
TEST(ReapingTest, H22AnOwnerThatWasAwayBringsNothingBack) {
  Scene s(Reaping(3));
  const std::vector<int> o = s.Owners("k");
  const ClientReply put = s.Put(o[0], "k", "old", {.quorum = 3});
  s.Isolate(o[2]);
  const ClientReply deleted = s.Delete(o[0], "k", {.context = put.context, .quorum = 2});
  ASSERT_TRUE(deleted.status.ok()) << deleted.status;
  s.Run(minutes(20));
  EXPECT_FALSE(s.Record(o[0], "k").empty()) << "the delete was erased although an owner has not seen it";
  s.Heal();
  EXPECT_TRUE(s.Until([&] { return s.Erased("k"); }, minutes(5)));
  s.Run(seconds(30));
  ExpectGone(s, "k");
  EXPECT_EQ(s.Troubles(), Values());
}

// A fallback is away with a hint of the delete, or of the deleted value.
TEST(ReapingTest, H4AHintHoldsTheReapingUp) {
  Scene s(Reaping(4));
  const std::vector<int> o = s.Owners("k");
  s.node(o[1]).PowerLoss();
  const ClientReply put = s.Put(o[0], "k", "old", {.quorum = 3});
  ASSERT_EQ(put.facts.fallbacks, 1u) << put.status;
  for (int other : s.Others("k")) s.node(other).PowerLoss();
  s.Start(o[1]);
  s.Run(seconds(20));
  const ClientReply deleted = s.Delete(o[0], "k", {.context = put.context, .quorum = 3, .strict = true});
  ASSERT_TRUE(deleted.status.ok()) << deleted.status;
  s.Run(minutes(5));
  EXPECT_FALSE(s.Record(o[0], "k").empty());
  for (int other : s.Others("k")) s.Start(other);
  EXPECT_TRUE(s.Until([&] { return s.Erased("k"); }, minutes(5)));
  EXPECT_TRUE(s.Put(o[0], "k", "new", {.quorum = 3}).status.ok());
  s.Run(seconds(30));
  EXPECT_EQ(s.Get(o[1], "k", {.quorum = 1}).values, Values{"new"});
  EXPECT_EQ(s.Troubles(), Values());
}

// What `henge explain` tells of a deleted key.
std::string WaitOf(Scene& s, const std::string& key) {
  std::string text = "not answered";
  const int leader = s.Owners(key)[0];
  s.node(leader).node().Explain({"default", key}, [&](const absl::StatusOr<KeyExplanation>& found) {
    const bool waits = found.ok() && found->reaping.has_value();
    text = waits ? TextOf(found->reaping->wait, s.ring().state()) : "nothing";
  });
  s.Run(seconds(5));
  return text;
}

TEST(ReapingTest, OperatorsSeeWhatADeletedRecordWaitsFor) {
  Scene s(Reaping(7));
  const std::vector<int> o = s.Owners("k");
  const std::vector<int> others = s.Others("k");
  s.node(others[0]).PowerLoss();
  s.Run(seconds(30));
  PutAndDelete(s, "k");
  s.Run(seconds(30));
  EXPECT_EQ(WaitOf(s, "k"), absl::StrCat("n", others[0], " is down or does not answer"));
  s.Start(others[0]);
  ASSERT_TRUE(s.Until([&] { return s.Erased("k"); }, minutes(5)));
  EXPECT_EQ(WaitOf(s, "k"), "nothing");

  // One owner gets a write from nobody but the leader, who has not made it.
  for (int from : {o[2], others[0], others[1]}) s.CutBoth(from, o[1]);
  const ClientReply put = s.Put(o[2], "k", "again", {.quorum = 3});
  ASSERT_EQ(put.facts.fallbacks, 1u) << put.status;
  ASSERT_TRUE(s.Delete(o[0], "k", {.context = put.context, .quorum = 3, .strict = true}).status.ok());
  s.Run(seconds(30));
  const int keeper = s.node(others[0]).hint_figures().hints > 0 ? others[0] : others[1];
  EXPECT_EQ(WaitOf(s, "k"), absl::StrCat("n", keeper, " keeps a hint for n", o[1]));
  EXPECT_GE(s.Count("HintDelaysReaping", keeper), 1) << "the coverage mark of H4";
  s.Heal();
  EXPECT_TRUE(s.Until([&] { return s.Erased("k"); }, minutes(5)));
  EXPECT_EQ(s.Troubles(), Values());
}

// The machine was listed and has never started.
TEST(ReapingTest, ANewcomerThatDiedIsNamedAndItsRemovalFreesTheRecords) {
  Scene s(Reaping(9));
  const auto listed = s.Admit(1, {.member = {.name = "late", .peer_address = "late:7401"}, .store = StoreId(77)});
  ASSERT_TRUE(listed.ok()) << listed.status();
  s.Run(seconds(30));
  PutAndDelete(s, "k");
  s.Run(seconds(30));
  EXPECT_FALSE(s.Erased("k"));
  std::string text;
  const int leader = s.Owners("k")[0];
  s.node(leader).node().Explain({"default", "k"}, [&](const absl::StatusOr<KeyExplanation>& found) {
    if (found.ok() && found->reaping) text = TextOf(found->reaping->wait, s.node(leader).node().ring()->state());
  });
  s.Run(seconds(5));
  EXPECT_EQ(text,
            "late is joining and does not answer: start it, or give it up by 'henge cluster remove late --force'");
  ASSERT_TRUE(s.Change(1, RemoveLost("late")).ok());
  EXPECT_TRUE(s.Until([&] { return s.Erased("k"); }, minutes(2)));
  EXPECT_EQ(s.Troubles(), Values());
}

// Member 5 gives its partitions to others, which have no records yet.
absl::StatusOr<ClusterState> WithoutFifth(const ClusterState& state) {
  ClusterState next = state;
  next.FindMember(MemberId(5))->status = MemberStatus::kLeaving;
  for (size_t p = 0; p < next.owners.size(); ++p) {
    PreferenceList& owners = next.owners[p];
    const auto fifth = std::find(owners.begin(), owners.end(), MemberId(5));
    if (fifth == owners.end()) continue;
    for (uint32_t heir = 1; *fifth == MemberId(5); ++heir) {
      if (std::find(owners.begin(), owners.end(), MemberId(heir)) == owners.end()) *fifth = MemberId(heir);
    }
    next.epochs[p] = LayoutEpoch(state.version.value() + 1);
  }
  return next;
}

// It can't tell that it knows of its removal, so the others still list it.
TEST(ReapingTest, P19ARemovedMemberThatStoppedTooEarlyHoldsNothingUp) {
  Scene s(Reaping(8));
  std::string key = "k";
  while (s.ring().IsOwner(PartitionOf(key), MemberId(5))) key += "+";
  ASSERT_TRUE(s.Change(1, WithoutFifth).ok());
  const auto fifth = [&s] { return s.node(1).node().ring()->state().FindMember(MemberId(5)); };
  ASSERT_TRUE(s.Until([&] { return fifth() == nullptr || fifth()->status == MemberStatus::kRemoved; }, minutes(1)));
  ASSERT_NE(fifth(), nullptr);
  s.node(5).PowerLoss();
  s.Run(seconds(30));
  PutAndDelete(s, key);
  EXPECT_TRUE(s.Until([&] { return s.Erased(key); }, minutes(2)));
  ASSERT_NE(fifth(), nullptr);
  EXPECT_EQ(s.Troubles(), Values());
}

// The disk of an owner is replaced by a copy from before the delete.
TEST(ReapingTest, H6AnOldCopyOfADiskBringsNothingBack) {
  Scene s(Reaping(5));
  const std::vector<int> o = s.Owners("k");
  const ClientReply put = s.Put(o[0], "k", "old", {.quorum = 3});
  ASSERT_TRUE(put.status.ok()) << put.status;
  s.node(o[1]).PowerLoss();
  s.node(o[1]).CopyDisk();
  s.Start(o[1]);
  s.Run(seconds(20));
  const ClientReply deleted = s.Delete(o[0], "k", {.context = put.context, .quorum = 3, .strict = true});
  ASSERT_TRUE(deleted.status.ok()) << deleted.status;
  ASSERT_TRUE(s.Until([&] { return s.Erased("k"); }, minutes(5)));
  s.node(o[1]).PowerLoss();
  s.node(o[1]).GoBackToCopy();
  s.Start(o[1]);
  s.Run(minutes(2));
  EXPECT_GE(s.Count("OldCopyDiscarded", o[1]), 1);
  ExpectGone(s, "k");
  EXPECT_TRUE(s.OwnersEqual("k"));
  EXPECT_EQ(s.Troubles(), Values());
}

// The disk of an owner is replaced by an empty one, and other records are reaped afterwards.
TEST(ReapingTest, P24AnEmptyDiskTakesPartAgain) {
  Scene s(Reaping(6));
  PutAndDelete(s, "k");
  ASSERT_TRUE(s.Until([&] { return s.Erased("k"); }, minutes(2)));
  const std::vector<int> o = s.Owners("k");
  ASSERT_TRUE(s.Put(o[0], "k", "new", {.quorum = 3}).status.ok());
  s.node(o[1]).PowerLoss();
  s.node(o[1]).Wipe();
  s.Start(o[1]);
  EXPECT_TRUE(s.Until([&] { return s.OwnersEqual("k"); }, minutes(3)));
  EXPECT_EQ(s.Get(o[1], "k", {.quorum = 1}).values, Values{"new"});
  PutAndDelete(s, "k2");
  EXPECT_TRUE(s.Until([&] { return s.Erased("k2"); }, minutes(5)));
  EXPECT_EQ(s.Troubles(), Values());
}

}  // namespace reaping_test
}  // namespace henge::sim
