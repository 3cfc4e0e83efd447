// Counts the keys and bytes of each tablet (a range of a bucket's slots) in a store. The counts of the whole bucket
// can't serve for that, because they also include the copies that a tablet's split makes (T58).
//
// Owned by the engine. Only its commit worker changes the counts. Any thread may read them, and nobody blocks while
// holding the lock. A tablet's records are recognized by their hash tags. A bucket whose keys all lie in one partition
// (placement "together") may have records from before these counts existed, but doesn't need the counts.
#pragma once

#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/model/ring/record_key.h"
#include "storage/records/key_counts.h"

namespace henge {

class TabletCounts {
 public:
  struct OfTablet {
    KeyCounts keys;  // The key counts of this tablet. They have an entry for only one bucket, the tablet's.
    uint64_t bytes = 0;
  };
  using Counts = std::map<std::pair<BucketId, PartitionId>, OfTablet>;
  struct Change {
    KeyChange keys;
    uint64_t added_bytes = 0;
    uint64_t replaced_bytes = 0;
  };

  // Apply() counts the change of one record, and Empty() resets a tablet to zero. Both only put the tablet's new counts
  // into `changed`, which takes effect with Publish().
  void Apply(const RecordKey& key, const Change& change, int64_t now_ms, Counts* changed) const;
  void Empty(BucketId bucket, PartitionId partition, Counts* changed) const;
  // Returns the names and values of the metadata rows that store `changed`. They must be written in the same batch as
  // the changed records (docs/internals/FORMAT.md, "Key counts").
  static std::vector<std::pair<std::string, std::string>> NotesOf(const Counts& changed);
  // Makes the changed counts visible to readers. Call it once the batch with the rows from NotesOf() is stored.
  void Publish(Counts changed);

  // Loads one tablet's counts from a metadata row with the value `note`. `name` is the row's name without
  // kKeyCountsPrefix. Returns DATA_LOSS if the name or the value is malformed.
  absl::Status Load(std::string_view name, std::string_view note);
  static bool IsNameOfTablet(std::string_view name) { return name.find('-') != std::string_view::npos; }
  void Clear();
  // Returns all counts without locking. Only the commit worker may call this.
  const Counts& all() const { return counts_; }

  BucketKeys At(BucketId bucket, PartitionId partition, int64_t now_ms) const;

 private:
  mutable std::mutex mutex_;
  Counts counts_;  // the commit worker reads it without the lock
};

}  // namespace henge
