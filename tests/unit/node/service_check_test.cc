#include "node/shards/service_check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "core/model/ring/cluster_state.h"

namespace henge {
namespace service_check_test {

using ::testing::HasSubstr;

Ring RingOf(int members) {
  std::vector<InitialMember> list;
  for (int i = 1; i <= members; ++i) {
    const std::string host = "n" + std::to_string(i);
    list.push_back({.name = host, .client_address = host + ":1", .peer_address = host + ":2"});
  }
  return Ring(*MakeInitialState("t", 3, std::move(list)));
}

std::set<MemberId> Members(std::set<uint32_t> ids) {
  std::set<MemberId> members;
  for (uint32_t id : ids) members.insert(MemberId(id));
  return members;
}

constexpr Service kAll{.reads = true, .writes = true};
constexpr Service kWritesOnly{.reads = false, .writes = true};
constexpr Service kNone{};

TEST(ServiceOf, NeedsAQuorumOfReachableMembers) {
  const Ring three = RingOf(3);
  const Service both = ServiceOf(three, Members({1, 2}), Members({1, 2}));
  EXPECT_TRUE(both.reads && both.writes);
  const Service alone = ServiceOf(three, Members({1}), Members({1}));
  EXPECT_FALSE(alone.reads || alone.writes);
  const Service single = ServiceOf(RingOf(1), Members({1}), Members({1}));
  EXPECT_TRUE(single.reads && single.writes);
}

// P15: replicas that lost their data take writes and answer no reads.
TEST(ServiceOf, P15RecoveringMembersCountForWritesOnly) {
  const Service fresh = ServiceOf(RingOf(3), Members({1, 2, 3}), {});
  EXPECT_FALSE(fresh.reads);
  EXPECT_TRUE(fresh.writes);
  EXPECT_TRUE(ServiceOf(RingOf(3), Members({1, 2, 3}), Members({2, 3})).reads) << "the other two answer";
}

TEST(ServiceOf, ABucketWithASmallerQuorumCanBeServedAlone) {
  ClusterState state = RingOf(3).state();
  state.buckets[0].read_quorum = 1;
  const Service alone = ServiceOf(Ring(std::move(state)), Members({1}), Members({1}));
  EXPECT_TRUE(alone.reads);
  EXPECT_FALSE(alone.writes);
}

TEST(ServiceWatch, BeginsWithReadsAndWritesAndEndsWithNeither) {
  ServiceWatch watch;
  const absl::Status open;
  EXPECT_FALSE(watch.status().ok()) << "nothing is served before the first look";
  EXPECT_FALSE(watch.Note(open, kWritesOnly, true).ok());
  EXPECT_THAT(std::string(watch.Note(open, kNone, true).message()), HasSubstr("has not compared its data"));
  EXPECT_TRUE(watch.Note(open, kAll, false).ok());
  EXPECT_TRUE(watch.Note(open, kWritesOnly, false).ok()) << "it still takes writes";
  EXPECT_THAT(std::string(watch.Note(open, kNone, false).message()), HasSubstr("too few others"));
  EXPECT_FALSE(watch.Note(open, kWritesOnly, false).ok());
}

TEST(ServiceWatch, WhatTheDoorRefusesIsNotServed) {
  ServiceWatch watch;
  ASSERT_TRUE(watch.Note(absl::OkStatus(), kAll, false).ok());
  const absl::Status closed = absl::UnavailableError("given up");
  EXPECT_EQ(watch.Note(closed, kAll, false), closed);
  EXPECT_TRUE(watch.Note(absl::OkStatus(), kAll, false).ok());
}

}  // namespace service_check_test
}  // namespace henge
