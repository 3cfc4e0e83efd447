// The pages and cursors of a scan tell nothing of other buckets, and a cursor only works where it belongs.
#include <tuple>

#include "core/model/ring/scan_position.h"
#include "tests/scenario/ranges/range_scene.h"

namespace henge::sim {
namespace scan_cursors_test {

using ::testing::HasSubstr;
using ::testing::UnorderedElementsAreArray;

class ScanCursorScenario : public RangeScene {
 protected:
  explicit ScanCursorScenario(ReleaseLevel level = kKnownLevels.newest)
      : RangeScene({.upgrade = {.levels = {kLevelFirst, level}}}) {}

  absl::StatusOr<ScanResultPage> ScanPage(const ScanQuery& query) {
    Node& node = scene_.node(1).node();
    std::optional<absl::StatusOr<ScanResultPage>> answer;
    node.Scan(*node.door().Admit({}, query), [&](absl::StatusOr<ScanResultPage> page) { answer = std::move(page); });
    HENGE_CHECK(scene_.Until([&] { return answer.has_value(); }, kPatience));
    return *std::move(answer);
  }

  // Returns all that a client gets from the pages of a scan, but for the values.
  std::vector<std::tuple<size_t, std::string, uint32_t, uint32_t>> Pages(ScanQuery query) {
    std::vector<std::tuple<size_t, std::string, uint32_t, uint32_t>> pages;
    for (bool done = false; !done;) {
      const ScanResultPage page = *ScanPage(query);
      pages.emplace_back(page.records.size(), page.cursor, page.partitions_done, page.segments_done);
      query.cursor = page.cursor;
      done = page.done;
    }
    return pages;
  }

  void ExpectOtherBucketsChangeNoPage() {
    for (const char* name : {"empty", "own", "later"}) Order({.name = name});
    Fill(6, "{u1}:", {.bucket = "own"});
    const uint32_t slot = PartitionOf("{u1}").value();
    const std::vector<ScanQuery> queries = {{.bucket = "empty", .bytes_max = 1},
                                            {.bucket = "empty", .bytes_max = 1, .part = {slot, kPartitionCount}},
                                            {.bucket = "empty", .prefix = "{u1}", .bytes_max = 1},
                                            {.bucket = "own", .bytes_max = 1},
                                            {.bucket = "own", .prefix = "{u1}:", .bytes_max = 300}};
    std::vector<decltype(Pages({}))> before;
    before.reserve(queries.size());
    for (const ScanQuery& query : queries) before.push_back(Pages(query));
    for (const char* bucket : {"default", "later"}) Fill(20, "{u1}:secret", {.bucket = bucket});
    for (size_t i = 0; i < queries.size(); ++i) EXPECT_EQ(Pages(queries[i]), before[i]) << "query " << i;
  }
};

TEST_F(ScanCursorScenario, OtherBucketsChangeNoPage) { ExpectOtherBucketsChangeNoPage(); }

TEST_F(ScanCursorScenario, AnEntryHasTheContextOfAGet) {
  const Keys keys = Fill(1);
  EXPECT_EQ(ScanPage({.prefix = keys[0]})->records.at(0).context, scene_.Get(1, keys[0]).context);
}

// Release 0.6 ended pages on the records of other buckets.
TEST_F(ScanCursorScenario, ACursorOnAnotherBucketsKeyGoesOn) {
  Order({.name = "own"});
  const BucketId own = scene_.node(1).node().ring()->state().FindBucket("own")->id;
  const Keys keys = Fill(30, "{u1}:", {.bucket = "own"});
  for (const std::string& other : Fill(3, "{u1}:other")) {
    const ScanCursor cursor{PartitionOf(other).value(), ScanPositionOf(BucketId(1), other)};
    Keys rest = keys;
    std::erase_if(rest, [&](const std::string& key) { return ScanPositionOf(own, key) < cursor.in_partition; });
    EXPECT_THAT(*scene_.Scan(1, {.bucket = "own", .cursor = SealScanCursor(cursor, scene_.ring().cluster())}),
                UnorderedElementsAreArray(rest));
  }
}

TEST_F(ScanCursorScenario, ACursorInAnotherPlaceIsRefused) {
  for (const char* name : {"own", "dropped"}) Order({.name = name});
  Fill(3);
  const std::string cursor = ScanPage({.prefix = "{u1}:", .bytes_max = 1})->cursor;
  const std::string of_dropped = ScanPage({.bucket = "dropped"})->cursor;
  Order({.action = BucketOrder::Action::kDrop, .name = "dropped"});
  Order({.name = "dropped"});
  const std::vector<std::pair<ScanQuery, std::string>> cases = {
      {{.bucket = "own", .cursor = cursor, .prefix = "{u1}:"}, "of another bucket"},
      {{.bucket = "dropped", .cursor = of_dropped}, "of a dropped one"},
      {{.cursor = cursor}, "of another prefix"},
      {{.cursor = cursor, .prefix = "{u2}:"}, "of another prefix"},
      {{.cursor = cursor, .prefix = "{u1}:", .part = {1, 2}}, "of part 0 of 1"},
      {{.cursor = Page(1, {.prefix = "{u1}:", .limit = 1}).cursor, .prefix = "{u1}:"}, "that of a range"},
      {{.cursor = scene_.Get(1, "{u1}:000").context}, "is broken"},
  };
  for (const auto& [query, why] : cases) {
    const absl::Status status = ScanPage(query).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
    EXPECT_THAT(std::string(status.message()), HasSubstr(why));
  }
  for (size_t bytes = 1; bytes < cursor.size(); ++bytes) {
    EXPECT_THAT(ScanPage({.cursor = cursor.substr(0, bytes), .prefix = "{u1}:"}).status().ToString(),
                HasSubstr("is broken"));
  }
  EXPECT_THAT(Page(1, {.prefix = "{u1}:", .cursor = cursor}).status.ToString(), HasSubstr("that of a scan"));
}

class OldClusterScanCursorScenario : public ScanCursorScenario {
 protected:
  OldClusterScanCursorScenario() : ScanCursorScenario(kLevelOfRanges) {}
};

TEST_F(OldClusterScanCursorScenario, OtherBucketsChangeNoPage) { ExpectOtherBucketsChangeNoPage(); }

TEST_F(OldClusterScanCursorScenario, CursorsKeepTheirFormats) {
  const Keys keys = Fill(12);
  EXPECT_EQ(OpenScanCursor(ScanPage({.bytes_max = 1})->cursor, scene_.ring().cluster()).status(), absl::OkStatus());
  for (const std::string& key : keys) scene_.Delete(1, key, {.quorum = 3});
  const RangeResult passing = Page(1, {.prefix = "{u1}:", .bytes_max = 1});
  ASSERT_FALSE(passing.done);
  EXPECT_EQ(passing.cursor.front(), 1);
}

}  // namespace scan_cursors_test
}  // namespace henge::sim
