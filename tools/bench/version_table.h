// The version that a benchmark last saw of each key, which the key's next compare-and-set expects. A target owns the
// table. It is thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <utility>
#include <vector>

namespace henge::bench {

class VersionTable {
 public:
  explicit VersionTable(uint64_t keys) : versions_(keys) {}

  // Returns the last version seen of key `index`, or 0 if the key is expected to have no value. Keys beyond the table
  // are new keys that are written only once.
  uint64_t Of(uint64_t index) const {
    return index < versions_.size() ? versions_[index].load(std::memory_order_relaxed) : 0;
  }

  // Records the version that a compare-and-set of key `index` has returned. `has_held` is false if the comparison
  // failed. Such a reply still reveals the current version, and the benchmark doesn't count it as an error.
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
