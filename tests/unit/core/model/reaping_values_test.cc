// The small values of reaping: what may go, what stays of a vector, and where to look.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "core/model/ring/slot.h"
#include "core/model/versions/context.h"
#include "core/model/versions/mint.h"
#include "replica/model/era_table.h"
#include "replica/model/reap_places.h"
#include "replica/model/reapable.h"
#include "replica/model/request_ages.h"
#include "tests/unit/core/model/model_samples.h"

namespace henge {
namespace reaping_values_test {

using ::testing::ElementsAre;

Sibling Tombstone(const Dot& dot) { return {.dot = dot, .tombstone = true}; }
Sibling Expiring(const Dot& dot, int64_t at_ms) { return {.dot = dot, .value = "v", .expires_at_ms = at_ms}; }

RecordKey KeyOf(const std::string& key) { return {PartitionOf(key), BucketId(1), key}; }

TEST(ReapableTest, P20OnlyWhatNobodyCanReadMayGo) {
  constexpr int64_t kNow = 10'000'000;
  EXPECT_FALSE(IsReapable(Object(), kNow));
  EXPECT_TRUE(IsReapable(ObjectOf({}, {Tombstone(DotOf(1, 1)), Tombstone(DotOf(2, 1))}), kNow));
  EXPECT_FALSE(IsReapable(ObjectOf({}, {Tombstone(DotOf(1, 1)), ValueOf(DotOf(2, 1), "v")}), kNow));
  EXPECT_TRUE(IsReapable(ObjectOf({}, {Expiring(DotOf(1, 1), kNow - kExpiryMarginMs)}), kNow));
  EXPECT_FALSE(IsReapable(ObjectOf({}, {Expiring(DotOf(1, 1), kNow - kExpiryMarginMs + 1)}), kNow)) << "P24";
}

TEST(ReapableTest, P40FoldingKeepsTheEntriesOfSiblings) {
  Object object = ObjectOf({DotOf(1, 9), DotOf(2, 5), DotOf(3, 7), DotOf(4, 1)},
                           {ValueOf(DotOf(2, 4), "a"), ValueOf(DotOf(4, 1), "b")});
  EXPECT_EQ(FoldableEntries(object), 2u);
  Fold(&object);
  EXPECT_EQ(object, ObjectOf({DotOf(2, 5), DotOf(4, 1)}, {ValueOf(DotOf(2, 4), "a"), ValueOf(DotOf(4, 1), "b")}));
  EXPECT_EQ(FoldableEntries(object), 0u);
  EXPECT_EQ(*Object::Decode(object.Encode()), object);
}

// Replicas of one record that was proved equal. Each may fold it for as long as it has not changed. Copies from after
// the proof, folded or not, come in late.
class Folding {
 public:
  explicit Folding(bool fold) : fold_(fold) {
    for (Minter& minter : minters_)
      minter = {.store = StoreId(1 + (&minter - minters_.data())), .lifetime = Lifetime(1)};
    for (int i = 0; i < 6; ++i) Put(i % 3, "old" + std::to_string(i), i % 2 == 0);
    for (int i = 0; i < 9; ++i) Merge(i % 3, copies_[static_cast<size_t>(copies_.size() - 1 - i % 3)]);
    proved_ = records_[0].object;
    for (Record& record : records_) record.object = proved_;
    copies_ = {proved_};
  }

  void Put(size_t at, const std::string& value, bool blind) {
    Record& record = records_[at];
    const VersionVector context = blind ? VersionVector() : record.object.vv();
    Minted minted = MintVersion(record.object, record.mark, context, {.version = NewValue{value}}, 0, &minters_[at]);
    record = {std::move(minted.object), minted.mark};
    copies_.push_back(record.object);
  }
  void Merge(size_t at, const Object& copy) { records_[at].object.Merge(copy); }
  void MergeCopy(size_t at, size_t copy) { Merge(at, copies_[copy % copies_.size()]); }
  void FoldAt(size_t at) {
    if (fold_ && records_[at].object == proved_) Fold(&records_[at].object);
  }
  size_t copies() const { return copies_.size(); }
  std::set<std::string> Values(size_t at) const {
    std::set<std::string> values;
    for (const Sibling& sibling : records_[at].object.siblings()) values.insert(sibling.value);
    return values;
  }

