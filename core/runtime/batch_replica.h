// Reads and writes several records of one partition at a time, in the replica on a sequencer's own shard.
//
// Implemented by replica/, and called on the shard's loop. It checks the layout epoch and the era as it does for a
// peer's request. Records of dropped buckets count as absent. `done` may run inside a call.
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

  // Reads the canonical bytes of each record, which are empty for an absent one. The result is durable, and includes
  // all earlier writes.
  using ReadAllFn = absl::AnyInvocable<void(absl::StatusOr<std::vector<std::string>>)>;
  virtual void ReadAll(const Place& place, std::vector<RecordKey> keys, ReadAllFn done) = 0;

  struct Merges {
    std::vector<ScannedRecord> records;
    bool stores = false;   // If false, a nearly full disk accepts the records, as it does deletes.
    bool own = false;      // True if the records come from this shard's sequencer, which then isn't told of them.
    bool arrived = false;  // True if the records come from another site. Heads precede their pages.
    // Runs just before the writes, in the same step of the loop. If it returns an error, nothing is written.
    absl::AnyInvocable<absl::Status()> admit;
    // Either empty, or parallel to `records`. An element describes what its record replaces at the time of the call.
    // Such a record is neither merged nor decoded, and the sequencer isn't told of it (P44).
    std::vector<std::optional<Overwrite>> overwrites = {};
    // Runs for each record in the step that writes it. It gets a summary only if the store then holds exactly this
    // record. It must not call the store.
    absl::AnyInvocable<void(const RecordKey&, const std::optional<RecordSummary>&)> written = {};
  };
  // Merges the records into the store. All of them become durable together, or none does (T21).
  virtual void MergeAll(const Place& place, Merges merges, absl::AnyInvocable<void(absl::Status)> done) = 0;

  // Returns the Merkle root of the partition's durable records.
  virtual uint64_t Root(PartitionId partition) const = 0;
  // Returns the Merkle root including the writes in flight, or nullopt if that root may not match the records.
  virtual std::optional<uint64_t> NewestRoot(PartitionId partition) const = 0;
  // Summarizes bytes that ReadAll() has returned. Returns nullopt if they aren't a record.
  virtual std::optional<RecordSummary> Summarize(const RecordKey& key, std::string_view object) const = 0;
};

}  // namespace henge
