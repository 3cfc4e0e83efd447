// Conditional writes in a sloppy bucket, on whole nodes (P55).
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/scenario/plain/plain_scene.h"

namespace henge::sim::plain {
namespace sloppy_lease_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST(SloppyLeaseTest, P55OfWritesAtAllNodesAtOnceOneIsApplied) {
  for (const int nodes : {3, 5}) {
    Scene s({.nodes = nodes});
    Begin(s);
    for (int round = 0; round < 20; ++round) {
      const std::string context = s.Get(1, "k", {.quorum = 3}).context;
      for (int node = 1; node <= nodes; ++node) {
        s.Send(node, IfUnchanged(s, "k", absl::StrCat(round), {.context = context, .quorum = 1}));
      }
      s.Run(seconds(1));
      ASSERT_EQ(AllValues(s, "k"), Values{absl::StrCat(round)});
    }
    EXPECT_EQ(s.Count("WriteWithoutLease"), 0);
  }
}

TEST(SloppyLeaseTest, P55AShortPauseOfTheOtherOwnersCostsNoLease) {
  Scene s;
  Begin(s);
  const std::vector<int> owners = s.Owners("k");
  for (const int owner : {owners[1], owners[2]}) {
    s.network().Clog(static_cast<HostId>(owner), static_cast<HostId>(owners[0]),
                     s.scheduler().now() + milliseconds(300));
  }
  const ClientReply put = Await(s, owners[0], IfUnchanged(s, "k", "v", {}));
  ASSERT_TRUE(put.status.ok()) << put.status;
  EXPECT_TRUE(put.facts.leased);
}

TEST(SloppyLeaseTest, P55AnOwnerThatIsCutOffGoesOnWithoutALease) {
  Scene s;
  Begin(s);
  const std::vector<int> owners = s.Owners("k");
  s.Isolate(owners[1]);
  s.Isolate(owners[2]);
  for (int i = 0; i < 20; ++i) {
    const SimTime begun = s.scheduler().now();
    const ClientReply read = s.Get(owners[0], "k");
    const ClientReply put = Await(s, owners[0], IfUnchanged(s, "k", absl::StrCat(i), {.context = read.context}));
    ASSERT_TRUE(put.status.ok()) << put.status;
    EXPECT_FALSE(put.facts.leased);
    EXPECT_EQ(put.siblings, 1u);
    EXPECT_LT(s.scheduler().now() - begun, i == 0 ? milliseconds(1000) : milliseconds(50));
  }
}

TEST(SloppyLeaseTest, P66TheSmallSideLeavesAClientToTheOwnersThatItCanStillAsk) {
  Scene s;
  Begin(s);
  const std::vector<int> owners = s.Owners("k"), others = s.Others("k");
  for (const int small : {owners[0], others[0]}) {
    for (const int large : {owners[1], owners[2], others[1]}) s.CutBoth(small, large);
  }
  const auto wanting = [&s](int node, ClientRequest request) {
    request.wants_majority = true;
    return Await(s, node, request);
  };
  EXPECT_TRUE(absl::IsUnavailable(wanting(owners[0], IfUnchanged(s, "k", "at once", {})).status));
  s.Run(seconds(30));
  for (const int small : {owners[0], others[0]}) {
    for (const ClientRequest& request :
         {IfUnchanged(s, "k", "v", {}), Replacing(s, "k", "v"), s.RequestOf(ClientOp::kGet, "k", "", {})}) {
      const ClientReply refusal = wanting(small, request);
      EXPECT_TRUE(absl::IsUnavailable(refusal.status)) << refusal.status;
      EXPECT_EQ(refusal.outcome, MutationOutcome::kNotApplied);
    }
  }
  EXPECT_TRUE(wanting(owners[1], IfUnchanged(s, "k", "leased", {})).facts.leased);
  EXPECT_TRUE(wanting(owners[0], Replacing(s, "k", "one copy will do", {.quorum = 1})).status.ok());
  EXPECT_TRUE(wanting(owners[0], Replacing(s, "k", "no time to ask others", {.patience = seconds(1)})).status.ok());
  EXPECT_TRUE(Await(s, owners[0], Replacing(s, "k", "nobody else to ask")).status.ok());
}

TEST(SloppyLeaseTest, P55ADeadOwnerGetsAHint) {
  Scene s;
  Begin(s);
  const std::vector<int> owners = s.Owners("k");
  s.node(owners[2]).Kill();
  s.Run(seconds(30));
  const ClientReply put = Await(s, owners[0], IfUnchanged(s, "k", "v", {}));
  EXPECT_TRUE(put.facts.leased) << put.status;
  s.Run(seconds(1));
  EXPECT_EQ(s.Hints(), 1u);
}

TEST(SloppyLeaseTest, P55AMajorityWithANewDiskClaimsNoLease) {
  Scene s({.nodes = 3});
  Begin(s);
  s.node(3).Kill();
  ASSERT_TRUE(s.Put(1, "k", "on nodes 1 and 2").status.ok());
  s.Run(seconds(5));
  s.node(1).Kill();
  s.node(2).Kill();
  s.node(2).Wipe();
  s.Start(2);
  s.Start(3);
  s.Run(seconds(30));
  const ClientReply put = Await(s, 3, IfUnchanged(s, "k", "has missed it", {}));
  ASSERT_TRUE(put.status.ok()) << put.status;
  EXPECT_FALSE(put.facts.leased);
  EXPECT_TRUE(put.facts.partial);
}

TEST(SloppyLeaseTest, AKeyThatWasDeletedAndReapedHasChanged) {
  Scene s({.nodes = 3, .reaping = {}});
  Begin(s);
  const std::string context = s.Put(1, "k", "form", {.quorum = 3}).context;
  ASSERT_TRUE(s.Delete(1, "k", {.quorum = 3}).status.ok());
  ASSERT_TRUE(s.Until([&s] { return s.Erased("k"); }, seconds(300)));
  const ClientReply put = Await(s, 1, IfUnchanged(s, "k", "edited", {.context = context}));
  EXPECT_TRUE(absl::IsAborted(put.status)) << put.status;
  EXPECT_TRUE(Await(s, 1, IfUnchanged(s, "k", "new", {.context = s.Get(1, "k").context})).status.ok());
}

}  // namespace sloppy_lease_test
}  // namespace henge::sim::plain
