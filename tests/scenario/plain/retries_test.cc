// Tests writes whose earlier attempts have left versions on a node that reaches nobody, on whole nodes (P62 to P64).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/scenario/plain/plain_scene.h"

namespace henge::sim::plain {
namespace retries_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

// Cuts the node off as soon as it sends `value`, so that it can still read and take a lease before its mint.
void CutAfterMint(Scene& s, int node, const std::string& value) {
  s.network().SetFilter([host = static_cast<HostId>(node), nodes = static_cast<HostId>(s.size()), value,
                         is_cut = std::make_shared<bool>(false)](auto from, auto to, const std::string& bytes) {
    if (from.host > nodes || to.host > nodes) return false;
    *is_cut = *is_cut || (from.host == host && bytes.find(value) != std::string::npos);
    return *is_cut && (from.host == host || to.host == host);
  });
}

// Makes an attempt whose version stays on `node` alone, and prepares `request` for the next attempt.
void MintUnseen(Scene& s, int node, ClientRequest* request) {
  CutAfterMint(s, node, request->value);
  EXPECT_FALSE(s.Call(node, *request, milliseconds(500)).status.ok());
  s.Run(seconds(1));
  request->retry = true;
  if (request->attempt != 0) ++request->attempt;
}

ClientRequest Numbered(ClientRequest request) {
  request.attempt = 1;
  return request;
}

Values AfterHeal(Scene& s, const std::string& bucket = "default") {
  s.Heal();
  s.Run(seconds(15));
  EXPECT_EQ(s.Troubles(), Values());
  return AllValues(s, "k", bucket);
}

// The kinds of put. Each one may leave a version behind.
enum class Kind { kPlain, kStrict, kLastWriter, kWithContext, kBlind, kConditional };

class EachPutTest : public testing::TestWithParam<Kind> {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(Create(s_, "last", {}, ConflictPolicy::kLastWriterWins));
    Begin(s_);
    // The version that is left behind then has the greatest stamp of all.
    s_.node(1).JumpClock(seconds(20));
  }

  static std::string Bucket() { return GetParam() == Kind::kLastWriter ? "last" : "default"; }

  ClientRequest Request() {
    Ask ask{.strict = GetParam() == Kind::kStrict, .bucket = Bucket()};
    if (GetParam() == Kind::kBlind) return Numbered(s_.RequestOf(ClientOp::kPut, "k", "retried", ask));
    if (GetParam() != Kind::kWithContext && GetParam() != Kind::kConditional) {
      return Numbered(Replacing(s_, "k", "retried", ask));
    }
    ask.context = s_.Put(2, "k", "old", {.quorum = 3}).context;
    ClientRequest request = s_.RequestOf(ClientOp::kPut, "k", "retried", ask);
    request.if_unchanged = GetParam() == Kind::kConditional;
    return Numbered(request);
  }

  Scene s_{{.nodes = 3}};
};

TEST_P(EachPutTest, P62ADeleteAfterTheRetryHolds) {
  ClientRequest request = Request();
  MintUnseen(s_, 1, &request);
  const ClientReply put = Await(s_, 2, request);
  ASSERT_TRUE(put.status.ok()) << put.status;
  ASSERT_TRUE(s_.Delete(3, "k", {.bucket = Bucket()}).status.ok());
  EXPECT_EQ(AfterHeal(s_, Bucket()), Values());
}

TEST_P(EachPutTest, P62APutWithTheReceiptLeavesNoSibling) {
  ClientRequest request = Request();
  MintUnseen(s_, 1, &request);
  const ClientReply put = Await(s_, 2, request);
  ASSERT_TRUE(put.status.ok()) << put.status;
  ASSERT_TRUE(s_.Put(3, "k", "next", {.context = put.context, .bucket = Bucket()}).status.ok());
  EXPECT_EQ(AfterHeal(s_, Bucket()), Values{"next"});
}

