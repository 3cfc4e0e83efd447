#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/model/ring/stored_key.h"
#include "redis/model/types/typed_key.h"

namespace henge {
namespace collection_test {

using Records = std::map<PageNumber, Object>;
using Members = std::map<std::string, std::string>;

// A sequencer of one key, with its replica.
struct Side {
  explicit Side(uint64_t id, const Records& stored = {}) : write{{Era(), id}, 1000} { Receive(stored); }

  Collection& Open() {
    if (key.type() == KeyType::kNone) key.Create(write, type, 0);
    return *key.collection;
  }
  void Set(const std::string& name, const std::string& value) { Open().Set(write, name, PartKind::kValue, value); }
  void Add(const std::string& name, int64_t delta) { Open().Add(write, name, delta); }
  void Remove(const std::string& name) const {
    if (key.collection != nullptr) key.collection->Remove(write, name);
  }
  void Fill(int count, const char* prefix = "") {
    for (int i = 0; i < count; ++i) Set(absl::StrCat(prefix, i), "1");
  }

  Records Commit() {
    Records batch;
    if (key.collection != nullptr) key.collection->Keep();
    key.TakeChanges([&](PageNumber page, TypedRecord& record, std::span<const Element::Ptr> elements) {
      disk[page].Merge(batch[page] = record.Mint({{StoreId(write.writer.id), Lifetime(1), 1}, ++mints}, elements));
    });
    return batch;
  }
  void Receive(const Records& records) {
    for (const auto& [page, record] : records) {
      disk[page].Merge(record);
      if (page != 0 && key.collection != nullptr) key.collection->NoteWrite(page, record.vv());
    }
    ASSERT_TRUE(key.AbsorbHead(disk[0], write.now_ms).ok());
    while (!key.complete()) {
      const PageNumber page = *key.collection->unread().begin();
      ASSERT_TRUE(key.collection->Absorb(page, disk[page], key.collection->news()).ok());
    }
  }
  void Pull(Side& other) {
    Commit(), other.Commit();
    Receive(other.disk);
  }
  Members Shown() const {
    Members all;
    const auto add = [&all](const Element& member) { return all.emplace(member.name(), member.value()).second; };
    if (IsCollection(key.type())) key.collection->members().Walk(0, /*backwards=*/false, add);
    return all;
  }

