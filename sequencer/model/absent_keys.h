// Lets WATCH tell whether an absent key was created and deleted again, even if its tombstone has since been erased.
//
// Pure values. One shard's sequencer owns the table.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/container/flat_hash_map.h"
#include "core/model/ring/record_key.h"

namespace henge {

// The version of an absent key under WatchUse::kTransaction (docs/internals/FORMAT.md). Each field is a short hash.
struct AbsentVersion {
  // Hashes the stamp of the key's delete, or is 0 without one. In a cache it is a unique number instead.
  uint32_t tombstone = 0;
  uint16_t floor = 0;   // Hashes the partition's floor. No later tombstone is erased while the floor stays.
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
  // Finds an entry only if `tenure` made it, because another sequencer may have created the key in between.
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