// The first attempt is applied, but its reply is lost. The second one mints unseen, and the third one finds the first.
TEST_P(EachPutTest, P63ARetryThatFindsItsVersionOverrulesTheOthers) {
  ClientRequest request = Request();
  ASSERT_TRUE(Await(s_, 2, request).status.ok());
  request.retry = true;
  request.attempt = 2;
  MintUnseen(s_, 1, &request);
  ASSERT_TRUE(Await(s_, 3, request).status.ok());
  EXPECT_EQ(s_.Get(2, "k", {.bucket = Bucket()}).values, Values{"retried"});
  ASSERT_TRUE(s_.Delete(3, "k", {.bucket = Bucket()}).status.ok());
  EXPECT_EQ(AfterHeal(s_, Bucket()), Values());
}

TEST_P(EachPutTest, P62AClientThatNumbersNoAttemptsOverrulesItsFirst) {
  ClientRequest request = Request();
  request.attempt = 0;
  MintUnseen(s_, 1, &request);
  ASSERT_TRUE(Await(s_, 2, request).status.ok());
  ASSERT_TRUE(s_.Delete(3, "k", {.bucket = Bucket()}).status.ok());
  EXPECT_EQ(AfterHeal(s_, Bucket()), Values());
}

TEST_P(EachPutTest, P62AFirstAttemptThatArrivesAfterItsRetryIsRefused) {
  const ClientRequest late = Request();
  ClientRequest retry = late;
  retry.retry = true;
  retry.attempt = 2;
  ASSERT_TRUE(Await(s_, 2, retry).status.ok());
  ASSERT_TRUE(Await(s_, 2, Replacing(s_, "k", "newer", {.quorum = 3, .bucket = Bucket()})).status.ok());
  EXPECT_EQ(Await(s_, 1, late).outcome, MutationOutcome::kNotApplied);
  EXPECT_EQ(AllValues(s_, "k", Bucket()), Values{"newer"});
}

INSTANTIATE_TEST_SUITE_P(Kinds, EachPutTest,
                         testing::Values(Kind::kPlain, Kind::kStrict, Kind::kLastWriter, Kind::kWithContext,
                                         Kind::kBlind, Kind::kConditional));

