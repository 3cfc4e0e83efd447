#include "sites/model/site_changes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/model/ring/shared_buckets.h"
#include "sites/model/fields.h"

namespace henge::site_changes_test {

using ::testing::HasSubstr;

constexpr SiteId kEast(20);
constexpr SiteId kWest(10);

ClusterState NewCluster() {
  ClusterState state = *MakeInitialState("token", 1, {{"n1", "n1:1", "n1:2", "", 100}});
  state.level = kLevelOfSites;
  return state;
}

Site Named(SiteId id, const char* name) { return {.id = id, .name = name, .addresses = {0, SiteId(), {"host:1"}}}; }

absl::Status Try(const ClusterState& state, const SiteEdit& edit) { return ApplySiteEdit(state, edit).status(); }

void Apply(ClusterState* state, const SiteEdit& edit) {
  absl::StatusOr<ClusterState> next = ApplySiteEdit(*state, edit);
  ASSERT_TRUE(next.ok() || SaysUnchanged(next.status())) << next.status();
  if (next.ok()) *state = *std::move(next);
}

void AddBucket(ClusterState* state, Bucket bucket) {
  bucket.id = std::exchange(state->next_bucket_id, BucketId(state->next_bucket_id.value() + 1));
  state->buckets.push_back(std::move(bucket));
}

SiteEdit Sharing(const char* bucket, uint64_t id, std::optional<ShareWriters> writers = {}) {
  return std::bind_front(&ShareBucket, SiteOrder{.bucket = bucket, .writers = writers}, ShareId(id));
}

void Hear(ClusterState* state, const ClusterState& from) {
  Apply(state, [&from](ClusterState* next) {
    next->sites.map.Join(from.sites.map);
    return absl::OkStatus();
  });
}

class SiteChangesTest : public ::testing::Test {
 protected:
  void SetUp() override {
    Apply(&east_, std::bind_front(&InitSite, Named(kEast, "east")));
    Apply(&east_, std::bind_front(&AddSite, Named(kWest, "west")));
    Apply(&west_, std::bind_front(&JoinAsSite, "west", east_.sites.map));
    Hear(&east_, west_);
    AddBucket(&east_, {.name = "web", .typed = true});
  }

