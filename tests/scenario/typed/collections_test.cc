// Tests collections that span several records (pages), on whole nodes: how they merge, and how unused pages are
// removed.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/stored_key.h"
#include "tests/sim/cluster/command_client.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace collections_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::HasSubstr;

std::string Flat(const RespValue& value) {
  if (value.kind == RespValue::Kind::kInteger) return absl::StrCat(value.integer);
  return value.text + absl::StrJoin(value.elements, " ", [](std::string* out, const auto& one) { *out += Flat(one); });
}

class CollectionScenario : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(scene_.Until([this] { return scene_.Settled(); }, seconds(60)));
    scene_.Run(seconds(10));
    const absl::Status created = scene_.Change(1, [this](const ClusterState& state) {
      bucket_ = state.next_bucket_id;
      return CreateTypedBucket(state, "typed", BucketPlacement::kSpread, {});
    });
    ASSERT_TRUE(created.ok()) << created;
    scene_.Run(seconds(5));
  }
  void TearDown() override { EXPECT_THAT(scene_.Troubles(), ::testing::IsEmpty()); }

  std::string Run(int node, const std::string& line) {
    const CommandWords words = absl::StrSplit(line, ' ');
    return Flat(AwaitCommands(scene_.scheduler(), scene_.node(node),
                              {.bucket = "typed", .commands = {words}, .budget = seconds(5)})
                    .value);
  }
  // Returns `count` words, each `each` followed by a running number.
  static std::string Many(const std::string& each, int count) {
    std::string words;
    for (int i = 0; i < count; ++i) absl::StrAppend(&words, " ", each, i);
    return words;
  }
  void Split() {
    scene_.Run(milliseconds(100));
    for (const int one : {lone_, others_[0]}) {
      for (const int other : {first_, owners_[1], others_[1]}) scene_.CutBoth(one, other);
    }
    Run(lone_, "EXISTS k");
  }
  void Heal() {
    scene_.Heal();
    scene_.Run(seconds(30));
  }
  RecordKey Page(uint32_t page) const { return PageKey(StoredKey({.id = bucket_}, "k"), page); }

  Scene scene_{{.reaping = {.interval = milliseconds(500)}}};
  const std::vector<int> owners_ = scene_.Owners("k");
  const std::vector<int> others_ = scene_.Others("k");
  const int first_ = owners_[0];
  const int lone_ = owners_[2];
  BucketId bucket_;
};

TEST_F(CollectionScenario, SetsAndScoresOfTwoSidesMerge) {
  Run(first_, "SADD {k}set" + Many("m", 200));
  Run(first_, "ZADD {k}board" + Many("10 m", 200));
  Run(first_, "PFADD {k}visitors a");
  Split();
  for (const char* line : {"SREM {k}set m150", "SADD {k}set m150 left both", "ZINCRBY {k}board 5 m150",
                           "ZADD {k}board 1.5 m151", "ZINCRBY {k}board 1 new", "PFADD {k}visitors b c"}) {
    Run(first_, line);
  }
  for (const char* line :
       {"SREM {k}set m0 m150 m151", "SADD {k}set both right", "ZINCRBY {k}board 7 m150", "ZADD {k}board 2.5 m151",
        "ZREM {k}board m0", "ZINCRBY {k}board 2 new", "PFADD {k}visitors c d"}) {
    Run(lone_, line);
  }
  Heal();
  EXPECT_EQ(Run(lone_, "SMISMEMBER {k}set m150 m151 left right both"), "1 0 1 1 1");
  EXPECT_EQ(Run(lone_, "SCARD {k}set"), "201");
  EXPECT_EQ(Run(lone_, "ZMSCORE {k}board m150 m151 new"), "22 2.5 3");
  EXPECT_EQ(Run(lone_, "PFCOUNT {k}visitors"), "4");
}

