#include "sequencer/model/cache/cache_table.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/model/messages/ballots.h"
#include "sequencer/model/cache/hot_keys.h"

namespace henge {
namespace cache_table_test {

using enum EvictionPolicy;

constexpr BucketId kBucket{2};
constexpr PartitionId kPartition{7};
constexpr int kRoom = 200;

class CacheTableTest : public ::testing::Test {
 protected:
  CacheTableTest() { Configure(kAllKeysLru); }

  void Configure(EvictionPolicy policy, size_t keys = kRoom) {
    table_.Configure({keys * CacheEntry::MemoryFor(16), policy});
  }
  void Take(uint64_t ballot, const CacheChange& change, bool may_store = true) {
    table_.Take(kPartition, ballot, {kBucket, false, {change}}, may_store, now_);
  }
  void Put(int key, int64_t expires_at_ms = 0) {
    ++now_.tick;
    Take(++ballot_, {absl::StrCat(key), "item", expires_at_ms});
  }
  std::string ItemOf(const std::string& key) {
    const CacheEntry* const entry = table_.Find(kPartition, key);
    return entry == nullptr ? "" : std::string(entry->item());
  }
  // Returns how many of the keys below `end` the table holds, and marks those keys as used.
  int Held(int end) {
    int held = 0;
    for (int key = 0; key < end; ++key) {
      CacheEntry* const entry = table_.Find(kPartition, absl::StrCat(key));
      if (entry != nullptr) table_.Use(*entry, now_.tick), ++held;
    }
    return held;
  }
  void Tidy() {
    while (table_.Tidy(now_)) ++now_.tick;
  }

