// Decides which files of a store are rewritten to free the space of dead records. Internal to storage.
//
// Pure. SpaceReclaimer measures the store and carries the decisions out. docs/internals/design/0016-space.md gives the
// reasons.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace henge {

struct BlobFileUse {
  uint64_t number = 0;  // a newer file has a greater one
  uint64_t live_bytes = 0;
  uint64_t dead_bytes = 0;
};

struct TableUse {
  std::string last_key;
  uint64_t bytes = 0;
};

// What a store has done since the last look at it.
struct StoreActivity {
  double seconds = 0;
  uint64_t written_bytes = 0;
  uint64_t replaced_bytes = 0;  // of records that were overwritten or erased
  bool disk_is_short = false;   // the store refuses puts
};

// How many bytes may be rewritten now for each byte that this frees. 0 while the store is busy. `dead_bytes` is an
// estimate for the whole store.
uint64_t RewriteFactor(const StoreActivity& activity, uint64_t dead_bytes);

// Whether `dead_bytes` are worth a rewrite of `rewritten_bytes`.
bool IsWorthRewriting(uint64_t dead_bytes, uint64_t rewritten_bytes, uint64_t factor);

// RocksDB empties blob files only from the oldest on. Returns how many of `files`, which ascend by number, are worth
// emptying. Each step also rewrites all tables. `spare_bytes` is the free space that compactions may use.
size_t BlobFilesToEmpty(std::span<const BlobFileUse> files, uint64_t table_bytes, uint64_t spare_bytes,
                        uint64_t factor);

// How many of `files` the next step empties. 0 if the disk has no room for the live values of the first one.
size_t BlobFilesOfStep(std::span<const BlobFileUse> files, uint64_t table_bytes, uint64_t spare_bytes);

// The keys from `first` to `last`, both included. An end without a key is open.
struct KeyRange {
  std::optional<std::string> first;
  std::optional<std::string> last;
};

// Divides all keys into ranges whose compactions fit into `spare_bytes`. `deepest` are the tables of the deepest level,
// in order.
std::vector<KeyRange> RangesToCompact(std::span<const TableUse> deepest, uint64_t spare_bytes);

// How many of the oldest files the compactions of a busy store should empty next; 0 while few bytes are dead.
size_t BlobFilesOfRound(std::span<const BlobFileUse> files, uint64_t spare_bytes);

// Whether so many bytes are dead that such a round should rewrite the tables, and not wait for new writes to do that.
bool IsWorthHastening(std::span<const BlobFileUse> files, uint64_t table_bytes);

// No compaction grows by nearly so much before the next look at the disk.
inline constexpr uint64_t kSpareBytesForAnyGrowth = uint64_t{32} << 30;

// The spare space that compactions need to take large values out of the tables, if that may grow the store by
// `growth_bytes` (blob_threshold.h). Once they have stopped, they need more to go on.
uint64_t SpareBytesForGrowth(uint64_t growth_bytes, uint64_t store_bytes, bool is_stopped);

// The share of `files` that makes RocksDB take those up to the number `last` for old.
double ShareUpTo(std::span<const BlobFileUse> files, uint64_t last);

}  // namespace henge
