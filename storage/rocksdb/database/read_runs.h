// Notices that a blob file is being read from front to back, and says what to read ahead. Pure; internal to storage.
//
// A scan or a compaction takes its large values from all files in turn, each with a small read of its own. RocksDB
// reads ahead only for compactions, into a buffer for each file, so that memory would grow with the store. The system's
// own readahead takes up to megabytes for each file, which push each other out of the page cache.
//
// Several readers may pass through a file at once, such as a scan, a move and the reaper. Each has a run of its own. A
// reader that works on several partitions at once takes its values only nearly in order, which doesn't end its run.
//
// Owned by one open file. Thread-safe: a read that meets another one is not noted.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

namespace henge {

class ReadRuns {
 public:
  static constexpr uint64_t kAheadBytesMax = uint64_t{64} << 10;

  struct Ahead {
    uint64_t offset = 0;
    uint64_t bytes = 0;  // 0: nothing
  };

  // To be called before each read.
  Ahead NoteRead(uint64_t offset, uint64_t bytes) {
    if (is_in_use_.exchange(true, std::memory_order_acquire)) return {};
    const Ahead ahead = Extend(offset, bytes);
    is_in_use_.store(false, std::memory_order_release);
    return ahead;
  }

 private:
  static constexpr size_t kRuns = 8;
  // The first places are for runs that were continued, so that the reads of single keys don't push those out.
  static constexpr size_t kContinuedRuns = 4;
  // A read belongs to a run if it begins so close to the run's end.
  static constexpr uint64_t kNearBytes = uint64_t{64} << 10;

  struct Run {
    uint64_t end = 0;  // 0: the place is unused
    uint64_t ahead_end = 0;
    // The bytes that the run has read beyond those that it has passed over. It reads ahead at most as many, so a short
    // run wastes little, and one that takes less than half of the bytes reads nothing ahead.
    uint64_t credit = 0;

    bool IsNear(uint64_t offset) const { return end != 0 && offset + kNearBytes >= end && offset <= end + kNearBytes; }
  };

  Ahead Extend(uint64_t offset, uint64_t bytes) {
    const uint64_t end = offset + bytes;
    const auto found = std::ranges::find_if(runs_, [offset](const Run& run) { return run.IsNear(offset); });
    if (found == runs_.end()) {
      std::shift_right(runs_.begin() + kContinuedRuns, runs_.end(), 1);
      runs_[kContinuedRuns] = {.end = end};
      return {};
    }
    std::rotate(runs_.begin(), found, found + 1);
    Run& run = runs_.front();
    const uint64_t advance = end - std::min(end, run.end);
    const uint64_t earned = run.credit + 2 * bytes;
    run.credit = std::min(earned - std::min(earned, advance), kAheadBytesMax + bytes);
    run.end += advance;
    // Two reads may lie side by side by chance.
    const uint64_t window = run.credit - std::min(run.credit, bytes);
    const uint64_t from = std::max(run.ahead_end, offset);
    if (advance == 0 || window == 0 || from > end + window / 4) return {};
    run.ahead_end = end + window;
    return {from, run.ahead_end - from};
  }

  std::atomic<bool> is_in_use_{false};
  std::array<Run, kRuns> runs_ = {};  // the one that was continued last comes first
};

}  // namespace henge
