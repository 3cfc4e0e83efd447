#include "node/model/readiness.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace henge {
namespace readiness_test {

using testing::HasSubstr;

ReadinessFacts Well() {
  return {.uptime = kFirstDialTime, .peer_address = "n1:7401", .peers = {{"n2", true, true}, {"n3", true, true}}};
}

std::string WhyNot(Readiness& readiness, const ReadinessFacts& facts) {
  return std::string(readiness.Judge(facts).message());
}

TEST(ReadinessTest, AStartIsOverOnceThePeersThatItReachesReachIt) {
  Readiness readiness;
  ReadinessFacts facts = Well();
  facts.peers[1].reaches = false;
  EXPECT_THAT(WhyNot(readiness, facts), testing::AllOf(HasSubstr("reached by n3 "), HasSubstr("n1:7401")));
  EXPECT_TRUE(readiness.Judge(Well()).ok());
}

TEST(ReadinessTest, OnlyTheStartWaitsForCaches) {
  Readiness readiness;
  ReadinessFacts facts = Well();
  facts.copies_caches = true;
  EXPECT_THAT(WhyNot(readiness, facts), HasSubstr("copying its caches back"));
  EXPECT_TRUE(readiness.Judge(Well()).ok());
  EXPECT_TRUE(readiness.Judge(facts).ok());
}

TEST(ReadinessTest, APeerCountsAsDownOnlyAfterTheFirstDial) {
  Readiness readiness;
  ReadinessFacts facts = Well();
  facts.peers[1] = {"n3", false, false};
  facts.uptime = kFirstDialTime / 2;
  EXPECT_THAT(WhyNot(readiness, facts), HasSubstr("still dialling n3"));
  facts.uptime = kFirstDialTime;
  EXPECT_TRUE(readiness.Judge(facts).ok());
}

TEST(ReadinessTest, WhatHoldsUpAStartDoesNotCountLater) {
  ReadinessFacts alone = Well();
  alone.service = absl::UnavailableError("no quorum");
  ReadinessFacts maybe_old = Well();
  maybe_old.eras_compared = false;
  ReadinessFacts one_way = Well();
  one_way.peers[0].reaches = false;
  for (const ReadinessFacts& facts : {alone, maybe_old, one_way}) {
    Readiness readiness;
    EXPECT_FALSE(readiness.Judge(facts).ok());
    EXPECT_TRUE(readiness.Judge(Well()).ok());
    EXPECT_TRUE(readiness.Judge(facts).ok());
  }
}

TEST(ReadinessTest, TheNodesOwnTroublesCountAtAllTimes) {
  Readiness readiness;
  ASSERT_TRUE(readiness.Judge(Well()).ok());
  EXPECT_THAT(WhyNot(readiness, {.rebuilding = 7}), HasSubstr("rebuilding its data, with 7 partitions"));
  EXPECT_THAT(WhyNot(readiness, {.bound = false}), HasSubstr("new data directory"));
  EXPECT_EQ(WhyNot(readiness, {.disk = absl::UnavailableError("frozen")}), "frozen");
  EXPECT_EQ(WhyNot(readiness, {.door = absl::UnavailableError("shutting down")}), "shutting down");
  EXPECT_TRUE(readiness.Judge(Well()).ok());
}

}  // namespace readiness_test
}  // namespace henge
