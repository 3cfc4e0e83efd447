// The part of RocksEngine that knows the size of each partition (storage/records/partition_sizes.h). Writes keep the
// counts up to date. A store that has records but no stored counts reads its records once, in the background.
//
// A deterministic store has no such worker, and tells no sizes.
#include <rocksdb/db.h>
#include <rocksdb/env.h>

#include <algorithm>

#include "storage/records/commit_job.h"
#include "storage/rocksdb/batch_parts.h"
#include "storage/rocksdb/database/range_reader.h"
#include "storage/rocksdb/rocks_engine.h"

namespace henge {
namespace {

// After reading this much, the measuring pauses for as long as that took, so that it leaves half of the disk's time to
// the requests. The limit keeps Close() from waiting.
constexpr uint64_t kMeasuredBytesPerPause = uint64_t{4} << 20;
constexpr uint64_t kMeasuringPauseMicrosMax = 100'000;

// Pauses a reader after each kMeasuredBytesPerPause.
class MeasuringPace {
 public:
  explicit MeasuringPace(rocksdb::Env& env) : env_(env), began_micros_(env.NowMicros()) {}

  void NoteRead(uint64_t bytes) {
    bytes_ += bytes;
    if (bytes_ < kMeasuredBytesPerPause) return;
    env_.SleepForMicroseconds(static_cast<int>(std::min(env_.NowMicros() - began_micros_, kMeasuringPauseMicrosMax)));
    bytes_ = 0;
    began_micros_ = env_.NowMicros();
  }

 private:
  rocksdb::Env& env_;
  uint64_t began_micros_;
  uint64_t bytes_ = 0;
};

// Returns the size of a partition's keys and objects, or nullopt if a block can't be read or `stops` is set.
std::optional<int64_t> ReadSize(const RocksBase& base, PartitionId partition, const std::atomic<bool>& stops,
                                MeasuringPace* pace) {
  const RangeReader at(*base.db, PartitionEnd(partition));
  size_t bytes = 0;
  for (at->Seek(PartitionBegin(partition)); at->Valid(); at->Next()) {
    if (stops.load(std::memory_order_relaxed)) return std::nullopt;
    const std::string_view key = at->key().ToStringView();
    const std::string_view value = at->value().ToStringView();
    pace->NoteRead(key.size() + value.size());
    if (key.size() < kStorageKeyHeaderBytes || base.generations->Hides(key, value)) continue;
    const absl::StatusOr<StoredRecord> record = DecodeStoredRecord(key, value);
    if (record.ok()) bytes += key.size() - kStorageKeyHeaderBytes + record->object.size();
  }
  if (!at->status().ok()) return std::nullopt;
  return static_cast<int64_t>(bytes);
}

}  // namespace

uint64_t RocksEngine::EstimateBytes(PartitionId partition) const {
  if (size_worker_ == nullptr || leaves_.Root(partition) == 0) return 0;
  return static_cast<uint64_t>(std::max<int64_t>(sizes_.Of(partition), 0));
}

void RocksEngine::StartSizeWorker(WorkerFactory& workers) {
  if (parts_.flush_bytes != 0) return;
  size_worker_ = workers.MakeWorker("size", [this](const auto& /*items*/) { MeasureSizes(); });
}

void RocksEngine::OpenSizes(bool has_records) {
  if (size_worker_ == nullptr) return;
  const absl::StatusOr<PartitionSizes::Notes> notes = ReadNotes(kPartitionSizesPrefix);
  const bool are_stored = notes.ok() && sizes_.Load(*notes);
  // A crash may have lost the last changes.
  for (uint16_t p = 0; p < kPartitionCount; ++p) {
    if (leaves_.Root(PartitionId(p)) == 0) sizes_.Empty(PartitionId(p));
  }
  if (are_stored || !has_records) return sizes_.SetComplete();
  size_worker_->Submit(std::make_unique<WorkItem>());
}

void RocksEngine::MeasureSizes() {
  std::vector<PartitionId> used;
  for (uint16_t p = 0; p < kPartitionCount; ++p) {
    if (leaves_.Root(PartitionId(p)) != 0) used.emplace_back(p);
  }
  // The guesses serve until the records are read.
  const std::vector<uint64_t> guesses = GuessSizes(used);
  for (size_t i = 0; i < used.size(); ++i) sizes_.Add(used[i], static_cast<int64_t>(guesses[i]));
  MeasuringPace pace(*parts_.db->GetEnv());
  for (const PartitionId partition : used) {
    // The reader sees the records as of its start. The count has the later writes already, and keeps them.
    const uint32_t generation = parts_.generations->Of(partition);
    const int64_t counted = sizes_.Of(partition);
    const std::optional<int64_t> bytes = ReadSize(parts_, partition, is_closing_, &pace);
    if (is_closing_.load()) return;
    if (bytes.has_value() && generation == parts_.generations->Of(partition)) sizes_.Add(partition, *bytes - counted);
  }
  sizes_.SetComplete();
}

// Release 0.6, which may still open a store of a lower level, would not keep the counts up to date.
rocksdb::Status RocksEngine::PutSizes(rocksdb::WriteBatch* batch) {
  if (level() < kLevelOfTagSizes) return rocksdb::Status::OK();
  return PutNotes({.written = sizes_.TakeNotes()}, batch);
}

absl::Status RocksEngine::StoreSizes() {
  rocksdb::WriteBatch batch;
  const rocksdb::Status filled = PutSizes(&batch);
  if (filled.ok() && batch.Count() == 0) return absl::OkStatus();
  return WriteGroup(parts_, filled, &batch, batch.GetDataSize());
}

void RocksEngine::CloseSizes() {
  if (size_worker_ == nullptr || is_closing_.exchange(true)) return;
  size_worker_->Stop();
  auto job = std::make_unique<CommitJob>(std::vector<CommitItem>(), nullptr, nullptr);
  job->step = [this] {
    if (!sizes_.HasChanged() || !parts_.sticky->ok() || parts_.disk->Class() == DiskClass::kFull) return;
    StoreSizes().IgnoreError();  // discarded: the sticky status keeps a failure
  };
  parts_.commit_worker->Submit(std::move(job));
}

}  // namespace henge
