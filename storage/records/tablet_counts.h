// The keys and bytes of each tablet in a store. A bucket's own counts also include the copies that a split makes (T58).
//
// Owned by the engine. Only its commit worker changes them; any thread reads them, and nobody waits under the lock. The
// store knows a tablet's records by their tags. A together bucket may be older than these counts, and needs none.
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
    KeyCounts keys;  // of its one bucket
    uint64_t bytes = 0;
  };
  using Counts = std::map<std::pair<BucketId, PartitionId>, OfTablet>;
  struct Change {
    KeyChange keys;
    uint64_t added_bytes = 0;
    uint64_t replaced_bytes = 0;
  };

  // These two put the counts of a tablet into `changed`, with the change.
  void Apply(const RecordKey& key, const Change& change, int64_t now_ms, Counts* changed) const;
  void Empty(BucketId bucket, PartitionId partition, Counts* changed) const;
  // The names and values of the metadata that the same batch has to store (docs/internals/FORMAT.md, "Key counts").
  static std::vector<std::pair<std::string, std::string>> NotesOf(const Counts& changed);
  // After that batch.
  void Publish(Counts changed);

  // `name` is that of a note, without kKeyCountsPrefix. DATA_LOSS if either has another form.
  absl::Status Load(std::string_view name, std::string_view note);
  static bool IsNameOfTablet(std::string_view name) { return name.find('-') != std::string_view::npos; }
  void Clear();
  // For the commit worker.
  const Counts& all() const { return counts_; }

  BucketKeys At(BucketId bucket, PartitionId partition, int64_t now_ms) const;

 private:
  mutable std::mutex mutex_;
  Counts counts_;  // the commit worker reads it without the lock
};

}  // namespace henge
