// Tests what the context of a reply lets its client do in each kind of bucket, and that a condition fails only after a
// change, on whole nodes (P52, P65).
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "core/model/versions/context.h"
#include "tests/scenario/plain/plain_scene.h"

namespace henge::sim::plain {
namespace conditions_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

absl::Status PutIf(Scene& s, int node, const std::string& context, const std::string& bucket = "default") {
  return Await(s, node, IfUnchanged(s, "k", "conditional", {.context = context, .bucket = bucket})).status;
}

// Keeps the peers' messages from `node`, so that it misses the writes until the filter is removed.
void LeaveOut(Scene& s, int node) {
  s.network().SetFilter([host = static_cast<HostId>(node)](auto /*from*/, auto to, const std::string& /*bytes*/) {
    return to.host == host;
  });
}

TEST(ConditionsTest, P65AKeyThatWasReadAsDeletedIsUnchangedAfterItsReaping) {
  Scene s({.nodes = 3, .reaping = {}});
  Begin(s);
  ASSERT_TRUE(s.Put(1, "k", "old", {.quorum = 3}).status.ok());
  const std::string receipt = s.Delete(1, "k", {.quorum = 3}).context;
  for (const std::string& context : {s.Get(1, "k").context, receipt}) {
    ASSERT_TRUE(s.Until([&s] { return s.Erased("k"); }, seconds(300)));
    EXPECT_EQ(PutIf(s, 2, context), absl::OkStatus());
    EXPECT_TRUE(absl::IsAborted(PutIf(s, 2, context)));
    ASSERT_TRUE(s.Delete(1, "k", {.quorum = 3}).status.ok());
    EXPECT_TRUE(absl::IsAborted(PutIf(s, 2, context))) << "the key was written and deleted";
  }
}

TEST(ConditionsTest, P65AKeyThatWasReadAsExpiredIsUnchangedAfterItsReaping) {
  Scene s({.nodes = 3, .reaping = {}});
  Begin(s);
  ASSERT_TRUE(s.Put(1, "k", "old", {.quorum = 3, .expires_at_ms = s.WallMs() + 500}).status.ok());
  s.Run(seconds(2));
  const ClientReply read = s.Get(1, "k");
  ASSERT_EQ(read.values, Values());
  ASSERT_TRUE(s.Until([&s] { return s.Erased("k"); }, seconds(300)));
  EXPECT_EQ(PutIf(s, 2, read.context), absl::OkStatus());
}

TEST(ConditionsTest, P65AnOlderTombstoneOrExpiredValueBesideTheReceiptIsNoChange) {
  for (const bool deletes : {true, false}) {
    Scene s({.nodes = 3});
    Begin(s);
    ASSERT_TRUE(s.Put(1, "k", "old", {.quorum = 3, .expires_at_ms = s.WallMs() + 500}).status.ok());
    if (deletes) {
      ASSERT_TRUE(s.Delete(2, "k", {.quorum = 3}).status.ok());
    }
    s.Run(seconds(2));
    EXPECT_EQ(PutIf(s, 2, s.Put(1, "k", "blind").context), absl::OkStatus());
    EXPECT_EQ(AllValues(s, "k"), Values{"conditional"});
  }
}

TEST(ConditionsTest, P65ADeleteOfOneOfTwoSeenValuesIsAChange) {
  Scene s({.nodes = 3});
  Begin(s);
  const std::string receipt = s.Put(1, "k", "one", {.quorum = 3}).context;
  ASSERT_TRUE(s.Put(2, "k", "two", {.quorum = 3}).status.ok());
  const ClientReply read = s.Get(3, "k");
  ASSERT_TRUE(s.Delete(1, "k", {.context = receipt, .quorum = 3}).status.ok());
  EXPECT_TRUE(absl::IsAborted(PutIf(s, 3, read.context)));
}

TEST(ConditionsTest, P65AWriteThatIsMintedAgainIsNoChangeAndIsReplaced) {
  Scene s({.nodes = 3});
  Begin(s);
  for (const bool conditional : {true, false}) {
    ClientRequest request = Replacing(s, "k", "retried", {.quorum = 3});
    ASSERT_TRUE(Await(s, 1, request).status.ok());
    const ClientReply read = s.Get(1, "k");
    request.retry = true;
    ASSERT_TRUE(Await(s, 2, request).status.ok());
    EXPECT_EQ(conditional ? PutIf(s, 3, read.context) : s.Put(3, "k", "conditional", {.context = read.context}).status,
              absl::OkStatus());
    EXPECT_EQ(AllValues(s, "k"), Values{"conditional"});
  }
}

TEST(ConditionsTest, P65AVersionThatHasLostIsNoChangeAtTheOwnerThatStillHasIt) {
  Scene s({.nodes = 3});
  ASSERT_NO_FATAL_FAILURE(Create(s, "last", {}, ConflictPolicy::kLastWriterWins));
  Begin(s);
  s.Isolate(1);
  ASSERT_TRUE(s.Put(1, "k", "loser", {.quorum = 1, .bucket = "last"}).status.ok());
  s.Run(milliseconds(50));
  const ClientReply winner = s.Put(2, "k", "winner", {.bucket = "last"});
  s.Heal();
  EXPECT_EQ(PutIf(s, 1, winner.context, "last"), absl::OkStatus());
}

TEST(ConditionsTest, P65ATombstoneThatTheCoordinatorOfAPutHasMissedIsNoChange) {
  Scene s({.nodes = 3});
  Begin(s);
  ASSERT_TRUE(s.Put(1, "k", "old", {.quorum = 3}).status.ok());
  LeaveOut(s, 3);
  ASSERT_TRUE(s.Delete(1, "k").status.ok());
  s.Run(milliseconds(10));
  s.network().SetFilter(nullptr);
  const ClientReply put = Await(s, 3, Replacing(s, "k", "new"));
  ASSERT_EQ(s.Record(1, "k").siblings().size(), 2U) << "the put has replaced the tombstone, so the test shows nothing";
  EXPECT_EQ(PutIf(s, 1, put.context), absl::OkStatus());
}

// The calls of an SDK that lets the node decide what a context means.
class KindsTest : public testing::TestWithParam<const char*> {
 protected:
  void SetUp() override {
    Begin(s_);
    const absl::Status created = s_.Change(1, [](const ClusterState& state) { return CreateKind(state, GetParam()); });
    ASSERT_TRUE(created.ok()) << created;
    s_.Run(seconds(2));
  }

