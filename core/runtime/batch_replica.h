// Reads and writes several records of one partition at a time, in the replica on a sequencer's own shard.
//
// Implemented by replica/, and called on the shard's loop. As with a peer's request, the replica checks that a call
// matches the partition's current owners (the layout epoch) and its rounds of tombstone collection (the era). Records
// of dropped buckets count as absent. `done` may run before the call returns.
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
    bool stores = false;  // True if the records add new data, which a nearly full disk refuses.
    // True if the records come from this shard's sequencer, which then needs no notice of the change.
    bool own = false;
    // True if the records come from another site. In `records`, a key's main record must then precede the records with
    // its further pages.
    bool arrived = false;
    // True if the sender's next write waits for this one, so that the store must not wait for further writes.
    bool urgent = false;
    // Runs just before the writes, in the same step of the loop. If it returns an error, nothing is written.
    absl::AnyInvocable<absl::Status()> admit;
    // Either empty, or parallel to `records`. If an element is set, it describes the stored record that the new record
    // replaces, as of this call. The new record is then written without a merge or decoding, and the sequencer is not
    // notified (P44).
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
