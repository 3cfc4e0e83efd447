// Compares the engine's pages of a range with a sorted map.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"
#include "tests/sim/seams/sim_random.h"
#include "tests/unit/storage/test_support.h"

namespace henge::storage_test {
namespace range_test {

using Records = std::vector<std::pair<std::string, std::string>>;

// Reads all pages of `range`, and checks that each page but the last is as full as the limits on its size allow.
Records ReadAll(SimStore& store, RecordRange range, size_t bytes_max) {
  Records all;
  for (;;) {
    absl::StatusOr<StoreEngine::Page> page;
    store.engine->ReadRange(PartitionOf("{t}"), range, bytes_max, store.loop,
                            [&](auto read) { page = std::move(read); });
    store.Settle();
    if (!page.ok()) return {{"error", page.status().ToString()}};
    size_t bytes = 0;
    for (const auto& [key, record] : page->items) {
      EXPECT_LT(bytes, bytes_max);
      bytes += key.key.size() + record.object.size();
      all.emplace_back(key.key, record.object);
    }
    EXPECT_LE(page->items.size(), range.limit);
    if (page->done) return all;
    EXPECT_TRUE(page->items.size() == range.limit || bytes_max != SIZE_MAX);
    EXPECT_EQ(page->cursor, all.back().first);
    range.ResumeAfter(page->cursor);
  }
}

TEST(RangeOfRecordsTest, PagesListTheKeysOfTablesBlobsAndMemtablesInOrder) {
  SimStore store;
  store.options.flush_every_commits = 2;
  ASSERT_TRUE(store.Open().ok());
  sim::SimRandom random(5);
  const auto any_key = [&random] { return absl::StrCat("{t}", random.Below(3000)); };
  std::map<std::string, std::string> model;
  for (int batch = 0; batch < 7; ++batch) {
    std::map<std::string, CommitItem> items;
    for (int i = 0; i < 500; ++i) {
      const std::string key = any_key();
      CommitItem& item = items[key] = Item(key, random.OneIn(50) ? std::string(10'000, 'b') : absl::StrCat("v", batch));
      item.erase = random.OneIn(5);
      model[key] = item.record.object;
      if (item.erase) model.erase(key);
    }
    std::vector<CommitItem> commit = {{Key(any_key(), /*bucket=*/2), {"of another bucket", std::nullopt, 1}}};
    for (auto& [key, item] : items) commit.push_back(std::move(item));
    ASSERT_TRUE(store.Commit(std::move(commit)).ok());
  }
  ASSERT_FALSE(store.Files(".blob").empty());
  for (int round = 0; round < 24; ++round) {
    RecordRange range{BucketId(1), any_key(), any_key(), /*reverse=*/round % 2 == 1, /*limit=*/10U << round % 11};
    if (round < 12) std::tie(range.start, range.end) = std::pair("{t}", "{t~");
    if (range.end < range.start) std::swap(range.start, range.end);
    Records expected(model.lower_bound(range.start), model.lower_bound(range.end));
    if (range.reverse) std::ranges::reverse(expected);
    EXPECT_TRUE(ReadAll(store, range, round % 3 == 0 ? 15'000 : SIZE_MAX) == expected) << "round " << round;
  }
}

TEST(RangeOfRecordsTest, KeysThatShareASegmentFillAPage) {
  SimStore store;
  ASSERT_TRUE(store.Open().ok());
  std::vector<CommitItem> items;
  Records expected;
  for (int i = 10'000; expected.size() < 60; ++i) {
    const std::string key = absl::StrCat("{t}", i);
    if (SegmentOf(BucketId(1), key) != 7) continue;
    items.push_back(Item(key, "v"));
    expected.emplace_back(key, "v");
  }
  ASSERT_TRUE(store.Commit(std::move(items)).ok());
  EXPECT_EQ(ReadAll(store, {BucketId(1), "{t}", "{t~", false, 25}, SIZE_MAX), expected);
  std::ranges::reverse(expected);
  EXPECT_EQ(ReadAll(store, {BucketId(1), "{t}", "{t~", true, 25}, SIZE_MAX), expected);
}

}  // namespace range_test
}  // namespace henge::storage_test
