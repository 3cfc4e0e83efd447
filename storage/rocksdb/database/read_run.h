// Notices that a blob file is being read from front to back, and says what to read ahead. Pure; internal to storage.
//
// A scan or a compaction takes its large values from all files in turn, each with a small read of its own. RocksDB
// reads ahead only for compactions, into a buffer for each file, so that memory would grow with the store. The system's
// own readahead takes up to megabytes for each file, which push each other out of the page cache.
//
// Owned by one open file. Thread-safe: a race costs only a read too many or too few.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

namespace henge {

class ReadRun {
 public:
  static constexpr uint64_t kAheadBytesMax = uint64_t{64} << 10;
  // A reader that takes all live values passes over so many bytes of dead ones.
  static constexpr uint64_t kGapBytesMax = uint64_t{16} << 10;

  struct Ahead {
    uint64_t offset = 0;
    uint64_t bytes = 0;  // 0: nothing

    bool operator==(const Ahead&) const = default;
  };

  // To be called before each read. A run reads ahead at most as much as it has passed, so a short one wastes little.
  Ahead NoteRead(uint64_t offset, uint64_t bytes, uint64_t gap_max) {
    const uint64_t end = offset + bytes;
    if (!Follows(run_end_, offset, gap_max)) {
      // The read of a single key between two reads of a run doesn't end it.
      if (!Follows(last_end_, offset, gap_max)) {
        last_end_ = end;
        return {};
      }
      run_begin_ = offset;
      ahead_end_ = end;
    }
    run_end_ = end;
    const uint64_t window = std::min(kAheadBytesMax, offset - std::min(offset, run_begin_.load()));
    const uint64_t from = std::max(ahead_end_.load(), offset);
    if (window == 0 || from > end + window / 4) return {};
    ahead_end_ = end + window;
    return {from, end + window - from};
  }

 private:
  static bool Follows(uint64_t end, uint64_t offset, uint64_t gap_max) {
    return offset >= end && offset - end <= gap_max;
  }

  std::atomic<uint64_t> last_end_{UINT64_MAX};  // of the last read outside the run
  std::atomic<uint64_t> run_begin_{0};
  std::atomic<uint64_t> run_end_{UINT64_MAX};
  std::atomic<uint64_t> ahead_end_{0};
};

}  // namespace henge
