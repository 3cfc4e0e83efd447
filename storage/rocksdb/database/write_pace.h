// Slows flushes and compactions down while they keep up with the writes. Internal to storage.
//
// At full speed they write megabytes within milliseconds. Each sync of the log waits behind these, on all nodes that
// share the disk, and clients' puts wait for the sync. So usually they share a rate that follows the clients' writes.
// Once they fall behind, they write as fast as they can.
//
// Shared by the store and its RocksDB, which calls it on the thread that writes, flushes or compacts. Thread-safe.
#pragma once

#include <rocksdb/listener.h>

#include <atomic>
#include <cstdint>
#include <memory>

namespace rocksdb {
class Env;
class RateLimiter;
}  // namespace rocksdb

namespace henge {

// Compactions are behind with so many new tables.
inline constexpr int kNewTablesBehind = 20;

class WritePace final : public rocksdb::EventListener {
 public:
  // Full speed until the first flush: a start needs its tables soon. `env` must outlive the database.
  explicit WritePace(rocksdb::Env& env);

  // For the options of the database.
  std::shared_ptr<rocksdb::RateLimiter> limiter() const;
  bool hurries() const { return hurries_->load(); }

  void OnMemTableSealed(const rocksdb::MemTableInfo& info) override;
  void OnFlushBegin(rocksdb::DB* db, const rocksdb::FlushJobInfo& job) override;
  void OnFlushCompleted(rocksdb::DB* db, const rocksdb::FlushJobInfo& job) override;
  void OnCompactionBegin(rocksdb::DB* db, const rocksdb::CompactionJobInfo& job) override;

 private:
  rocksdb::Env& env_;
  std::atomic<uint64_t> flushed_at_nanos_;
  const std::shared_ptr<std::atomic<bool>> hurries_;
  const std::shared_ptr<rocksdb::RateLimiter> limiter_;
  std::atomic<bool> flushing_{false};  // the default column family, which has nearly all bytes
};

}  // namespace henge
