// The present values of the keys in one scope, in the order of their changes.
//
// A pure value. A watcher is only a cursor into it, so one that reads slowly takes no memory: it skips the values that
// were replaced meanwhile. If it falls behind the deletes that are kept, it gets a new snapshot (T29).
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"

namespace henge {

struct WatchedValue {
  std::vector<std::string> values;  // none: the key is deleted or has expired
  uint64_t version = 0;             // in a linearizable bucket

  bool operator==(const WatchedValue&) const = default;
};

struct WatchedKey {
  std::string key;
  WatchedValue value;
};

// One message to a watcher.
struct WatchNews {
  bool begins_snapshot = false;  // before `changes`
  std::vector<std::shared_ptr<const WatchedKey>> changes;
  bool ends_snapshot = false;  // after them. Keys that it has not named since its begin have no value

  bool empty() const { return !begins_snapshot && !ends_snapshot && changes.empty(); }
};

class WatchedKeys {
 public:
  static constexpr size_t kDeletesKept = 1024;

  // How far one watcher has come.
  struct Cursor {
    enum class Stage : uint8_t { kNew, kInSnapshot, kCurrent } stage = Stage::kNew;
    uint64_t told = 0;      // the number of a change
    uint64_t snapshot = 0;  // the last change before its snapshot. Deletes up to it are no news
  };

  explicit WatchedKeys(size_t deletes_kept = kDeletesKept) : deletes_kept_(deletes_kept) {}

  // Returns whether that is a change.
  bool Set(const std::string& key, WatchedValue value);
  // Null if the key has no value.
  const WatchedValue* Find(const std::string& key) const;
  // Those with a value.
  std::vector<std::string> Keys() const;

  // The next changes for `cursor`: as many as fit `bytes_max`, and at least one. Empty if it is up to date.
  WatchNews Next(Cursor* cursor, size_t bytes_max) const;

  // How many there have been.
  uint64_t changes() const { return last_; }
  // The memory that it takes, about.
  size_t bytes() const { return bytes_; }

 private:
  void Remove(uint64_t number);

  size_t deletes_kept_;
  std::map<std::string, uint64_t> numbers_;  // of each key's last change
  absl::btree_map<uint64_t, std::shared_ptr<const WatchedKey>> changes_;
  std::deque<uint64_t> deletes_;  // ascending; some keys have been written again
  uint64_t last_ = 0;
  uint64_t forgotten_ = 0;  // the last delete that is no longer kept
  size_t bytes_ = 0;
};

}  // namespace henge
