// A holder's side of entries. It stores each entry as pending, and applies its batch once it hears that a majority has
// it (T41).
//
// Owned by the Voter, on its loop. The window of a partition is its last two entry records, and this class mirrors
// their headers in memory, whoever writes them. Each `done` runs once, perhaps inside the call.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/partition_table.h"
#include "core/runtime/clock.h"
#include "sequencer/entries/holder/entry_message.h"
#include "sequencer/entries/holder/voter_place.h"
#include "sequencer/model/batch_log.h"
#include "storage/model/cut.h"

namespace henge {

class EntryHolder {
 public:
  using Place = BatchReplica::Place;
  using Done = absl::AnyInvocable<void(absl::Status)>;

  // The arguments outlive the holder. `log` gets the results of the batches that the holder applies.
  EntryHolder(const VoterPlace& place, const Clock& clock, BatchLog& log) : place_(place), clock_(clock), log_(log) {}

  // Adds a listener that runs when the window or the applied batches of a partition change. It must not call the store.
  void OnChange(std::function<void(PartitionId)> changed) { listeners_.push_back(std::move(changed)); }
  // The callbacks by which this shard's sequencer keeps its loaded keys up to date. They must not call the store.
  struct LoadedKeysLink {
    // Returns whether the sequencer has keys of the partition, and so must hear of each record that others write.
    std::function<bool(PartitionId)> has_keys = [](PartitionId) { return false; };
    // Reports the stored form of a record that the sequencer has minted in the given term, or without a term.
    std::function<void(Term, const RecordKey&, const std::optional<RecordSummary>&)> written = [](auto&&...) {};
  };
  void LinkLoadedKeys(LoadedKeysLink link) { loaded_keys_ = std::move(link); }
  const LoadedKeysLink& loaded_keys() const { return loaded_keys_; }

  // Notes that a repair, a move or another writer is writing an entry record. `record` is empty for an erasure.
  void OnWrite(const RecordKey& key, const Object& record);

  // Reads the partition's window from the store, once in each process. The three functions after IsLoaded() need it.
  void Load(PartitionId partition, Done done);
  bool IsLoaded(PartitionId partition) { return partitions_[partition].loaded; }
  const EntryWindow& Window(PartitionId partition) { return partitions_[partition].window; }
  // Returns the id of the oldest batch that may be acknowledged and that this store holds only as an entry, or 0.
  uint64_t OldestPending(PartitionId partition);
  // Returns what a new sequencer needs to know of this holder. `recall` is passed on as it is.
  EntryReport Report(PartitionId partition, std::string recall);

  // Refuses new batches from before `era` from now on, so that reaping may pass it (T44). Returns false, and changes
  // nothing, if such a batch may yet be applied.
  bool Close(PartitionId partition, Era era);

  // Tracks which batches each partition gets until `until`, so that a backup can make a consistent cut (T52). The
  // windows must be loaded. A time in the past ends the tracking.
  void FollowBatches(MonotonicTime until);
  // Returns the tracked span of the partition, or null if no batches are being tracked.
  BatchSpan* FollowedSpan(PartitionId partition);
  // Returns the spans of all partitions, or none if no batches are being tracked. A copy of the store has at least what
  // `has` says before the copy, and needs at most what `needs` says after it.
  std::vector<BatchSpan> Spans();

  // Returns a counter that rises whenever this store may have got a part of a batch without all earlier batches (S30).
  uint64_t CountGaps(PartitionId partition) { return partitions_[partition].gaps; }
  void NoteGap(PartitionId partition) { ++partitions_[partition].gaps; }

  // Notes a write of the partition's list of staged cuts. While such a cut is half applied, a copy of the partition is
  // not consistent (S32).
  void OnStagedList(PartitionId partition, const Object& record);

  struct Offer {
    EntryMessage message;
    bool own = false;  // The entry comes from this shard's sequencer.
    // Runs right before the write, which an error prevents.
    absl::AnyInvocable<absl::Status()> admit;
  };
  // Stores the entry, and applies the batch before it in the same write. `done` gets false if the holder lacks that
  // batch.
  void Take(const Place& place, Offer offer, absl::AnyInvocable<void(absl::StatusOr<bool>)> done);
  // Applies the batch of an entry that a majority has taken.
  void Settle(const Place& place, EntryMessage message, Done done);

