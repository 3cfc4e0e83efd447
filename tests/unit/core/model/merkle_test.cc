// Equal records give equal trees, and two trees show which segments differ.
#include "core/model/trees/merkle.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <random>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/model/ring/slot.h"
#include "core/model/versions/mint.h"
#include "core/model/versions/object.h"

namespace henge {
namespace merkle_test {

using ::testing::HasSubstr;

constexpr ClusterId kCluster(0x1234);
constexpr BucketId kBucket(1);

uint64_t HashOf(const std::string& key, const std::string& canonical) {
  return RecordHash(kCluster, kBucket, key, canonical);
}

PartitionTree TreeOf(const std::map<std::string, std::string>& records) {
  PartitionTree tree;
  for (const auto& [key, canonical] : records) tree.Apply(SegmentOf(kBucket, key), HashOf(key, canonical));
  return tree;
}

// Descends as an exchange does: compares each level with the hashes that the peer would send.
std::vector<uint8_t> Descend(const PartitionTree& ours, const PartitionTree& theirs) {
  std::vector<uint8_t> segments;
  for (uint8_t branch : DifferingBranches(ours, theirs.branches())) {
    for (int i = 0; i < kLeavesOfBranch; ++i) {
      const auto segment = static_cast<uint8_t>(branch * kLeavesOfBranch + i);
      if (ours.leaf(segment) != theirs.leaf(segment)) segments.push_back(segment);
    }
  }
  return segments;
}

TEST(RecordHashTest, DependsOnAllThatItCovers) {
  const uint64_t hash = HashOf("key", "record");
  EXPECT_NE(hash, HashOf("kez", "record"));
  EXPECT_NE(hash, HashOf("key", "recore"));
  EXPECT_NE(hash, HashOf("keyr", "ecord")) << "a byte moved from the record to the key";
  EXPECT_NE(hash, RecordHash(kCluster, BucketId(2), "key", "record"));
  EXPECT_NE(hash, RecordHash(ClusterId(0x1235), kBucket, "key", "record"));
  EXPECT_EQ(HashOf("key", ""), 0) << "no record";
}

// Nodes of different builds must compute the same hashes. A change needs a new TreeParameters::kHashVersion (H27, H37).
TEST(RecordHashTest, StaysAsItIs) {
  EXPECT_EQ(TreeParameters::kHashVersion, 1);
  EXPECT_EQ(RecordHash(kCluster, BucketId(7), "123456789", "record"), 14505416430710332255u);
}

// Two replicas with the same value but different version vectors are not equal.
TEST(RecordHashTest, H29RecordsThatDifferInTheirContextOnlyDiffer) {
  const Minter fresh{StoreId(1), Lifetime(1)};
  VersionVector seen;
  seen.Raise({StoreId(2), Lifetime(2), 1}, 5);
  auto mint = [&fresh](const VersionVector& context) {
    Minter minter = fresh;
    Mutation mutation;
    mutation.version = NewValue{"same"};
    return MintVersion(Object(), std::nullopt, context, mutation, 0, &minter).object;
  };
  const Object narrow = mint(VersionVector());
  const Object wide = mint(seen);
  ASSERT_EQ(narrow.siblings(), wide.siblings());
  EXPECT_NE(HashOf("k", narrow.Encode()), HashOf("k", wide.Encode()));
}

// The tree depends on the records alone, not on the order of the writes or the split of the deltas (H13, H54).
TEST(PartitionTreeTest, DeltasLeadToTheTreeOfTheRecords) {
  std::mt19937_64 random(7);
  std::map<std::string, std::string> records;
  PartitionTree tree;
  for (int i = 0; i < 20'000; ++i) {
    const std::string key = absl::StrCat("k", random() % 500);
    std::string& record = records[key];
    const uint64_t before = HashOf(key, record);
    record = random() % 10 == 0 ? "" : absl::StrCat("v", random());
    tree.Apply(SegmentOf(kBucket, key), LeafDelta(before, HashOf(key, record)));
  }
  EXPECT_EQ(tree, TreeOf(records));
  EXPECT_EQ(tree, PartitionTree(tree.leaves()));
  for (const auto& [key, record] : records) {
    tree.Apply(SegmentOf(kBucket, key), LeafDelta(HashOf(key, record), HashOf(key, "")));
  }
  EXPECT_EQ(tree, PartitionTree()) << "a tree without records is an empty tree";
}

TEST(PartitionTreeTest, DescentFindsTheSegmentsOfTheDifferencesAndNoOthers) {
  std::mt19937_64 random(11);
  for (int round = 0; round < 500; ++round) {
    std::map<std::string, std::string> ours;
    for (int i = 0; i < 400; ++i) ours[absl::StrCat("k", i)] = absl::StrCat("v", i);
    std::map<std::string, std::string> theirs = ours;
    std::set<uint8_t> expected;
    for (uint64_t i = random() % 12; i > 0; --i) {
      const std::string key = absl::StrCat("k", random() % 450);
      theirs[key] = absl::StrCat("other", random());
      expected.insert(SegmentOf(kBucket, key));
    }
    const PartitionTree a = TreeOf(ours);
    const PartitionTree b = TreeOf(theirs);
    EXPECT_EQ(a.root() == b.root(), expected.empty());
    EXPECT_EQ(Descend(a, b), std::vector<uint8_t>(expected.begin(), expected.end()));
    EXPECT_EQ(Descend(b, a), Descend(a, b));
  }
}

TEST(TreeParametersTest, H27TreesOfOtherParametersAreNotCompared) {
  TreeParameters ours;
  ours.cluster = kCluster;
  ours.epoch = LayoutEpoch(4);
  EXPECT_TRUE(CheckComparable(ours, ours).ok());
  std::map<std::string, TreeParameters> others;
  others["record hash"] = others["leaves"] = others["branches"] = others["cluster id"] = others["epoch"] = ours;
  ++others["record hash"].hash_version;
  others["leaves"].leaves = 1024;
  others["branches"].branches = 4;
  others["cluster id"].cluster = ClusterId(9);
  others["epoch"].epoch = LayoutEpoch(5);
  for (const auto& [what, theirs] : others) {
    const absl::Status status = CheckComparable(ours, theirs);
    EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
    EXPECT_THAT(std::string(status.message()), HasSubstr(what));
    EXPECT_THAT(std::string(status.message()), HasSubstr(" here: ")) << "the message says what to do";
  }
}

}  // namespace merkle_test
}  // namespace henge
