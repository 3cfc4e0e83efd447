// The replica on a sequencer's own shard, for several records of one partition at a time.
//
// Implemented by replica; called on the shard's loop. It checks the layout and the era as for the request of a peer.
// Records of dropped buckets count as absent. `done` may run inside a call.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/model/messages/messages.h"

namespace henge {

class BatchReplica {
 public:
  struct Place {
    PartitionId partition;
    LayoutEpoch epoch;
    Era era;
  };

  virtual ~BatchReplica() = default;

  // The canonical bytes of each record, empty if there is none. They are durable, and include all earlier writes.
  using ReadAllFn = absl::AnyInvocable<void(absl::StatusOr<std::vector<std::string>>)>;
  virtual void ReadAll(const Place& place, std::vector<RecordKey> keys, ReadAllFn done) = 0;

  struct Merges {
    std::vector<ScannedRecord> records;
    bool stores = false;   // else the disk takes them as it takes deletes
    bool own = false;      // of this shard's sequencer, which need not hear of them
    bool arrived = false;  // from another site, with heads before their pages
    // Runs last before the writes, in the same step. With an error nothing is written.
    absl::AnyInvocable<absl::Status()> admit;
    // Empty, or one for each record: what it replaces at the time of the call. Such a record is neither merged nor
    // decoded, and the sequencer doesn't hear of it (P44).
    std::vector<std::optional<Overwrite>> overwrites = {};
    // Runs for each record in the step that writes it. The summary is missing unless the store now has exactly this
    // record. It must not call the store.
    absl::AnyInvocable<void(const RecordKey&, const std::optional<RecordSummary>&)> written = {};
  };
  // All records become durable together, or none does (T21).
  virtual void MergeAll(const Place& place, Merges merges, absl::AnyInvocable<void(absl::Status)> done) = 0;

  // Of the partition's durable records.
  virtual uint64_t Root(PartitionId partition) const = 0;
  // With the writes in flight. None if it may not stand for the records.
  virtual std::optional<uint64_t> NewestRoot(PartitionId partition) const = 0;
  // Of bytes that ReadAll has given. None if they are no record.
  virtual std::optional<RecordSummary> Summarize(const RecordKey& key, std::string_view object) const = 0;
};

}  // namespace henge
