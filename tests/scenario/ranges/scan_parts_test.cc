// The parts of a parallel scan are disjoint and complete, in each kind of bucket.
#include <algorithm>

#include "tests/scenario/typed/split_scene.h"

namespace henge::sim {
namespace scan_parts_test {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::UnorderedElementsAreArray;

class ScanPartsScenario : public SplitScenario {
 protected:
  void SetUp() override {
    SplitScenario::SetUp();
    ASSERT_TRUE(scene_.Until([this] { return State(1).level >= kLevelOfRanges; }, kPatience));
  }

  absl::StatusOr<ScanResultPage> Page(const ScanQuery& query) {
    Node& node = scene_.node(via_).node();
    std::optional<absl::StatusOr<ScanResultPage>> answer;
    node.Scan(*node.door().Admit({}, query), [&](absl::StatusOr<ScanResultPage> page) { answer = std::move(page); });
    HENGE_CHECK(scene_.Until([&] { return answer.has_value(); }, 2 * kPatience));
    return *std::move(answer);
  }

  // Scans all parts and returns their keys. Sets `most` to the number of keys in the largest part.
  std::vector<std::string> AllParts(ScanQuery query, uint32_t parts, size_t* most) {
    std::vector<std::string> keys;
    *most = 0;
    for (uint32_t part = 0; part < parts; ++part) {
      query.part = {part, parts};
      const std::vector<std::string> own = scene_.Scan(via_, query).value_or(std::vector<std::string>{"(failed)"});
      *most = std::max(*most, own.size());
      keys.insert(keys.end(), own.begin(), own.end());
    }
    return keys;
  }

  void ExpectEachKeyInOnePart(const std::string& bucket, const Keys& keys) {
    for (const uint32_t parts : {2, 7, 300}) {
      size_t most = 0;
      EXPECT_THAT(AllParts({.bucket = bucket, .bytes_max = 500}, parts, &most), UnorderedElementsAreArray(keys))
          << bucket << " in " << parts;
      EXPECT_LT(most, keys.size() * 3 / 4);
    }
  }
};

TEST_F(ScanPartsScenario, OfTypedBuckets) {
  Order({.name = "together", .kind = "typed", .redis_db = 0});
  Order({.name = "tablets", .kind = "typed", .redis_db = 1, .tablets = "3"});
  Order({.name = "slots", .kind = "typed", .redis_db = 2, .tablets = "per-slot"});
  int database = 0;
  for (const std::string bucket : {"together", "tablets", "slots"}) {
    Keys keys = Fill(60, database);
    EXPECT_EQ(Text("HSET {u1}:h f v", database++), "1");
    keys.insert("{u1}:h");
    ExpectEachKeyInOnePart(bucket, keys);
    size_t most = 0;
    EXPECT_THAT(AllParts({.bucket = bucket, .prefix = "{u1}:"}, 3, &most), ElementsAre("{u1}:h")) << bucket;
  }
}

TEST_F(ScanPartsScenario, OfVersionedAndLinearizableBuckets) {
  Order({.name = "locks", .kind = "linearizable"});
  Keys keys;
  for (int i = 0; i < 40; ++i) {
    const std::string& key = *keys.insert(absl::StrCat("key", i)).first;
    ASSERT_TRUE(scene_.Put(1, key, "v").status.ok());
    ASSERT_TRUE(
        scene_.Call(1, {.op = ClientOp::kSet, .bucket = "locks", .key = key, .value = "v"}, kPatience).status.ok());
  }
  ExpectEachKeyInOnePart("default", keys);
  ExpectEachKeyInOnePart("locks", keys);
}

TEST_F(ScanPartsScenario, TabletsThatSplitMoveNoKeyToAnotherPart) {
  Create();
  const Keys keys = Fill(200);
  std::vector<std::string> seen;
  std::vector<ScanQuery> parts;
  parts.reserve(5);
  for (uint32_t part = 0; part < 5; ++part) parts.push_back({.bucket = "wide", .bytes_max = 1000, .part = {part, 5}});
  // Before each split, some parts read a page. The last part begins only after all splits.
  for (const size_t tablet : {0, 1, 0}) {
    for (size_t part = tablet; part < parts.size() - 1; ++part) {
      const ScanResultPage page = *Page(parts[part]);
      for (const ScanRecord& record : page.records) seen.push_back(record.key);
      parts[part].cursor = page.cursor;
    }
    Split(tablet);
  }
  EXPECT_FALSE(seen.empty());
  for (const ScanQuery& part : parts) {
    for (const std::string& key : scene_.Scan(via_, part).value_or(std::vector<std::string>())) seen.push_back(key);
  }
  EXPECT_THAT(seen, UnorderedElementsAreArray(keys));
}

TEST_F(ScanPartsScenario, APartThatIsNoneAndTheCursorOfAnotherAreRefused) {
  const auto refusal = [this](const ScanQuery& query) { return Page(query).status().ToString(); };
  EXPECT_THAT(refusal({.part = {4, 4}}), HasSubstr("INVALID_ARGUMENT: there is no part 4 of 4"));
  EXPECT_THAT(refusal({.part = {1, 1}}), HasSubstr("there is no part 1 of 1"));
  EXPECT_THAT(refusal({.part = {0, 16385}}), HasSubstr("ask for 1 to 16384"));
  const std::string cursor = Page({.part = {1, 4}})->cursor;
  EXPECT_THAT(refusal({.cursor = cursor, .part = {2, 4}}), HasSubstr("is of part 1 of 4, and this is part 2 of 4"));
  EXPECT_THAT(refusal({.cursor = cursor}), HasSubstr("this is part 0 of 1"));
  EXPECT_THAT(refusal({.cursor = Page({})->cursor, .part = {1, 4}}), HasSubstr("is of part 0 of 1"));
}

TEST_F(ScanPartsScenario, OneOwnerServesATypedBucketWhoseRIsOne) {
  Create({.name = "db", .read_quorum = 1, .kind = "typed", .redis_db = 0});
  const Keys keys = Fill();
  for (const int owner : scene_.Owners(std::string(PartitionTag(Tablets()[0].partition)))) {
    if (owner != via_) scene_.node(owner).Kill();
  }
  EXPECT_THAT(scene_.Scan(via_, {.bucket = "db"}).value_or(std::vector<std::string>()),
              UnorderedElementsAreArray(keys));
  EXPECT_FALSE(scene_.Scan(via_, {.bucket = "db", .of_majority = true}).ok());
}

}  // namespace scan_parts_test
}  // namespace henge::sim
