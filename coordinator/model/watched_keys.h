// WatchedKeys holds the current values of the keys that one watch covers, in the order of their changes.
//
// It is a plain value without I/O. A watcher is only a cursor into it, so a slow watcher takes no memory, and just
// skips the values that were replaced meanwhile. Only recent deletes are kept. A watcher that may have missed a
// discarded delete gets a new snapshot (T29).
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
  std::vector<std::string> values;  // Empty if the key is deleted or has expired.
  uint64_t version = 0;             // Set only in a linearizable bucket.

  bool operator==(const WatchedValue&) const = default;
};

struct WatchedKey {
  std::string key;
  WatchedValue value;
};

// One message to a watcher.
struct WatchNews {
  bool begins_snapshot = false;  // True if a snapshot begins before `changes`.
  std::vector<std::shared_ptr<const WatchedKey>> changes;
  // True if a snapshot ends after `changes`. Keys that the snapshot has not named have no value.
  bool ends_snapshot = false;

  bool empty() const { return !begins_snapshot && !ends_snapshot && changes.empty(); }
};

class WatchedKeys {
 public:
  static constexpr size_t kDeletesKept = 1024;

  // The position of one watcher.
  struct Cursor {
    enum class Stage : uint8_t { kNew, kInSnapshot, kCurrent } stage = Stage::kNew;
    uint64_t told = 0;  // The sequence number of the last change that the watcher has received or skipped.
    // The number of the last change before the watcher's snapshot. Deletes up to that change are not reported.
    uint64_t snapshot = 0;
  };

  explicit WatchedKeys(size_t deletes_kept = kDeletesKept) : deletes_kept_(deletes_kept) {}

  // Sets the value of `key`. Returns true if the value has changed.
  bool Set(const std::string& key, WatchedValue value);
  // Returns the value of `key`, or null if it has none.
  const WatchedValue* Find(const std::string& key) const;
  // Returns the keys that have a value.
  std::vector<std::string> Keys() const;

  // Returns the next changes for `cursor`, and advances it: as many as fit into `bytes_max`, but at least one. The
  // result is empty if the cursor is up to date.
  WatchNews Next(Cursor* cursor, size_t bytes_max) const;

  // Returns the number of changes so far.
  uint64_t changes() const { return last_; }
  // Returns the approximate memory that this object takes.
  size_t bytes() const { return bytes_; }

 private:
  void Remove(uint64_t number);

  size_t deletes_kept_;
  std::map<std::string, uint64_t> numbers_;  // The number of each key's last change.
  absl::btree_map<uint64_t, std::shared_ptr<const WatchedKey>> changes_;
  // The sequence numbers of the deletes that are still kept, ascending. Some of the deleted keys may have been written
  // again.
  std::deque<uint64_t> deletes_;
  uint64_t last_ = 0;
  uint64_t forgotten_ = 0;  // The number of the last delete that was discarded.
  size_t bytes_ = 0;
};

}  // namespace henge
