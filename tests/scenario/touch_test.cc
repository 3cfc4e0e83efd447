// P41 on whole nodes: touches race each other, a put, a delete, the expiry and rounds of reaping.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace touch_test {

using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;
using Values = std::vector<std::string>;

constexpr int64_t kMinuteMs = 60'000;

// Writes k while only its first owner is up: two fallbacks keep hints. Then cuts them off from all owners, who come
// back. Both sides can now read and touch the value.
ClientReply SplitWithHints(Scene& s) {
  const std::vector<int> o = s.Owners("k"), f = s.Others("k");
  s.Isolate(o[1]), s.Isolate(o[2]);
  const ClientReply put =
      s.Put(o[0], "k", "v", {.quorum = 3, .expires_at_ms = s.WallMs() + 5 * kMinuteMs, .patience = seconds(10)});
  EXPECT_TRUE(put.status.ok()) << put.status;
  EXPECT_EQ(put.facts.fallbacks, 2u);
  s.Heal();
  for (int owner : o) {
    for (int fallback : f) s.CutBoth(owner, fallback);
  }
  return put;
}

void ExpectSettled(Scene& s) {
  s.Heal();
  EXPECT_TRUE(s.Until([&] { return s.Hints() == 0 && s.OwnersEqual("k"); }, minutes(5)));
  EXPECT_EQ(s.Troubles(), Values());
}

TEST(TouchTest, P41TouchesOnBothSidesOfACutLeaveOneVersionWithTheLastExpiry) {
  for (const bool owners_last : {false, true}) {
    Scene s;
    SplitWithHints(s);
    const int64_t begin_ms = s.WallMs();
    const int sides[] = {s.Others("k")[0], s.Owners("k")[0]};
    for (int i = 0; i < 2; ++i) {
      const int node = sides[owners_last ? i : 1 - i];
      const int64_t expires_at_ms = begin_ms + (i == 0 ? 60 : 30) * kMinuteMs;
      const ClientReply touch = s.Touch(node, "k", {.quorum = 2, .expires_at_ms = expires_at_ms});
      ASSERT_TRUE(touch.status.ok()) << "n" << node << ": " << touch.status;
      EXPECT_EQ(touch.facts.durable, 2u);
    }
    ExpectSettled(s);
    const ClientReply read = s.Get(1, "k", {.quorum = 3});
    EXPECT_EQ(read.values, Values{"v"});
    EXPECT_EQ(read.expires_at_ms, std::vector<int64_t>{begin_ms + 30 * kMinuteMs});
    EXPECT_GE(read.now_ms, begin_ms);
  }
}

TEST(TouchTest, H56ATouchBringsNoReplacedValueBack) {
  for (const bool deletes : {false, true}) {
    Scene s;
    const ClientReply put = SplitWithHints(s);
    const ClientReply touch =
        s.Touch(s.Others("k")[1], "k", {.quorum = 2, .expires_at_ms = s.WallMs() + 60 * kMinuteMs});
    ASSERT_TRUE(touch.status.ok()) << touch.status;
    const int owner = s.Owners("k")[1];
    const Ask ask{.context = put.context, .quorum = 3};
    const ClientReply write = deletes ? s.Delete(owner, "k", ask) : s.Put(owner, "k", "new", ask);
    ASSERT_TRUE(write.status.ok()) << write.status;
    ExpectSettled(s);
    EXPECT_GE(s.Count("TouchOfReplacedValue"), 1);
    const ClientReply read = s.Get(1, "k", {.quorum = 3});
    EXPECT_EQ(read.values, deletes ? Values() : Values{"new"});
    EXPECT_EQ(read.expires_at_ms, std::vector<int64_t>()) << "the new value has its own expiry";
  }
}

TEST(TouchTest, H56NobodyTouchesAValueThatHasExpired) {
  Scene s({.nodes = 3});
  const int64_t expires_at_ms = s.WallMs() + 2000;
  ASSERT_TRUE(s.Put(1, "k", "v", {.quorum = 3, .expires_at_ms = expires_at_ms}).status.ok());
  const Ask later{.quorum = 3, .expires_at_ms = s.WallMs() + 60 * kMinuteMs};
  s.Run(seconds(3));
  const ClientReply late = s.Touch(2, "k", later);
  EXPECT_TRUE(absl::IsNotFound(late.status)) << late.status;
  EXPECT_EQ(late.outcome, MutationOutcome::kNotApplied);
  EXPECT_TRUE(absl::IsNotFound(s.Touch(2, "absent", later).status));
  EXPECT_EQ(s.Record(1, "k").siblings()[0].expires_at_ms, expires_at_ms);
}

