// What lets WATCH tell whether an absent key has come and gone, although its tombstone may be erased by then.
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
  uint32_t tombstone = 0;  // of the stamp of the key's delete; 0 without one. In a cache it is unique instead
  uint16_t floor = 0;      // of the partition's floor. While that stays, no later tombstone is erased
  uint16_t bucket = 0;     // of the bucket's id and of its last SWAPDB

  static AbsentVersion Of(uint64_t tombstone_stamp, const RecordKey& key, uint64_t floor, uint64_t exchange);
  // Returns an even, negative number. No other version is negative.
  int64_t Encode() const;
  static std::optional<AbsentVersion> Decode(int64_t version);
};

// The absent keys that clients have watched, each with its version. An entry says that nobody has created the key since
// that version was given out. The oldest entries give way to new ones.
class AbsentKeys {
 public:
  // At least so many of the newest entries stay.
  static constexpr size_t kKeysKept = 32'768;

  bool empty() const { return newer_.empty() && older_.empty(); }
  // An entry counts only for the tenure that has made it: under another sequencer the key may have been created.
  std::optional<AbsentVersion> Find(const RecordKey& key, uint64_t tenure) const;
  void Note(const RecordKey& key, uint64_t tenure, AbsentVersion version);
  void Forget(const RecordKey& key);

 private:
  struct Entry {
    uint64_t tenure = 0;
    AbsentVersion version;
  };

  // Both are by the hash of the key. No key is in both.
  absl::flat_hash_map<uint64_t, Entry> newer_;
  absl::flat_hash_map<uint64_t, Entry> older_;
};

}  // namespace henge
