// An idle store frees the space of dead records. RocksDB's compactions run on its own threads and real files. The test
// runs the workers and the clock.
#include <gtest/gtest.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <atomic>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/model/versions/mint.h"
#include "core/runtime/xoshiro.h"
#include "storage/records/replica_store.h"
#include "tests/unit/storage/hint_test_support.h"
#include "tests/unit/storage/test_support.h"

namespace henge::storage_test {
namespace space_reclaimer_test {

constexpr uint64_t kMib = uint64_t{1} << 20;

// Without files that only wait for their deletion.
uint64_t BytesIn(const std::string& folder, std::string_view ending = "") {
  uint64_t bytes = 0;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder)) {
    std::error_code gone;
    const uint64_t size = entry.file_size(gone);
    if (!gone && entry.path().extension() != ".trash" && entry.path().native().ends_with(ending)) bytes += size;
  }
  return bytes;
}

// A folder that says it is a disk of its own, and notes how full it has been.
class SmallDisk final : public rocksdb::FileSystemWrapper {
 public:
  SmallDisk() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}
  const char* Name() const override { return "SmallDisk"; }
  rocksdb::IOStatus GetFreeSpace(const std::string&, const rocksdb::IOOptions&, uint64_t* free_bytes,
                                 rocksdb::IODebugContext*) override {
    *free_bytes = capacity - std::min(capacity, BytesIn(folder));
    return rocksdb::IOStatus::OK();
  }
  rocksdb::IOStatus DeleteFile(const std::string& path, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override {
    peak.store(std::max(peak.load(), BytesIn(folder)));
    return FileSystemWrapper::DeleteFile(path, options, debug);
  }
  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* debug) override {
    if (path.ends_with(".blob") && blob_files_to_event.fetch_sub(1) == 1) event();
    return FileSystemWrapper::NewWritableFile(path, options, file, debug);
  }

  // Runs on a thread of RocksDB when it has begun so many further blob files.
  std::function<void()> event;
  std::atomic<int> blob_files_to_event{0};
  std::string folder;
  uint64_t capacity = uint64_t{1} << 40;
  std::atomic<uint64_t> peak{0};
};

// Its time passes without waiting.
class HastyEnv final : public rocksdb::EnvWrapper {
 public:
  using EnvWrapper::EnvWrapper;
  uint64_t NowMicros() override { return EnvWrapper::NowMicros() + skipped_micros.load(); }
  uint64_t NowNanos() override { return EnvWrapper::NowNanos() + skipped_micros.load() * 1000; }
  rocksdb::Status GetCurrentTime(int64_t* seconds) override {
    *seconds = static_cast<int64_t>(NowMicros() / 1'000'000);
    return rocksdb::Status::OK();
  }
  void SleepForMicroseconds(int micros) override { skipped_micros += static_cast<uint64_t>(micros); }

  std::atomic<uint64_t> skipped_micros{0};
};

class SpaceReclaimerTest : public ::testing::Test {
 protected:
  void SetUp() override {
    disk->folder = (std::filesystem::temp_directory_path() / "henge_space_XXXXXX").string();
    ASSERT_NE(mkdtemp(disk->folder.data()), nullptr);
    options.data_dir = disk->folder + "/store";
    options.env = &env;
    options.write_buffer_bytes = 2 * kMib;
    options.free_bytes_for_writes = 8 * kMib;
    options.free_bytes_for_control = kMib;
  }
  void TearDown() override {
    Close();
    std::filesystem::remove_all(disk->folder);
  }

  void Open() {
    engine = *OpenStoreEngine(options, workers, tracer, nullptr);
    ASSERT_TRUE(engine->OpenTrees(ClusterId(7)).ok());
    store = std::make_unique<ReplicaStore>(*engine, loop);
  }
  void Close() {
    store.reset();
    engine.reset();
    hints.reset();
  }
  void Settle() {
    while (workers.RunAll() || loop.has_work()) loop.RunTurn();
  }
  // Real time passes too. On a slow machine the store would look idle in the middle of a change, and reclaim a part of
  // it. The rest may then be too little to be worth a compaction.
  void SettleWithoutReclaiming() {
    while (workers.RunAllBut("reclaim") || loop.has_work()) loop.RunTurn();
  }
  // What a node does every ten seconds.
  void Idle(int seconds) {
    for (int i = 0; i < seconds; i += 10) {
      env.skipped_micros += 10'000'000;
      if (engine != nullptr) engine->disk_class();
      if (hints != nullptr) hints->disk_class();
      Settle();
    }
  }

