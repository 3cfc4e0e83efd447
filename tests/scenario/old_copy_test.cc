// P24: a node starts from an old copy of its disk. No request sees the values that were deleted and erased since.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace old_copy_test {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

SceneOptions Reaping(int nodes) {
  SceneOptions options{.nodes = nodes, .shards = 2};
  options.reaping.enabled = true;
  options.reaping.interval = seconds(1);
  return options;
}

// Three nodes. The disk of n3, which is down, holds the values of the deleted keys. The key "{k0}live" shares the
// partition of "k0".
class OldCopyTest : public ::testing::Test {
 protected:
  static constexpr int kKeys = 8;
  static std::string Key(int number) { return absl::StrCat("k", number); }

  void SetUp() override {
    ASSERT_TRUE(s_.Put(1, "{k0}live", "v", {.quorum = 3}).status.ok());
    for (int i = 0; i < kKeys; ++i) ASSERT_TRUE(s_.Put(1, Key(i), "deleted", {.quorum = 3}).status.ok());
    s_.node(2).CopyDisk();
    s_.node(3).CopyDisk();
    for (int i = 0; i < kKeys; ++i) ASSERT_TRUE(s_.Delete(1, Key(i), {.quorum = 3}).status.ok());
    for (int i = 0; i < kKeys; ++i) ASSERT_TRUE(s_.Until([&] { return s_.Erased(Key(i)); }, minutes(1)));
    s_.Run(seconds(1));
    GoBack(3);
  }
  void TearDown() override { EXPECT_THAT(s_.Troubles(), IsEmpty()); }

  void GoBack(int node) {
    s_.node(node).Kill();
    s_.node(node).GoBackToCopy();
  }
  // Starts n3 while the others are down. They start after n3 has stopped to wait for them, at most 100 ms from now.
  void StartAloneAndLetOthersFollow() {
    s_.node(1).Kill();
    s_.node(2).Kill();
    s_.Start(3);
    s_.Run(seconds(5));
    s_.scheduler().After(milliseconds(100), [this] { s_.Start(1), s_.Start(2); });
  }

  Scene s_{Reaping(3)};
};

TEST_F(OldCopyTest, P24TheFirstReadOfOneReplicaShowsNoDeletedValue) {
  s_.Start(3);
  for (int i = 0; i < kKeys; ++i) {
    const ClientReply reply = s_.Get(3, Key(i), {.quorum = i % 2 == 0 ? 1u : 2u});
    EXPECT_TRUE(absl::IsNotFound(reply.status)) << Key(i) << ": " << reply.status;
  }
  EXPECT_THAT(s_.Get(3, "{k0}live", {.quorum = 1}).values, ElementsAre("v"));
}

TEST_F(OldCopyTest, P24TwoOldCopiesDoNotOutvoteTheThirdOwner) {
  GoBack(2);
  s_.Start(2);
  s_.Start(3);
  EXPECT_TRUE(absl::IsNotFound(s_.Get(3, "k0").status));
  EXPECT_TRUE(s_.Until([&] { return s_.Settled() && s_.Erased("k0") && s_.OwnersEqual("{k0}live"); }, minutes(1)));
  EXPECT_THAT(s_.Get(2, "{k0}live", {.quorum = 3}).values, ElementsAre("v"));
}

TEST_F(OldCopyTest, P24TheFirstScanShowsNoDeletedValue) {
  s_.Start(3);
  const auto one = s_.Scan(3, {.prefix = "k", .quorum = 1, .has_quorum = true});
  ASSERT_TRUE(one.ok()) << one.status();
  EXPECT_THAT(*one, IsEmpty());
}

TEST_F(OldCopyTest, P24TheFirstPutNeitherStandsBesideADeletedValueNorIsRefusedForIt) {
  s_.Start(3);
  ClientRequest create = s_.RequestOf(ClientOp::kPut, "k0", "new", {});
  create.if_unchanged = true;
  const ClientReply reply = s_.Call(3, create, seconds(3));
  EXPECT_TRUE(reply.status.ok()) << reply.status;
  EXPECT_EQ(reply.siblings, 1u);
  EXPECT_THAT(s_.Get(1, "k0", {.quorum = 3}).values, ElementsAre("new"));
}

TEST_F(OldCopyTest, P24TheFirstTouchFindsNoDeletedValue) {
  s_.Start(3);
  EXPECT_TRUE(absl::IsNotFound(s_.Touch(3, "k0", {.expires_at_ms = s_.WallMs() + 3'600'000}).status));
}

TEST_F(OldCopyTest, P24AReadThatHasTheOldRecordAlreadyStartsOver) {
  StartAloneAndLetOthersFollow();
  ClientRequest get = s_.RequestOf(ClientOp::kGet, "k0", "", {});
  get.patient = true;
  const ClientReply reply = s_.Call(3, get, seconds(3));
  EXPECT_TRUE(absl::IsNotFound(reply.status)) << reply.status;
}

TEST_F(OldCopyTest, P24AScanThatBeganAloneDropsTheOldPages) {
  StartAloneAndLetOthersFollow();
  const auto keys = s_.Scan(3, {.patient = true});
  ASSERT_TRUE(keys.ok()) << keys.status();
  EXPECT_THAT(*keys, ElementsAre("{k0}live"));
}

// Nobody can tell it of a round, so it serves what it has.
TEST(OldCopyAloneTest, ANodeThatStartsAloneServesReadsOfOneReplica) {
  Scene s(Reaping(3));
  ASSERT_TRUE(s.Put(1, "k", "v", {.quorum = 3}).status.ok());
  for (int node : {1, 2, 3}) s.node(node).Kill();
  s.Start(3);
  EXPECT_THAT(s.Get(3, "k", {.quorum = 1}).values, ElementsAre("v"));
}

TEST(OldHintTest, P24AHintFromAnOldCopyIsNoAnswer) {
  Scene s(Reaping(4));
  const std::vector<int> owners = s.Owners("k");
  const int fallback = s.Others("k")[0];
  s.node(owners[2]).Kill();
  ASSERT_EQ(s.Put(owners[0], "k", "deleted", {.quorum = 3}).facts.fallbacks, 1u);
  s.node(fallback).CopyDisk();
  s.Start(owners[2]);
  s.Run(seconds(5));
  ASSERT_TRUE(s.Delete(owners[0], "k", {.quorum = 3, .strict = true}).status.ok());
  ASSERT_TRUE(s.Until([&] { return s.Erased("k"); }, minutes(2)));
  for (int node : {fallback, owners[1], owners[2]}) s.node(node).Kill();
  s.node(fallback).GoBackToCopy();
  s.Start(fallback);
  // The owner that is left says "absent", and a hint would be the second answer.
  for (int i = 0; i < 3; ++i) EXPECT_THAT(s.Get(owners[0], "k", {.patience = seconds(1)}).values, IsEmpty());
  EXPECT_THAT(s.Troubles(), IsEmpty());
}

}  // namespace old_copy_test
}  // namespace henge::sim
