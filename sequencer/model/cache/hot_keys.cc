#include "sequencer/model/cache/hot_keys.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/hash.h"
#include "core/base/limits.h"

namespace henge {
namespace {

// A key with fewer uses in a window is noise, and isn't reported.
constexpr uint32_t kHotUsesMin = 4;

}  // namespace

void KeepHottest(size_t most, std::vector<HotKey>* keys) {
  std::map<std::pair<std::string, std::string>, double> sums;
  for (const HotKey& one : std::exchange(*keys, {})) sums[{one.bucket, one.key}] += one.per_second;
  for (const auto& [name, rate] : sums) keys->push_back({name.first, name.second, rate});
  std::ranges::stable_sort(*keys, std::greater(), &HotKey::per_second);
  keys->resize(std::min(keys->size(), most));
}

void HotKeys::Note(std::string_view bucket, std::string_view key, MonotonicTime now) {
  if (now >= ends_) Read(now);
  const uint64_t hash = Hash64(key, Hash64(bucket));
  auto at = static_cast<size_t>(std::ranges::find(hashes_, hash) - hashes_.begin());
  if (at == kCounters) {
    // Unlike min_element(), this loop compiles to vector instructions.
    uint32_t least = counts_[0];
    for (const uint32_t count : counts_) least = count < least ? count : least;
    at = static_cast<size_t>(std::ranges::find(counts_, least) - counts_.begin());
    hashes_[at] = hash;
    own_counts_[at] = 0;
  }
  ++counts_[at];
  if (++own_counts_[at] != kHotUsesMin) return;
  names_[at].bucket = bucket.substr(0, kBucketNameBytesMax);
  names_[at].key = key.substr(0, kKeyBytesMax);
}

const std::vector<HotKey>& HotKeys::Read(MonotonicTime now) {
  if (now < ends_) return last_;
  last_.clear();
  const bool is_recent = now < ends_ + kWindow;
  for (size_t i = 0; i < kCounters && is_recent; ++i) {
    if (own_counts_[i] < kHotUsesMin) continue;
    last_.emplace_back(names_[i]).per_second = own_counts_[i] / std::chrono::duration<double>(kWindow).count();
  }
  counts_ = own_counts_ = {};
  ends_ = (is_recent ? ends_ : now) + kWindow;
  return last_;
}

}  // namespace henge
