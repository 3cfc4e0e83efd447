// Tests range reads as their clients see them: order, bounds, cursors, and replicas that differ (P56).
#include <algorithm>

#include "tests/scenario/ranges/range_scene.h"

namespace henge::sim {
namespace ranges_test {

using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

template <class Keys>
Keys Reversed(Keys keys) {
  std::ranges::reverse(keys);
  return keys;
}

using RangeScenario = RangeScene;

TEST_F(RangeScenario, KeysComeInOrderBetweenTheirBounds) {
  Order({.name = "last", .conflict = "lww"});
  // Add keys that lie in the same partition, but before and after the prefixes that this test reads.
  Fill(2, "{u1}");
  Fill(2, "{u1};");
  Fill(2, "x{u1}:");
  for (const auto& [bucket, prefix] : {std::pair{"default", "{u1}:"}, {"last", "order:{u1}:"}}) {
    const Keys keys = Fill(40, prefix, {.bucket = bucket});
    for (const int node : {owners_[0], others_[0]}) {
      EXPECT_EQ(All(node, {.bucket = bucket, .prefix = prefix, .limit = 8}), keys);
      EXPECT_EQ(pages_, 5) << "the last full page says that none follows";
      EXPECT_EQ(All(node, {.bucket = bucket, .prefix = prefix, .reverse = true, .limit = 7}), Reversed(keys));
      RangeQuery between{.bucket = bucket, .prefix = prefix, .start = keys[10], .end = keys[20], .limit = 3};
      EXPECT_EQ(All(node, between), Keys(&keys[10], &keys[20]));
      between.reverse = true;
      EXPECT_EQ(All(node, between), Reversed(Keys(&keys[10], &keys[20])));
      between.end = between.start;
      EXPECT_THAT(All(node, between), IsEmpty());
    }
  }
  EXPECT_THAT(All(1, {.prefix = "{nobody}"}), IsEmpty());
}

TEST_F(RangeScenario, KeysCompareAsUnsignedBytes) {
  const std::string prefix("{\0\xff}\xff", 5);
  const Keys keys = {prefix,          prefix + '\0',   prefix + std::string(2, '\0'),
                     prefix + "\x7f", prefix + "\x80", prefix + std::string(kKeyBytesMax - prefix.size(), '\xff')};
  for (const std::string& key : keys) ASSERT_TRUE(scene_.Put(1, key, "v", {.quorum = 3}).status.ok());
  EXPECT_EQ(All(2, {.prefix = prefix, .limit = 1}), keys);
  EXPECT_EQ(All(3, {.prefix = prefix, .reverse = true, .limit = 1}), Reversed(keys));
  const RangeResult all = Page(1, {.prefix = prefix});
  EXPECT_TRUE(Page(others_[0], {.prefix = prefix, .cursor = all.cursor}).done);
}

TEST_F(RangeScenario, AnEntryIsWhatAGetShows) {
  const int64_t expires_at_ms = scene_.WallMs() + 60'000;
  scene_.Put(owners_[0], "{u1}:cart", "milk", {.quorum = 3});
  scene_.Put(owners_[1], "{u1}:cart", "tea", {.quorum = 3, .expires_at_ms = expires_at_ms});
  const RangeResult page = Page(others_[0], {.prefix = "{u1}"});
  const ClientReply read = scene_.Get(owners_[0], "{u1}:cart");
  ASSERT_EQ(page.entries.size(), 1U);
  EXPECT_THAT(page.entries[0].values, ElementsAre("tea", "milk"));
  EXPECT_THAT(page.entries[0].expires_at_ms, ElementsAre(expires_at_ms, 0));
  EXPECT_EQ(page.entries[0].context, read.context);
  EXPECT_NE(page.now_ms, 0);
}

TEST_F(RangeScenario, TheLastCursorLeadsToLaterKeys) {
  Fill(3);
  RangeQuery query{.prefix = "{u1}:"};
  query.cursor = Page(1, query).cursor;
  EXPECT_EQ(Page(2, query).cursor, query.cursor);
  scene_.Put(1, "{u1}:new", "v", {.quorum = 3});
  EXPECT_THAT(All(3, query), ElementsAre("{u1}:new"));
}

TEST_F(RangeScenario, TheLastCursorStandsBeforeDeletedAndExpiredKeys) {
  int tags = 0;
  for (const bool reverse : {false, true}) {
    // With one byte, the pages that pass over the dead keys are empty.
    for (const auto& [limit, bytes_max] : {std::pair{0U, 0U}, {1U, 0U}, {2U, 0U}, {0U, 1U}}) {
      for (const bool has_live_key : {true, false}) {
        const std::string prefix = absl::StrCat("{t", ++tags, "}");
        const auto key = [&](int number) { return absl::StrCat(prefix, reverse ? 200 - number : 100 + number); };
        if (has_live_key) scene_.Put(1, key(1), "v", {.quorum = 3});
        for (int dead = 9; dead < 21; ++dead) {
          scene_.Put(1, key(dead), "v", {.quorum = 3, .expires_at_ms = scene_.WallMs() + 1000});
          if (dead % 2 == 1) scene_.Delete(1, key(dead), {.quorum = 3});
        }
        scene_.Run(seconds(2));
        RangeQuery query{.prefix = prefix, .reverse = reverse, .limit = limit, .bytes_max = bytes_max};
        EXPECT_EQ(All(2, query).size(), has_live_key ? 1U : 0U);
        query.cursor = last_cursor_;
        EXPECT_THAT(All(3, query), IsEmpty());
        query.cursor = last_cursor_;
        for (const int added : {2, 9}) scene_.Put(1, key(added), "v", {.quorum = 3});
        EXPECT_THAT(All(4, query), ElementsAre(key(2), key(9))) << "limit " << limit << ", bytes " << bytes_max;
      }
    }
  }
}

TEST_F(RangeScenario, DeletedAndExpiredKeysTakeNoPlaceInAPage) {
  Keys keys = Fill(30);
  Fill(60, "{u1}:010/", {.expires_at_ms = scene_.WallMs() + 5000});
  for (int i = 0; i < 9; ++i) ASSERT_TRUE(scene_.Delete(1, keys[i], {.quorum = 3}).status.ok());
  keys.erase(keys.begin(), keys.begin() + 9);
  scene_.Run(seconds(6));
  EXPECT_EQ(All(others_[0], {.prefix = "{u1}:", .limit = 7}), keys);
  EXPECT_EQ(pages_, 3);
  // With a limit of one byte, each round of replica reads returns one record. A page has a limited number of rounds, so
  // a run of deleted keys gives an empty page.
  const RangeQuery narrow{.prefix = "{u1}:", .bytes_max = 1};
  const RangeResult empty = Page(owners_[0], narrow);
  EXPECT_TRUE(empty.status.ok() && empty.entries.empty() && !empty.done && !empty.cursor.empty());
  EXPECT_EQ(All(owners_[0], narrow), keys);
}

TEST_F(RangeScenario, LargeValuesEndAPageBeforeItsLimit) {
  Keys keys;
  for (int i = 0; i < 5; ++i) {
    keys.push_back(absl::StrCat("{u1}:", i));
    for (int sibling = 0; sibling < (i == 1 ? 3 : 1); ++sibling) {
      ASSERT_TRUE(scene_.Put(owners_[0], keys.back(), std::string(kValueBytesMax, 'v'), {.quorum = 3}).status.ok());
    }
  }
  const RangeQuery query{.prefix = "{u1}:", .bytes_max = UINT32_MAX};
  EXPECT_THAT(KeysOf(Page(others_[0], query)), ElementsAre(keys[0])) << "gRPC's clients refuse over 4 MiB";
  EXPECT_EQ(All(others_[0], query), keys);
  EXPECT_EQ(pages_, 4);
}

TEST_F(RangeScenario, P56ReplicasThatDifferNeitherSkipNorRepeatAKey) {
  const Keys old = Fill(30);
  // The first owner misses the following deletes and puts, and no repair reaches it before the range reads.
  scene_.node(owners_[0]).Kill();
  Keys keys;
  for (size_t i = 0; i < old.size(); ++i) {
    const bool deletes = i % 3 != 0;
    keys.push_back(old[i] + "+");
    if (!deletes) keys.push_back(old[i]);
    if (deletes) {
      ASSERT_TRUE(scene_.Delete(owners_[1], old[i], {.strict = true}).status.ok());
    }
    ASSERT_TRUE(scene_.Put(owners_[1], old[i] + "+", "v", {.strict = true}).status.ok());
  }
  std::ranges::sort(keys);
  scene_.Start(owners_[0]);
  for (int node = 1; node <= scene_.size(); ++node) {
    if (node != owners_[0] && node != others_[0]) scene_.CutBoth(owners_[0], node);
  }
  scene_.node(owners_[2]).Kill();
  for (const uint32_t limit : {1, 4, 100}) {
    const RangeQuery query{
        .prefix = "{u1}:", .limit = limit, .consistency = {.mode = QuorumMode::kStrict}, .patient = true};
    EXPECT_EQ(All(others_[0], query), keys);
    RangeQuery back = query;
    back.reverse = true;
    EXPECT_EQ(All(others_[0], back), Reversed(keys));
  }
  EXPECT_TRUE(scene_.Record(owners_[0], keys.back()).siblings().empty()) << "the replicas still differ";
}

TEST_F(RangeScenario, P15ARebuiltReplicaDoesNotCount) {
  const Keys keys = Fill(5);
  scene_.node(owners_[0]).Kill();
  scene_.node(owners_[0]).Wipe();
  for (const int owner : {owners_[1], owners_[2]}) scene_.CutBoth(owners_[0], owner);
  scene_.Start(owners_[0]);
  scene_.Run(seconds(1));
  const RangeQuery of_one{.prefix = "{u1}:", .consistency = {1, true, QuorumMode::kStrict}};
  EXPECT_FALSE(Page(owners_[0], of_one).status.ok());
  EXPECT_EQ(All(others_[0], of_one), keys);
}

TEST_F(RangeScenario, BadRequestsAreRefusedByName) {
  Order({.name = "other"});
  Order({.name = "locks", .kind = "linearizable"});
  Order({.name = "hot", .kind = "cache", .max_memory_bytes = kCacheBoundMin});
  Fill(3);
  const std::string cursor = Page(1, {.prefix = "{u1}:", .limit = 1}).cursor;
  const std::vector<std::pair<RangeQuery, std::string>> cases = {
      {{.prefix = ""}, "needs a whole hash tag"},
      {{.prefix = "u1:"}, "needs a whole hash tag"},
      {{.prefix = "{u1"}, "needs a whole hash tag"},
      {{.prefix = "}u1{"}, "needs a whole hash tag"},
      {{.prefix = "{}{u1}"}, "needs a whole hash tag"},
      {{.prefix = "{u1}" + std::string(kKeyBytesMax, 'k')}, "the prefix of the range has 4100 bytes"},
      {{.prefix = "{u1}:", .start = "001"}, "the start of the range, '001', doesn't begin with its prefix"},
      {{.prefix = "{u1}:", .end = "{u2}:"}, "the end of the range, '{u2}:', doesn't begin with its prefix"},
      {{.prefix = "{u1}:", .start = "{u1}:9", .end = "{u1}:1", .reverse = true}, "lower bound, also in reverse"},
      {{.prefix = "{u1}:", .cursor = "x"}, "is broken"},
      {{.prefix = "{u1}:", .cursor = cursor.substr(1)}, "is broken"},
      {{.prefix = "{u1}:", .cursor = cursor.substr(0, cursor.size() - 1)}, "is broken"},
      {{.prefix = "{u1}:", .cursor = scene_.Get(1, "{u1}:000").context}, "is broken"},
      {{.prefix = "{u1}:", .cursor = SealScanCursor({}, scene_.ring().cluster())}, "is that of a scan"},
      {{.prefix = "{u2}:", .cursor = cursor}, "another range"},
      {{.prefix = "{u1}:", .end = "{u1}:9", .cursor = cursor}, "another range"},
      {{.prefix = "{u1}:", .reverse = true, .cursor = cursor}, "another range"},
      {{.bucket = "other", .prefix = "{u1}:", .cursor = cursor}, "another range"},
      {{.prefix = "{u1}:", .consistency = {4, true}}, "r = 4 can't be met"},
      {{.bucket = "locks", .prefix = "{u1}:"}, "'locks' is linearizable"},
      {{.bucket = "hot", .prefix = "{u1}:"}, "'hot' is a cache"},
  };
  for (const auto& [query, why] : cases) {
    const absl::Status status = Page(1, query).status;
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
    EXPECT_THAT(std::string(status.message()), HasSubstr(why));
  }
  EXPECT_TRUE(absl::IsNotFound(Page(1, {.bucket = "none", .prefix = "{u1}:"}).status));
}

class OldClusterRangeScenario : public RangeScene {
 protected:
  OldClusterRangeScenario() : RangeScene({.upgrade = {.levels = {kLevelFirst, kLevelOfTablets}}}) {}
  void SetUp() override { scene_.Run(seconds(5)); }
};

TEST_F(OldClusterRangeScenario, RangesAndPartsWaitForTheClusterVersion) {
  const absl::Status range = Page(1, {.prefix = "{u1}:"}).status;
  EXPECT_THAT(range.ToString(), HasSubstr("FAILED_PRECONDITION: a range needs cluster version 0.6"));
  EXPECT_THAT(scene_.Scan(1, {.part = {0, 2}}).status().ToString(),
              HasSubstr("a parallel scan needs cluster version 0.6"));
}

}  // namespace ranges_test
}  // namespace henge::sim