  static absl::StatusOr<ClusterState> CreateKind(const ClusterState& state, const std::string& kind) {
    if (kind == "typed") return CreateTypedBucket(state, "b", BucketPlacement::kSpread, {});
    if (kind == "cache") return CreateCache(state, "b", BucketPlacement::kTogether, {.bytes_max = 1 << 20});
    return CreateBucket(state, "b", kind == "versioned" ? ConflictPolicy::kSiblings : ConflictPolicy::kNone, {});
  }

  ClientReply Write(ClientOp op, const std::string& value, const std::string& context) {
    ClientRequest request = s_.RequestOf(op, "k", value, {.context = context, .bucket = "b"});
    request.keeps_unseen = true;
    return Await(s_, 1, request);
  }
  ClientReply Replace(const std::string& value) { return Await(s_, 2, Replacing(s_, "k", value, {.bucket = "b"})); }
  bool Holds(const std::string& value) { return std::ranges::count(s_.Get(3, "k", {.bucket = "b"}).values, value) > 0; }

  Scene s_{{.nodes = 3}};
};

TEST_P(KindsTest, P52AChainOfReceiptsGoesOnWhileNobodyElseWrites) {
  ClientReply last = Replace("0");
  for (const ClientOp op : {ClientOp::kPut, ClientOp::kPut, ClientOp::kDelete, ClientOp::kPut}) {
    ASSERT_NE(last.context, "");
    last = Write(op, op == ClientOp::kPut ? "next" : "", last.context);
    ASSERT_TRUE(last.status.ok()) << last.status;
  }
  EXPECT_EQ(PutIf(s_, 2, last.context, "b"), absl::OkStatus());
  EXPECT_EQ(s_.Get(3, "k", {.bucket = "b"}).values, Values{"conditional"});
}

TEST_P(KindsTest, P52APutWithAReceiptKeepsAValueThatItsWriterHasNotSeen) {
  const std::string receipt = Replace("mine").context;
  ASSERT_TRUE(Replace("theirs").status.ok());
  const absl::Status put = Write(ClientOp::kPut, "mine again", receipt).status;
  EXPECT_TRUE(put.ok() || absl::IsAborted(put)) << put;
  EXPECT_TRUE(Holds("theirs"));
  EXPECT_TRUE(absl::IsAborted(PutIf(s_, 1, receipt, "b")));
}

TEST_P(KindsTest, P52TheReceiptOfATouchCoversNothing) {
  ASSERT_TRUE(Replace("theirs").status.ok());
  const ClientReply touch = s_.Touch(1, "k", {.expires_at_ms = s_.WallMs() + 600'000, .bucket = "b"});
  ASSERT_EQ(touch.context, kCoversNothing) << touch.status;
  const absl::Status put = Write(ClientOp::kPut, "mine", touch.context).status;
  EXPECT_TRUE(put.ok() || absl::IsAborted(put)) << put;
  EXPECT_TRUE(absl::IsInvalidArgument(Write(ClientOp::kDelete, "", touch.context).status));
  EXPECT_TRUE(absl::IsInvalidArgument(Write(ClientOp::kDelete, "", "").status));
  EXPECT_TRUE(absl::IsInvalidArgument(PutIf(s_, 1, touch.context, "b")));
  EXPECT_TRUE(Holds("theirs"));
}

INSTANTIATE_TEST_SUITE_P(All, KindsTest, testing::Values("versioned", "linearizable", "typed", "cache"));

}  // namespace conditions_test
}  // namespace henge::sim::plain
