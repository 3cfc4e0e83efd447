// Counts the keys in each bucket of a store: all records, and those with a live value.
//
// A value of the engine's commit worker. Each batch also stores the new counts, so they match the records even
// after a crash. Pure: the caller passes the wall time.
//
// A value expires without a write. So keys that expire are counted by time slots. A slot is at most a sixteenth of the
// value's time to live. The count is exact except for keys in the present slot. Of these it includes the same share as
// the part of the slot that is left.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "core/base/ids.h"
#include "core/model/versions/expiring_keys.h"
#include "core/model/versions/key_kind.h"

namespace henge {

// The kinds of a record before and after a write.
struct KeyChange {
  KeyKind before;
  KeyKind after;
};

// The keys of one bucket at some instant.
struct BucketKeys {
  BucketId bucket;
  uint64_t records = 0;        // including those whose values are deleted or expired
  uint64_t live = 0;           // with a value
  bool estimated = false;      // some values are about to expire
  uint64_t bytes = 0;          // of the records with their keys, before compression. Only a tablet has this count
  uint64_t cleared = 0;        // the dead records that were erased or written again since the counts were loaded
  uint64_t undecided = 0;      // those that `live` leaves out by its estimate, though they may not have expired yet
  ExpiringKeys expiring = {};  // of `live`
};

class KeyCounts {
 public:
  // Notes a write at `now_ms`.
  void Apply(BucketId bucket, const KeyChange& change, int64_t now_ms);

  void Remove(BucketId bucket, KeyKind kind, uint64_t records) { Remove(kind, records, &buckets_[bucket]); }

  bool HasRecords(BucketId bucket) const {
    const auto found = buckets_.find(bucket);
    return found != buckets_.end() && found->second.records > 0;
  }
  // Ascending by bucket.
  std::vector<BucketKeys> At(int64_t now_ms) const;

  // The stored form of one bucket's counts (docs/internals/FORMAT.md, "Key counts").
  std::string Encode(BucketId bucket) const;
  // DATA_LOSS if `bytes` has another form.
  absl::Status Decode(BucketId bucket, std::string_view bytes);

  void Clear() { buckets_.clear(); }

 private:
  // The most time slots of a bucket. Keys that expire in further ones count as dead.
  static constexpr size_t kSlotsMax = 2048;

  struct OfBucket {
    uint64_t records = 0;
    uint64_t lasting = 0;
    uint64_t cleared = 0;                  // as in BucketKeys; it is not stored
    std::map<KeyKind, uint64_t> expiring;  // keys by slot; past slots are removed when there are many
  };

  static void Add(KeyKind kind, int64_t now_ms, OfBucket* counts);
  static void Remove(KeyKind kind, uint64_t records, OfBucket* counts);

  std::map<BucketId, OfBucket> buckets_;
};

}  // namespace henge
