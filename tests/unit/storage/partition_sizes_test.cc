// The sizes of the partitions, in a store on real files whose workers the test runs.
#include "storage/records/partition_sizes.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "core/base/release_level.h"
#include "core/model/trees/merkle.h"
#include "tests/unit/storage/test_support.h"

namespace henge::storage_test {
namespace partition_sizes_test {

constexpr ClusterId kCluster(7);
constexpr size_t kValueBytes = 100'000;  // Such a value lies in a blob file.
constexpr uint64_t kRecordBytes = 4 + kValueBytes;

class PartitionSizesTest : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = (std::filesystem::temp_directory_path() / "henge_sizes_XXXXXX").string();
    ASSERT_NE(mkdtemp(pattern.data()), nullptr);
    options_.data_dir = pattern;
    options_.free_bytes_for_writes = options_.free_bytes_for_control = 0;
    Reopen();
  }
  void TearDown() override {
    engine_.reset();
    std::filesystem::remove_all(options_.data_dir);
  }

  void Reopen() {
    engine_.reset();
    workers_.Revive();
    auto opened = OpenStoreEngine(options_, workers_, tracer_, nullptr);
    ASSERT_TRUE(opened.ok()) << opened.status();
    engine_ = *std::move(opened);
    ASSERT_TRUE(engine_->OpenTrees(kCluster).ok());
  }

  // Writes or erases the records "{t}N" for each N from `first` to `last`.
  void Write(char first, char last, bool erases = false) {
    const std::string value(kValueBytes, 'v');
    for (char c = first; c <= last; ++c) {
      CommitItem item = Item(std::string("{t}") + c, erases ? "" : value);
      item.erase = erases;
      item.replaced_bytes = erases ? kRecordBytes : 0;
      item.leaf_delta = RecordHash(kCluster, item.key.bucket, item.key.key, value);
      item.keys = erases ? KeyChange{KeyKind::Dead(), KeyKind()} : KeyChange{KeyKind(), KeyKind::Dead()};
      engine_->Commit({std::move(item)}, loop_,
                      [](const absl::Status& status, const auto&) { ASSERT_TRUE(status.ok()); });
      workers_.Run("commit");
      loop_.RunTurn();
    }
  }
  uint64_t Bytes() const { return engine_->EstimateBytes(PartitionOf("t")); }

  StoreOptions options_;
  ManualWorkers workers_;
  ManualLoop loop_;
  RecordingTracer tracer_;
  std::unique_ptr<StoreEngine> engine_;
};

TEST_F(PartitionSizesTest, WritesCountAtOnceAndOutlastARestart) {
  ASSERT_TRUE(engine_->WriteLevel(kLevelOfTagSizes).ok());
  Write('a', 'j');
  EXPECT_EQ(Bytes(), 10 * kRecordBytes);
  Write('a', 'c', /*erases=*/true);
  EXPECT_EQ(Bytes(), 7 * kRecordBytes);
  Reopen();
  EXPECT_EQ(Bytes(), 7 * kRecordBytes);
  EXPECT_FALSE(workers_.Run("size")) << "no record is read for it";
}

TEST_F(PartitionSizesTest, ACrashLosesOnlyTheLastChanges) {
  ASSERT_TRUE(engine_->WriteLevel(kLevelOfTagSizes).ok());
  Write('0', 'z');
  const uint64_t before = Bytes();
  workers_.Kill();
  Reopen();
  EXPECT_LT(Bytes(), before);
  EXPECT_GT(Bytes(), before - (4 << 20));
}

TEST_F(PartitionSizesTest, AStoreOfAnEarlierLevelStoresNoneAndIsMeasured) {
  ASSERT_TRUE(engine_->WriteLevel(kLevelOfRanges).ok());
  Write('a', 'j');
  Reopen();
  EXPECT_TRUE(engine_->ReadNotes(kPartitionSizesPrefix)->empty());
  Write('k', 'l');
  Write('a', 'a', /*erases=*/true);
  EXPECT_TRUE(workers_.Run("size"));
  EXPECT_EQ(Bytes(), 11 * kRecordBytes);
}

TEST(PartitionSizesNotesTest, MissingOrDamagedNotesAreNotLoaded) {
  auto sizes = std::make_unique<PartitionSizes>();
  sizes->Add(PartitionId(kPartitionCount - 1), 300);
  PartitionSizes::Notes notes = sizes->TakeNotes();
  sizes = std::make_unique<PartitionSizes>();
  EXPECT_FALSE(sizes->Load({notes.begin() + 1, notes.end()}));
  notes.front().second += 'x';
  EXPECT_FALSE(sizes->Load(notes));
  EXPECT_EQ(sizes->Of(PartitionId(kPartitionCount - 1)), 0);
  notes.front().second.pop_back();
  EXPECT_TRUE(sizes->Load(notes));
  EXPECT_EQ(sizes->Of(PartitionId(kPartitionCount - 1)), 300);
}

}  // namespace partition_sizes_test
}  // namespace henge::storage_test
