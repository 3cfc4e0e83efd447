#include "storage/rocksdb/database/plans/level_plan.h"

#include <algorithm>
#include <bit>
#include <climits>
#include <cmath>
#include <numeric>

namespace henge {
namespace {

constexpr uint64_t kLevelRatio = 10;
// No store grows so much between two plans, so nothing leaves the last level.
constexpr uint64_t kLastLevelRatio = 1'000'000;
constexpr uint64_t kUpperLevelBytesMax = uint64_t{1} << 42;  // so that the last target can't overflow
constexpr double kTableShareMin = 1.0 / 4096;
constexpr uint64_t kNewTablesBytes = uint64_t{256} << 20;
// A compaction takes about eleven tables and moves values that they refer to. Small tables keep it short, so that new
// tables don't wait for it. But a store should not have many thousands of them.
constexpr uint64_t kTableBytesMin = uint64_t{256} << 10;
constexpr uint64_t kTableBytesMax = uint64_t{64} << 20;
constexpr uint64_t kTablesOfStore = 4096;
// A level that shrinks loses one part in so many at a time, but at most kSliceBytesMax.
constexpr uint64_t kSliceShare = 4;
constexpr uint64_t kSliceBytesMax = uint64_t{256} << 20;
// Each change costs a few syncs. So a target stays while the wanted one differs by less than one part in so many.
constexpr uint64_t kToleratedShare = 8;

double ShareOfTables(FileBytes bytes) {
  if (bytes.all() == 0) return 1;
  return std::max(kTableShareMin, static_cast<double>(bytes.tables) / static_cast<double>(bytes.all()));
}

uint64_t Scaled(uint64_t bytes, double factor) { return static_cast<uint64_t>(static_cast<double>(bytes) * factor); }

// The new average of the last `horizon_bytes`.
double Averaged(double share, FileBytes flushed, uint64_t horizon_bytes) {
  const double weight = std::min(1.0, static_cast<double>(flushed.all()) / static_cast<double>(horizon_bytes));
  return std::lerp(share, ShareOfTables(flushed), weight);
}

// Halves the usual size as often as `share` allows, so that small changes of the share change nothing.
uint64_t FirstLevelBytes(uint64_t usual_bytes, double share) {
  return usual_bytes / std::bit_floor(static_cast<uint64_t>(1 / std::clamp(share, kTableShareMin, 1.0)));
}

// The levels from `first_bytes` to `upper_bytes` grow evenly, and the next one is the last.
LevelBytes WantedTargets(uint64_t first_bytes, uint64_t upper_bytes, const LevelBytes& sizes) {
  size_t last = 2;
  for (uint64_t reach = first_bytes; reach < upper_bytes && last + 1 < kTableLevels; reach *= kLevelRatio) ++last;
  for (size_t level = last; level < kTableLevels; ++level) {
    if (sizes[level] > 0) last = level;
  }
  const double growth = std::max(1.0, static_cast<double>(upper_bytes) / static_cast<double>(first_bytes));
  LevelBytes targets = {0, first_bytes};
  for (size_t level = 2; level < last; ++level) {
    targets[level] =
        Scaled(first_bytes, std::pow(growth, static_cast<double>(level - 1) / static_cast<double>(last - 2)));
  }
  for (size_t level = last; level < kTableLevels; ++level) targets[level] = targets[last - 1] * kLastLevelRatio;
  return targets;
}

uint64_t NextTarget(uint64_t present, uint64_t wanted, uint64_t size) {
  if (std::max(present, wanted) - std::min(present, wanted) <= wanted / kToleratedShare) return present;
  const uint64_t without_slice = size - std::min(size / kSliceShare, kSliceBytesMax);
  return std::max(wanted, std::min(present, without_slice));
}

}  // namespace

TableShare::TableShare(FileBytes store) : of_new_tables_(ShareOfTables(store)), of_upper_levels_(of_new_tables_) {}

void TableShare::NoteFlushed(FileBytes flushed, uint64_t store_bytes) {
  if (flushed.all() == 0) return;
  of_new_tables_ = Averaged(of_new_tables_, flushed, std::clamp<uint64_t>(store_bytes, 1, kNewTablesBytes));
  of_upper_levels_ = Averaged(of_upper_levels_, flushed, std::max<uint64_t>(store_bytes / kLevelRatio, 1));
}

LevelPlan UsualLevels(uint64_t first_bytes) {
  LevelPlan plan{.targets = {0, first_bytes}, .table_bytes = kTableBytesMax};
  for (size_t level = 2; level < kTableLevels; ++level) plan.targets[level] = plan.targets[level - 1] * kLevelRatio;
  return plan;
}

LevelPlan PlanLevels(const LevelPlan& present, const LevelFacts& facts, const TableShare& share) {
  const uint64_t tables = std::accumulate(facts.sizes.begin() + 1, facts.sizes.end(), uint64_t{0});
  const uint64_t first_bytes = FirstLevelBytes(facts.usual_first_bytes, share.of_new_tables());
  // The last level may still hold large values itself. What counts then is the size that its tables will have.
  const uint64_t future_tables = std::min(tables, Scaled(tables + facts.live_blob_bytes, share.of_upper_levels()));
  const LevelBytes wanted =
      WantedTargets(first_bytes, std::min(future_tables / (kLevelRatio + 1), kUpperLevelBytesMax), facts.sizes);
  LevelPlan next;
  for (size_t level = 1; level < kTableLevels; ++level) {
    next.targets[level] = NextTarget(present.targets[level], wanted[level], facts.sizes[level]);
    next.targets[level] = std::max(next.targets[level], next.targets[level - 1]);
  }
  const uint64_t table_bytes = std::max(first_bytes / 2, std::bit_floor(tables / kTablesOfStore));
  next.table_bytes = std::clamp(table_bytes, kTableBytesMin, kTableBytesMax);
  return next;
}

std::array<int, kTableLevels> LevelRatios(const LevelPlan& plan) {
  std::array<int, kTableLevels> ratios = {};
  ratios.fill(1);
  uint64_t above = plan.targets[1];
  for (size_t level = 2; level < kTableLevels; ++level) {
    const uint64_t unit = std::max<uint64_t>(1, Scaled(above, kLevelRatioUnit));
    // One more than fits, which also makes up for the rounding.
    const uint64_t ratio = std::min<uint64_t>(std::max(plan.targets[level], above) / unit + 1, INT_MAX);
    ratios[level - 1] = static_cast<int>(ratio);
    above = unit * ratio;
  }
  return ratios;
}

}  // namespace henge