  // A value that doesn't shrink.
  static std::string ValueOf(int i, size_t bytes) {
    std::string value(bytes, '\0');
    auto state = static_cast<uint64_t>(i) << 32;
    for (size_t at = 0; at + sizeof(state) <= bytes; at += sizeof(state)) {
      const uint64_t random = SplitMix64(&state);
      std::memcpy(value.data() + at, &random, sizeof(random));
    }
    return value;
  }
  static RecordKey KeyOf(int i) { return Key(absl::StrCat("key", i)); }

  // Runs `change` on each of the first `count` records for which `chosen` holds.
  void Change(int count, const std::function<bool(int)>& chosen,
              const std::function<void(int, const BaseRecord&)>& change) {
    for (int i = 0; i < count; ++i) {
      if (chosen(i)) store->ReadBase(KeyOf(i), [i, &change](auto base) { change(i, base.value()); });
      if (i % (count / 20) == 0) SettleWithoutReclaiming();
    }
    SettleWithoutReclaiming();
  }
  void Put(
      int count, size_t bytes, const std::function<bool(int)>& chosen = [](int) { return true; }, bool alike = false) {
    Change(count, chosen, [this, bytes, alike](int i, const BaseRecord& base) {
      Mutation mutation;
      mutation.version = NewValue{ValueOf(alike ? 0 : i, bytes)};
      const Minted minted = MintVersion(base.object, base.mark, base.object.vv(), mutation, 0, &minter);
      store->Write(KeyOf(i), minted.object, minted.object.Encode(), minted.mark, 5,
                   [](const absl::Status& status) { EXPECT_TRUE(status.ok()) << status; });
    });
  }
  void Erase(int count, const std::function<bool(int)>& chosen) {
    Change(count, chosen, [this](int i, const BaseRecord& base) {
      const RecordKey key = KeyOf(i);
      store->Erase(key, RecordHash(engine->tree_key(), key.bucket, key.key, base.object.Encode()), Sync::kLater,
                   [](const absl::StatusOr<bool>& gone) { EXPECT_TRUE(gone.value()); });
    });
  }
  void ExpectValues(int count, size_t bytes, const std::function<bool(int)>& chosen) {
    Change(count, chosen, [bytes](int i, const BaseRecord& base) {
      EXPECT_TRUE(base.object.siblings().size() == 1 && base.object.siblings()[0].value == ValueOf(i, bytes)) << i;
    });
  }
  // Writes so much under one key that the store counts as busy, until `is_done`. RocksDB's threads work meanwhile.
  bool StayBusyUntil(const std::function<bool()>& is_done) {
    for (int look = 0; look < 600 && !is_done(); ++look) {
      engine->Commit({Item("busy", std::string(3 * kMib / 2, 'x'))}, loop, [](const absl::Status&, const auto&) {});
      Settle();
      Idle(10);
      std::this_thread::sleep_for(std::chrono::milliseconds(50));
    }
    return is_done();
  }
  // Changes the partition's generation, whatever its records are.
  void Drop(PartitionId partition) {
    engine->DropPartition({.partition = partition, .root = engine->ReadRoot(partition), .bytes = 100 * kMib}, loop,
                          [](const absl::StatusOr<bool>& dropped) { EXPECT_TRUE(dropped.value()); });
    Settle();
  }
  uint64_t Used() const { return BytesIn(disk->folder); }

  const std::shared_ptr<SmallDisk> disk = std::make_shared<SmallDisk>();
  const std::unique_ptr<rocksdb::Env> files = rocksdb::NewCompositeEnv(disk);
  HastyEnv env{files.get()};
  StoreOptions options;
  ManualWorkers workers;
  ManualLoop loop;
  RecordingTracer tracer;
  Minter minter{.store = StoreId(1), .lifetime = Lifetime(1)};
  std::unique_ptr<StoreEngine> engine;
  std::unique_ptr<ReplicaStore> store;
  std::unique_ptr<HintStore> hints;
};

bool IsOdd(int i) { return i % 2 == 1; }
bool IsEven(int i) { return i % 2 == 0; }

