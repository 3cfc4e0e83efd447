// henge-store-cost DIR [KEYS [BLOCK_CACHE_MIB]]: the processor time that a store alone takes for each record, in
// microseconds as JSON. The time of its flushes and compactions counts too.
//
// It writes all keys once, then again in random order. It reads keys that the block cache holds, then any keys.
#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <memory>
#include <random>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/model/ring/slot.h"
#include "platform/runtime/batch_worker_thread.h"
#include "platform/runtime/loop_executor.h"
#include "platform/runtime/system_clock.h"
#include "storage/records/store_engine.h"

namespace henge {
namespace {

constexpr size_t kRecordBytes = 320;  // a value of 256 bytes with its version
constexpr size_t kLoadBatch = 1024;
constexpr size_t kBatch = 64;                 // what a shard with many clients hands over at once
constexpr size_t kBytesPerHotKey = 16 << 10;  // each lies in another block
constexpr uint64_t kReads = 400'000;
constexpr std::chrono::milliseconds kQuiet{500};

class SilentTracer final : public Tracer {
 public:
  bool Enabled(Severity) const override { return false; }
  void Event(Severity, std::string_view, std::initializer_list<TraceField>) override {}
};

double CpuSeconds() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  const auto seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  };
  return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

class StoreCost {
 public:
  StoreCost(StoreOptions options, uint64_t keys)
      : keys_(keys), hot_keys_(std::min(keys, uint64_t{options.block_cache_bytes / kBytesPerHotKey})) {
    noise_.resize(size_t{1} << 20);
    for (char& byte : noise_) byte = static_cast<char>(random_());
    loop_.Start();
    auto engine = OpenStoreEngine(std::move(options), workers_, tracer_, nullptr);
    if (!engine.ok()) std::fprintf(stderr, "%s\n", engine.status().ToString().c_str());
    HENGE_CHECK(engine.ok());
    engine_ = *std::move(engine);
    HENGE_CHECK(engine_->OpenTrees(ClusterId(1)).ok());
  }
  ~StoreCost() {
    engine_.reset();
    loop_.Stop();
    loop_.Join();
  }

  void Run() {
    uint64_t next = 0;
    Measure("load", keys_, kLoadBatch, [&](size_t count) { Write(count, true, [&] { return next++; }); });
    Measure("overwrite", keys_ / 2, kBatch,
            [&](size_t count) { Write(count, false, [&] { return random_() % keys_; }); });
    const auto hot = [this] { return random_() % hot_keys_; };
    ReadFromDisk(8 * hot_keys_, hot);
    Measure("read_cached", kReads, kBatch, [&](size_t count) { ReadCached(count, hot); });
    Measure("read", kReads, kBatch, [&](size_t count) { ReadFromDisk(count, [this] { return random_() % keys_; }); });
    Measure("read_absent", kReads, kBatch,
            [&](size_t count) { ReadCached(count, [this] { return random_() | keys_; }); });
    const StoreFigures figures = engine_->figures();
    std::printf("\"data_mb\": %.0f, \"memory_mb\": %.0f, \"compacted_mb\": %.0f}\n",
                static_cast<double>(figures.data_bytes) / 1e6, static_cast<double>(figures.memory_bytes) / 1e6,
                static_cast<double>(figures.compacted_bytes) / 1e6);
  }

 private:
  using Choose = std::function<uint64_t()>;

  static RecordKey KeyOf(uint64_t number) {
    std::string key = absl::StrCat("key:", number);
    const PartitionId partition = PartitionOf(key);
    return {partition, BucketId(1), std::move(key)};
  }

  void Measure(const char* name, uint64_t records, size_t batch, const std::function<void(size_t)>& run) {
    const double begun = CpuSeconds();
    for (uint64_t done = 0; done < records; done += batch) run(batch);
    AwaitQuiet();
    std::printf("\"%s_us\": %.2f, ", name, (CpuSeconds() - begun) * 1e6 / static_cast<double>(records));
    std::fflush(stdout);
  }

  // Until no background job has ended for a while.
  void AwaitQuiet() {
    double before = -1;
    for (double now = CpuSeconds(); now - before > 0.02; now = CpuSeconds()) {
      before = now;
      std::this_thread::sleep_for(kQuiet);
    }
  }

  void Write(size_t count, bool is_new, const Choose& choose) {
    std::vector<CommitItem> items(count);
    for (CommitItem& item : items) {
      item.key = KeyOf(choose());
      item.record = {noise_.substr(random_() % (noise_.size() - kRecordBytes), kRecordBytes), std::nullopt, 1};
      item.leaf_delta = random_();
      item.keys = {.before = is_new ? KeyKind() : KeyKind::Lasting(), .after = KeyKind::Lasting()};
    }
    std::atomic<bool> done = false;
    engine_->Commit(std::move(items), loop_, [&](const absl::Status& status, const auto& /*items*/) {
      HENGE_CHECK(status.ok());
      done = true;
      done.notify_one();
    });
    done.wait(false);
  }

  void ReadCached(size_t count, const Choose& choose) {
    std::vector<RecordKey> keys;
    std::vector<const RecordKey*> pointers;
    for (size_t i = 0; i < count; ++i) keys.push_back(KeyOf(choose()));
    for (const RecordKey& key : keys) pointers.push_back(&key);
    for (const auto& result : engine_->ReadCached(pointers)) missed_ += result.ok() ? 0 : 1;
  }

  void ReadFromDisk(size_t count, const Choose& choose) {
    std::vector<RecordKey> keys;
    for (size_t i = 0; i < count; ++i) keys.push_back(KeyOf(choose()));
    std::atomic<bool> done = false;
    engine_->ReadBlocking(std::move(keys), loop_, [&](const std::vector<StoreEngine::ReadResult>& results) {
      for (const auto& result : results) HENGE_CHECK(result.ok() && result->has_value());
      done = true;
      done.notify_one();
    });
    done.wait(false);
  }

  const uint64_t keys_;
  const uint64_t hot_keys_;
  std::mt19937_64 random_{1};
  std::string noise_;
  uint64_t missed_ = 0;
  SystemClock clock_;
  SilentTracer tracer_;
  ThreadWorkerFactory workers_;
  LoopExecutor loop_{clock_, LoopOptions{"cost", 1024}};
  std::unique_ptr<StoreEngine> engine_;
};

int Main(int argc, char** argv) {
  if (argc < 2) {
    std::fprintf(stderr, "usage: henge-store-cost DIR [KEYS [BLOCK_CACHE_MIB]]\n");
    return 2;
  }
  StoreOptions options;
  options.data_dir = argv[1];
  const uint64_t keys = argc > 2 ? std::strtoull(argv[2], nullptr, 10) : 1'000'000;
  options.block_cache_bytes = (argc > 3 ? std::strtoull(argv[3], nullptr, 10) : 64) << 20;
  options.write_buffer_bytes = size_t{64} << 20;
  HENGE_CHECK(keys > 0);
  std::printf("{");
  StoreCost(std::move(options), keys).Run();
  return 0;
}

}  // namespace
}  // namespace henge

int main(int argc, char** argv) { return henge::Main(argc, argv); }
