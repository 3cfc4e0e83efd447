// What sites tell each other about themselves: what holds their reaping up, and how far their comparisons are.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "tests/sim/sites/site_rest.h"

namespace henge::sim::site_reports_test {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Action = SiteOrder::Action;

constexpr int kEast = 0;
constexpr int kWest = 1;
constexpr int kNorth = 2;

// Confirms each shipment without delivering it.
class LostShipments final : public SiteTap {
 public:
  std::optional<std::string> OnSend(LinkTrip* trip) override {
    const auto* const shipment = std::get_if<Shipment>(&trip->message.call);
    if (!is_on || shipment == nullptr) return std::nullopt;
    return EncodeFields(Shipment::Reply{std::vector(shipment->parcels.size(), ParcelEnd{.done = true})});
  }

  bool is_on = true;
};

class SiteReportsTest : public ::testing::Test {
 protected:
  void Begin(const SceneOptions& west = SmallSite()) {
    sites_.Found("east");
    sites_.Found("west", west);
    ASSERT_EQ(sites_.Init(kEast), absl::OkStatus());
    ASSERT_EQ(sites_.Add(kWest, kEast), absl::OkStatus());
    ASSERT_EQ(sites_.CreateShared(kEast, {.name = "carts"}), absl::OkStatus());
    sites_.Run(seconds(15));
  }

  // Returns whether a backlog of dead records in the shared bucket would throttle its writers at `site`.
  bool MayThrottle(int site) {
    const BucketId bucket = sites_.RingOf(site)->state().FindBucket("carts")->id;
    bool may = false;
    sites_.at(site).node(1).OnEachShard([&](Shard& shard) { may = shard.reaper().FindReapable(bucket) != nullptr; });
    sites_.Run(milliseconds(1));
    return may;
  }
  bool AwaitMayThrottle(int site, bool may) {
    return sites_.Until([&] { return MayThrottle(site) == may; }, minutes(2));
  }
  ReverseCheckStatus ReverseCheckAt(int site) {
    const SiteReport report = sites_.Order(site, {.both_ways = true}).value();
    return std::ranges::find(report.sites, false, &SiteStatus::is_self)->reverse.value();
  }

  LostShipments lost_shipments_;
  SiteScenes sites_{1, {}};
};

TEST_F(SiteReportsTest, S42ADeadMemberOfEitherSiteThrottlesNoWriterAtTheOther) {
  Begin();
  for (const auto& [here, there] : {std::pair(kEast, kWest), std::pair(kWest, kEast)}) {
    ASSERT_TRUE(AwaitMayThrottle(here, true));
    sites_.at(there).node(3).Kill();
    EXPECT_TRUE(AwaitMayThrottle(here, false));
    EXPECT_EQ(sites_.Order(here, {})->reaping_waits_for,
              absl::StrCat("at ", sites_.NameOf(there), ", n3 is down or does not answer"));
    sites_.Run(seconds(20));
    EXPECT_FALSE(MayThrottle(here));
    sites_.at(there).Start(3);
  }
}

TEST_F(SiteReportsTest, S42NorDoesALinkThatIsPausedThereOrCutOrTooSlow) {
  Begin();
  ASSERT_TRUE(sites_.Order(kWest, {.action = Action::kPause, .site = "east"}).ok());
  sites_.Run(seconds(3));
  EXPECT_FALSE(MayThrottle(kEast));
  ASSERT_TRUE(sites_.Order(kWest, {.action = Action::kResume, .site = "east"}).ok());
  ASSERT_TRUE(AwaitMayThrottle(kEast, true));
  sites_.links().CutBoth(kEast, kWest);
  EXPECT_TRUE(AwaitMayThrottle(kEast, false));
  sites_.links().Heal();
  ASSERT_TRUE(AwaitMayThrottle(kEast, true));

  sites_.links().Stall(kEast, kWest);
  ASSERT_TRUE(sites_.at(kEast).Put(1, "k", std::string(100'000, 'v'), {.bucket = "carts"}).status.ok());
  for (const int site : {kEast, kWest}) EXPECT_TRUE(AwaitMayThrottle(site, false));
  EXPECT_TRUE(sites_.StatusOf(kWest, kEast).connected);
  sites_.links().Heal();
  EXPECT_TRUE(AwaitMayThrottle(kEast, true));
}

TEST_F(SiteReportsTest, S42NorDoesACutBetweenTwoOtherSites) {
  Begin();
  ASSERT_EQ(sites_.Add(sites_.Found("north"), kEast), absl::OkStatus());
  sites_.Run(seconds(10));
  ASSERT_TRUE(AwaitMayThrottle(kEast, true));
  sites_.links().CutBoth(kWest, kNorth);
  EXPECT_TRUE(AwaitMayThrottle(kEast, false));
}

TEST_F(SiteReportsTest, S41TheSiteThatLacksRecordsFindsThemToo) {
  Begin();
  sites_.Tap(&lost_shipments_);
  for (int i = 0; i < 5; ++i)
    ASSERT_TRUE(sites_.at(kEast).Put(1, absl::StrCat(i), "v", {.bucket = "carts"}).status.ok());
  sites_.Run(seconds(15));
  lost_shipments_.is_on = false;
  ASSERT_THAT(sites_.at(kWest).Get(1, "0", {.bucket = "carts"}).values, IsEmpty());
  ASSERT_TRUE(sites_.Order(kWest, {.action = Action::kVerify, .both_ways = true}).ok());
  ASSERT_TRUE(sites_.Until([this] { return ReverseCheckAt(kWest).marked_segments == 0; }, minutes(1)));
  EXPECT_EQ(ReverseCheckAt(kWest).check_shipped, 5U);
  EXPECT_THAT(sites_.at(kWest).Get(1, "0", {.bucket = "carts"}).values, ElementsAre("v"));
  sites_.at(kEast).node(3).Kill();
  EXPECT_TRUE(sites_.Until([this] { return ReverseCheckAt(kWest).error == "it has no answer of n3"; }, minutes(1)));
}

TEST_F(SiteReportsTest, S6ASiteOfTheFormerReleaseGetsNeitherReport) {
  SceneOptions old = SmallSite();
  old.upgrade.levels.newest = kLevelOfReplacingWrites;
  Begin(old);
  EXPECT_THAT(sites_.Order(kEast, {.action = Action::kVerify, .both_ways = true}).status().message(),
              HasSubstr("needs cluster version 0.7 at all sites"));
  EXPECT_FALSE(sites_.Order(kEast, {.both_ways = true})->sites.back().reverse.has_value());
  sites_.at(kEast).node(3).Kill();
  sites_.Run(seconds(30));
  EXPECT_EQ(sites_.Order(kWest, {})->reaping_waits_for, "");
}

}  // namespace henge::sim::site_reports_test