TEST_F(SpaceReclaimerTest, ErasedLargeValuesAmongLiveOnes) {
  Open();
  Put(320, 32 << 10);
  Erase(320, IsOdd);
  Idle(30);
  EXPECT_LT(Used(), 5 * kMib + kMib / 2);
  ExpectValues(320, 32 << 10, IsEven);
  const uint64_t compacted = engine->figures().compacted_bytes;
  Idle(180);
  EXPECT_EQ(engine->figures().compacted_bytes, compacted) << "nothing is left to do";
}

TEST_F(SpaceReclaimerTest, LargeValuesThatSmallOnesHaveReplaced) {
  Open();
  Put(100, 100 << 10);
  Put(100, 8);
  Idle(30);
  EXPECT_LT(Used(), kMib / 2);
}

TEST_F(SpaceReclaimerTest, SmallValuesAndTheirLeaves) {
  Open();
  Put(20'000, 40);
  const uint64_t before = Used();
  Erase(20'000, [](int) { return true; });
  Idle(30);
  EXPECT_LT(Used(), before / 20);
}

TEST_F(SpaceReclaimerTest, RecordsThatDiedBeforeTheStart) {
  Open();
  Put(320, 32 << 10);
  Put(320, 8, IsOdd);
  Close();
  Open();
  Idle(30);
  EXPECT_LT(Used(), 5 * kMib + kMib / 2);
}

TEST_F(SpaceReclaimerTest, AFullDiskIsClearedInStepsThatFit) {
  options.write_buffer_bytes = 4 * kMib;  // too few tables for a compaction of RocksDB's own
  Open();
  Put(640, 32 << 10);
  Close();
  for (const auto& entry : std::filesystem::directory_iterator(options.data_dir + "/data")) {
    if (entry.path().extension() == ".trash") std::filesystem::remove(entry.path());
  }
  disk->capacity = Used() + 6 * kMib;
  Open();
  ASSERT_EQ(engine->disk_class(), DiskClass::kControlOnly);
  Put(640, 8, IsOdd);
  disk->peak = 0;
  Idle(30);
  EXPECT_LT(Used(), 11 * kMib);
  EXPECT_LE(disk->peak, disk->capacity - options.free_bytes_for_control);
  EXPECT_LT(engine->disk_class(), DiskClass::kControlOnly);
  ExpectValues(640, 32 << 10, IsEven);
}

TEST_F(SpaceReclaimerTest, WritesCancelACompactionWhichLeavesNothingBehind) {
  options.write_buffer_bytes = 16 * kMib;
  Open();
  Put(200, 100 << 10);
  Close();
  Open();
  Put(200, 8, IsOdd);
  Close();
  Open();
  disk->event = [this] {
    engine->Commit({Item("late", std::string(17 * kMib, 'x'))}, loop, [](const absl::Status&, const auto&) {});
    workers.Run("commit");
  };
  disk->blob_files_to_event = 2;  // the first one is complete
  Idle(10);
  ASSERT_LE(disk->blob_files_to_event, 0);
  EXPECT_GT(BytesIn(disk->folder, ".blob"), 19 * kMib) << "the dead values are still there";
  Idle(30);
  // RocksDB's flush thread deletes the log of the late write only after it has reported the flush.
  for (int look = 0; look < 600 && BytesIn(disk->folder, ".log") >= 17 * kMib; ++look) {
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
  EXPECT_LT(Used(), 11 * kMib);
  ExpectValues(200, 100 << 10, IsEven);
}

TEST_F(SpaceReclaimerTest, ADamagedValueDoesNotEndTheStore) {
  options.write_buffer_bytes = 16 * kMib;
  Open();
  Put(100, 32 << 10);
  Close();
  Open();
  Put(100, 8, [](int i) { return i >= 10 && i < 90; });
  for (const auto& entry : std::filesystem::directory_iterator(options.data_dir + "/data")) {
    if (entry.path().extension() != ".blob") continue;
    std::fstream file(entry.path(), std::ios::in | std::ios::out | std::ios::binary);
    for (uint64_t at = 10'000; at < entry.file_size(); at += 30'000) file.seekp(static_cast<int64_t>(at)) << "damage";
  }
  Idle(180);
  EXPECT_EQ(tracer.Count("SpaceNotReclaimed"), 1);
  EXPECT_EQ(engine->figures().unreadable, 1u);
  Put(100, 16, [](int i) { return i == 50; });
  EXPECT_TRUE(engine->health().ok()) << engine->health();
}

// It also shows that compactions on several threads lose nothing.
TEST_F(SpaceReclaimerTest, ABusyStoreMovesValuesAwayFromReplacedOnes) {
  options.compaction_threads = 4;
  Open();
  Put(2000, 16 << 10);
  Put(2000, 8, IsOdd);
  EXPECT_TRUE(StayBusyUntil([this] { return BytesIn(disk->folder, ".blob") < 20 * kMib; }));
  Close();
  Open();
  ExpectValues(2000, 16 << 10, IsEven);
  ExpectValues(2000, 8, IsOdd);
}

TEST_F(SpaceReclaimerTest, ValuesLeaveTheTablesOfAStoreWithAHigherThreshold) {
  options.blob_bytes_min = 8192;
  Open();
  Put(2000, 4096);
  Close();
  EXPECT_EQ(BytesIn(disk->folder, ".blob"), 0u);
  options.blob_bytes_min = StoreOptions().blob_bytes_min;
  Open();
  EXPECT_TRUE(StayBusyUntil([this] { return BytesIn(disk->folder, ".sst") < kMib; }));
  ExpectValues(2000, 4096, [](int) { return true; });
}

// Neighbours in a table shrink to half, but no value does alone.
TEST_F(SpaceReclaimerTest, P37ValuesStayInTheTablesWhileTheDiskIsTooSmallForThemOutside) {
  options.blob_bytes_min = 8192;
  Open();
  Put(
      8000, 4096, [](int) { return true; }, /*alike=*/true);
  // Beside large values the first levels shrink, so the tables sink to one that is compressed.
  ASSERT_TRUE(StayBusyUntil([this] {
    engine->Commit({Item("large", ValueOf(0, 2 * kMib))}, loop, [](const absl::Status&, const auto&) {});
    return BytesIn(disk->folder, ".sst") < 18 * kMib;
  }));
  Idle(60);
  Close();
  options.blob_bytes_min = StoreOptions().blob_bytes_min;
  disk->capacity = Used() + 20 * kMib;
  Open();
  Erase(8000, [](int i) { return i % 10 == 0; });
  Idle(60);
  EXPECT_EQ(tracer.Count("BlobMinRaised"), 1);
  EXPECT_LT(Used(), 22 * kMib);
  disk->capacity = 1000 * kMib;
  Erase(8000, [](int i) { return i % 10 == 1; });
  Idle(120);
  EXPECT_EQ(tracer.Count("BlobMinRestored"), 1);
  EXPECT_LT(BytesIn(disk->folder, ".sst"), kMib);
  // Values that have left the tables never return.
  disk->capacity = Used() + 2 * kMib;
  Idle(120);
  EXPECT_EQ(tracer.Count("BlobMinRaised"), 1);
}

// Compactions remove the large values of a dropped partition without reading them, but only until it gets a record.
TEST_F(SpaceReclaimerTest, P46ValuesOfDroppedPartitionsGoAndThoseAfterTheirReturnStay) {
  Open();
  ASSERT_TRUE(engine->WriteLevel(kLevelOfTables).ok());
  Put(200, 32 << 10);
  for (int i = 0; i < 200; ++i) Drop(KeyOf(i).partition);
  store = std::make_unique<ReplicaStore>(*engine, loop);  // The old one has the records in its cache.
  Put(200, 16 << 10, IsOdd);
  Idle(60);
  EXPECT_LT(BytesIn(disk->folder, ".blob"), 2 * kMib);
  Close();
  Open();
  ExpectValues(200, 16 << 10, IsOdd);
  Change(200, IsEven, [](int i, const BaseRecord& base) { EXPECT_TRUE(base.object.siblings().empty()) << i; });
}

TEST_F(SpaceReclaimerTest, DeliveredHints) {
  hints = *OpenHintStore(HintStoreOptions(options), workers, tracer, nullptr);
  for (const bool remove : {false, true}) {
    for (int i = 0; i < 100; ++i) {
      const std::string key = KeyOf(i).key, value = ValueOf(i, 100 << 10);
      if (remove && i % 10 == 0) continue;
      hints->Commit({remove ? RemoveHint(1, key, value) : PutHint(1, key, value)}, loop,
                    [](const auto& effects) { EXPECT_TRUE(effects.value().at(0).took_effect); });
      if (i % 10 == 9) Settle();
    }
  }
  Idle(30);
  EXPECT_LT(Used(), 2 * kMib);
  EXPECT_EQ(hints->figures().hints, 10u);
}

}  // namespace space_reclaimer_test
}  // namespace henge::storage_test
