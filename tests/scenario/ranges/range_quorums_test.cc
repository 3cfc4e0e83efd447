// The nodes that ranges and scans ask, and the quorums that they need (P57).
#include <tuple>

#include "tests/scenario/ranges/range_scene.h"

namespace henge::sim {
namespace range_quorums_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::UnorderedElementsAreArray;

// Notes the calls between nodes that serve a client's scan or range.
class PageCalls final : public NodeExtras, public SiteLinks {
 public:
  SiteLinks& LinksOf(const SimNode& /*node*/) override { return *this; }
  void Call(const LinkTarget& /*to*/, std::string /*request*/, MonotonicTime /*deadline*/, Executor& /*loop*/,
            Callback /*done*/) override {
    ADD_FAILURE() << "there is no other site";
  }
  void OnStart(SimNode& /*node*/) override {}
  void OnCommit(SimNode& /*node*/, std::span<const CommitItem> /*items*/) override {}
  void OnPeerRequest(SimNode& /*node*/, PeerRequest* request) override {
    const auto* const scan = std::get_if<ScanRequest>(request);
    if (scan != nullptr && !scan->for_exchange) partitions.push_back(scan->partition);
    const auto* const control = std::get_if<ControlRequest>(request);
    if (control != nullptr && control->kind == ControlKind::kSeek) ++seeks;
  }

