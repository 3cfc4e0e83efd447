#include "storage/rocksdb/database/compaction_steering.h"

#include <rocksdb/db.h>

#include <algorithm>
#include <string>
#include <unordered_map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "storage/records/generations.h"
#include "storage/rocksdb/database/background_work.h"
#include "storage/rocksdb/database/rocks_base.h"

namespace henge {
namespace {

// A move drops its partitions in waves, and tables should be rewritten once for all of them.
constexpr uint64_t kSecondsAfterDrop = 30;
// Smaller leftovers wait for the usual compactions, or for a time without writes.
constexpr uint64_t kStoreBytesOfLeftoverByte = 10;
// RocksDB is told an age, not a time. With an age below the time between two calls it would rewrite tables many times.
constexpr uint64_t kTableAgeMinS = 5;

std::unordered_map<std::string, std::string> OptionsOf(const LevelPlan& plan) {
  return {{"max_bytes_for_level_base", absl::StrCat(plan.targets[1])},
          {"max_bytes_for_level_multiplier", absl::StrCat(kLevelRatioUnit)},
          {"max_bytes_for_level_multiplier_additional", absl::StrJoin(LevelRatios(plan), ":")},
          {"target_file_size_base", absl::StrCat(plan.table_bytes)}};
}

}  // namespace

CompactionSteering::CompactionSteering(RocksBase& base, const StoreShape& shape)
    : base_(base),
      usual_first_bytes_(base.db->GetOptions().max_bytes_for_level_base),
      share_(shape.live),
      flushed_(base.work->flushed()),
      levels_(UsualLevels(usual_first_bytes_)) {}

void CompactionSteering::Steer(const StoreShape& shape, uint64_t now_s, uint64_t spare_bytes, bool is_busy) {
  base_.threshold->Refresh(now_s);
  // Each change of an option writes a file.
  if (base_.disk->Class() == DiskClass::kFull) return;
  SizeLevels(shape);
  const uint64_t for_blobs = SteerBlobRound(shape, now_s, spare_bytes);
  RewriteTablesUpTo(std::max(is_busy ? for_blobs : 0, SteerLeftovers(shape, now_s)), now_s);
}

void CompactionSteering::SizeLevels(const StoreShape& shape) {
  const FileBytes before = std::exchange(flushed_, base_.work->flushed());
  share_.NoteFlushed({flushed_.tables - before.tables, flushed_.blobs - before.blobs}, shape.live.all());
  // A store with level 0 alone has nothing to plan.
  if (shape.live.tables == shape.levels[0]) return;
  const LevelPlan next = PlanLevels(levels_, {shape.levels, shape.live.blobs, usual_first_bytes_}, share_);
  if (next != levels_ && base_.db->SetOptions(OptionsOf(next)).ok()) levels_ = next;
}

uint64_t CompactionSteering::SteerBlobRound(const StoreShape& shape, uint64_t now_s, uint64_t spare_bytes) {
  if (round_.has_value()) {
    const bool has_files = !shape.blobs.empty() && shape.blobs.front().number <= round_->last_file;
    // A disk that is short of space moves fewer files than the round names.
    if (!has_files || shape.oldest_table_s > round_->began_at_s) round_.reset();
  }
  if (!round_.has_value()) {
    const size_t count = BlobFilesOfRound(shape.blobs, spare_bytes);
    if (count > 0) round_ = BlobRound{.last_file = shape.blobs[count - 1].number, .began_at_s = now_s};
  }
  base_.room->WantFilesMoved(round_.has_value() ? ShareUpTo(shape.blobs, round_->last_file) : 0);
  base_.disk->Look();
  return round_.has_value() && IsWorthHastening(shape.blobs, shape.live.tables) ? round_->began_at_s : 0;
}

uint64_t CompactionSteering::SteerLeftovers(const StoreShape& shape, uint64_t now_s) {
  if (base_.generations == nullptr || !base_.generations->has_leftovers()) return 0;
  const Generations::Leftovers leftovers = base_.generations->leftovers();
  if (now_s < leftovers.dropped_at_s + kSecondsAfterDrop) return 0;
  if (shape.oldest_table_s > leftovers.dropped_at_s) {
    base_.generations->NoteRemoved(leftovers.dropped_at_s);
    return 0;
  }
  return leftovers.bytes * kStoreBytesOfLeftoverByte >= shape.live.all() ? leftovers.dropped_at_s : 0;
}

void CompactionSteering::RewriteTablesUpTo(uint64_t written_at_s, uint64_t now_s) {
  const uint64_t age_max_s =
      written_at_s == 0 ? 0 : std::max(now_s, written_at_s + kTableAgeMinS + 1) - written_at_s - 1;
  if (age_max_s == table_age_max_s_) return;
  if (base_.db->SetOptions({{"periodic_compaction_seconds", absl::StrCat(age_max_s)}}).ok()) {
    table_age_max_s_ = age_max_s;
  }
}

}  // namespace henge
