// Tells RocksDB what its own compactions should do: how large the levels are (level_plan.h), which large values they
// move, and which tables they rewrite without other cause. Internal to storage.
//
// Large values are moved in rounds. A round names the oldest blob files, and ends once compactions have passed all
// tables that refer to them. If new writes don't bring that about, the older tables are rewritten. The same removes the
// records of dropped partitions.
//
// Owned by a SpaceReclaimer, and used on its worker.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "storage/rocksdb/database/plans/level_plan.h"
#include "storage/rocksdb/database/plans/space_plan.h"

namespace henge {

struct RocksBase;

// The files of a store's records.
struct StoreShape {
  LevelBytes levels = {};
  FileBytes live;
  std::span<const BlobFileUse> blobs;
  uint64_t oldest_table_s = UINT64_MAX;  // the Unix time at which it was written
};

class CompactionSteering {
 public:
  // `base` must outlive this.
  CompactionSteering(RocksBase& base, const StoreShape& shape);

  // To be called every few seconds. `is_busy` is false while the SpaceReclaimer frees the space. Blocks.
  void Steer(const StoreShape& shape, uint64_t now_s, uint64_t spare_bytes, bool is_busy);

 private:
  struct BlobRound {
    uint64_t last_file = 0;
    uint64_t began_at_s = 0;
  };

  void SizeLevels(const StoreShape& shape);
  // Each of these two returns the time up to which tables should be rewritten now, or 0.
  uint64_t SteerBlobRound(const StoreShape& shape, uint64_t now_s, uint64_t spare_bytes);
  uint64_t SteerLeftovers(const StoreShape& shape, uint64_t now_s);
  void RewriteTablesUpTo(uint64_t written_at_s, uint64_t now_s);

  RocksBase& base_;
  const uint64_t usual_first_bytes_;
  TableShare share_;
  FileBytes flushed_;  // at the last call
  LevelPlan levels_;   // as RocksDB has them
  std::optional<BlobRound> round_;
  uint64_t table_age_max_s_ = 0;  // that RocksDB was told; 0 = none
};

}  // namespace henge