  ClusterState east_ = NewCluster();
  ClusterState west_ = NewCluster();
};

TEST_F(SiteChangesTest, S2ChangesAtBothSitesJoinToOneMapInEitherOrder) {
  Apply(&east_, Sharing("web", 5));
  Hear(&west_, east_);
  Apply(&east_, std::bind_front(&ChangeHome, ShareId(5), SiteId(), /*only_writer=*/true, /*force=*/false));
  Apply(&west_, std::bind_front(&ChangeHome, ShareId(5), kWest, /*only_writer=*/false, /*force=*/true));
  west_.sites.NoteLoss();
  const ClusterState before = east_;
  Hear(&east_, west_);
  Hear(&west_, before);
  EXPECT_EQ(east_.sites.map, west_.sites.map);
  EXPECT_EQ(east_.FindBucket("web")->role, SiteRole::kGuest);
  EXPECT_EQ(east_.sites.map.Find(kWest)->losses, 1U);
  EXPECT_EQ(DecodeFields<SiteMap>(EncodeFields(east_.sites.map)), east_.sites.map);
}

TEST_F(SiteChangesTest, S2OfTwoInvitationsOfOneSiteTheUntakenOneEnds) {
  ClusterState north = NewCluster();
  Apply(&east_, std::bind_front(&AddSite, Named(SiteId(30), "north")));
  Apply(&west_, std::bind_front(&AddSite, Named(SiteId(40), "north")));
  Apply(&north, std::bind_front(&JoinAsSite, "north", west_.sites.map));
  Hear(&east_, north);
  EXPECT_EQ(east_.sites.map.FindByName("north")->id, SiteId(40));
  EXPECT_EQ(east_.sites.Others().size(), 2U);
}

TEST_F(SiteChangesTest, S3TwoBucketsThatWereSharedUnderOneNameBothStay) {
  AddBucket(&west_, {.name = "web"});
  Apply(&east_, Sharing("web", 7));
  Apply(&west_, Sharing("web", 5));
  Hear(&east_, west_);
  Hear(&west_, east_);
  for (const ClusterState* const state : {&east_, &west_}) {
    EXPECT_EQ(state->FindBucket(ShareId(5))->name, "web");
    EXPECT_EQ(state->FindBucket(ShareId(7))->name, "shared-7");
  }
}

TEST_F(SiteChangesTest, S3ALocalBucketOfTheNameGivesWayAndTheCopyIsLoading) {
  AddBucket(&west_, {.name = "web", .typed = true});
  Apply(&east_, Sharing("web", 5));
  Hear(&west_, east_);
  ASSERT_EQ(west_.sites.displaced.size(), 1U);
  EXPECT_EQ(west_.FindBucket(west_.sites.displaced[0])->name, "displaced-2");
  EXPECT_THAT(CheckSiteRole(west_, *west_.FindBucket("web"), BucketUse::kRead).message(), HasSubstr("LOADING"));
}

TEST_F(SiteChangesTest, S4NoSiteIsTheHomeWhileItMoves) {
  Apply(&east_, Sharing("web", 5));
  Hear(&west_, east_);
  const SiteEdit move = std::bind_front(&ChangeHome, ShareId(5), kWest, /*only_writer=*/false, /*force=*/false);
  EXPECT_THAT(Try(west_, move).message(), HasSubstr("home is east"));
  Apply(&east_, move);
  EXPECT_THAT(CheckSiteRole(east_, *east_.FindBucket("web"), BucketUse::kConsume).message(),
              HasSubstr("moving to west"));
  EXPECT_TRUE(CheckSiteRole(east_, *east_.FindBucket("web"), BucketUse::kWrite).ok());
}

TEST_F(SiteChangesTest, S20ARemovedSiteKeepsLocalBucketsAndItsHomesPassOn) {
  Apply(&east_, Sharing("web", 5));
  Hear(&west_, east_);
  Apply(&west_, std::bind_front(&RemoveSite, "east", /*force=*/true));
  EXPECT_EQ(west_.sites.map.HomeOf(west_.sites.map.shares[0]).site, kWest);
  EXPECT_THAT(CheckMayJoin(east_, "east", west_.sites.map).message(), HasSubstr("was removed"));
  Hear(&east_, west_);
  EXPECT_FALSE(east_.sites.is_site() || east_.FindBucket("web")->shared());
  EXPECT_THAT(CheckIsSite(east_).message(), HasSubstr("was removed as the site east"));
}

TEST_F(SiteChangesTest, WhatCannotHoldAcrossSitesIsRefused) {
  AddBucket(&east_, {.name = "strict", .mode = BucketMode::kStrict});
  EXPECT_THAT(Try(east_, Sharing("strict", 5, ShareWriters::kAll)).message(), HasSubstr("--writers home"));
  EXPECT_THAT(Try(east_, Sharing("absent", 5)).message(), HasSubstr("absent"));
  EXPECT_THAT(Try(east_, std::bind_front(&AddSite, Named(SiteId(30), "west"))).message(), HasSubstr("already"));
  EXPECT_THAT(CheckMayJoin(east_, "north", east_.sites.map).message(), HasSubstr("its own peer"));
  AddBucket(&west_, {.name = "web"});
  EXPECT_THAT(RivalsOf(west_, *ShareOf(east_, {.bucket = "web"}, ShareId(5))).status().message(),
              HasSubstr("versioned"));
  ClusterState old = NewCluster();
  old.level = ReleaseLevel(kLevelOfSites.value() - 1);
  EXPECT_FALSE(CheckMayJoin(old, "north", east_.sites.map).ok());
  for (const char* const address : {"host", "host:0", "0.0.0.0:7403", "a b:1", ":1", "host:65536"}) {
    EXPECT_FALSE(CheckSiteAddresses({address}).ok()) << address;
  }
}

}  // namespace henge::site_changes_test
