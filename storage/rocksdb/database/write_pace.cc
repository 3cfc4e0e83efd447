#include "storage/rocksdb/database/write_pace.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/rate_limiter.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"

namespace henge {
namespace {

// A write buffer of 16 MiB becomes a table within half a second.
constexpr int64_t kCalmBytesPerSecond = int64_t{32} << 20;
// Each flushed byte is written about three times. At a lower rate the levels would swell until the next hurry.
constexpr int64_t kCalmBytesOfFlushedByte = 4;
constexpr int64_t kMicrosPerSecond = 1'000'000;
constexpr int64_t kRequestBytesMax = int64_t{256} << 10;
constexpr int64_t kLookAgainMicros = 10'000;  // whether there is a hurry
// Compactions are also behind with so many bytes to move down. RocksDB slows writes down at 64 GiB.
constexpr uint64_t kBytesBehind = uint64_t{8} << 30;

// Each request waits for its turn. RocksDB's own limiter (until 8.6) can leave a request waiting for ever, and its
// waits grow if the clock is set back.
class Limiter final : public rocksdb::RateLimiter {
 public:
  Limiter(rocksdb::Env& env, std::shared_ptr<const std::atomic<bool>> hurries)
      : env_(env), hurries_(std::move(hurries)) {}

  using RateLimiter::Request;
  void Request(const int64_t bytes, const rocksdb::Env::IOPriority, rocksdb::Statistics*) override {
    bytes_.fetch_add(bytes);
    if (hurries_->load()) return;
    requests_.fetch_add(1);
    const int64_t turn = TakeTurn(bytes * kMicrosPerSecond / bytes_per_second_.load());
    for (int64_t left = turn - NowMicros(); left > 0 && !hurries_->load(); left = turn - NowMicros()) {
      env_.SleepForMicroseconds(static_cast<int>(std::min(left, kLookAgainMicros)));
    }
  }
  // RocksDB reads it before each request, and aborts if it is smaller then. So it never changes.
  int64_t GetSingleBurstBytes() const override { return kRequestBytesMax; }
  int64_t GetBytesPerSecond() const override { return bytes_per_second_.load(); }
  void SetBytesPerSecond(int64_t rate) override { bytes_per_second_.store(std::max(rate, kCalmBytesPerSecond)); }
  int64_t GetTotalBytesThrough(const rocksdb::Env::IOPriority) const override { return bytes_.load(); }
  // Only of those that could wait.
  int64_t GetTotalRequests(const rocksdb::Env::IOPriority) const override { return requests_.load(); }

 private:
  int64_t NowMicros() const { return static_cast<int64_t>(env_.NowNanos() / 1000); }  // never set back

  // Returns when a request may go that takes so long.
  int64_t TakeTurn(int64_t micros) {
    int64_t free_at = free_at_micros_.load();
    for (;;) {
      const int64_t turn = std::max(free_at, NowMicros());
      if (free_at_micros_.compare_exchange_weak(free_at, turn + micros)) return turn;
    }
  }

  rocksdb::Env& env_;
  const std::shared_ptr<const std::atomic<bool>> hurries_;
  std::atomic<int64_t> bytes_per_second_{kCalmBytesPerSecond};
  std::atomic<int64_t> bytes_{0};
  std::atomic<int64_t> requests_{0};
  std::atomic<int64_t> free_at_micros_{0};  // when all requests so far are through
};

// At the start of a flush: more than its own buffer is full.
bool AreFlushesBehind(rocksdb::DB& db) {
  uint64_t buffers = 0;
  return db.GetIntProperty(rocksdb::DB::Properties::kNumImmutableMemTable, &buffers) && buffers > 1;
}

bool AreCompactionsBehind(rocksdb::DB& db) {
  std::string text;
  int tables = 0;
  uint64_t bytes = 0;
  if (db.GetProperty(rocksdb::DB::Properties::kNumFilesAtLevelPrefix + "0", &text) && absl::SimpleAtoi(text, &tables) &&
      tables >= kNewTablesBehind) {
    return true;
  }
  return db.GetIntProperty(rocksdb::DB::Properties::kEstimatePendingCompactionBytes, &bytes) && bytes >= kBytesBehind;
}

bool IsAwaited(const rocksdb::FlushJobInfo& job) {
  return job.flush_reason == rocksdb::FlushReason::kManualFlush ||
         job.flush_reason == rocksdb::FlushReason::kExternalFileIngestion;
}

}  // namespace

WritePace::WritePace(rocksdb::Env& env)
    : env_(env),
      flushed_at_nanos_(env.NowNanos()),
      hurries_(std::make_shared<std::atomic<bool>>(true)),
      limiter_(std::make_shared<Limiter>(env, hurries_)) {}

std::shared_ptr<rocksdb::RateLimiter> WritePace::limiter() const { return limiter_; }

// If the next buffer is full before the last one is a table, the flush is too slow.
void WritePace::OnMemTableSealed(const rocksdb::MemTableInfo& info) {
  if (info.cf_name == rocksdb::kDefaultColumnFamilyName && flushing_.load()) hurries_->store(true);
}

void WritePace::OnFlushBegin(rocksdb::DB* db, const rocksdb::FlushJobInfo& job) {
  if (job.cf_name != rocksdb::kDefaultColumnFamilyName) return;
  flushing_.store(true);
  // Somebody waits for a flush that was asked for, or the store has nothing else to do.
  hurries_->store(IsAwaited(job) || AreFlushesBehind(*db) || AreCompactionsBehind(*db));
}

void WritePace::OnFlushCompleted(rocksdb::DB* db, const rocksdb::FlushJobInfo& job) {
  if (job.cf_name != rocksdb::kDefaultColumnFamilyName) return;
  flushing_.store(false);
  uint64_t bytes = job.table_properties.data_size;
  for (const rocksdb::BlobFileAdditionInfo& blobs : job.blob_file_addition_infos) bytes += blobs.total_blob_bytes;
  const uint64_t now = env_.NowNanos();
  const auto micros = static_cast<int64_t>((now - flushed_at_nanos_.exchange(now)) / 1000) + 1;
  limiter_->SetBytesPerSecond(kCalmBytesOfFlushedByte * static_cast<int64_t>(bytes) * kMicrosPerSecond / micros);
  if (IsAwaited(job)) hurries_->store(AreCompactionsBehind(*db));
}

void WritePace::OnCompactionBegin(rocksdb::DB* db, const rocksdb::CompactionJobInfo&) {
  if (AreCompactionsBehind(*db)) hurries_->store(true);
}

}  // namespace henge
