// Tests writes that replace a record without reading it, and the Merkle root by which a replica knows that such a write
// is safe (P44).
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>

#include "core/model/versions/mint.h"
#include "storage/records/replica_store.h"
#include "tests/unit/storage/test_support.h"

namespace henge::storage_test {
namespace write_over_test {

class WriteOverTest : public ::testing::Test {
 protected:
  static constexpr ClusterId kTreeKey{7};

  void SetUp() override {
    ASSERT_TRUE(sim_.Open().ok());
    ASSERT_TRUE(sim_.engine->OpenTrees(kTreeKey).ok());
    store_ = std::make_unique<ReplicaStore>(*sim_.engine, sim_.loop, 64 << 10);
  }
  void TearDown() override { store_.reset(); }

  // Makes the next version of the key, and stores it undecoded.
  void WriteNext(const std::string& value) {
    Mutation mutation;
    mutation.version = NewValue{value};
    record_ = MintVersion(record_, std::nullopt, record_.vv(), mutation, 0, &minter_).object;
    summary_ = store_->WriteOver(summary_, key_, KeyKind::Of(record_), record_.Encode(), 5, nullptr).summary;
  }
  Object Base() {
    Object object;
    store_->ReadBase(key_, [&object](const absl::StatusOr<BaseRecord>& base) { object = base.value().object; });
    sim_.loop.RunTurn();
    return object;
  }
  uint64_t HashOfRecord() const { return RecordHash(kTreeKey, key_.bucket, key_.key, record_.Encode()); }

  SimStore sim_;
  std::unique_ptr<ReplicaStore> store_;
  const RecordKey key_ = Key("k");
  Minter minter_{.store = StoreId(1), .lifetime = Lifetime(2)};
  Object record_;
  RecordSummary summary_;
};

TEST_F(WriteOverTest, TheNewestRootHasEachWriteAtEachStage) {
  WriteNext("1");
  EXPECT_EQ(store_->NewestRoot(key_.partition), HashOfRecord()) << "in the open batch";
  sim_.loop.RunTurn();
  EXPECT_EQ(sim_.engine->ReadRoot(key_.partition), 0U);
  EXPECT_EQ(store_->NewestRoot(key_.partition), HashOfRecord()) << "on its way to the disk";
  WriteNext("2");
  WriteNext("3");
  EXPECT_EQ(store_->NewestRoot(key_.partition), HashOfRecord());
  sim_.Settle();
  EXPECT_EQ(store_->NewestRoot(key_.partition), HashOfRecord());
  EXPECT_EQ(sim_.engine->ReadRoot(key_.partition), HashOfRecord());
  EXPECT_EQ(sim_.engine->CountKeys(5).at(0).live, 1U);
}

TEST_F(WriteOverTest, P5ReadsFindTheRecordAndNoCacheKeepsTheOldOne) {
  WriteNext("1");
  EXPECT_EQ(Base(), record_);
  sim_.Settle();
  EXPECT_EQ(Base(), record_) << "this read fills the cache";
  WriteNext("2");
  sim_.Settle();
  EXPECT_EQ(store_->overlay_size(), 0U);
  EXPECT_EQ(Base(), record_);
}

TEST_F(WriteOverTest, TheRootOutlastsARestart) {
  WriteNext("1");
  sim_.Settle();
  store_.reset();
  sim_.Close();
  SetUp();
  EXPECT_EQ(store_->NewestRoot(key_.partition), HashOfRecord());
}

TEST_F(WriteOverTest, APartitionWithADroppedLeafHasNoRootToCompare) {
  WriteNext("1");
  sim_.Settle();
  store_->DropLeaf({key_.partition, 0}, 0, [](const absl::StatusOr<bool>&) {});
  EXPECT_EQ(store_->NewestRoot(key_.partition), std::nullopt);
  sim_.Settle();
}

}  // namespace write_over_test
}  // namespace henge::storage_test
