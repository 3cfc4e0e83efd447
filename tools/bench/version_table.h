// The version that a benchmark last saw of each key, for its next compare-and-set. Owned by a target; any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <utility>
#include <vector>

namespace henge::bench {

class VersionTable {
 public:
  explicit VersionTable(uint64_t keys) : versions_(keys) {}

  // 0 expects no value. Keys beyond the table are new ones that are written once.
  uint64_t Of(uint64_t index) const {
    return index < versions_.size() ? versions_[index].load(std::memory_order_relaxed) : 0;
  }

  // A failed comparison is a request like any other, and shows the version for the next one.
  void Note(uint64_t index, bool has_held, uint64_t version) {
    if (index < versions_.size()) versions_[index].store(version, std::memory_order_relaxed);
    if (!has_held) failed_.fetch_add(1, std::memory_order_relaxed);
  }

  std::pair<const char*, uint64_t> TakeNote() { return {"failed comparisons", failed_.exchange(0)}; }

 private:
  std::vector<std::atomic<uint64_t>> versions_;
  std::atomic<uint64_t> failed_{0};
};

}  // namespace henge::bench
