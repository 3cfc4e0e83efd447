#include "storage/rocksdb/database/disk_watch.h"

#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <algorithm>
#include <utility>

namespace henge {
namespace {

constexpr uint64_t kLookPeriodMicros = 500'000;

}  // namespace

DiskWatch::DiskWatch(rocksdb::Env& env, std::string path, uint64_t free_bytes_for_writes,
                     uint64_t free_bytes_for_control, std::unique_ptr<CompactionRoom> compactions,
                     std::unique_ptr<BlobThreshold> threshold, Tracer& tracer)
    : env_(env),
      path_(std::move(path)),
      free_bytes_for_writes_(free_bytes_for_writes),
      free_bytes_for_control_(free_bytes_for_control),
      compactions_(std::move(compactions)),
      threshold_(std::move(threshold)),
      tracer_(tracer) {}

bool DiskWatch::ClaimDue() {
  if (env_.NowMicros() - looked_at_micros_.load(std::memory_order_relaxed) < kLookPeriodMicros) return false;
  return !claimed_.exchange(true);
}

void DiskWatch::Look() {
  uint64_t free_bytes = 0;
  rocksdb::IOStatus status = env_.GetFileSystem()->GetFreeSpace(path_, rocksdb::IOOptions(), &free_bytes, nullptr);
  looked_at_micros_.store(env_.NowMicros(), std::memory_order_relaxed);
  claimed_.store(false);
  if (!status.ok()) return;  // the last class stays; if the disk is broken, the next sync fails
  const uint64_t soon_free = free_bytes + compactions_->BytesToDelete();
  free_bytes_.store(soon_free, std::memory_order_relaxed);
  if (threshold_ != nullptr) threshold_->Fit(soon_free - std::min(soon_free, free_bytes_for_writes_));
  DiskClass now = Classify(free_bytes, compactions_->Fit(free_bytes, 2 * free_bytes_for_writes_));
  DiskClass before = class_.exchange(now, std::memory_order_relaxed);
  if (now == before) return;
  const Severity severity = now == DiskClass::kPlenty     ? Severity::kInfo
                            : now == DiskClass::kNoCopies ? Severity::kWarning
                                                          : Severity::kAlarm;
  tracer_.Event(severity, "DiskClassChanged", {{"class", static_cast<uint64_t>(now)}, {"free_bytes", free_bytes}});
}

DiskClass DiskWatch::Classify(uint64_t free_bytes, uint64_t spare_bytes) const {
  if (free_bytes < free_bytes_for_control_) return DiskClass::kFull;
  if (spare_bytes < free_bytes_for_writes_) return DiskClass::kControlOnly;
  return spare_bytes < 2 * free_bytes_for_writes_ ? DiskClass::kNoCopies : DiskClass::kPlenty;
}

}  // namespace henge