TEST(RetriesTest, P62BeforeTheUpgradeRecordsKeepTheirFormat) {
  Scene s({.nodes = 3, .upgrade = {.levels = {kLevelFirst, kLevelOfReplacingWrites}}});
  Begin(s);
  ClientRequest request = Numbered(Replacing(s, "k", "retried"));
  request.supersedes = {7, 7};
  MintUnseen(s, 1, &request);
  const ClientReply put = Await(s, 2, request);
  ASSERT_TRUE(put.status.ok()) << put.status;
  EXPECT_EQ(s.Record(2, "k").Encode().front(), '\1');
  EXPECT_LE(put.context.front(), '\3');
  EXPECT_LE(s.Get(2, "k").context.front(), '\3');
  EXPECT_EQ(s.Touch(2, "k", {.expires_at_ms = s.WallMs() + 600'000}).context, "");
  ASSERT_TRUE(s.Delete(3, "k").status.ok());
  EXPECT_EQ(AfterHeal(s), Values{"retried"}) << "the promises are those of release 0.6";
}

TEST(RetriesTest, P62WithoutNumbersTheVersionOfAnUnseenRetryComesBack) {
  for (const PlantedBug planted : {PlantedBug::kNone, PlantedBug::kUnnumberedRetries}) {
    Scene s({.nodes = 3, .planted = planted});
    Begin(s);
    ClientRequest request = Replacing(s, "k", "retried");
    request.retry = true;
    request.attempt = 2;
    MintUnseen(s, 1, &request);
    ASSERT_TRUE(Await(s, 2, request).status.ok());
    ASSERT_TRUE(s.Delete(3, "k").status.ok());
    EXPECT_EQ(AfterHeal(s), planted == PlantedBug::kNone ? Values() : Values{"retried"});
  }
}

TEST(RetriesTest, P62ReapingShortensTheListOfALiveKey) {
  Scene s({.nodes = 3, .reaping = {}});
  Begin(s);
  for (int i = 0; i < 20; ++i) {
    ClientRequest request = Replacing(s, "k", absl::StrCat(i), {.quorum = 3});
    request.retry = true;
    ASSERT_TRUE(Await(s, 1, request).status.ok());
  }
  EXPECT_TRUE(s.Until([&s] { return s.OwnersEqual("k") && s.Record(1, "k").retried().size() == 1; }, seconds(300)));
  EXPECT_EQ(AllValues(s, "k"), Values{"19"});
}

TEST(RetriesTest, P13ARefusedRetryIsUnknownAndTheNextWriteSupersedesIt) {
  Scene s({.nodes = 3});
  Begin(s);
  const std::string context = s.Put(2, "k", "old", {.quorum = 3}).context;
  ClientRequest request = Numbered(IfUnchanged(s, "k", "refused", {.context = context}));
  MintUnseen(s, 1, &request);
  ASSERT_TRUE(Await(s, 2, IfUnchanged(s, "k", "rival", {.context = context})).status.ok());
  const ClientReply refusal = Await(s, 2, request);
  EXPECT_TRUE(absl::IsAborted(refusal.status)) << refusal.status;
  EXPECT_EQ(refusal.outcome, MutationOutcome::kUnknown);
  ASSERT_TRUE(refusal.may_redo);
  ClientRequest again = IfUnchanged(s, "k", "redone", {.context = s.Get(2, "k").context});
  again.supersedes = request.op_id;
  ASSERT_TRUE(Await(s, 2, again).status.ok());
  EXPECT_EQ(AfterHeal(s), Values{"redone"});
}

TEST(RetriesTest, P63AConditionalRetryReplacesNoOtherVersion) {
  Scene s({.nodes = 3});
  Begin(s);
  s.Isolate(3);
  ASSERT_TRUE(s.Put(3, "k", "older", {.quorum = 1}).status.ok());
  s.Run(milliseconds(50));
  ClientRequest request = Numbered(IfUnchanged(s, "k", "mine", {.context = s.Get(1, "k").context}));
  ASSERT_TRUE(Await(s, 1, request).status.ok());
  ASSERT_EQ(AfterHeal(s), (Values{"mine", "older"}));
  request.retry = true;
  request.attempt = 2;
  const ClientReply retry = Await(s, 3, request);
  ASSERT_TRUE(retry.status.ok()) << retry.status;
  EXPECT_EQ(retry.siblings, 2U);
  EXPECT_EQ(AllValues(s, "k"), (Values{"mine", "older"}));
}

TEST(RetriesTest, P43OfTwoWritesWithOneContextOnlyOneSucceedsIfTheHealComesBeforeTheRetry) {
  for (const ClientOp op : {ClientOp::kPut, ClientOp::kDelete}) {
    Scene s({.nodes = 3});
    Begin(s);
    const std::string context = s.Put(2, "k", "old", {.quorum = 3}).context;
    ClientRequest request = Numbered(IfUnchanged(s, "k", "cut off", {.context = context}));
    MintUnseen(s, 1, &request);
    ClientRequest rival = s.RequestOf(op, "k", op == ClientOp::kPut ? "rival" : "", {.context = context});
    rival.if_unchanged = true;
    ASSERT_TRUE(Await(s, 2, rival).status.ok());
    AfterHeal(s);
    const ClientReply retry = Await(s, 2, request);
    EXPECT_TRUE(absl::IsAborted(retry.status)) << retry.status;
    EXPECT_EQ(retry.outcome, MutationOutcome::kUnknown);
    EXPECT_EQ(retry.may_redo, op == ClientOp::kPut);
  }
}

// The reader has seen the first attempt. Its write goes to the owner that has missed the second one.
TEST(RetriesTest, P65AContextReplacesTheRetryOfTheValueThatItHasSeen) {
  for (const ClientOp op : {ClientOp::kPut, ClientOp::kDelete}) {
    Scene s({.nodes = 3});
    Begin(s);
    ClientRequest request = Numbered(Replacing(s, "k", "retried"));
    ASSERT_TRUE(Await(s, 1, request).status.ok());
    const std::string context = s.Get(2, "k", {.quorum = 3}).context;
    s.network().SetFilter([](auto /*from*/, auto to, const std::string& bytes) {
      return to.host == 1 && bytes.find("retried") != std::string::npos;
    });
    request.retry = true;
    request.attempt = 2;
    ASSERT_TRUE(Await(s, 2, request).status.ok());
    s.Run(milliseconds(10));
    s.network().SetFilter(nullptr);
    const Values wanted = op == ClientOp::kPut ? Values{"next"} : Values();
    ASSERT_TRUE(Await(s, 1, s.RequestOf(op, "k", wanted.empty() ? "" : "next", {.context = context})).status.ok());
    EXPECT_EQ(s.Count("RemintedVersionDropped"), 1);
    EXPECT_EQ(s.Get(3, "k", {.strict = true}).values, wanted);
    EXPECT_EQ(AfterHeal(s), wanted);
  }
}

TEST(RetriesTest, P63AConditionalRetryBringsNothingBackThatWasBuiltOn) {
  Scene s({.nodes = 3});
  Begin(s);
  ClientRequest request = Numbered(IfUnchanged(s, "k", "mine", {.context = s.Get(2, "k").context}));
  ASSERT_TRUE(Await(s, 2, request).status.ok());
  request.retry = true;
  request.attempt = 2;
  MintUnseen(s, 1, &request);
  ASSERT_TRUE(Await(s, 2, IfUnchanged(s, "k", "built on it", {.context = s.Get(2, "k").context})).status.ok());
  const ClientReply retry = Await(s, 2, request);
  ASSERT_TRUE(retry.status.ok()) << retry.status;
  EXPECT_EQ(AfterHeal(s), Values{"built on it"});
}

// The first owner's ack is held back, so the forwarding node asks the second owner. That one mints, and is cut off.
Values DeleteAfterForwardedPut(PlantedBug planted) {
  Scene s({.nodes = 4, .planted = planted});
  Begin(s);
  const int forwarder = s.Others("k")[0];
  const std::vector<int> owners = s.Owners("k");
  for (int i = 0; i < 30; ++i) EXPECT_TRUE(Await(s, forwarder, Replacing(s, "k", "old")).status.ok());
  const int first = static_cast<int>(Await(s, forwarder, Replacing(s, "k", "old")).facts.coordinator.value());
  s.network().Clog(static_cast<HostId>(first), static_cast<HostId>(forwarder), s.scheduler().now() + milliseconds(250));
  // Of the other owners, the one that is asked next is cut off once it has minted.
  const auto cut_off = std::make_shared<HostId>(0);
  s.network().SetFilter([&s, owners, first, cut_off](auto from, auto to, const std::string& /*bytes*/) {
    for (const int owner : owners) {
      const bool has_minted = *cut_off == 0 && owner != first && from.host == static_cast<HostId>(owner) &&
                              s.node(owner).node().shard(0).replica().figures().mints > 0;
      if (has_minted) *cut_off = static_cast<HostId>(owner);
    }
    return *cut_off != 0 && (from.host == *cut_off || to.host == *cut_off);
  });
  const ClientReply put = Await(s, forwarder, Numbered(Replacing(s, "k", "forwarded")));
  EXPECT_TRUE(put.status.ok()) << put.status;
  EXPECT_NE(*cut_off, HostId{0}) << "no second owner was asked, so the test shows nothing";
  EXPECT_TRUE(s.Delete(first, "k").status.ok());
  return AfterHeal(s);
}

TEST(RetriesTest, P64AForwardingNodeAnswersWithItsLastAttempt) {
  EXPECT_EQ(DeleteAfterForwardedPut(PlantedBug::kNone), Values());
}

TEST(RetriesTest, P64WithoutTheRuleAForwardedValueComesBack) {
  EXPECT_EQ(DeleteAfterForwardedPut(PlantedBug::kEarlierAcks), Values{"forwarded"});
}

}  // namespace retries_test
}  // namespace henge::sim::plain
