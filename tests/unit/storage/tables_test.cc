// Tests the ingestion of copied records as table files, the dropping of partitions, and reads from the page cache, with
// real files and threads (P45, P46).
#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <unistd.h>

#include <sys/uio.h>
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <future>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "platform/runtime/batch_worker_thread.h"
#include "platform/runtime/loop_executor.h"
#include "platform/runtime/system_clock.h"
#include "tests/unit/storage/test_support.h"

namespace henge::storage_test {
namespace tables_test {

namespace fs = std::filesystem;

constexpr ClusterId kCluster{7};
constexpr int kRecords = 300;

// A file system that calls `on_sync` for each sync of a file, so that a test can observe the sync or make it fail.
class WatchedFiles final : public rocksdb::FileSystemWrapper {
 public:
  WatchedFiles() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}
  const char* Name() const override { return "watched"; }

  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus status = target()->NewWritableFile(path, options, file, debug);
    if (status.ok()) *file = std::make_unique<File>(std::move(*file), path, *this);
    return status;
  }

  std::function<rocksdb::IOStatus(const std::string&)> on_sync;  // May be assigned only while the store is idle.

 private:
  struct File final : rocksdb::FSWritableFileOwnerWrapper {
    File(std::unique_ptr<rocksdb::FSWritableFile> file, std::string at, WatchedFiles& of)
        : FSWritableFileOwnerWrapper(std::move(file)), path(std::move(at)), files(of) {}
    rocksdb::IOStatus Sync(const rocksdb::IOOptions& options, rocksdb::IODebugContext* debug) override {
      const rocksdb::IOStatus status = target()->Sync(options, debug);
      return status.ok() && files.on_sync ? files.on_sync(path) : status;
    }
    std::string path;
    WatchedFiles& files;
  };
};

class TablesTest : public ::testing::Test {
 protected:
  void SetUp() override {
    top_ = (fs::temp_directory_path() / "henge_tables_XXXXXX").string();
    ASSERT_NE(mkdtemp(top_.data()), nullptr);
    options_.free_bytes_for_writes = options_.free_bytes_for_control = 0;
    options_.env = env_.get();
    loop_.Start();
    Open(top_ + "/data");
    ASSERT_TRUE(engine_->WriteLevel(kLevelOfTables).ok());
  }
  void TearDown() override {
    engine_.reset();
    loop_.Stop();
    loop_.Join();
    fs::remove_all(top_);
  }

  void Open(const std::string& directory) {
    engine_.reset();
    options_.data_dir = directory;
    absl::StatusOr<std::unique_ptr<StoreEngine>> opened = OpenStoreEngine(options_, workers_, tracer_, nullptr);
    ASSERT_TRUE(opened.ok()) << opened.status();
    engine_ = *std::move(opened);
    ASSERT_TRUE(engine_->OpenTrees(kCluster).ok());
  }

