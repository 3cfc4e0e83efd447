#include "coordinator/model/watched_keys.h"

#include <algorithm>
#include <utility>
#include "core/base/check.h"

namespace henge {
namespace {

// Estimated memory that the containers add for each key and for each value.
constexpr size_t kWatchedKeyOverheadBytes = 256;
constexpr size_t kWatchedValueOverheadBytes = 32;

size_t BytesOfWatched(const WatchedKey& change) {
  size_t bytes = 2 * change.key.size() + kWatchedKeyOverheadBytes;
  for (const std::string& value : change.value.values) bytes += value.size() + kWatchedValueOverheadBytes;
  return bytes;
}

}  // namespace

void WatchedKeys::Remove(uint64_t number) {
  const auto change = changes_.find(number);
  HENGE_CHECK(change != changes_.end());
  bytes_ -= BytesOfWatched(*change->second);
  numbers_.erase(change->second->key);
  changes_.erase(change);
}

bool WatchedKeys::Set(const std::string& key, WatchedValue value) {
  const WatchedValue* const before = Find(key);
  if (before == nullptr ? value.values.empty() : *before == value) return false;
  if (const auto known = numbers_.find(key); known != numbers_.end()) Remove(known->second);
  numbers_[key] = ++last_;
  if (value.values.empty()) deletes_.push_back(last_);
  const auto& change = changes_[last_] = std::make_shared<const WatchedKey>(WatchedKey{key, std::move(value)});
  bytes_ += BytesOfWatched(*change);
  if (deletes_.size() <= deletes_kept_) return true;
  if (changes_.contains(deletes_.front())) {
    forgotten_ = deletes_.front();
    Remove(forgotten_);
  }
  deletes_.pop_front();
  return true;
}

const WatchedValue* WatchedKeys::Find(const std::string& key) const {
  const auto known = numbers_.find(key);
  if (known == numbers_.end()) return nullptr;
  const WatchedValue& value = changes_.at(known->second)->value;
  return value.values.empty() ? nullptr : &value;
}

std::vector<std::string> WatchedKeys::Keys() const {
  std::vector<std::string> keys;
  for (const auto& [number, change] : changes_) {
    if (!change->value.values.empty()) keys.push_back(change->key);
  }
  return keys;
}

// A key that changes during a snapshot moves to the end of `changes_`. A snapshot is therefore complete only when the
// cursor has passed all changes.
WatchNews WatchedKeys::Next(Cursor* cursor, size_t bytes_max) const {
  WatchNews news;
  if (cursor->stage == Cursor::Stage::kNew || std::max(cursor->told, cursor->snapshot) < forgotten_) {
    *cursor = {.stage = Cursor::Stage::kInSnapshot, .told = 0, .snapshot = last_};
    news.begins_snapshot = true;
  }
  size_t bytes = 0;
  for (auto at = changes_.upper_bound(cursor->told); at != changes_.end(); ++at) {
    const auto& [number, change] = *at;
    if (!change->value.values.empty() || number > cursor->snapshot) {
      bytes += BytesOfWatched(*change);
      if (bytes > bytes_max && !news.changes.empty()) return news;
      news.changes.push_back(change);
    }
    cursor->told = number;
  }
  news.ends_snapshot = std::exchange(cursor->stage, Cursor::Stage::kCurrent) == Cursor::Stage::kInSnapshot;
  return news;
}

}  // namespace henge
