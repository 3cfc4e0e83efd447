// The records of a dropped bucket are erased on all nodes, and no other record is (P34).
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/model/ring/bucket_changes.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace dropped_bucket_test {

using std::chrono::minutes;
using std::chrono::seconds;

constexpr int kKeys = 120;
constexpr int kCopies = 3 * kKeys;

// Three buckets. Half of all keys lie in one partition, which needs several pages and batches.
class DroppedBucketTest : public testing::Test {
 protected:
  void SetUp() override {
    Create("first");
    Create("second");
    scene_.Run(seconds(30));
    for (const char* bucket : {"default", "first", "second"}) {
      for (int key = 0; key < kKeys; ++key) {
        const ClientReply reply =
            scene_.Put(1, Name(bucket, key), std::string(600, 'v'), {.quorum = 3, .bucket = bucket});
        ASSERT_TRUE(reply.status.ok()) << reply.status;
      }
    }
    scene_.Run(seconds(30));
    ASSERT_EQ(Copies("first"), kCopies);
  }

  // The monitor tells keys apart by their names alone.
  static std::string Name(const std::string& bucket, int key) {
    return absl::StrCat(key % 2 == 0 ? "{tag}" : "", bucket, key);
  }

  void Create(const std::string& name) {
    const auto create = [name](const ClusterState& s) { return CreateBucket(s, name, ConflictPolicy::kSiblings, {}); };
    ASSERT_TRUE(scene_.Change(1, create).ok());
    ids_[name] = scene_.node(1).node().ring()->state().FindBucket(name)->id;
  }

  void Drop(const std::string& name) {
    ASSERT_TRUE(scene_.Change(1, [name](const ClusterState& s) { return DropBucket(s, name); }).ok());
  }

  // On all nodes together.
  int Copies(const std::string& bucket) {
    int copies = 0;
    for (int key = 0; key < kKeys; ++key) {
      const std::string name = Name(bucket, key);
      const RecordKey at{PartitionOf(name), ids_.at(bucket), name};
      for (int node : scene_.Owners(name)) copies += scene_.node(node).ReadRecord(at).empty() ? 0 : 1;
    }
    return copies;
  }

  Scene scene_;
  std::map<std::string, BucketId> ids_{{"default", BucketId(1)}};
};

TEST_F(DroppedBucketTest, EachDropErasesTheRecordsOfItsBucketAndNoOthers) {
  Drop("first");
  scene_.Run(seconds(30));
  EXPECT_EQ(Copies("first"), 0);
  EXPECT_EQ(Copies("second"), kCopies);
  Drop("second");
  scene_.Run(seconds(30));
  EXPECT_EQ(Copies("second"), 0);
  EXPECT_EQ(Copies("default"), kCopies);
  EXPECT_EQ(scene_.Troubles(), std::vector<std::string>());
}

TEST_F(DroppedBucketTest, NodesThatLosePowerAfterTheDropEraseAtTheirNextStart) {
  Drop("first");
  scene_.Run(seconds(2));
  for (int node = 1; node <= scene_.size(); ++node) scene_.node(node).PowerLoss();
  for (int node = 1; node <= scene_.size(); ++node) scene_.Start(node);
  ASSERT_EQ(Copies("first"), kCopies);
  scene_.Run(minutes(1));
  EXPECT_EQ(Copies("first"), 0);
  EXPECT_EQ(Copies("second"), kCopies);
  EXPECT_EQ(scene_.Troubles(), std::vector<std::string>());
}

}  // namespace dropped_bucket_test
}  // namespace henge::sim