  // Returns INTERNAL if the partition's state breaks an invariant of its fields. Call it between turns of the loop.
  absl::Status CheckInvariants(PartitionId partition) const;

 private:
  // A pending batch that is kept in memory, so that the next entry can apply it without a read.
  struct Held {
    BatchName name;
    uint64_t index = 0;  // The place of its entry in the chain.
    std::string body;
    int writes = 0;  // The number of writes in flight that apply the batch.
  };
  struct Partition {
    // The headers of the entry records, with those that are being written. Each lies at the position that its index
    // gives, and names no batch with an id above its ballot.
    EntryWindow window;
    // The stored form of each entry record, if this object has written it last.
    std::array<std::optional<RecordSummary>, kEntryWindowSize> stored;
    bool loaded = false;       // The window has been read from the store.
    bool applies_cut = false;  // A staged cut is half applied.
    // Counts the erasures of entry records. A read or a write that overlaps one is out of date.
    uint32_t erasures = 0;
    uint32_t gaps = 0;
    // The id of the newest batch that this process has applied durably, or 0.
    uint64_t applied = 0;
    // New batches of earlier eras are refused. It has a value from its first use on, and only rises.
    std::optional<Era> closed;
    // Since `unbroken_since`, the log has got the results of each committed entry below this index. It is 0 exactly if
    // `unbroken_since` has no value.
    uint64_t unbroken_until = 0;
    std::optional<MonotonicTime> unbroken_since;
    // The pending batches, each of them once. A batch up to `applied` stays only while a write of it is in flight.
    std::vector<std::shared_ptr<Held>> held;
  };
  struct Followed {
    BatchSpan span;
    uint64_t next = 0;  // The index of the entry that would follow without a gap.
  };

  void NotifyListeners(PartitionId partition);
  Era Closed(PartitionId partition);
  // Notes that the log has all results of the committed entry with this index.
  void NoteKnown(PartitionId partition, uint64_t index);
  void LoadFrom(PartitionId partition, size_t position, Done done);
  // Returns whether this store needs nothing more of the batch: it has applied it, or a majority has, or nobody will.
  bool IsSettled(PartitionId partition, const BatchName& batch);
  std::shared_ptr<Held> FindHeld(PartitionId partition, const BatchName& batch);
  // Keeps the entry's batch in memory and returns it. Returns null if the batch is settled.
  std::shared_ptr<Held> Hold(PartitionId partition, Entry entry);
  void DropUnneeded(PartitionId partition);
  // Returns what the entry replaces in its entry record, if that is known without a read.
  std::optional<Overwrite> OverwriteOfEntryRecord(PartitionId partition, const EntryHeader& header);
  // Returns what the records of the previous batch replace, which saves their reads. The result is empty unless this
  // replica equals the sequencer's at the time when it sent the entry (P44).
  std::vector<std::optional<Overwrite>> OverwritesOfPrevious(PartitionId partition, Offer* offer) const;
  // Puts the records of `committed` before those of `merges`. `overwrites` is ignored unless it has one for each
  // record.
  absl::Status AddBatch(PartitionId partition, const Held& committed, std::vector<std::optional<Overwrite>> overwrites,
                        BatchReplica::Merges* merges);
  // Writes `merges`, which include the records of `committed` unless that is null.
  void Write(const Place& place, BatchReplica::Merges merges, std::shared_ptr<Held> committed, Done done);

  const VoterPlace& place_;
  const Clock& clock_;
  BatchLog& log_;
  std::vector<std::function<void(PartitionId)>> listeners_;
  LoadedKeysLink loaded_keys_;
  PartitionTable<Partition> partitions_;
  // One element for each partition while batches are tracked. It is out of date from `follows_until_` on.
  std::vector<Followed> followed_;
  MonotonicTime follows_until_;
};

}  // namespace henge