  template <class Result, class Begin>
  static Result Await(Begin begin) {
    std::promise<Result> promise;
    begin([&promise](auto&&... results) { promise.set_value(Result(std::forward<decltype(results)>(results)...)); });
    return promise.get_future().get();
  }
  // The keys lie in three partitions, and every tenth value is large.
  static RecordKey KeyAt(int number) { return Key(absl::StrCat("{", number % 3, "}", number)); }
  static std::string ValueAt(int number) { return std::string(number % 10 == 0 ? 10'000 : 100, 'c'); }

  using Ingested = std::pair<absl::Status, std::vector<TableRecord>>;
  Ingested Ingest() {
    std::vector<TableRecord> records;
    records.reserve(kRecords);
    for (int i = 0; i < kRecords; ++i) records.push_back({KeyAt(i), ValueAt(i), KeyKind::Dead(), Era()});
    return Await<Ingested>([&](auto done) { engine_->Ingest(std::move(records), 1, loop_, done); });
  }
  void Put(const RecordKey& key, const std::string& object) {
    const CommitItem item{.key = key,
                          .record = {object},
                          .leaf_delta = RecordHash(kCluster, key.bucket, key.key, object),
                          .keys = {KeyKind(), KeyKind::Dead()}};
    const auto [status, items] = Await<std::pair<absl::Status, std::vector<CommitItem>>>(
        [&](auto done) { engine_->Commit({item}, loop_, done); });
    ASSERT_TRUE(status.ok());
  }
  bool Drop(PartitionId partition, uint64_t root) {
    const WholePartition whole{partition, root, 0, {{{BucketId(1), KeyKind::Dead()}, kRecords / 3}}};
    return *Await<absl::StatusOr<bool>>([&](auto done) { engine_->DropPartition(whole, loop_, done); });
  }
  std::string Get(int number) {
    const auto read = Await<std::vector<StoreEngine::ReadResult>>(
        [&](auto done) { engine_->ReadBlocking({KeyAt(number)}, loop_, done); });
    return read.at(0)->value_or(StoredRecord{"(absent)"}).object;
  }
  // Returns the number of records that scans find. Also checks that the store's Merkle roots and record count agree
  // with those records.
  uint64_t CountChecked() {
    uint64_t count = 0;
    for (int i = 0; i < 3; ++i) {
      const PartitionId partition = KeyAt(i).partition;
      const auto page = Await<absl::StatusOr<StoreEngine::Page>>(
          [&](auto done) { engine_->Scan(partition, "", 1 << 30, loop_, done); });
      uint64_t root = 0;
      for (const auto& [key, record] : page->items) root ^= RecordHash(kCluster, key.bucket, key.key, record.object);
      EXPECT_EQ(engine_->ReadRoot(partition), root);
      count += page->items.size();
    }
    const std::vector<BucketKeys> keys = engine_->CountKeys(0);
    EXPECT_EQ(keys.empty() ? 0 : keys[0].records, count);
    for (const auto& file : fs::directory_iterator(options_.data_dir))
      EXPECT_FALSE(absl::StrContains(file.path().string(), "incoming"));
    return count;
  }

  std::string top_;
  const std::shared_ptr<WatchedFiles> files_ = std::make_shared<WatchedFiles>();
  const std::unique_ptr<rocksdb::Env> env_ = rocksdb::NewCompositeEnv(files_);
  StoreOptions options_;
  ThreadWorkerFactory workers_;
  RecordingTracer tracer_;
  SystemClock clock_;
  LoopExecutor loop_{clock_, LoopOptions{"test", 1024}};
  std::unique_ptr<StoreEngine> engine_;
};

TEST_F(TablesTest, P45ATableLeavesOutWhatTheStoreHas) {
  Put(KeyAt(7), "newer");
  const auto [status, records] = Ingest();
  ASSERT_TRUE(status.ok()) << status;
  EXPECT_EQ(std::ranges::count_if(records, &TableRecord::is_left), 1);
  EXPECT_EQ(Get(7), "newer");
  EXPECT_EQ(Get(10), ValueAt(10));
  EXPECT_EQ(CountChecked(), kRecords);
  EXPECT_EQ(engine_->figures().records, 1U);
}

TEST_F(TablesTest, P29AKillAtAnySyncLeavesAllOfATableOrNothing) {
  Put(KeyAt(7), "newer");
  std::vector<std::string> images;
  files_->on_sync = [&](const std::string&) {
    std::error_code deleted_meanwhile;
    fs::copy(options_.data_dir, images.emplace_back(absl::StrCat(top_, "/", images.size())),
             fs::copy_options::recursive, deleted_meanwhile);
    return rocksdb::IOStatus::OK();
  };
  ASSERT_TRUE(Ingest().first.ok());
  files_->on_sync = nullptr;
  std::vector<uint64_t> counts;
  for (const std::string& image : images) {
    Open(image);
    counts.push_back(CountChecked());
    EXPECT_EQ(Get(7), "newer");
  }
  EXPECT_THAT(counts, ::testing::Each(::testing::AnyOf(1, kRecords)));
  EXPECT_EQ(counts.front(), 1U);
  EXPECT_GE(std::ranges::count(counts, kRecords), 2) << "one of them lies between the table and its leaves";
}

TEST_F(TablesTest, ATableThatIsDamagedOrFindsNoRoomChangesNothing) {
  files_->on_sync = [](const std::string& path) {
    return absl::StrContains(path, "incoming") ? rocksdb::IOStatus::NoSpace("full") : rocksdb::IOStatus::OK();
  };
  EXPECT_TRUE(absl::IsResourceExhausted(Ingest().first));
  files_->on_sync = [](const std::string& path) {
    if (absl::StrContains(path, "incoming")) std::fstream(path).seekp(50'000).put('x');
    return rocksdb::IOStatus::OK();
  };
  EXPECT_TRUE(absl::IsDataLoss(Ingest().first));
  files_->on_sync = nullptr;
  EXPECT_EQ(CountChecked(), 0U);
  EXPECT_TRUE(Ingest().first.ok());
  Open(options_.data_dir);
  EXPECT_EQ(CountChecked(), kRecords);
}

TEST_F(TablesTest, P46ADropHidesThePartitionAndSparesItsReturn) {
  ASSERT_TRUE(Ingest().first.ok());
  const PartitionId partition = KeyAt(0).partition;
  EXPECT_FALSE(Drop(partition, engine_->ReadRoot(partition) + 1));
  EXPECT_TRUE(Drop(partition, engine_->ReadRoot(partition)));
  Put(KeyAt(3), "back");
  for (int start = 0; start < 2; ++start, Open(options_.data_dir)) {
    EXPECT_EQ(Get(0), "(absent)");
    EXPECT_EQ(Get(3), "back");
    EXPECT_EQ(CountChecked(), kRecords / 3 * 2 + 1);
  }
  ASSERT_TRUE(Ingest().first.ok());
  EXPECT_EQ(Get(0), ValueAt(0));
  EXPECT_EQ(CountChecked(), kRecords);
}

TEST_F(TablesTest, AReadThatMayNotBlockNeedsNoBlockCache) {
  ASSERT_TRUE(Ingest().first.ok());
  options_.env = nullptr;
  Open(options_.data_dir);
  const RecordKey key = KeyAt(151);
  const RecordKey* const keys[] = {&key};
  // Find out whether the file system supports reading only from the page cache (RWF_NOWAIT). Some don't.
  char byte = 0;
  const iovec into{&byte, 1};
  const int fd = open((options_.data_dir + "/FORMAT").c_str(), O_RDONLY | O_CLOEXEC);
  ASSERT_GE(fd, 0);
  const bool is_offered = preadv2(fd, &into, 1, 0, RWF_NOWAIT) == 1;
  close(fd);
  EXPECT_EQ(engine_->ReadCached(keys).at(0).ok(), is_offered);
}

}  // namespace tables_test
}  // namespace henge::storage_test
