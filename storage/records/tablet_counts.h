// Counts the keys and bytes of each tablet in a store. A bucket's own counts can't serve for that: they also include
// the copies that a split makes (T58).
//
// Owned by the engine. Only its commit worker changes the counts. Any thread may read them, and nobody blocks while
// holding the lock. A tablet's records are recognized by their hash tags. A together bucket may be older than these
// counts, and doesn't need them.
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
    KeyCounts keys;  // Holds only the tablet's bucket.
    uint64_t bytes = 0;
  };
  using Counts = std::map<std::pair<BucketId, PartitionId>, OfTablet>;
  struct Change {
    KeyChange keys;
    uint64_t added_bytes = 0;
    uint64_t replaced_bytes = 0;
  };

  // Apply and Empty put the tablet's new counts into `changed`. The counts take effect with Publish.
  void Apply(const RecordKey& key, const Change& change, int64_t now_ms, Counts* changed) const;
  void Empty(BucketId bucket, PartitionId partition, Counts* changed) const;
  // Returns the names and values of the metadata notes that must be stored in the batch that makes the changes
  // (docs/internals/FORMAT.md, "Key counts").
  static std::vector<std::pair<std::string, std::string>> NotesOf(const Counts& changed);
  // Makes the changed counts visible. Call it once the batch with their notes is stored.
  void Publish(Counts changed);

  // Loads one tablet's counts from a note. `name` omits kKeyCountsPrefix. Returns DATA_LOSS if either is malformed.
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