TEST_F(CollectionScenario, BothSidesMayPopOneItemAndTheirPushesInterleave) {
  Run(first_, "RPUSH k" + Many("m", 200));
  Split();
  EXPECT_EQ(Run(first_, "RPOP k"), "m199");
  EXPECT_EQ(Run(lone_, "RPOP k 2"), "m199 m198");
  for (int i = 0; i < 4; ++i) Run(i % 2 == 0 ? first_ : lone_, absl::StrCat("RPUSH k ", i)), scene_.Run(seconds(1));
  Heal();
  EXPECT_EQ(Run(first_, "LRANGE k 197 -1"), "m197 0 1 2 3");
}

TEST_F(CollectionScenario, AStreamKeepsTheGreatestIdAndCursorThoughTheOtherIsNewer) {
  Run(first_, "XGROUP CREATE k g 0 MKSTREAM");
  for (int i = 1; i <= 3; ++i) Run(first_, absl::StrCat("XADD k ", i, " f v"));
  Split();
  Run(first_, "XREADGROUP GROUP g a COUNT 2 STREAMS k >");
  Run(first_, "XADD k 9 f v");
  Run(first_, "XDEL k 9");
  scene_.Run(seconds(1));
  EXPECT_EQ(Run(lone_, "XREADGROUP GROUP g b COUNT 1 STREAMS k >"), "k 1-0 f v");
  Run(lone_, "XADD k 5 f v");
  Heal();
  EXPECT_EQ(Run(first_, "XREADGROUP GROUP g a STREAMS k >"), "k 3-0 f v 5-0 f v");
  EXPECT_THAT(Run(first_, "XADD k 8 f v"), HasSubstr("equal or smaller"));
}

TEST_F(CollectionScenario, T15AClearHidesThePagesThatTheOtherSideStillWrites) {
  Run(first_, "SADD k" + Many("old", 200));
  Split();
  Run(lone_, "SADD k" + Many("unseen", 200));
  scene_.Run(seconds(1));
  EXPECT_EQ(Run(first_, "DEL k"), "1");
  scene_.Run(seconds(20));
  Run(lone_, "SREM k old100");
  Run(lone_, "SADD k new");
  Heal();
  EXPECT_EQ(Run(first_, "SMEMBERS k"), "new");
}

// The collection's additional records (pages) survive only as hints on another node, and arrive long after its first
// record (the head).
TEST_F(CollectionScenario, T15APageThatIsStillOnItsWayIsNotGivenUp) {
  Split();
  ASSERT_EQ(Run(lone_, "SADD k" + Many("m", 200)), "200");
  const std::string head = scene_.node(lone_).ReadRecord(Page(0)).Encode();
  scene_.node(others_[0]).Kill();
  scene_.node(lone_).Kill();
  scene_.node(lone_).Wipe();
  scene_.Heal();
  scene_.Start(lone_);
  scene_.Run(seconds(60));
  const MergeRequest merge{
      .key = Page(0), .epoch = scene_.node(first_).node().ring()->Epoch(Page(0).partition), .object = head};
  scene_.node(first_).HandlePeer(scene_.node(lone_).member(), merge, seconds(1), [](const auto&) {});
  for (int i = 0; i < 5; ++i) {
    scene_.Run(seconds(6));
    ASSERT_EQ(Run(first_, "SCARD k"), "64");
  }
  scene_.Start(others_[0]);
  scene_.Run(seconds(60));
  EXPECT_EQ(Run(first_, "SCARD k"), "200");
}

TEST_F(CollectionScenario, ACommandThatIsUndoneLeavesNothing) {
  Run(first_, "SADD k" + Many("m", 200));
  const std::string too_long(kTypedValueBytesMax + 1, 'x');
  EXPECT_THAT(Run(first_, "SADD k" + Many("new", 200) + " " + too_long), HasSubstr("the limit is"));
  EXPECT_THAT(Run(first_, "EVAL redis.call('del','k');redis.call('rpush','k',1,ARGV[1]) 1 k " + too_long),
              HasSubstr("the limit is"));
  EXPECT_EQ(Run(first_, "SADD k last"), "1");
  EXPECT_EQ(Run(first_, "SCARD k"), "201");
  scene_.node(first_).Kill();
  EXPECT_EQ(Run(lone_, "SCARD k"), "201");
}

}  // namespace collections_test
}  // namespace henge::sim
