#include "storage/rocksdb/database/background_work.h"

#include <rocksdb/env.h>

#include <algorithm>
#include <chrono>

#include "storage/rocksdb/database/rocks_options.h"

namespace henge {
namespace {

Duration Between(uint64_t begun_micros, uint64_t ended_micros) {
  return std::chrono::microseconds(ended_micros - std::min(begun_micros, ended_micros));
}

}  // namespace

void BackgroundWork::OnFlushCompleted(rocksdb::DB*, const rocksdb::FlushJobInfo& job) {
  const rocksdb::TableProperties& table = job.table_properties;
  FileBytes bytes{.tables = table.data_size + table.index_size + table.filter_size};
  for (const rocksdb::BlobFileAdditionInfo& blobs : job.blob_file_addition_infos) bytes.blobs += blobs.total_blob_bytes;
  const std::lock_guard lock(mutex_);
  figures_.flushed_bytes += bytes.all();
  if (job.cf_name == kLeavesFamily) return;
  flushed_.tables += bytes.tables;
  flushed_.blobs += bytes.blobs;
}

void BackgroundWork::OnCompactionCompleted(rocksdb::DB*, const rocksdb::CompactionJobInfo& job) {
  const std::lock_guard lock(mutex_);
  figures_.compacted_bytes += job.stats.total_output_bytes + job.stats.total_output_bytes_blob;
  figures_.compactions.Observe(std::chrono::microseconds(job.stats.elapsed_micros));
}

void BackgroundWork::OnStallConditionsChanged(const rocksdb::WriteStallInfo& info) {
  const std::lock_guard lock(mutex_);
  const uint64_t now = env_.NowMicros();
  const uint32_t family = info.cf_name == kLeavesFamily ? 2 : 1;
  if (info.condition.cur != rocksdb::WriteStallCondition::kNormal) {
    if (stalling_.load() == 0) stalled_since_micros_.store(now);
    stalling_.fetch_or(family);
  } else if (stalling_.fetch_and(~family) == family) {
    figures_.stalls.Observe(Between(stalled_since_micros_.load(), now));
  }
}

FileBytes BackgroundWork::flushed() const {
  const std::lock_guard lock(mutex_);
  return flushed_;
}

StoreFigures BackgroundWork::figures() const {
  StoreFigures figures = figures_;
  if (stalling_.load() != 0) figures.stalls.Observe(Between(stalled_since_micros_.load(), env_.NowMicros()));
  return figures;
}

}  // namespace henge
