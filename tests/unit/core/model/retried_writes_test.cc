// Tests the list of a key's retried writes, and what it does to merges and contexts (P62).
#include "core/model/versions/retried_writes.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/model/versions/conflict.h"
#include "core/model/versions/context.h"
#include "core/model/versions/mint.h"
#include "core/runtime/xoshiro.h"
#include "replica/model/reapable.h"
#include "tests/unit/core/model/model_samples.h"

namespace henge {
namespace retried_writes_test {

constexpr OpId kWrite{1, 1};
constexpr OpId kOther{1, 2};

// The record of a node that knows only its own version, which `attempt` of `op_id` has made.
Object MintedAlone(uint64_t store, const OpId& op_id, uint32_t attempt, uint64_t hlc = 0) {
  Object object = ObjectOf({}, {{.dot = DotOf(store, 1), .value = "v", .hlc = hlc, .op_id = op_id}});
  ObjectBuilder::Retried(object).Raise(op_id, {.of_client = attempt});
  return object;
}

Object Merged(Object into, const Object& from, ConflictPolicy policy = ConflictPolicy::kSiblings) {
  MergeRecord(policy, &into, from);
  return into;
}

TEST(RetriedWritesTest, AFirstAttemptAddsNothingAndNoNumberFalls) {
  RetriedWrites retried;
  retried.Raise(kWrite, {});
  retried.Raise(OpId(), {.of_client = 2});
  EXPECT_TRUE(retried.empty());
  retried.Raise(kWrite, {.of_client = 3});
  retried.Raise(kWrite, {.of_client = 2, .of_forwarder = 5});
  EXPECT_EQ(retried.AttemptOf(kWrite), AttemptNumber{.of_client = 3});
  EXPECT_EQ(retried.AttemptOf(kOther), AttemptNumber());
}

TEST(RetriedWritesTest, AFullListForgetsItsOldestEntriesForGood) {
  RetriedWrites retried;
  // The op ids descend, so that the oldest entry is not the first one.
  const auto op_id_of = [](uint64_t age) { return OpId{1, 2 * kRetriedWritesMax - age}; };
  for (uint64_t i = 0; i < kRetriedWritesMax; ++i) retried.Raise(op_id_of(i), {.of_client = 2});
  RetriedWrites behind = retried;
  retried.Raise(op_id_of(kRetriedWritesMax), {.of_client = 2});
  EXPECT_EQ(retried.size(), kRetriedWritesMax);
  EXPECT_EQ(retried.AttemptOf(op_id_of(0)), AttemptNumber());
  EXPECT_EQ(retried.AttemptOf(op_id_of(1)).of_client, 2U);
  EXPECT_TRUE(retried.Covers(behind));
  EXPECT_FALSE(behind.Covers(retried));
  behind.Join(retried);
  EXPECT_EQ(behind, retried);
}

TEST(RetriedWritesTest, OnlyCanonicalBytesAreRead) {
  Object object = MintedAlone(1, kWrite, 300);
  ObjectBuilder::Overrule(object, kOther, kAfterAllAttempts);
  const std::string bytes = object.Encode();
  EXPECT_EQ(bytes.size(), object.EncodedSize());
  EXPECT_EQ(Object::Decode(bytes).value_or(Object()), object);
  for (size_t place = 0; place < bytes.size(); ++place) {
    EXPECT_FALSE(Object::Decode(bytes.substr(0, place)).ok()) << place;
    for (const char byte : {'\0', '\1', '\2', '\xff'}) {
      std::string changed = bytes;
      changed[place] = byte;
      const absl::StatusOr<Object> read = Object::Decode(changed);
      EXPECT_TRUE(!read.ok() || read->Encode() == changed) << place;
    }
  }
}

TEST(RetriedWritesTest, AContextCarriesThemAndWhatWasShown) {
  Context context{.vv = VvOf({DotOf(1, 1)})};
  context.retried.Raise(kWrite, {.of_client = 2});
  for (const std::optional<ShownVersions>& shown :
       {std::optional<ShownVersions>(), std::optional<ShownVersions>(std::in_place),
        std::optional(ShownVersions{.writes = {kWrite, kOther}, .has_value = true})}) {
    context.shown = shown;
    const std::string sealed = SealContext(context, ClusterId(9), BucketId(3), "key");
    EXPECT_EQ(OpenContext(sealed, ClusterId(9), BucketId(3), "key").value_or(Context()), context);
  }
}

TEST(RetriedWritesTest, P62AMergeDropsTheVersionsOfEarlierAttemptsOnly) {
  const Object first = MintedAlone(1, kWrite, 1);
  const Object third = MintedAlone(3, kWrite, 3);
  const Object all = Merged(Merged(Merged(first, MintedAlone(4, kOther, 1)), third), MintedAlone(2, kWrite, 2));
  ASSERT_EQ(all.siblings().size(), 2U);
  EXPECT_EQ(all.FindOp(kWrite)->dot, DotOf(3, 1));
  EXPECT_NE(all.FindOp(kOther), nullptr);
  EXPECT_TRUE(all.Includes(first));
  EXPECT_FALSE(first.Includes(all));
}

// Three replicas mint attempts of a few writes, over all or none of what they hold, and merge now and then.
std::vector<Object> RandomRecords(uint64_t seed) {
  Xoshiro random(seed);
  std::vector<Object> records(3), all;
  std::vector<Minter> minters = {{StoreId(1), Lifetime(1)}, {StoreId(2), Lifetime(1)}, {StoreId(3), Lifetime(1)}};
  std::vector<uint32_t> attempts(3, 0);
  for (int step = 0; step < 10; ++step) {
    const size_t node = random.Next64() % 3, write = random.Next64() % 3;
    Object& record = records[node];
    if (random.Next64() % 3 == 0) record.Merge(records[random.Next64() % 3]);
    const OpId op_id{1, write};
    const VersionVector seen = random.Next64() % 2 == 0 ? record.vv() : VersionVector();
    ObjectBuilder::Overrule(record, op_id, {.of_client = ++attempts[write]});
    record =
        MintVersion(record, std::nullopt, seen, {.version = NewValue{"v"}, .op_id = op_id}, 0, &minters[node]).object;
    all.push_back(record);
  }
  return all;
}

TEST(RetriedWritesTest, P62MergeStaysAJoin) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    const std::vector<Object> records = RandomRecords(seed);
    for (size_t i = 2; i < records.size(); ++i) {
      const Object &a = records[i], &b = records[i - 1], &c = records[seed % i];
      ASSERT_EQ(Merged(a, b), Merged(b, a)) << "seed " << seed;
      ASSERT_EQ(Merged(Merged(a, b), c), Merged(a, Merged(b, c))) << "seed " << seed;
      ASSERT_EQ(a.Includes(b), Merged(b, a) == a) << "seed " << seed;
    }
  }
}

