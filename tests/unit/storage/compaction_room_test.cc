// The sums of CompactionRoom, with stores that are too large for a test. full_disk_test.cc has real ones.
#include "storage/rocksdb/database/compaction_room.h"

#include <gtest/gtest.h>
#include <rocksdb/metadata.h>
#include <rocksdb/sst_file_manager.h>
#include <rocksdb/utilities/stackable_db.h>

#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "tests/unit/storage/test_support.h"

namespace henge::storage_test {
namespace compaction_room_test {

constexpr uint64_t kMebibyte = uint64_t{1} << 20;
constexpr uint64_t kGibibyte = uint64_t{1} << 30;
constexpr uint64_t kEnough = kGibibyte;

// A database that only tells the sizes of its files.
class ToldDb final : public rocksdb::StackableDB {
 public:
  ToldDb(std::vector<uint64_t> levels, std::vector<uint64_t> blob_files)
      : StackableDB(static_cast<rocksdb::DB*>(nullptr)),
        levels_(std::move(levels)),
        blob_files_(std::move(blob_files)) {}

  using StackableDB::SetOptions;
  rocksdb::Status SetOptions(rocksdb::ColumnFamilyHandle*,
                             const std::unordered_map<std::string, std::string>& options) override {
    moved_share_ = std::stod(options.at("blob_garbage_collection_age_cutoff"));
    return rocksdb::Status::OK();
  }
  rocksdb::ColumnFamilyHandle* DefaultColumnFamily() const override { return nullptr; }
  bool GetAggregatedIntProperty(const rocksdb::Slice& property, uint64_t* value) override {
    *value = 0;
    const bool blobs = property == rocksdb::Slice(rocksdb::DB::Properties::kLiveBlobFileSize);
    for (const uint64_t bytes : blobs ? blob_files_ : levels_) *value += bytes;
    return true;
  }
  void GetColumnFamilyMetaData(rocksdb::ColumnFamilyHandle*, rocksdb::ColumnFamilyMetaData* out) override {
    for (const uint64_t bytes : levels_) {
      out->levels.emplace_back(static_cast<int>(out->levels.size()), bytes, std::vector<rocksdb::SstFileMetaData>());
    }
    for (const uint64_t bytes : blob_files_) out->blob_files.emplace_back().blob_file_size = bytes;
  }

  double files_moved() const { return moved_share_ * static_cast<double>(blob_files_.size()); }

 private:
  const std::vector<uint64_t> levels_;
  const std::vector<uint64_t> blob_files_;
  double moved_share_ = kBlobFilesMovedMax;
};

class CompactionRoomTest : public ::testing::Test {
 protected:
  CompactionRoom RoomOf(ToldDb& db) {
    return CompactionRoom(db, files,
                          {.free_bytes_kept = 64 * kMebibyte,
                           .blob_bytes_moved_max = kGibibyte,
                           .first_levels_bytes_max = 3 * kGibibyte});
  }

  SimStore store;
  const std::shared_ptr<rocksdb::SstFileManager> files = CompactionRoom::MakeFileManager(store.env, "/none", kMebibyte);
};

TEST_F(CompactionRoomTest, AFewLargeFilesAmongSmallOnesRefuseNoPuts) {
  std::vector<uint64_t> files(64, 16 * kMebibyte);
  files.resize(400, 256 * kMebibyte);
  ToldDb db({0, 256 * kMebibyte}, files);
  CompactionRoom room = RoomOf(db);
  EXPECT_EQ(room.Fit(8 * kGibibyte, kEnough), kEnough);
  EXPECT_NEAR(db.files_moved(), 64, 1);
}

// Else replaced values would fill the disk, while only a gigabyte of them went with each pass over the tables.
TEST_F(CompactionRoomTest, AStoreWithDeepLevelsMovesWhatTheDiskHasRoomFor) {
  ToldDb db({0, 256 * kMebibyte, 2560 * kMebibyte}, std::vector<uint64_t>(1200, 256 * kMebibyte));
  CompactionRoom room = RoomOf(db);
  room.WantFilesMoved(0);
  EXPECT_EQ(room.Fit(100 * kGibibyte, kEnough), kEnough);
  EXPECT_EQ(db.files_moved(), 0) << "a disk that is three quarters full has room";
  EXPECT_EQ(room.Fit(40 * kGibibyte, kEnough), kEnough);
  EXPECT_NEAR(db.files_moved(), 77, 1) << "half of what is left";
  EXPECT_EQ(room.Fit(2 * kGibibyte, kEnough), 768 * kMebibyte);
  EXPECT_NEAR(db.files_moved(), 4, 1) << "a gigabyte";
}

TEST_F(CompactionRoomTest, LargeValuesMoveAsWantedUnlessSpaceIsShort) {
  ToldDb db({0, kMebibyte}, std::vector<uint64_t>(100, 10 * kMebibyte));
  CompactionRoom room = RoomOf(db);
  for (const double share : {0.0, 0.5, 0.0}) {
    room.WantFilesMoved(share);
    room.Fit(100 * kGibibyte, kEnough);
    EXPECT_EQ(db.files_moved(), 100 * share);
  }
  room.Fit(kGibibyte, kEnough);
  EXPECT_EQ(db.files_moved(), 25);
}

// Syncs may wait while the disk frees blocks. Where space is short, that matters less.
TEST_F(CompactionRoomTest, OldFilesGoSlowlyOnlyWhileThereIsRoom) {
  ToldDb db({0, 4 * kGibibyte}, {});
  CompactionRoom room = RoomOf(db);
  room.Fit(100 * kGibibyte, kEnough);
  EXPECT_EQ(files->GetDeleteRateBytesPerSecond(), int64_t{kMebibyte});
  room.Fit(2 * kGibibyte, kEnough);
  EXPECT_EQ(files->GetDeleteRateBytesPerSecond(), 0);
}

}  // namespace compaction_room_test
}  // namespace henge::storage_test
