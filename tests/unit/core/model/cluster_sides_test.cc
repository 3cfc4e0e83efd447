// The summary of a cluster whose members don't all reach each other.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/ids.h"
#include "core/base/release_level.h"
#include "core/model/ring/bucket.h"
#include "core/model/ring/cluster_health.h"
#include "core/model/ring/cluster_state.h"
#include "core/model/ring/ring.h"
#include "core/model/ring/tablet_map.h"

namespace henge {
namespace cluster_sides_test {

using testing::ElementsAre;
using testing::IsEmpty;

class ClusterSidesTest : public testing::Test {
 protected:
  ClusterSidesTest() { Found(5); }

  // Founds a cluster of `size` members. The first three own the first half of the partitions, and the last three own
  // the second half.
  void Found(uint32_t size) {
    std::vector<InitialMember> initial;
    members_.clear();
    for (uint32_t number = 1; number <= size; ++number) {
      initial.push_back({.name = absl::StrCat("n", number)});
      members_[MemberId(number)] = {};
    }
    state_ = *MakeInitialState("test", 3, initial);
    state_.level = kLevelOfReplacingWrites;
    state_.owners.assign(kPartitionCount / 2, {MemberId(1), MemberId(2), MemberId(3)});
    state_.owners.resize(kPartitionCount, {MemberId(size - 2), MemberId(size - 1), MemberId(size)});
  }

  void Cut(const std::set<uint32_t>& from, const std::set<uint32_t>& to) {
    for (const uint32_t one : from) {
      for (const uint32_t other : to) members_.at(MemberId(one)).unreached.insert(MemberId(other));
    }
  }
  void Split(const std::set<uint32_t>& one, const std::set<uint32_t>& other) {
    Cut(one, other);
    Cut(other, one);
  }
  ClusterHealth Health() const { return HealthOf(Ring(state_), members_, static_cast<int>(members_.size())); }

  ClusterState state_;
  std::map<MemberId, ServingMember> members_;
};

TEST_F(ClusterSidesTest, MembersThatAreDownMakeNoSides) {
  Cut({3, 4, 5}, {1, 2});
  members_.erase(MemberId(1));
  members_.erase(MemberId(2));
  EXPECT_THAT(Health().sides, IsEmpty());
  EXPECT_EQ(TextOf(Health()), "3 of 5 members serve. All keys can be read and written; no other may fail");
  state_.level = kLevelOfTablets;
  EXPECT_EQ(TextOf(Health()), "3 of 5 members serve. There is no quorum: 50.0 % of the keys can't be read");
}

TEST_F(ClusterSidesTest, EachSideOfANetworkPartitionHasItsOwnKeys) {
  Split({1, 2}, {3, 4, 5});
  EXPECT_EQ(TextOf(Health()),
            "5 of 5 members serve. The network is partitioned. Only n3, n4, n5 can read and write all keys");
  EXPECT_THAT(TextsOfSides(Health()),
              ElementsAre("n1, n2 can't reach n3, n4, n5. Through them, 50.0 % of the keys can't be read",
                          "n3, n4, n5 can't reach n1, n2. Through them, all keys can be read and written"));
  EXPECT_FALSE(Health().whole());
  state_.level = kLevelOfTablets;
  EXPECT_EQ(TextOf(Health()),
            "5 of 5 members serve. The network is partitioned. No member can read and write all keys");
}

TEST_F(ClusterSidesTest, SidesThatServeAllKeysStillDiverge) {
  Found(4);
  Split({1, 2}, {3, 4});
  EXPECT_EQ(TextOf(Health()),
            "4 of 4 members serve. The network is partitioned. Each side can read and write all keys, but misses what "
            "the others write");
  EXPECT_TRUE(Health().whole());
}

TEST_F(ClusterSidesTest, AMemberThatWaitsAloneCountsLikeOneThatIsDown) {
  Found(3);
  Split({1}, {2, 3});
  members_.at(MemberId(1)).waiting = true;
  EXPECT_EQ(TextOf(Health()),
            "2 of 3 members serve. The network is partitioned. Only n2, n3 can read and write all keys");
  EXPECT_EQ(TextsOfSides(Health()).at(0), "n1 can't reach n2, n3. Through it, no key can be read or written");
  EXPECT_TRUE(Health().whole());
}

TEST_F(ClusterSidesTest, AMemberThatWaitsFillsNoQuorumOfTheOthers) {
  Found(3);
  members_.at(MemberId(1)).waiting = true;
  members_.at(MemberId(2)).reads = false;
  EXPECT_EQ(TextOf(Health()), "2 of 3 members serve. There is no quorum: no key can be read");
}

TEST_F(ClusterSidesTest, ACutInOneDirectionIsNamedInThatDirection) {
  Cut({1}, {3, 4, 5});
  EXPECT_EQ(TextOf(Health()),
            "5 of 5 members serve. Some links are broken. Only n2, n3, n4, n5 can read and write all keys");
  EXPECT_THAT(TextsOfSides(Health()),
              ElementsAre("n1 can't reach n3, n4, n5. Through it, 50.0 % of the keys can't be read"));
}

TEST_F(ClusterSidesTest, AMemberThatIsNoOwnerNeedsOnlyOneThatHasItsQuorum) {
  state_.buckets[0].mode = BucketMode::kStrict;
  Cut({1}, {4, 5});
  EXPECT_THAT(TextsOfSides(Health()),
              ElementsAre("n1 can't reach n4, n5. Through it, all keys can be read and written"));
  EXPECT_TRUE(Health().whole());
}

TEST_F(ClusterSidesTest, ABucketNeedsOnlyThePartitionsThatItUses) {
  const TabletMap first_half = TabletMap::Together(PartitionId(1));
  const TabletMap second_half = TabletMap::Together(PartitionId(kPartitionCount - 1));
  state_.buckets.push_back({.name = "strict", .mode = BucketMode::kStrict, .typed = true, .tablets = first_half});
  state_.buckets.push_back({.name = "near", .typed = true, .tablets = first_half});
  state_.buckets.push_back({.name = "far", .typed = true, .tablets = second_half});
  Split({1, 2}, {3, 4, 5});
  const ClusterHealth health = Health();
  EXPECT_TRUE(health.has_quorum());
  EXPECT_THAT(health.sides.at(0).without_quorum, ElementsAre("far"));
  EXPECT_THAT(health.sides.at(1).without_quorum, ElementsAre("strict")) << "n3 serves the sloppy one alone (T7)";
}

TEST_F(ClusterSidesTest, AStrictReadOfOneOwnerIsAsAvailableAsThatOfAMajority) {
  state_.buckets[0].mode = BucketMode::kStrict;
  state_.buckets[0].read_quorum = 1;
  EXPECT_EQ(Health().may_fail, 1);
}

TEST_F(ClusterSidesTest, ASuspectIsOutOfReachBeforeItsConnectionEnds) {
  EXPECT_TRUE(Reaches(true, "alive"));
  EXPECT_FALSE(Reaches(false, "alive"));
  EXPECT_FALSE(Reaches(true, "suspect"));
  EXPECT_FALSE(Reaches(true, "dead"));
}

}  // namespace cluster_sides_test
}  // namespace henge