TEST(RetriedWritesTest, P62ALastWritersVersionGivesWayToItsRetryWhateverItsStamp) {
  constexpr ConflictPolicy kLast = ConflictPolicy::kLastWriterWins;
  const Object first = MintedAlone(1, kWrite, 1, /*hlc=*/9);
  const Object retry = MintedAlone(2, kWrite, 2, /*hlc=*/1);
  const Object merged = Merged(first, retry, kLast);
  EXPECT_EQ(merged.siblings(), retry.siblings());
  EXPECT_EQ(Merged(retry, first, kLast), merged);
  EXPECT_TRUE(RecordIncludes(kLast, merged, first));
}

TEST(RetriedWritesTest, P62OfTwoLastWritersThatOverruleEachOtherOneIsLeft) {
  Object one = MintedAlone(1, kWrite, 1, /*hlc=*/9);
  Object two = MintedAlone(2, kOther, 1, /*hlc=*/8);
  ObjectBuilder::Overrule(one, kOther, {.of_client = 2});
  ObjectBuilder::Overrule(two, kWrite, {.of_client = 2});
  EXPECT_EQ(Merged(one, two, ConflictPolicy::kLastWriterWins).siblings(), one.siblings());
  EXPECT_EQ(Merged(two, one, ConflictPolicy::kLastWriterWins).siblings(), one.siblings());
}

TEST(RetriedWritesTest, P40AFoldKeepsOnlyTheEntriesOfPresentVersions) {
  Object object = MintedAlone(1, kWrite, 2);
  ObjectBuilder::Overrule(object, kOther, {.of_client = 2});
  EXPECT_EQ(FoldableEntries(object), 1U);
  Fold(&object);
  EXPECT_EQ(object, MintedAlone(1, kWrite, 2));
}

}  // namespace retried_writes_test
}  // namespace henge