  std::vector<PartitionId> partitions;
  int seeks = 0;
};

// A base class of the fixture, so that `calls` outlives the scene.
struct CountedCalls {
  PageCalls calls;
};

class RangeCallsScenario : protected CountedCalls, public RangeScene {
 protected:
  RangeCallsScenario() : RangeScene({.shards = 2, .extras = &calls}) {}
};

TEST_F(RangeCallsScenario, APageAsksOnePartitionOnceAndNeedsNoOtherNode) {
  const Keys keys = Fill(100);
  Fill(20, "elsewhere");
  const PartitionId home = PartitionOf("{u1}");
  EXPECT_EQ(All(others_[0], {.prefix = "{u1}:", .limit = 100}), keys);
  EXPECT_THAT(std::exchange(calls.partitions, {}), ElementsAre(home, home));
  EXPECT_THAT(*scene_.Scan(others_[0], {.prefix = "{u1}:"}), UnorderedElementsAreArray(keys));
  EXPECT_THAT(std::exchange(calls.partitions, {}), ElementsAre(home, home));
  for (const int other : others_) scene_.node(other).Kill();
  EXPECT_EQ(All(owners_[0], {.prefix = "{u1}:", .limit = 100}), keys);
  EXPECT_THAT(std::exchange(calls.partitions, {}), ElementsAre(home));
  EXPECT_THAT(*scene_.Scan(owners_[0], {.prefix = "{u1}:"}), UnorderedElementsAreArray(keys));
  EXPECT_THAT(calls.partitions, ElementsAre(home));
  EXPECT_EQ(calls.seeks, 0);
}

class RangeQuorumScenario : public RangeScene {
 protected:
  // Checks that a range read and a scan succeed exactly when they have their quorum. A sloppy range read needs R nodes,
  // of which one must be an owner and two may be fallbacks. A strict range read and any scan need R owners.
  void ExpectServed(const std::string& bucket, int r, bool strict, const Keys& keys, int live_owners) {
    SCOPED_TRACE(absl::StrCat(bucket, " with ", live_owners, " owners"));
    const RangeResult page = Page(others_[0], {.bucket = bucket, .prefix = bucket + "{u1}"});
    const auto scanned = scene_.Scan(others_[1], {.bucket = bucket, .prefix = bucket + "{u1}"});
    EXPECT_EQ(scanned.status().code(), live_owners >= r ? absl::StatusCode::kOk : absl::StatusCode::kUnavailable);
    if (scanned.ok()) {
      EXPECT_THAT(*scanned, UnorderedElementsAreArray(keys));
    }
    EXPECT_EQ(page.facts.needed, r);
    if (live_owners < (strict ? r : 1)) {
      EXPECT_TRUE(absl::IsUnavailable(page.status)) << page.status;
      EXPECT_EQ(page.facts.without_owner, !strict);
      EXPECT_EQ(page.facts.answered, live_owners);
      return;
    }
    EXPECT_EQ(KeysOf(page), keys) << page.status;
    EXPECT_EQ(page.facts.answered, r);
    EXPECT_EQ(page.facts.fallbacks, std::max(r - live_owners, 0));
  }
};

TEST_F(RangeQuorumScenario, TheModeAndTheBucketsRDecideHowManyOwnersMayBeDead) {
  std::vector<std::tuple<std::string, int, bool, Keys>> buckets;
  for (const std::string mode : {"sloppy", "strict"}) {
    for (int r = 1; r <= 3; ++r) {
      const std::string name = absl::StrCat(mode, r);
      Order({.name = name, .read_quorum = r, .mode = mode});
      buckets.emplace_back(name, r, mode == "strict", Fill(3, name + "{u1}", {.bucket = name}));
    }
  }
  for (int dead = 0; dead <= 3; ++dead) {
    if (dead > 0) scene_.node(owners_[dead - 1]).Kill();
    scene_.Run(milliseconds(100));
    for (const auto& [name, r, strict, keys] : buckets) ExpectServed(name, r, strict, keys, 3 - dead);
  }
}

TEST_F(RangeQuorumScenario, ARequestsOwnQuorumAndModeComeFirst) {
  Order({.name = "all", .read_quorum = 3});
  const Keys keys = Fill(3, "{u1}:", {.bucket = "all"});
  scene_.node(owners_[0]).Kill();
  const int via = owners_[1];
  EXPECT_FALSE(
      Page(via, {.bucket = "all", .prefix = "{u1}:", .consistency = {.mode = QuorumMode::kStrict}}).status.ok());
  EXPECT_EQ(All(via, {.bucket = "all", .prefix = "{u1}:", .consistency = {2, true, QuorumMode::kStrict}}), keys);
  EXPECT_FALSE(scene_.Scan(via, {.bucket = "all"}).ok());
  EXPECT_TRUE(scene_.Scan(via, {.bucket = "all", .quorum = 2, .has_quorum = true}).ok());
  EXPECT_TRUE(scene_.Scan(via, {.bucket = "all", .of_majority = true}).ok());
}

TEST_F(RangeQuorumScenario, P57ASloppyRangeSeesWhatFallbacksKeepForTheLastOwner) {
  const Keys old = Fill(3);
  scene_.node(owners_[2]).Kill();
  const Ask all{.quorum = 3};
  ASSERT_TRUE(scene_.Put(owners_[0], "{u1}:new", "v", all).status.ok());
  ASSERT_TRUE(scene_.Delete(owners_[0], old[1], all).status.ok());
  scene_.node(owners_[0]).Kill();
  scene_.node(owners_[1]).Kill();
  scene_.Start(owners_[2]);
  // Cuts the owner off from the fallback node that keeps its hints, so that no hint is delivered.
  const bool first_keeps = scene_.node(others_[0]).hint_figures().hints > 0;
  scene_.CutBoth(owners_[2], others_[first_keeps ? 0 : 1]);
  const int via = others_[first_keeps ? 1 : 0];
  for (const bool reverse : {false, true}) {
    RangeQuery query{.prefix = "{u1}:", .reverse = reverse, .limit = 1, .consistency = {3, true}, .patient = true};
    Keys keys = All(via, query);
    if (reverse) std::ranges::reverse(keys);
    EXPECT_THAT(keys, ElementsAre(old[0], old[2], "{u1}:new"));
  }
  EXPECT_TRUE(scene_.Record(owners_[2], "{u1}:new").siblings().empty());
}

TEST_F(RangeQuorumScenario, SilentOwnersDelayOnlyTheFirstPages) {
  const Keys keys = Fill(3);
  scene_.Isolate(owners_[0]);
  scene_.Isolate(owners_[1]);
  const auto time_of_page = [&] {
    const SimTime begun = scene_.scheduler().now();
    EXPECT_EQ(All(owners_[2], {.prefix = "{u1}:"}), keys);
    return scene_.scheduler().now() - begun;
  };
  EXPECT_LT(time_of_page(), seconds(1));
  EXPECT_LT(time_of_page(), milliseconds(100));
}

TEST_F(RangeQuorumScenario, APatientRangeWaitsForAnOwner) {
  const Keys keys = Fill(3);
  for (const int owner : owners_) scene_.node(owner).Kill();
  const RangeQuery query{.prefix = "{u1}:", .budget = seconds(10), .patient = true};
  EXPECT_TRUE(absl::IsDeadlineExceeded(Page(others_[0], query).status));
  scene_.scheduler().After(seconds(1), [this] { scene_.Start(owners_[0]); });
  EXPECT_EQ(All(others_[0], query), keys);
}

}  // namespace range_quorums_test
}  // namespace henge::sim
