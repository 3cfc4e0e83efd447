// Frees the disk space of overwritten and erased records while a store writes little. Internal to storage.
//
// RocksDB drops dead records only in compactions, and only further writes cause those. So this class begins them. It
// first merges the tables, which drops the dead small records and tells how much of each blob file is dead. Then it
// moves the live values out of the oldest blob files, in steps that fit the disk (space_plan.h). Its worker also
// steers the compactions of a busy store (compaction_steering.h).
//
// Shared by the store and its RocksDB; thread-safe. The compactions block a worker of their own. They run alone, so
// writes that come back cancel them. A deterministic store never starts this class.
#pragma once

#include <rocksdb/env.h>
#include <rocksdb/listener.h>
#include <rocksdb/options.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "core/runtime/batch_worker.h"
#include "core/runtime/tracer.h"
#include "storage/rocksdb/database/compaction_steering.h"
#include "storage/rocksdb/database/plans/space_plan.h"

namespace henge {

struct RocksBase;

class SpaceReclaimer final : public rocksdb::EventListener {
 public:
  // Compactions leave `free_bytes_kept` on the disk. `env` and `tracer` must outlive this.
  SpaceReclaimer(rocksdb::Env& env, uint64_t free_bytes_kept, Tracer& tracer)
      : env_(env), free_bytes_kept_(free_bytes_kept), tracer_(tracer) {}

  // `base` must stay at its address until Stop().
  void Start(RocksBase& base, WorkerFactory& workers);
  // The store is ready, and has `records` live records. Further entries of its tables are dead ones of earlier runs.
  // Nothing is rewritten before this call.
  void NoteReady(uint64_t records);
  // To be called after each write. `replaced_bytes` is the size of the records that it has overwritten or erased.
  void NoteWrite(uint64_t bytes, uint64_t replaced_bytes);
  // To be called every few seconds. Doesn't block.
  void Consider();
  // Ends the running compaction, and with it all background work of the database. Waits for the worker.
  void Stop();

  // Compactions of this class that met a block which can't be read.
  uint64_t unreadable() const { return unreadable_.load(std::memory_order_relaxed); }

  // Such a compaction changes nothing, and nobody needs it. So it doesn't end the store, as any other would (P36).
  // This listener must come before the one that ends the store.
  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* status) override;

 private:
  struct Files;

  // All on the worker.
  void Run();
  Files ListFiles() const;
  uint64_t DeadBytesOfEarlierRuns(const Files& files, uint64_t records) const;
  absl::Status Reclaim(uint64_t factor);
  absl::Status Flush();
  absl::Status EmptyBlobFiles(uint64_t factor);
  // Compacts all tables, and moves the live values of the blob files up to this number. With 0 it moves none.
  absl::Status CompactAll(uint64_t last_blob_file);
  absl::Status Compact(rocksdb::ColumnFamilyHandle* family, const KeyRange& range,
                       rocksdb::CompactRangeOptions options);
  // Looks at the disk.
  uint64_t SpareBytes() const;

  rocksdb::Env& env_;
  const uint64_t free_bytes_kept_;
  Tracer& tracer_;
  RocksBase* base_ = nullptr;
  std::unique_ptr<BatchWorker> worker_;

  std::atomic<bool> ready_{false};
  std::atomic<bool> running_{false};     // the worker has an item
  std::atomic<bool> compacting_{false};  // the compaction that runs, if any, is one of this class
  std::atomic<bool> cancelled_{false};
  std::atomic<bool> stopped_{false};
  std::atomic<uint64_t> written_bytes_{0};  // since the start
  std::atomic<uint64_t> replaced_bytes_{0};
  std::atomic<uint64_t> cancel_at_bytes_{0};  // of written_bytes_
  std::atomic<uint64_t> due_at_nanos_{0};
  std::atomic<uint64_t> unreadable_{0};

  // The worker's, from NoteReady() on:
  std::optional<uint64_t> records_at_start_;    // until the first run
  uint64_t unmerged_bytes_ = 0;                 // of dead records that the tables may still list
  std::optional<CompactionSteering> steering_;  // from the first run on
  uint64_t paused_until_nanos_ = 0;
  uint64_t looked_at_nanos_ = 0;
  uint64_t written_at_look_ = 0;
  uint64_t replaced_at_look_ = 0;
};

}  // namespace henge
