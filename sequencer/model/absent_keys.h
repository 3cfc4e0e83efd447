// Lets WATCH detect that an absent key was created and deleted again, even if its tombstone has since been erased.
//
// These types do no I/O. Each shard's sequencer owns one AbsentKeys table.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/container/flat_hash_map.h"
#include "core/model/ring/record_key.h"

namespace henge {

// The version of an absent key under WatchUse::kTransaction (docs/internals/FORMAT.md). Each field is a short hash.
struct AbsentVersion {
  // A hash of the timestamp of the key's delete, or 0 if the key has no tombstone. In a cache it is a unique number
  // instead.
  uint32_t tombstone = 0;
  // A hash of the partition's floor, a counter that must rise before any later tombstone is erased.
  uint16_t floor = 0;
  uint16_t bucket = 0;  // Hashes the bucket's id and its last SWAPDB.

  static AbsentVersion Of(uint64_t tombstone_stamp, const RecordKey& key, uint64_t floor, uint64_t exchange);
  // Returns an even, negative number. No other version is negative.
  int64_t Encode() const;
  static std::optional<AbsentVersion> Decode(int64_t version);
};

// The absent keys that clients have watched, each with its version. An entry means that nobody has created the key
// since that version was handed out. New entries evict the oldest ones.
class AbsentKeys {
 public:
  // At least this many of the newest entries are kept.
  static constexpr size_t kKeysKept = 32'768;

  bool empty() const { return newer_.empty() && older_.empty(); }
  // Returns the key's version only if it was noted in the same `tenure` (one unbroken period as the partition's
  // sequencer). Between two tenures, another sequencer may have created the key.
  std::optional<AbsentVersion> Find(const RecordKey& key, uint64_t tenure) const;
  void Note(const RecordKey& key, uint64_t tenure, AbsentVersion version);
  void Forget(const RecordKey& key);

 private:
  struct Entry {
    uint64_t tenure = 0;
    AbsentVersion version;
  };

  // Two generations of entries, indexed by the key's hash. No key is in both.
  absl::flat_hash_map<uint64_t, Entry> newer_;
  absl::flat_hash_map<uint64_t, Entry> older_;
};

}  // namespace henge
