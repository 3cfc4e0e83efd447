#include "storage/rocksdb/database/plans/space_plan.h"

#include <algorithm>

namespace henge {
namespace {

// A store that writes more is busy. Its own compactions free space, and a rewrite would only compete with them.
constexpr double kCalmWriteBytesPerSecond = 128 << 10;
// While records keep dying, a rewrite moves many that die soon after. So it has to free more.
constexpr uint64_t kFactorWhileErasing = 2;
constexpr uint64_t kFactorWhenSettled = 32;
constexpr uint64_t kFactorOnShortDisk = 256;
// Erasures have settled once the last interval has added at most one part in so many to the dead bytes.
constexpr uint64_t kSettledShare = 50;
constexpr uint64_t kDeadBytesMin = uint64_t{1} << 20;
// One part in so many of the dead bytes may stay in newer files. It is not worth all the live values before it.
constexpr uint64_t kDeadShareLeft = 20;
// The old files of a step are deleted only at its end. A step that is much smaller than the tables would mostly rewrite
// those.
constexpr uint64_t kStepBytesUsual = uint64_t{1} << 30;
constexpr uint64_t kStepBytesPerTableByte = 4;
constexpr uint64_t kRangeBytesMax = uint64_t{256} << 20;
// A busy store moves large values while one part in so many of its blob files is dead.
constexpr uint64_t kDeadShareToMove = 8;
// The values that a round moves take their space twice until it ends. So it moves a small part of them, and more only
// if many bytes are dead.
constexpr uint64_t kLiveBytesOfMovedByte = 10;
constexpr uint64_t kDeadBytesOfMovedByte = 3;
constexpr uint64_t kRoundBytesMin = uint64_t{256} << 20;
constexpr uint64_t kDeadBytesOfTableByte = 2;
// A step leaves one part in so many of the spare space as a margin.
constexpr uint64_t kSpareBytesOfGrownByte = 4;

BlobFileUse SumOfFiles(std::span<const BlobFileUse> files) {
  BlobFileUse sum;
  for (const BlobFileUse& file : files) {
    sum.live_bytes += file.live_bytes;
    sum.dead_bytes += file.dead_bytes;
  }
  return sum;
}

// Of the spare space, the values of a step take half and the tables of a range a quarter. The rest is a margin.
uint64_t StepBytes(uint64_t table_bytes, uint64_t spare_bytes) {
  return std::clamp<uint64_t>(spare_bytes / 2, 1, std::max(kStepBytesUsual, table_bytes * kStepBytesPerTableByte));
}

}  // namespace

uint64_t RewriteFactor(const StoreActivity& activity, uint64_t dead_bytes) {
  if (static_cast<double>(activity.written_bytes) > kCalmWriteBytesPerSecond * activity.seconds) return 0;
  if (activity.replaced_bytes > dead_bytes / kSettledShare) return kFactorWhileErasing;
  return activity.disk_is_short ? kFactorOnShortDisk : kFactorWhenSettled;
}

bool IsWorthRewriting(uint64_t dead_bytes, uint64_t rewritten_bytes, uint64_t factor) {
  return factor > 0 && dead_bytes >= kDeadBytesMin && dead_bytes >= rewritten_bytes / factor;
}

size_t BlobFilesToEmpty(std::span<const BlobFileUse> files, uint64_t table_bytes, uint64_t spare_bytes,
                        uint64_t factor) {
  const uint64_t all_dead = SumOfFiles(files).dead_bytes;
  size_t count = 0;
  uint64_t live = 0;
  uint64_t dead = 0;
  for (size_t i = 0; i < files.size() && (count == 0 || all_dead - dead > all_dead / kDeadShareLeft); ++i) {
    live += files[i].live_bytes;
    dead += files[i].dead_bytes;
    const uint64_t steps = live / StepBytes(table_bytes, spare_bytes) + 1;
    if (files[i].dead_bytes > 0 && IsWorthRewriting(dead, live + steps * table_bytes, factor)) count = i + 1;
  }
  return count;
}

size_t BlobFilesOfStep(std::span<const BlobFileUse> files, uint64_t table_bytes, uint64_t spare_bytes) {
  size_t count = 0;
  for (uint64_t live = 0; count < files.size(); ++count) {
    live += files[count].live_bytes;
    // A file can't be divided, so the first one may also use the margin.
    const uint64_t most =
        count == 0 ? spare_bytes - std::min(table_bytes, spare_bytes / 4) : StepBytes(table_bytes, spare_bytes);
    if (live > most) break;
  }
  return count;
}

size_t BlobFilesOfRound(std::span<const BlobFileUse> files, uint64_t spare_bytes) {
  const BlobFileUse all = SumOfFiles(files);
  const uint64_t tolerated = std::min((all.live_bytes + all.dead_bytes) / kDeadShareToMove, spare_bytes / 2);
  if (all.dead_bytes <= std::max(tolerated, kDeadBytesMin)) return 0;
  const uint64_t moved_max =
      std::max({all.live_bytes / kLiveBytesOfMovedByte, all.dead_bytes / kDeadBytesOfMovedByte, kRoundBytesMin});
  uint64_t moved = files.front().live_bytes;
  uint64_t freed = files.front().dead_bytes;
  size_t count = 1;
  for (; count < files.size() && freed < all.dead_bytes / 2; ++count) {
    moved += files[count].live_bytes;
    freed += files[count].dead_bytes;
    if (moved > moved_max) break;
  }
  return count;
}

bool IsWorthHastening(std::span<const BlobFileUse> files, uint64_t table_bytes) {
  return SumOfFiles(files).dead_bytes >= table_bytes * kDeadBytesOfTableByte;
}

// All of the growth must fit the margin of a step. A large store grows bit by bit, until the disk is two thirds full.
uint64_t SpareBytesForGrowth(uint64_t growth_bytes, uint64_t store_bytes, bool is_stopped) {
  const uint64_t bytes =
      std::min(kSpareBytesOfGrownByte * growth_bytes, std::max(kSpareBytesForAnyGrowth, store_bytes / 2));
  return is_stopped ? bytes + bytes / 2 : bytes;
}

// RocksDB rounds down.
double ShareUpTo(std::span<const BlobFileUse> files, uint64_t last) {
  const auto count = std::ranges::count_if(files, [last](const BlobFileUse& file) { return file.number <= last; });
  if (count == 0) return 0;
  return std::min((static_cast<double>(count) + 0.5) / static_cast<double>(files.size()), 1.0);
}

std::vector<KeyRange> RangesToCompact(std::span<const TableUse> deepest, uint64_t spare_bytes) {
  const uint64_t most = std::min(spare_bytes / 4, kRangeBytesMax);
  std::vector<KeyRange> ranges(1);
  uint64_t bytes = 0;
  for (size_t i = 0; i < deepest.size(); ++i) {
    if (i > 0 && bytes + deepest[i].bytes > most) {
      ranges.back().last = deepest[i - 1].last_key;
      ranges.push_back({.first = deepest[i - 1].last_key + '\0', .last = std::nullopt});
      bytes = 0;
    }
    bytes += deepest[i].bytes;
  }
  return ranges;
}

}  // namespace henge
