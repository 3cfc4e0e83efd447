// Tests how the cluster state keeps typed buckets and Redis databases.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/databases.h"
#include "membership/state/bucket_order.h"
#include "membership/topology/move_report.h"
#include "membership/topology/topology_plan.h"

namespace henge {
namespace typed_buckets_test {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
constexpr auto kSet = BucketOrder::Action::kSet;

class TypedBucketsTest : public ::testing::Test {
 protected:
  TypedBucketsTest() { state_.level = kLevelOfTerms; }

  absl::Status Apply(const BucketOrder& order) {
    HENGE_ASSIGN_OR_RETURN(const StateChange change, ChangeOf(order));
    HENGE_ASSIGN_OR_RETURN(state_, change(state_));
    return absl::OkStatus();
  }
  std::string Order(const BucketOrder& order) { return Apply(order).ToString(); }

  ClusterState state_ = Successor(*MakeInitialState("token", 1, {{"n1", "h:1", "h:2"}, {"n2", "h:3", "h:4"}}), 1);
};

TEST_F(TypedBucketsTest, ADisplacedDatabaseStaysUnderAnotherName) {
  state_ = *CreateDatabase(state_, 0);
  const BucketId first = FindDatabase(state_, 0)->id;
  EXPECT_THAT(Order({.name = "a", .displaced = {state_.FindBucket("default")->id}}), HasSubstr("no Redis database"));
  EXPECT_THAT(Order({.name = "a", .displaced = {first, first, first}}), HasSubstr("at most two"));
  ASSERT_EQ(Order({.name = "redis-0", .kind = "linearizable", .redis_db = 0, .displaced = {first}}), "OK");
  EXPECT_TRUE(FindDatabase(state_, 0)->linearizable());
  EXPECT_EQ(state_.FindBucket(first)->name, "displaced-" + std::to_string(first.value()));
  EXPECT_THAT(Order({.name = "a", .displaced = {first}}), HasSubstr("no Redis database"));
  EXPECT_TRUE(ClusterState::Decode(state_.Encode()).ok());
}

TEST_F(TypedBucketsTest, OrdersThatCannotWorkSayWhy) {
  ASSERT_EQ(Order({.name = "a", .kind = "typed", .redis_db = 0}), "OK");
  EXPECT_THAT(Order({.name = "a"}), HasSubstr("kind = typed"));
  EXPECT_THAT(Order({.name = "b", .kind = "typed", .redis_db = 0}), HasSubstr("is the bucket \"a\""));
  EXPECT_THAT(Order({.name = "b", .kind = "typed", .redis_db = 16}), HasSubstr("from 0 to 15"));
  EXPECT_THAT(Order({.name = "b", .redis_db = 1}), HasSubstr("versioned bucket can't"));
  EXPECT_THAT(Order({.name = "b", .conflict = "lww", .kind = "typed"}), HasSubstr("leave out the conflict policy"));
  EXPECT_THAT(Order({.name = "b", .placement = "together"}), HasSubstr("only a typed bucket"));
  EXPECT_THAT(Order({.name = "b", .kind = "typed", .placement = "near"}), HasSubstr("together or spread"));
  EXPECT_THAT(Order({.action = kSet, .name = "a", .placement = "spread"}), HasSubstr("henge bucket convert"));
  state_.level = kLevelOfLeases;
  EXPECT_THAT(Order({.name = "b", .kind = "typed"}), HasSubstr("needs cluster version 0.3"));
}

TEST_F(TypedBucketsTest, ASpreadBucketHasTabletsUnlessItIsShared) {
  state_.level = kLevelOfTablets;
  ASSERT_EQ(Order({.name = "a", .kind = "typed", .placement = "spread", .shards = 3}), "OK");
  EXPECT_EQ(state_.FindBucket("a")->tablets.size(), 12U);
  ASSERT_EQ(Order({.name = "b", .kind = "typed", .placement = "spread", .shared = true}), "OK");
  EXPECT_TRUE(state_.FindBucket("b")->tablets.is_per_slot());
  EXPECT_THAT(Order({.name = "c", .tablets = "4"}), HasSubstr("only a spread typed bucket"));
  for (const char* const count : {"0", "1025", "-1", "4x", "99999999999999999999999"})
    EXPECT_THAT(Order({.name = "c", .kind = "typed", .tablets = count}), HasSubstr("from 1 to 1024"));
}

TEST_F(TypedBucketsTest, ANumberMovesToAnotherBucketWithTheKeyEvents) {
  state_ = *CreateDatabase(*WithKeyEvents(*CreateDatabase(state_, 0), 5), 1);
  EXPECT_EQ(FindDatabase(state_, 0)->tablets.home(), FindDatabase(state_, 1)->tablets.home());
  for (const int number : {0, 1}) EXPECT_EQ(FindDatabase(state_, number)->key_events, 5U);
  ASSERT_EQ(Order({.action = kSet, .name = "redis-0", .redis_db = kNoRedisDb}), "OK");
  EXPECT_EQ(state_.FindBucket("redis-0")->key_events, 0U);
  EXPECT_EQ(CreateDatabase(state_, 0)->FindBucket("redis-0")->redis_db, 0);
  ASSERT_EQ(Order({.name = "redis-2", .kind = "linearizable", .redis_db = 0}), "OK");
  EXPECT_EQ(DatabaseName(state_, 0), "redis-2");
  EXPECT_EQ(FindDatabase(state_, 0)->key_events, 5U);
  EXPECT_TRUE(absl::IsAlreadyExists(CreateDatabase(state_, 0).status()));
  EXPECT_TRUE(absl::IsFailedPrecondition(CreateDatabase(state_, 2).status()));
}

TEST_F(TypedBucketsTest, OnlyStatesWithTypesHaveTheNewBytes) {
  ASSERT_EQ(Order({.name = "wide", .kind = "typed", .placement = "spread"}), "OK");
  ASSERT_EQ(Order({.name = "locks", .kind = "linearizable", .redis_db = 15}), "OK");
  state_ = *WithKeyEvents(*CreateDatabase(state_, 0), 5);
  for (const ReleaseLevel level : {kLevelOfTerms, kLevelFirst}) {
    state_.level = level;
    const std::string bytes = state_.Encode();
    EXPECT_TRUE(ClusterState::Decode(bytes) == absl::StatusOr<ClusterState>(state_));
    const std::string older = WithoutTypes(state_).Encode();
    EXPECT_EQ(older[0], level == kLevelFirst ? 2 : 6);
    for (size_t size = older.size(); size < bytes.size(); ++size)
      EXPECT_FALSE(ClusterState::Decode(bytes.substr(0, size)).ok());
  }
  state_.buckets.back().redis_db = 15;
  EXPECT_FALSE(ClusterState::Decode(state_.Encode()).ok()) << "one number twice";
}

TEST_F(TypedBucketsTest, APlanCountsATogetherBucketByItsSize) {
  state_ = *CreateDatabase(state_, 0);
  state_.level = kLevelOfTables;
  const PartitionId home = HomeOfBucket("redis-0");
  const MemberId from = state_.owners[home.value()][0];
  const MemberId to(3 - from.value());
  TopologyPlan plan{.members = {{.id = to, .gains = 1}}, .copies = 1, .owners = state_.owners};
  plan.owners[home.value()] = {to};
  MoveReport report{.space = {.data_bytes = 10 << 20, .together = {{home, 10 << 20}}}};
  report = *MoveReport::Decode(report.Encode());
  for (const uint64_t room_mib : {10, 9})
    AddSpace(state_, {{from, report.space}, {to, {.room_bytes = room_mib << 20}}}, &plan);
  EXPECT_EQ(plan.copy_bytes, 10U << 20);
  EXPECT_THAT(plan.broken_rules, ElementsAre(HasSubstr("would get about 10 MiB and has room for 9 MiB")));
}

}  // namespace typed_buckets_test
}  // namespace henge