  HeadWrite write;
  KeyType type = KeyType::kSortedSet;
  TypedKey key;
  Records disk;
  uint64_t mints = 0;
};

size_t BytesOf(const Records& records) {
  size_t bytes = 0;
  for (const auto& [page, record] : records) bytes += record.Encode().size();
  return bytes;
}

TEST(CollectionTest, AWriteChangesTheHeadAndOnePageAndAClearOnlyTheHead) {
  Side a(1);
  a.Fill(kHeadMembersMax);
  EXPECT_EQ(a.Commit().size(), 1U);
  EXPECT_FALSE(HoldsPages(a.disk[0]));
  a.Fill(10'000);
  a.Commit();
  a.Add("7777", 1);
  EXPECT_LT(BytesOf(a.Commit()), 2000U);
  a.key.Delete(a.write);
  EXPECT_EQ(a.Commit().size(), 1U);
  EXPECT_TRUE(HoldsPages(a.disk[0]) && !a.disk[0].HasLiveValue(0));
  EXPECT_EQ(Side(2, a.disk).key.type(), KeyType::kNone);
}

TEST(CollectionTest, T15ASweepLeavesOnlyTombstonesAndSparesTheNextLife) {
  Side a(1);
  a.Fill(1000);
  a.Commit();
  a.key.Delete(a.write);
  a.Fill(70, "new");
  a.Commit();
  Side b(2, a.disk);
  for (Side* side : {&a, &b}) {
    Collection& collection = *side->key.collection;
    EXPECT_FALSE(collection.IsSpare(side->key.head.pages));
    while (collection.NeedsSweep()) {
      collection.Sweep(5);
      EXPECT_LE(side->Commit().size(), 6U);
    }
    while (collection.IsSpare(side->key.head.pages)) collection.ReleaseLastPage();
    side->Commit();
    EXPECT_EQ(side->key.head.pages, 1U);
    for (const auto& [page, record] : side->disk) EXPECT_EQ(record.HasLiveValue(0), page <= 1) << page;
    EXPECT_EQ(Side(3, side->disk).Shown().size(), 70U);
  }
}

TEST(CollectionTest, T36AQueueUsesItsPagesAgain) {
  Side a(1);
  a.Fill(200);
  for (int i = 0; i < 3000; ++i) {
    a.Set(absl::StrCat(200 + i), "job");
    a.Remove(absl::StrCat(i));
    if (i % 10 == 0) a.Commit();
  }
  EXPECT_EQ(a.disk.size(), 6U);
}

TEST(CollectionTest, AHeadWithoutMembersShowsWhetherItsPagesHaveAny) {
  Side a(1);
  a.Fill(kHeadMembersMax + 1);
  for (size_t i = 0; i < kHeadMembersMax; ++i) a.Remove(absl::StrCat(i));
  EXPECT_EQ(ReadTypedValue(a.Commit()[0], 0)->type, KeyType::kSortedSet);
  a.Remove(absl::StrCat(kHeadMembersMax));
  EXPECT_EQ(ReadTypedValue(a.Commit()[0], 0)->type, KeyType::kNone);
}

TEST(CollectionTest, T35AMemberInTwoPagesIsJoinedAndRemovedFromBoth) {
  Side a(1), b(2);
  a.Add("both", 5);
  b.Fill(100);
  b.Add("both", 7);
  a.Pull(b);
  a.Add("both", 1);
  EXPECT_EQ(a.Shown()["both"], "13");
  b.Pull(a);
  a.Set("both", "100");
  b.write.now_ms += 1;
  b.Add("both", 2);
  a.Pull(b);
  EXPECT_EQ(a.Shown()["both"], "102");
  a.Remove("both");
  b.Pull(a);
  EXPECT_FALSE(b.Shown().contains("both"));
}

TEST(CollectionTest, ValuesThatGrowLeaveTheirPageButItKeepsTheMembers) {
  Side a(1);
  a.Fill(100);
  a.Commit();
  for (int i = 0; i < 100; ++i) a.Set(absl::StrCat(i), std::string(40'000, 'v'));
  for (const auto& [page, record] : a.Commit()) EXPECT_LT(record.Encode().size(), 70'000U);
  EXPECT_TRUE(Side(2, a.disk).Shown() == a.Shown());
  EXPECT_EQ(Side(2, {{0, a.disk[0]}, {1, a.disk[1]}, {2, a.disk[2]}}).Shown().size(), 100U);
}

TEST(CollectionTest, APageOfTheNextTypeThatArrivesBeforeItsHeadIsKept) {
  Side a(1), b(2);
  a.Fill(100);
  b.Pull(a);
  b.key.Delete(b.write);
  b.type = KeyType::kList;
  b.Fill(100, "item");
  a.Receive({{1, b.Commit()[1]}});
  EXPECT_FALSE(a.Shown().contains("item70"));
  a.key.collection->Rewrite(1);
  a.Pull(b);
  EXPECT_EQ(a.key.type(), KeyType::kList);
  EXPECT_EQ(a.Shown(), b.Shown());
}

TEST(CollectionTest, OfConcurrentCursorsTheGreatestWins) {
  Side a(1), b(2);
  a.Open().Set(a.write, "cursor", PartKind::kGreatest, "9");
  b.write.now_ms += 1;
  b.Open().Set(b.write, "cursor", PartKind::kGreatest, "5");
  a.Pull(b);
  EXPECT_EQ(a.Shown()["cursor"], "9");
  a.Open().Set(a.write, "cursor", PartKind::kGreatest, "0");
  b.Pull(a);
  EXPECT_EQ(b.Shown()["cursor"], "0");
}

TEST(CollectionTest, T14APageWithManyWritersIsFolded) {
  Side a(1);
  a.Fill(100);
  for (uint32_t era = 0; era < 50; ++era) a.write.writer.era = Era(era), a.Add("99", 1);
  const size_t before = a.Commit()[2].Encode().size();
  EXPECT_EQ(a.key.collection->TakeCrowdedPages(9), std::vector<PageNumber>{2});
  EXPECT_TRUE(a.key.Fold(2, Era(50)));
  EXPECT_LT(a.Commit()[2].Encode().size(), before / 5);
  EXPECT_EQ(Side(2, a.disk).Shown()["99"], "51");
}

// Makes random writes, and checks that the collection behaves like a map. Sometimes undoes the writes afterwards.
void WriteAtRandom(std::mt19937& random, bool mixes_types, Side& side) {
  const Members before = side.Shown();
  const Head head = side.key.head;
  Members expected = before;
  for (uint32_t left = random() % 120; left > 0; --left) {
    const std::string name = absl::StrCat(random() % 250);
    const uint32_t dice = random() % 400;
    if (mixes_types) side.type = static_cast<KeyType>(2 + random() % 5);
    if (dice == 0) {
      side.key.Delete(side.write), expected.clear();
    } else if (dice < 100) {
      side.Remove(name), expected.erase(name);
    } else if (dice < 250 || expected[name].size() > 9) {
      side.Set(name, expected[name] = dice < 104 ? std::string(40'000, 'v') : absl::StrCat(dice));
    } else {
      side.Add(name, 3), expected[name] = absl::StrCat(std::stoll("0" + expected[name]) + 3);
    }
  }
  ASSERT_TRUE(side.Shown() == expected);
  if (random() % 4 != 0 || side.key.collection == nullptr) return;
  side.key.collection->UndoTo(0);
  side.key.head = head;
  ASSERT_TRUE(side.Shown() == before);
  ASSERT_EQ(side.key.collection->changed_pages() + side.key.collection->changed_page_bytes(), 0U);
}

Records SomeOf(std::mt19937& random, Records records) {
  std::erase_if(records, [&random](const auto&) { return random() % 3 == 0; });
  return records;
}

// This test shows that the join of whole collections is commutative, associative and idempotent.
TEST(CollectionTest, RecordsInAnyOrderGroupingAndNumberGiveOneCollection) {
  for (uint32_t seed = 0; seed < 20; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    std::array<Side, 3> sides = {Side(1), Side(2), Side(3)};
    const bool mixes_types = seed % 4 == 0;
    std::vector<Records> batches;
    for (int step = 0; step < 25; ++step) {
      Side& side = sides[random() % sides.size()];
      side.type = static_cast<KeyType>(2 + seed % 5);
      side.write.now_ms = 1000 + step + static_cast<int64_t>(random() % 5);
      if (random() % 2 == 0) side.Receive(SomeOf(random, sides[random() % sides.size()].disk));
      ASSERT_NO_FATAL_FAILURE(WriteAtRandom(random, mixes_types, side));
      batches.push_back(side.Commit());
      if (side.key.collection != nullptr && side.key.collection->Sweep(1) > 0) batches.push_back(side.Commit());
    }
    for (Side& side : sides) {
      std::shuffle(batches.begin(), batches.end(), random);
      for (const Records& batch : batches) side.Receive(SomeOf(random, batch));
      for (const Side& other : sides) side.Receive(Records(other.disk));
      // If two types conflict, the sweep removes the members of the losing type. That is a new write of this side.
      if (mixes_types) side.key.collection->Sweep(SIZE_MAX), side.Commit();
    }
    const Members expected = Side(4, sides.back().disk).Shown();
    for (Side& side : sides) {
      side.Receive(Records(sides.back().disk));
      ASSERT_TRUE(side.Shown() == expected);
    }
  }
}

// Replaces or removes all members, in one of five ways. Returns the value that each member has afterwards, or 0 if the
// members are gone.
int64_t ResetAll(uint32_t way, Side& side) {
  const Members before = side.Shown();
  if (way == 0) side.key.Expire(side.write);
  if (way == 1 || way == 2) side.key.Delete(side.write);
  for (const auto& [name, value] : before) {
    if (way == 2) side.Add(name, 7);
    if (way == 3) side.Set(name, "7");
    if (way == 4) side.Remove(name);
  }
  return way == 2 || way == 3 ? 7 : 0;
}

TEST(CollectionTest, T12WhatAResetHasSeenNeverReturnsAndLaterIncrementsCount) {
  for (uint32_t seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    Side a(1);
    Side b(2);
    a.type = b.type = seed % 2 == 0 ? KeyType::kHash : KeyType::kSortedSet;
    const auto count = static_cast<int>(1 + random() % 200);
    for (int i = 0; i < count; ++i) a.Add(absl::StrCat(i), 1000);
    b.Pull(a);
    b.write.now_ms += 1;
    const int64_t base = ResetAll(seed % 5, b);
    if (random() % 2 == 0) b.key.collection->SweepSubtotals(random() % 6);
    b.Commit();
    Members expected = b.Shown();
    std::map<std::string, int64_t> later;
    a.write.now_ms += 2;
    for (int step = 0; step < 30; ++step) {
      const std::string name = absl::StrCat(random() % count);
      a.Add(name, 1);
      expected[name] = absl::StrCat(base + ++later[name]);
      const Records batch = a.Commit();
      if (random() % 8 == 0) b.Receive(SomeOf(random, batch));
    }
    b.Pull(a);
    ASSERT_EQ(b.Shown(), expected);
    b.key.collection->Sweep(SIZE_MAX);
    a.Pull(b);
    ASSERT_EQ(a.Shown(), expected);
    ASSERT_EQ(Side(3, a.disk).Shown(), expected);
  }
}

TEST(CollectionTest, T12AClearThatIsUndoneResetsNothing) {
  Side a(1);
  Side b(2);
  for (int i = 0; i < 100; ++i) a.Add(absl::StrCat(i), 5);
  b.Pull(a);
  const Head head = b.key.head;
  b.key.Delete(b.write);
  b.Fill(100);
  b.key.collection->UndoTo(0);
  b.key.head = head;
  b.Add("99", 1);
  EXPECT_EQ(b.Shown()["99"], "6");
}

// Users' disks hold data in this format, so the expected bytes must never change.
TEST(CollectionTest, TheFormatStays) {
  Side a(1);
  a.Open().Set(a.write, "g", PartKind::kGreatest, "1");
  const auto head = [&a] { return absl::BytesToHexString(a.Commit()[0].siblings()[0].value); };
  EXPECT_EQ(head(), "020100e80300000000000204020000000000000100000100000000000000010000010401670105010000000131");
  a.Set("long", std::string(kPageFullBytes, 'v'));
  a.Set("long", "2");
  EXPECT_EQ(head(), "030300e80300000000010104000404040000000000000100000100000000000000010000010401670105030000000131");
  EXPECT_EQ(absl::BytesToHexString(a.disk[1].siblings()[0].value),
            "020300e803000000000000000000000000000001000001000000000000000100000104046c6f6e6701000100000132");
  const RecordKey page = PageKey(StoredKey({.id = BucketId(5)}, "k"), 258);
  EXPECT_EQ(page.bucket.value(), 0x80000005);
  EXPECT_EQ(absl::BytesToHexString(page.key), "7bcc737d6b02010000");
  EXPECT_EQ(ParsePageKey(page)->page, 258U);
  EXPECT_FALSE(ParsePageKey({page.partition, page.bucket, "{ab}c"}).has_value());
}

}  // namespace collection_test
}  // namespace henge