  CacheTime now_{UINT32_MAX - 300, 1000};  // The ticks start just below their maximum, so they wrap in most tests.
  uint64_t ballot_ = BallotOf(Term(1), 0);
  std::map<CacheTable::Loss, int> losses_;
  CacheTable table_{kBucket, std::make_shared<CacheUsage>(), 1, now_.tick,
                    [this](CacheTable::Loss loss, PartitionId, std::string_view) { ++losses_[loss]; }};
};

TEST_F(CacheTableTest, TheOtherHoldersHearOfFewUsesWhileTheCacheIsNearlyEmpty) {
  const auto tells_after = [this](CacheTick seconds) {
    now_.tick += seconds * kCacheTicksPerSecond;
    return table_.Use(*table_.Find(kPartition, "0"), now_.tick);
  };
  Put(0);
  EXPECT_FALSE(tells_after(10));
  EXPECT_TRUE(tells_after(21));
  for (int key = 1; key < kRoom / 2; ++key) Put(key);
  EXPECT_TRUE(tells_after(10));
}

TEST_F(CacheTableTest, T26ALateBatchRemovesOlderCopiesAndStoresNothing) {
  Take(1, {"older", "1"});
  Take(3, {"newer", "3"});
  Take(4, {"deleted"});
  for (const char* key : {"older", "newer", "deleted"}) Take(2, {key, "2"});
  EXPECT_EQ(ItemOf("older") + ItemOf("newer") + ItemOf("deleted"), "3");
  Take(5, {"newer", "5"}, /*may_store=*/false);
  EXPECT_EQ(table_.size(), 0U);
  EXPECT_EQ(table_.usage()->bytes(), 0U);
}

TEST_F(CacheTableTest, T64APatchCountsOnlyOnItsBaseOrOnceAllPagesHaveCome) {
  const auto patch = [this](uint64_t ballot, const CachePatch& pages) {
    Take(ballot, {.key = "k", .item = "head", .patch = pages});
    const CacheEntry* const entry = table_.Find(kPartition, "k");
    std::string all;
    if (entry == nullptr) return all;
    uint32_t next = 0;
    for (const CachePage& page : entry->pages()->Read(/*since=*/0, &next, SIZE_MAX).pages) all += page.members;
    return all;
  };
  EXPECT_EQ(patch(1, {0, 3, {{0, "a"}, {1, "b"}, {2, "c"}}}), "abc");
  EXPECT_EQ(patch(2, {1, 2, {{1, "B"}}}), "aB");
  EXPECT_EQ(patch(4, {3, 2, {{1, "y"}}}), "");
  EXPECT_EQ(patch(5, {4, 2, {{0, "x"}}}), "xy");
  table_.Empty(kPartition);
  EXPECT_EQ(patch(6, {5, 2, {{0, "z"}}}), "");
  Take(7, {"k"});
  EXPECT_EQ(table_.bytes(), 0U);
}

TEST_F(CacheTableTest, KnowsWhetherKeysOfEarlierTermsAreLeft) {
  Put(0);
  EXPECT_FALSE(table_.HasOlderThan(kPartition, Term(1)));
  ballot_ = BallotOf(Term(2), 0);
  Put(1);
  EXPECT_TRUE(table_.HasOlderThan(kPartition, Term(2)));
  Put(0);
  EXPECT_FALSE(table_.HasOlderThan(kPartition, Term(2)));
  EXPECT_TRUE(table_.HasOlderThan(kPartition, Term(3)));
}

TEST_F(CacheTableTest, LruKeepsTheKeysInUseWithinABoundThatChanges) {
  for (int key = 0; key < 10 * kRoom; ++key) Put(key), Held(10);
  EXPECT_EQ(table_.size(), size_t{kRoom});
  EXPECT_EQ(losses_[CacheTable::Loss::kEvicted], 9 * kRoom);
  Configure(kAllKeysLru, kRoom / 4);
  Tidy();
  EXPECT_EQ(table_.size(), size_t{kRoom / 4});
  EXPECT_EQ(Held(10), 10);
}

TEST_F(CacheTableTest, LfuOutlastsAScanUntilTheUsesAreLongAgo) {
  Configure(kAllKeysLfu);
  for (int key = 0; key < 10; ++key) Put(key), Held(10);
  for (int key = 10; key < 5 * kRoom; ++key) Put(key);
  EXPECT_EQ(Held(10), 10);
  now_.tick += 3600 * kCacheTicksPerSecond;
  for (int key = 5 * kRoom; key < 10 * kRoom; ++key) Put(key);
  EXPECT_EQ(Held(10), 0);
}

TEST_F(CacheTableTest, VolatilePoliciesSpareKeysWithoutATtl) {
  for (const EvictionPolicy policy : {kVolatileTtl, kVolatileLru}) {
    Configure(policy);
    for (int key = 0; key < 5 * kRoom; ++key) Put(key, key < 100 ? 0 : key < 110 ? 9000 : 5000);
    EXPECT_EQ(Held(110), policy == kVolatileTtl ? 110 : 100);
    EXPECT_TRUE(table_.HasCapacityFor(100 * CacheEntry::MemoryFor(16)));
    EXPECT_FALSE(table_.HasCapacityFor(101 * CacheEntry::MemoryFor(16)));
  }
}

TEST_F(CacheTableTest, NoEvictionFreesOnlyExpiredKeys) {
  Configure(kNoEviction);
  for (int key = 0; key < kRoom + 10; ++key) Put(key, key < 10 ? 9000 : 5000);
  Tidy();
  EXPECT_EQ(Held(kRoom + 10), kRoom + 10);
  EXPECT_FALSE(table_.HasCapacityFor(1));
  now_.wall_ms = 5000;
  Tidy();
  EXPECT_EQ(losses_[CacheTable::Loss::kExpired], kRoom);
  EXPECT_EQ(Held(kRoom), 10);
}

TEST_F(CacheTableTest, ALargeFlushHidesAllAtOnceAndFreesInSteps) {
  constexpr int kKeys = 40'000;
  Configure(kAllKeysLru, kKeys);
  for (int key = 0; key < kKeys; ++key) Put(key, key % 2 * 5000);
  std::set<std::string> listed;
  for (CacheContents page{.end = 0}; page.end != UINT32_MAX; listed.insert(page.keys.begin(), page.keys.end())) {
    page = table_.Answer({kBucket, page.end, 100});
  }
  EXPECT_EQ(listed.size(), size_t{kKeys});
  table_.Take(kPartition, ++ballot_, {kBucket, true, {{"0", "later"}}}, true, now_);
  EXPECT_EQ(Held(kKeys), 1);
  EXPECT_GT(table_.size(), 1U);
  Tidy();
  EXPECT_EQ(table_.size(), 1U);
  EXPECT_EQ(ItemOf("0"), "later");
}

TEST(HotKeysTest, NamesTheFrequentKeysAmongManyUntilTheyRest) {
  HotKeys sketch;
  const MonotonicTime begun{std::chrono::hours(1)};
  for (int i = 0; i < 20'000; ++i)
    sketch.Note("b", i % 10 == 0 ? "hot" : i % 40 == 1 ? "warm" : absl::StrCat(i), begun);
  std::vector<HotKey> keys = sketch.Read(begun + HotKeys::kWindow);
  keys.push_back({"b", "warm", 1});
  KeepHottest(5, &keys);
  ASSERT_EQ(keys.size(), 2U);
  EXPECT_EQ(absl::StrCat(keys[0].key, keys[0].per_second, keys[1].key, keys[1].per_second), "hot1000warm251");
  EXPECT_TRUE(sketch.Read(begun + 2 * HotKeys::kWindow).empty());
}

TEST_F(CacheTableTest, T62CopiesCountOnlyAfterTheirSplit) {
  constexpr PartitionId kTarget{8};
  for (int key = 0; key < 2 * kRoom; ++key) Put(key);
  const size_t held = table_.size();
  const size_t bytes = table_.bytes();
  TabletMap map = TabletMap::Spread({&kPartition, 1});
  map = map.WithSplit({map[0], kTarget, PartitionId(9)});
  table_.FollowTablets(map);
  ASSERT_TRUE(table_.TakeCopies(kTarget, {kBucket, false, {CacheChange{"copy", "item", 0}}}, now_));
  EXPECT_EQ(table_.listed_size(), held);
  EXPECT_EQ(table_.bytes(), bytes);
  for (int key = 0; key < 4 * kRoom; ++key) Put(key);
  table_.FollowTablets(map.AfterSplit());
  EXPECT_EQ(table_.listed_size(), 1U);
  const CacheEntry* const copy = table_.Find(kTarget, "copy");
  ASSERT_NE(copy, nullptr);
  EXPECT_EQ(table_.bytes(), copy->memory());
}

}  // namespace cache_table_test
}  // namespace henge