// A client gives up a touch that is stuck on its way, and has another owner make it. Then the value is replaced. The
// first touch arrives: from the client, or from a node that forwards it.
TEST(TouchTest, P41ALateTouchChangesNothingThatCameAfterIt) {
  for (const bool forwarded : {false, true}) {
    Scene s;
    const std::vector<int> o = s.Owners("k");
    const int first = forwarded ? s.Others("k")[0] : o[0];
    const ClientReply put = s.Put(o[0], "k", "v", {.quorum = 3});
    ASSERT_TRUE(s.Get(first, "k").status.ok()) << "the client hears the node's clock";
    const HostId from = forwarded ? static_cast<HostId>(first) : ClientHost(1);
    for (int owner : o) {
      if (forwarded || owner == first) {
        s.network().Clog(from, static_cast<HostId>(owner), s.scheduler().now() + seconds(20));
      }
    }
    const Ask soon{.expires_at_ms = s.WallMs() + kMinuteMs, .patience = seconds(1)};
    EXPECT_FALSE(s.Touch(first, "k", soon).status.ok());
    ASSERT_TRUE(s.Touch(o[1], "k", soon).status.ok());
    const ClientReply next = s.Put(o[1], "k", "lasting", {.context = put.context, .quorum = 2});
    ASSERT_TRUE(next.status.ok()) << next.status;
    s.Run(seconds(30));
    const ClientReply read = s.Get(o[1], "k", {.quorum = 3});
    EXPECT_EQ(read.values, Values{"lasting"});
    EXPECT_EQ(read.expires_at_ms, std::vector<int64_t>()) << (forwarded ? "forwarded" : "direct");
    ExpectSettled(s);
  }
}

// The fallback's clock is two hours behind. It touches a value that the owners are about to erase.
TEST(TouchTest, P41ATouchThatWasAckedOutlastsTheReaping) {
  SceneOptions options;
  options.reaping.enabled = true;
  options.reaping.interval = seconds(2);
  Scene s(options);
  const std::vector<int> o = s.Owners("k");
  const int fallback = s.Others("k")[0];
  std::string gone = "gone";  // its owners have right clocks, too
  while (s.ring().IsOwner(PartitionOf(gone), s.node(fallback).member())) gone += "+";
  s.node(fallback).JumpClock(-hours(2));
  ASSERT_TRUE(s.Put(o[0], "k", "v", {.quorum = 3, .expires_at_ms = s.WallMs() + 1000}).status.ok());
  ASSERT_TRUE(s.Put(o[0], gone, "v", {.quorum = 3, .expires_at_ms = s.WallMs() + 1000}).status.ok());
  s.Run(seconds(59));
  EXPECT_EQ(s.Get(o[1], "k", {.quorum = 3}).values, Values());
  ForwardRequest forward{
      .request = s.RequestOf(ClientOp::kTouch, "k", "", {.expires_at_ms = s.WallMs() + 60 * kMinuteMs}),
      .as_fallback = true};
  forward.request.valid_until = MonotonicTime::max();
  ClientReply touch{.status = absl::UnknownError("no answer")};
  s.node(fallback).HandlePeer(MemberId(static_cast<uint32_t>(o[0])), std::move(forward), seconds(5),
                              [&touch](absl::StatusOr<PeerReply> reply) {
                                if (reply.ok()) touch = std::get<ForwardReply>(*reply).reply;
                              });
  s.Run(seconds(5));
  ASSERT_TRUE(touch.status.ok()) << touch.status;
  s.Run(minutes(10));
  EXPECT_TRUE(s.Record(s.Owners(gone)[0], gone).empty()) << "nothing was reaped, so the test shows nothing";
  EXPECT_EQ(s.Get(o[1], "k", {.quorum = 3}).values, Values{"v"});
  ExpectSettled(s);
}

}  // namespace touch_test
}  // namespace henge::sim
