#include "redis/model/types/head.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "redis/model/types/typed_record.h"

namespace henge {
namespace head_test {

using ::testing::ElementsAre;
using ::testing::Pair;

HeadWrite A(int64_t now_ms, uint32_t era = 0) { return {{Era(era), 1}, now_ms}; }
HeadWrite B(int64_t now_ms, uint32_t era = 0) { return {{Era(era), 2}, now_ms}; }

uint64_t PlaceOf(Head& head, const Cell& cell, KeyType type) {
  return cell.empty() ? head.NewPlace(type) : cell.parts.back().place;
}

void SetField(Head& head, const HeadWrite& write, std::string_view name, std::string value,
              KeyType type = KeyType::kHash) {
  Cell& cell = head.fields[FieldName(type, name)];
  const PartKind kind = type == KeyType::kStream ? PartKind::kGreatest : PartKind::kValue;
  head.Assign(write, kind, std::move(value), PlaceOf(head, cell, type), &cell);
}

void AddToField(Head& head, const HeadWrite& write, std::string_view name, int64_t delta,
                KeyType type = KeyType::kHash) {
  Cell& cell = head.fields[FieldName(type, name)];
  head.AddTo(write, delta, PlaceOf(head, cell, type), &cell);
}

void DeleteField(Head& head, const HeadWrite& write, std::string_view name, KeyType type = KeyType::kHash) {
  auto field = head.fields.extract(FieldName(type, name));
  if (field.empty()) return;
  head.NextStamp(write);
  head.Empty(write, &field.mapped());
}

Head Joined(Head one, const Head& other) {
  one.Join(other);
  return one;
}

std::string TextOfJoin(const Head& one, const Head& other) { return std::string(Joined(one, other).string.text()); }

TEST(HeadTest, T11IncrementsOfBothSidesAddUpOnTheirCommonValue) {
  Head a;
  a.SetText(A(1), "100");
  a.Add(A(2), 5);
  Head b = a;
  a.Add(A(3), 1);
  b.Add(B(3), -20);
  EXPECT_EQ(TextOfJoin(a, b), "86");
}

TEST(HeadTest, T12ASubtotalThatGoesOnCountsFromItsReset) {
  Head a;
  a.Add(A(1), 100);
  Head b = a;
  b.Delete(B(2));
  EXPECT_EQ(Joined(a, b).type(), KeyType::kNone);
  a.Add(A(3), 1);
  EXPECT_EQ(TextOfJoin(a, b), "1");
  a.Delete(A(4));
  a.Add(A(5), 7);
  EXPECT_EQ(TextOfJoin(a, b), "7") << "the reset is of another subtotal";
}

TEST(HeadTest, TheNewestStringWinsButBitsJoin) {
  Head a;
  a.SetText(A(1), "\x01");
  Head b = a;
  a.Raise(A(2), PartKind::kBits, "\x03");
  b.Raise(B(3), PartKind::kBits, "\x05\x01");
  EXPECT_EQ(TextOfJoin(a, b), "\x07\x01");
  a.SetText(A(4), "text");
  EXPECT_EQ(TextOfJoin(a, b), "text");
}

void SetBits(Head& head, const HeadWrite& write, const std::string& bits) {
  const uint64_t former = head.created.first;
  const bool creates = head.type() == KeyType::kNone;
  if (creates) head.Create(write, KeyType::kString, 0);
  head.Raise(write, PartKind::kBits, bits);
  if (creates) head.NoteNewString(former);
}

TEST(HeadTest, T54BitsOfTwoNewKeysJoinAfterAShortLivedOne) {
  Head a;
  Head b;
  SetBits(a, A(1), "\x08");
  a.Delete(A(2));
  SetBits(a, A(3), "\x01");
  SetBits(b, B(4), "\x02");
  EXPECT_EQ(TextOfJoin(a, b), "\x03");
  SetBits(a, A(5), "\x05");
  EXPECT_EQ(TextOfJoin(a, b), "\x07") << "whichever side has written last";
  EXPECT_TRUE(*Head::Decode(Joined(a, b).Encode()) == Joined(a, b));
}

TEST(HeadTest, T54BitsOfADeletedKeyDontJoinItsSuccessor) {
  Head a;
  SetBits(a, A(1), "\x08");
  Head b = a;
  a.Delete(A(2));
  SetBits(b, B(3), "\x0a");
  SetBits(a, A(4), "\x01");
  EXPECT_EQ(TextOfJoin(a, b), "\x01");
}

TEST(HeadTest, T14ASumOutlivesTheRenewalThatWasFoldedIntoIt) {
  Head a;
  a.Create(A(1), KeyType::kHash, 0);
  AddToField(a, A(1), "n", 10);
  const std::string field = FieldName(KeyType::kHash, "n");
  a.Renew(A(2), 9000, &a.fields[field]);
  Head b = a;
  a.Fold(Era(1));
  b.Renew(B(3, 1), 9500, &b.fields[field]);
  EXPECT_THAT(Joined(a, b).FieldsInOrder(), ElementsAre(Pair("n", "10")));
}

TEST(HeadTest, AWriteFollowsAllThatItHasSeenWhateverItsClockSays) {
  Head a;
  a.SetText(A(9000), "old");
  Head b = a;
  b.SetText(B(1), "new");
  EXPECT_EQ(TextOfJoin(a, b), "new");
}

TEST(HeadTest, T17T34ARemovedFieldStaysAwayAndTakesNoOtherAlong) {
  Head a;
  SetField(a, A(1), "milk", "1");
  Head b = a;
  SetField(b, B(2), "tea", "2");
  SetField(b, B(3), "bread", "3");
  DeleteField(a, A(4), "milk");
  EXPECT_THAT(Joined(a, b).FieldsInOrder(), ElementsAre(Pair("tea", "2"), Pair("bread", "3")));
}

TEST(HeadTest, T18AnExpiryEndsNoSessionThatWasWrittenAgainElsewhere) {
  Head a;
  a.Create(A(1), KeyType::kString, 100);
  a.SetText(A(1), "old");
  Head b = a;
  b.SetText(B(50), "new");
  b.SetExpiry(B(50), 500);
  a.Expire(A(100));
  EXPECT_EQ(TextOfJoin(a, b), "new");
  EXPECT_EQ(Joined(a, b).expires_at_ms(), 500);
}

TEST(HeadTest, T18ALapsedKeyIsAbsentByEveryClockUntilARenewalArrives) {
  TypedRecord a;
  a.head.Create(A(1), KeyType::kString, 100);
  a.head.SetText(A(1), "v");
  Head b = a.head;
  a.head.Lapse(A(100));
  EXPECT_EQ(a.head.Encode(), "\x05" + b.Encode().substr(1));
  const Object record = a.Mint({{StoreId(1), Lifetime(1), 1}, 1});
  EXPECT_FALSE(record.HasLiveValue(2));
  EXPECT_EQ(ReadTypedValue(record, 2)->type, KeyType::kNone);
  EXPECT_TRUE(Joined(b, a.head).HasExpired(2));
  b.SetExpiry(B(50), 0);
  EXPECT_EQ(Joined(a.head, b), b);
}

TEST(HeadTest, T18TheNextWindowOfARateLimitLacksTheIncrementsOfTheLast) {
  Head a;
  a.Create(A(1), KeyType::kString, 100);
  a.Add(A(1), 1);
  Head b = a;
  b.Add(B(50), 30);
  a.Expire(A(110));
  a.Create(A(110), KeyType::kString, 200);
  a.Add(A(110), 1);
  EXPECT_EQ(TextOfJoin(a, b), "1");
}

TEST(HeadTest, T19TheNewestCreationSetsTheType) {
  Head a, b;
  a.Create(A(1), KeyType::kString, 0);
  a.Add(A(5), 1);
  b.Create(B(2), KeyType::kHash, 0);
  SetField(b, B(2), "f", "v");
  a.Join(b);
  EXPECT_EQ(a.type(), KeyType::kHash);
  EXPECT_TRUE(a.DropHiddenType());
  DeleteField(a, A(6), "f");
  EXPECT_EQ(a.type(), KeyType::kNone);
}

TEST(HeadTest, T14AFoldKeepsTheSumAndIsNoWrite) {
  Head old;
  for (uint32_t era = 0; era < 100; ++era) AddToField(old, A(1 + era, era), "n", 1);
  Head folded = old, less = old;
  folded.Fold(Era(100));
  less.Fold(Era(50));
  AddToField(less, B(200, 100), "n", 1);
  EXPECT_LT(folded.Encode().size(), 64U);
  EXPECT_THAT(Joined(old, folded).FieldsInOrder(), ElementsAre(Pair("n", "100")));
  EXPECT_THAT(Joined(less, folded).FieldsInOrder(), ElementsAre(Pair("n", "101")));
  DeleteField(old, B(200, 100), "n");
  EXPECT_EQ(Joined(old, folded).type(), KeyType::kNone);
}

TEST(HeadTest, T20TheErasOfABackupHideNoNewWrite) {
  Head restored, fresh;
  restored.Add(A(1, 70), 5);
  restored.Fold(Era(80));
  fresh.Add(B(10), 1);
  restored.Add(A(20), 1);
  EXPECT_EQ(TextOfJoin(restored, fresh), "7");
}

TEST(HeadTest, ATombstoneThatIsBeingErasedHidesNoLaterValue) {
  TypedRecord dead, next;
  dead.head.Delete(A(9000, 1));
  next.head.born = Era(2);
  next.head.SetText(B(5, 2), "new");
  Object record = dead.Mint({{StoreId(1), Lifetime(1), 1}, 1});
  record.Merge(next.Mint({{StoreId(2), Lifetime(1), 1}, 1}));
  EXPECT_EQ(ReadTypedValue(record, 10)->text, "new");
}

void WriteAtRandom(std::mt19937& random, const HeadWrite& write, Head* head) {
  head->DropHiddenType();
  const uint32_t dice = random() % 10;
  const std::string name = absl::StrCat(random() % 3);
  if (head->type() != KeyType::kNone && head->HasExpired(write.now_ms)) {
    if (dice < 5) return head->Lapse(write);
    return head->Expire(write);
  }
  if (dice == 0) return head->Delete(write);
  if (dice == 1) return head->SetExpiry(write, write.now_ms + 5);
  const KeyType type =
      head->type() != KeyType::kNone ? head->type() : static_cast<KeyType>(1 + random() % 2 * (1 + random() % 5));
  if (head->type() == KeyType::kNone) head->Create(write, type, 0);
  if (IsCollection(type)) {
    return dice < 4   ? SetField(*head, write, name, absl::StrCat(random() % 9), type)
           : dice < 6 ? DeleteField(*head, write, name, type)
                      : AddToField(*head, write, name, 1, type);
  }
  const PartKind kind = dice == 4 ? PartKind::kBits : PartKind::kRegisters;
  dice < 4 ? head->SetText(write, name) : dice < 6 ? head->Raise(write, kind, name) : head->Add(write, 1);
}

TEST(HeadTest, TheJoinIsALatticeOnRandomHistories) {
  for (uint32_t seed = 0; seed < 100; ++seed) {
    std::mt19937 random(seed);
    std::array<Head, 3> sides;
    std::vector<Head> all(1);
    Era era;
    for (int step = 1; step < 60; ++step) {
      const size_t side = random() % sides.size();
      const Head before = sides[side];
      if (random() % 12 == 0) {
        for (const Head& other : all) sides[side].Join(other);
        sides[side].Fold(era = Era(era.value() + 1));
      } else if (random() % 4 == 0) {
        sides[side].Join(all[random() % all.size()]);
      } else {
        WriteAtRandom(random, {{era, side + 1}, step + static_cast<int64_t>(random() % 10)}, &sides[side]);
      }
      const Head& x = all.emplace_back(sides[side]);
      const Head& y = all[random() % all.size()];
      const Head& z = all[random() % all.size()];
      ASSERT_TRUE(Joined(before, x) == x && Joined(x, x) == x) << seed << " " << step;
      ASSERT_TRUE(Joined(x, y) == Joined(y, x)) << seed << " " << step;
      ASSERT_TRUE(Joined(Joined(x, y), z) == Joined(x, Joined(y, z))) << seed << " " << step;
      // Marking the key as expired before a join must change nothing in the join's result except the `lapsed` flag.
      Head read = x;
      read.Lapse({});
      read.Join(y);
      ASSERT_EQ(read.lapsed, y.lapsed || y.expiry <= x.expiry) << seed << " " << step;
      read.lapsed = Joined(x, y).lapsed;
      ASSERT_TRUE(read == Joined(x, y)) << seed << " " << step;
      ASSERT_TRUE(*Head::Decode(x.Encode()) == x) << seed << " " << step;
    }
  }
}

Head WithAllKindsOfParts() {
  Head head, other;
  head.Create(A(1000), KeyType::kHash, 5000);
  AddToField(head, A(1000), "sum", 3);
  head.Fold(Era(1));
  AddToField(head, A(1001, 1), "set", 4);
  SetField(head, B(1002, 1), "set", "v");
  AddToField(head, B(1003, 1), "sum", -1);
  other.Raise({{Era(1), 3}, 900}, PartKind::kBits, "b");
  return Joined(head, other);
}

// Users' disks hold data in this format, so the expected bytes must never change.
TEST(HeadTest, TheFormatStays) {
  const std::string stored =
      "010000eb03000000000081800c0281800c88270180800c010002030001010000000000000081800801010200000000000000"
      "010201030000000000000081809c0301008080a41f81800804010181809c0302000001620203736574010081800401020176"
      "0373756d020380800c03000100000000000000010103020101018080ac1fffffffffffffffffff01";
  EXPECT_EQ(absl::BytesToHexString(WithAllKindsOfParts().Encode()), stored);
  EXPECT_THAT(Head::Decode(WithAllKindsOfParts().Encode())->FieldsInOrder(),
              ElementsAre(Pair("sum", "2"), Pair("set", "v")));
}

TEST(HeadTest, DamagedBytesGiveAnErrorOrAHeadThatWorks) {
  const std::string bytes = WithAllKindsOfParts().Encode();
  for (size_t i = 0; i < bytes.size(); ++i) {
    EXPECT_EQ(Head::Decode(bytes.substr(0, i)).status().code(), absl::StatusCode::kDataLoss);
    for (int bit = 0; bit < 8; ++bit) {
      std::string damaged = bytes;
      damaged[i] = static_cast<char>(damaged[i] ^ 1 << bit);
      const absl::StatusOr<Head> head = Head::Decode(damaged);
      EXPECT_TRUE(!head.ok() || Head::Decode(Joined(*head, WithAllKindsOfParts()).Encode()).ok());
    }
  }
}

TEST(StoredKeyTest, EachPartitionHasATagThatOverridesThatOfTheKey) {
  for (uint16_t number = 0; number < kPartitionCount; ++number) {
    const Bucket bucket{.typed = true, .tablets = TabletMap::Together(PartitionId(number))};
    const RecordKey stored = StoredKey(bucket, "{user}1");
    ASSERT_EQ(PartitionOf(stored.key).value(), number);
    ASSERT_EQ(ClientKey(bucket, stored.key), "{user}1");
  }
}

}  // namespace head_test
}  // namespace henge
