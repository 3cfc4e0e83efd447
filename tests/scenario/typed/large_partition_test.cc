// Tests that anti-entropy repairs the replicas of a large database without listing all of the database's keys (T31).
#include "absl/strings/str_cat.h"
#include "tests/scenario/typed/dispatcher_scene.h"

namespace henge::sim {
namespace large_partition_test {

using std::chrono::seconds;

class LargePartition : public DispatcherScene {
 protected:
  LargePartition() : DispatcherScene({.nodes = 4}) {}

  void Write(int first, int count) {
    CommandWords words(1, "MSET");
    for (int key = first; key < first + count; ++key) words.insert(words.end(), {absl::StrCat(key), "v"});
    ASSERT_EQ(Do(other_, words), "+OK\r\n");
  }
  bool OwnersAreEqual() {
    return scene_.node(owners_[1]).ReadRoot(PartitionOf(tag_)) == scene_.node(owners_[2]).ReadRoot(PartitionOf(tag_));
  }
};

TEST_F(LargePartition, AnOwnerGetsTheBatchesThatItHasMissedAsHints) {
  Write(0, 1);
  scene_.Run(seconds(1));
  EXPECT_EQ(scene_.Hints(), 0U);
  scene_.node(owners_[2]).Kill();
  Write(0, 300);
  scene_.Run(seconds(3));
  EXPECT_EQ(scene_.Hints(), 300U);
  scene_.Start(owners_[2]);
  EXPECT_TRUE(scene_.Until([this] { return scene_.Hints() == 0; }, kPatience));
  const RecordKey last = StoredKey(*State(other_).FindBucket("redis-0"), "299");
  EXPECT_EQ(scene_.node(owners_[2]).ReadRecord(last).Encode(), scene_.node(owners_[1]).ReadRecord(last).Encode());
  EXPECT_TRUE(scene_.Until([this] { return OwnersAreEqual(); }, kPatience));
  EXPECT_LE(scene_.node(owners_[2]).EntropyFigures().repaired_here, 1U) << "only the promise of the term";
}

TEST_F(LargePartition, SegmentsThatHaveBecomeEqualMeanwhileAreNotListed) {
  for (int first = 0; first < 45'000; first += 5000) Write(first, 5000);
  scene_.Run(seconds(1));
  scene_.node(owners_[2]).Kill();
  Write(-400, 400);
  scene_.Run(seconds(3));
  // Killing the first owner keeps its hints from being delivered. Once the repairs begin, most keys are written again.
  scene_.node(owners_[0]).Kill();
  scene_.Run(seconds(1));
  scene_.Start(owners_[2]);
  const auto listed = [this](int owner) -> uint64_t { return scene_.node(owner).EntropyFigures().leaves_scanned; };
  const uint64_t before = listed(owners_[1]);
  ASSERT_TRUE(scene_.Until([&] { return listed(owners_[1]) + listed(owners_[2]) > before; }, kPatience));
  Write(-400, 390);
  scene_.Run(seconds(30));
  EXPECT_TRUE(OwnersAreEqual());
  EXPECT_LT(listed(owners_[1]) + listed(owners_[2]) - before, 100U);
  EXPECT_EQ(scene_.node(owners_[2]).EntropyFigures().copied, 0U);
}

}  // namespace large_partition_test
}  // namespace henge::sim
