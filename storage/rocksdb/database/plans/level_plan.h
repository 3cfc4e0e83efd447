// Decides how large the levels of a store's tables may grow. Pure; internal to storage.
//
// RocksDB measures a level by its tables alone. A table that refers to large values is tiny, so levels of the usual
// sizes would hide gigabytes of replaced values, and each flush would be merged with a level that is a hundred times
// its size. The plan therefore scales the levels by the tables' share of the bytes. It also keeps the last level ten
// times as large as the one above it, which bounds the replaced records. docs/internals/design/0016-space.md says why
// RocksDB's dynamic level sizes don't serve.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace henge {

inline constexpr size_t kTableLevels = 7;
// By the number of the level. Level 0 has the new tables, and no target.
using LevelBytes = std::array<uint64_t, kTableLevels>;

// The bytes of a whole store, or of some flushes.
struct FileBytes {
  uint64_t tables = 0;
  uint64_t blobs = 0;

  uint64_t all() const { return tables + blobs; }
};

// The tables' share of the bytes that a store has flushed, over a short and a long time.
class TableShare {
 public:
  // Begins with the share in the whole store.
  explicit TableShare(FileBytes store);

  void NoteFlushed(FileBytes flushed, uint64_t store_bytes);

  // In the last few write buffers, which decide what level 1 gets.
  double of_new_tables() const { return of_new_tables_; }
  // In the last tenth of the store's size, which is what the levels above the last one hold.
  double of_upper_levels() const { return of_upper_levels_; }

 private:
  double of_new_tables_;
  double of_upper_levels_;
};

struct LevelPlan {
  LevelBytes targets = {};
  uint64_t table_bytes = 0;  // of each table that a compaction writes

  bool operator==(const LevelPlan&) const = default;
};

// The plan with which a store opens. It is right for a store without large values, whose level 1 has `first_bytes`.
LevelPlan UsualLevels(uint64_t first_bytes);

struct LevelFacts {
  LevelBytes sizes = {};
  uint64_t live_blob_bytes = 0;
  uint64_t usual_first_bytes = 0;  // as for UsualLevels()
};

// Returns the plan that follows `present`, or `present` itself if little would change. A level that is too large loses
// only a slice at a time, and the next one once compactions have moved that. Otherwise RocksDB would stop all writes.
LevelPlan PlanLevels(const LevelPlan& present, const LevelFacts& facts, const TableShare& share);

// RocksDB gets the target of a level from the one above. It multiplies that by one common number, rounds down, and
// multiplies by a whole number for that level.
inline constexpr double kLevelRatioUnit = 0.001;
// Those whole numbers, by the level above. The targets that RocksDB gets from them never fall, since it aborts
// otherwise.
std::array<int, kTableLevels> LevelRatios(const LevelPlan& plan);

}  // namespace henge