 private:
  struct Record {
    Object object;
    std::optional<Mark> mark;
  };
  const bool fold_;
  Object proved_;
  std::array<Minter, 3> minters_;
  std::array<Record, 3> records_;
  std::vector<Object> copies_;
};

TEST(ReapableTest, P40FoldingChangesNothingThatAClientSees) {
  for (uint32_t seed = 1; seed <= 5000; ++seed) {
    std::mt19937 random(seed);
    Folding plain(false);
    Folding folded(true);
    for (int step = 0; step < 25; ++step) {
      const size_t at = random() % 3;
      const uint32_t what = random() % 4;
      const size_t copy = random() % plain.copies();
      for (Folding* world : {&plain, &folded}) {
        if (what == 0) world->FoldAt(at);
        if (what == 1) world->Put(at, "new" + std::to_string(step), copy % 2 == 0);
        if (what >= 2) world->MergeCopy(at, copy);
      }
      ASSERT_EQ(plain.Values(at), folded.Values(at)) << "seed " << seed << ", step " << step;
    }
  }
}

// A record that is written after each of 2,000 restarts.
TEST(ReapableTest, P40TheContextIsShortAgainAfterTheFold) {
  Object object;
  for (uint64_t run = 1; run <= 2000; ++run) {
    Minter minter{.store = StoreId(1), .lifetime = Lifetime(run * 0x9e3779b97f4a7c15)};
    object = MintVersion(object, {}, object.vv(), {.version = NewValue{"v"}}, 0, &minter).object;
  }
  const auto context_bytes = [&] { return SealContext({.vv = object.vv()}, ClusterId(1), BucketId(1), "k").size(); };
  EXPECT_EQ(context_bytes(), 2000u * 18 + 35);
  Fold(&object);
  EXPECT_LE(context_bytes(), 1024u);
}

TEST(ReapableTest, P24OnlyOwnVersionsStayOfAnOldCopy) {
  const Sibling own = ValueOf({ActorOf(1, 7, 2), 3}, "own");
  const Object copy = ObjectOf({DotOf(2, 5), {ActorOf(1, 6), 9}}, {ValueOf(DotOf(2, 5), "old"), own});
  const std::array lifetimes{Lifetime(7), Lifetime(8)};
  EXPECT_EQ(OwnPart(copy, StoreId(1), lifetimes), ObjectOf({}, {own}));
  EXPECT_TRUE(OwnPart(copy, StoreId(3), lifetimes).empty());
}

// The client that deleted them knew versions that this copy never had.
TEST(ReapableTest, P24AnOldCopyWithOwnVersionsOnlyStillCoversWhatTheyReplaced) {
  const Object copy = ObjectOf({DotOf(2, 5)}, {ValueOf({ActorOf(1, 7, 2), 3}, "own")});
  EXPECT_EQ(OwnPart(copy, StoreId(1), std::array{Lifetime(7)}), copy);
}

TEST(ReapPlacesTest, NamesTheSegmentsOfDeletedAndExpiredRecords) {
  ReapPlaces places;
  const RecordKey key = KeyOf("k");
  const uint8_t segment = SegmentOf(key.bucket, key.key);
  places.Note(ReapPlaces::PlaceOf(key, ObjectOf({}, {ValueOf(DotOf(1, 1), "v")})));
  EXPECT_TRUE(places.Due(0).empty());
  places.Note(ReapPlaces::PlaceOf(key, ObjectOf({}, {Expiring(DotOf(1, 1), 1000)})));
  EXPECT_TRUE(places.Due(1000).empty());
  EXPECT_THAT(places.Due(1000 + kExpiryMarginMs), ElementsAre(key.partition));
  EXPECT_TRUE(places.Take(key.partition, 1000 + kExpiryMarginMs)[segment]);
  EXPECT_TRUE(places.Due(INT64_MAX).empty());
  places.Note(ReapPlaces::PlaceOf(key, ObjectOf({}, {Tombstone(DotOf(1, 2))})));
  EXPECT_THAT(places.Due(0), ElementsAre(key.partition));
  EXPECT_EQ(places.Take(key.partition, 0).count(), 1u);
}

TEST(RequestAgesTest, P21WaitsForEarlierRequestsOnly) {
  RequestAges ages;
  RequestAges::Token first = ages.Begin();
  const uint64_t one = ages.EndAge();
  RequestAges::Token second = ages.Begin();
  const uint64_t two = ages.EndAge();
  const RequestAges::Token third = ages.Begin();
  EXPECT_FALSE(ages.HaveEnded(one));
  first.reset();
  EXPECT_TRUE(ages.HaveEnded(one));
  EXPECT_FALSE(ages.HaveEnded(two));
  second.reset();
  EXPECT_TRUE(ages.HaveEnded(two)) << "the third began later";
}

TEST(EraTableTest, KnowsWhatWasReapedInThisRun) {
  EraTable table;
  const PartitionId p(5);
  table.Load(p, {.known = Era(3), .proved = true, .era = Era(3), .floor = Era(3)});
  EXPECT_FALSE(table.WasReaped(p));
  table.Set(p, {.known = Era(4), .proved = true, .era = Era(4), .floor = Era(3)});
  EXPECT_FALSE(table.WasReaped(p));
  table.Set(p, {.known = Era(4), .proved = true, .era = Era(4), .floor = Era(4)});
  EXPECT_TRUE(table.WasReaped(p));
  EXPECT_EQ(table.Now(p), Era(4));
  EXPECT_EQ(table.Now(PartitionId(6)), Era());
}

}  // namespace reaping_values_test
}  // namespace henge
