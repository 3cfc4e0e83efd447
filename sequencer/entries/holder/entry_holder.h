// A replica's (holder's) side of the log in which a partition's sequencer replicates batches of writes. It stores each
// log entry as pending, and applies the entry's batch once it hears that a majority has stored the entry (T41).
//
// Owned by the Voter, on its loop. A replica stores only the last two entries of a partition, in two records that are
// called its window. This class mirrors the headers of both in memory, whoever writes them. Each `done` runs once,
// perhaps inside the call.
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
#include "core/model/messages/message_run.h"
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

  // The arguments must outlive this object. `log` gets the job results of each batch that is applied.
  EntryHolder(const VoterPlace& place, const Clock& clock, BatchLog& log) : place_(place), clock_(clock), log_(log) {}

  // Adds a listener that runs when a partition's stored entries change, or one of its batches is applied. The listener
  // must not call the store.
  void OnChange(std::function<void(PartitionId)> changed) { listeners_.push_back(std::move(changed)); }
  // The callbacks by which this shard's sequencer keeps its loaded keys up to date. They must not call the store.
  struct LoadedKeysLink {
    // Returns whether the sequencer has keys of the partition, and so must hear of each record that others write.
    std::function<bool(PartitionId)> has_keys = [](PartitionId) { return false; };
    // Reports the stored form of a record that this shard's sequencer has created in the given term. The term is empty
    // if the sequencer had no majority.
    std::function<void(Term, const RecordKey&, const std::optional<RecordSummary>&)> written = [](auto&&...) {};
  };
  void LinkLoadedKeys(LoadedKeysLink link) { loaded_keys_ = std::move(link); }
  const LoadedKeysLink& loaded_keys() const { return loaded_keys_; }
  // Registers `keep`, which gets the published messages of each batch that is applied (T65). It must not call the
  // store.
  void KeepMessagesWith(std::function<void(MessageRun, Duration)> keep) { keep_messages_ = std::move(keep); }
  // Passes on the messages of a batch that is being applied, if it has any.
  void KeepMessages(MessageRun published, Duration held_for) const {
    if (!published.messages.empty()) keep_messages_(std::move(published), held_for);
  }

  // Notes that a repair, a move or another writer is writing one of the two records that store a partition's entries.
  // `record` is empty for an erasure.
  void OnWrite(const RecordKey& key, const Object& record);

  // Reads the partition's last two entries (its window) from the store, once in each process. Window(), OldestPending()
  // and Report() need them to be loaded.
  void Load(PartitionId partition, Done done);
  bool IsLoaded(PartitionId partition) { return partitions_[partition].loaded; }
  const EntryWindow& Window(PartitionId partition) { return partitions_[partition].window; }
  // Returns the id of the oldest batch that this store has not applied although clients may have got its replies.
  // Returns 0 if there is none.
  uint64_t OldestPending(PartitionId partition);
  // Returns what a new sequencer needs to know about this replica's entries. `recall` is copied into the report
  // unchanged.
  EntryReport Report(PartitionId partition, std::string recall);

  // Refuses from now on new batches that were made before `era`, a round of tombstone collection, so that this round
  // can erase tombstones safely (T44). Returns false, and changes nothing, if such a batch may yet be applied.
  bool Close(PartitionId partition, Era era);

  // Tracks until `until` which batches each partition applies and misses, so that a backup can combine the owners'
  // copies into a consistent state (T52). Load() must have run for the partitions. A time in the past ends the
  // tracking.
  void FollowBatches(MonotonicTime until);
  // Returns the range of batches that the partition has applied without a gap, or null unless FollowBatches() is
  // tracking them.
  BatchSpan* FollowedSpan(PartitionId partition);
  // Returns each partition's range of applied batches, or nothing unless FollowBatches() is tracking them. To describe
  // a copy of the store, take `has` from a call before the copy is made, and `needs` from a call after it.
  std::vector<BatchSpan> Spans();

  // Returns a counter that rises whenever this store may have got a part of a batch without all earlier batches (S30).
  uint64_t CountGaps(PartitionId partition) { return partitions_[partition].gaps; }
  void NoteGap(PartitionId partition) { ++partitions_[partition].gaps; }

  // Notes a write of the record that lists the partition's staged cuts: snapshots from another site that are stored
  // first and then applied in parts. While such a snapshot is half applied, a copy of the partition is not consistent
  // (S32).
  void OnStagedList(PartitionId partition, const Object& record);

  struct Offer {
    EntryMessage message;
    bool own = false;  // The entry comes from this shard's sequencer.
    // Runs right before the write. If it returns an error, nothing is written.
    absl::AnyInvocable<absl::Status()> admit;
  };
  // Stores the entry as pending, and applies the previous entry's batch in the same write. `done` gets false if this
  // replica lacks that batch.
  void Take(const Place& place, Offer offer, absl::AnyInvocable<void(absl::StatusOr<bool>)> done);
  // Applies the batch of an entry that a majority has stored.
  void Settle(const Place& place, EntryMessage message, Done done);

  // Returns INTERNAL if the partition's state breaks an invariant of its fields. Call it between turns of the loop.
  absl::Status CheckInvariants(PartitionId partition) const;

 private:
  // A pending batch that is kept in memory, so that the next entry can apply it without a read.
  struct Held {
    BatchName name;
    uint64_t index = 0;  // The position of the batch's entry in the partition's log.
    std::string body;
    MonotonicTime since;
    int writes = 0;  // The number of writes in flight that apply the batch.
  };
  struct Partition {
    // The headers of the partition's last two entries, including entries that are still being written. An entry's index
    // decides which of the two positions it takes. No header names a batch with an id above the header's ballot.
    EntryWindow window;
    // The stored form of the two records that hold the entries. An element is empty unless this object was the last to
    // write that record.
    std::array<std::optional<RecordSummary>, kEntryWindowSize> stored;
    bool loaded = false;       // The window has been read from the store.
    bool applies_cut = false;  // True while a snapshot from another site is half applied.
    // Counts the erasures of the records that hold the entries. A read or a write that overlaps an erasure is out of
    // date.
    uint32_t erasures = 0;
    uint32_t gaps = 0;
    // The id of the newest batch that this process has applied durably, or 0.
    uint64_t applied = 0;
    // New batches from before this round of tombstone collection are refused. Closed() sets it on first use, and it
    // only rises.
    std::optional<Era> closed;
    // `log_` has the job results of every entry below this index that was committed since `unbroken_since`. The index
    // is 0 exactly if `unbroken_since` has no value.
    uint64_t unbroken_until = 0;
    std::optional<MonotonicTime> unbroken_since;
    // The pending batches, without duplicates. A batch with an id up to `applied` stays only while a write of it is in
    // flight.
    std::vector<std::shared_ptr<Held>> held;
  };
  struct Followed {
    BatchSpan span;
    uint64_t next = 0;  // The index of the entry that would follow without a gap.
  };

  void NotifyListeners(PartitionId partition);
  Era Closed(PartitionId partition);
  // Notes that `log_` has all job results of the committed entry with this index.
  void NoteKnown(PartitionId partition, uint64_t index);
  void LoadFrom(PartitionId partition, size_t position, Done done);
  // Returns whether this store can ignore the batch, because the store or a majority has applied it, or because nobody
  // ever will.
  bool IsSettled(PartitionId partition, const BatchName& batch);
  std::shared_ptr<Held> FindHeld(PartitionId partition, const BatchName& batch);
  // Keeps the entry's batch in memory and returns it. Returns null if IsSettled() holds for the batch.
  std::shared_ptr<Held> Hold(PartitionId partition, Entry entry);
  void DropUnneeded(PartitionId partition);
  // Describes the stored record that the entry will overwrite, so that the write needs no read. Returns nullopt if that
  // record is unknown.
  std::optional<Overwrite> OverwriteOfEntryRecord(PartitionId partition, const EntryHeader& header);
  // Describes the stored records that the previous entry's batch will overwrite, so that the write needs no reads. The
  // result is empty unless this replica equals the sequencer's replica as it was when the entry was sent (P44).
  std::vector<std::optional<Overwrite>> OverwritesOfPrevious(PartitionId partition, Offer* offer) const;
  // Inserts the records of the batch `committed` before the records of `merges`. `overwrites` is ignored unless it has
  // an element for each record of the batch.
  absl::Status AddBatch(PartitionId partition, const Held& committed, std::vector<std::optional<Overwrite>> overwrites,
                        BatchReplica::Merges* merges);
  // Writes `merges`, which include the records of `committed` unless that is null.
  void Write(const Place& place, BatchReplica::Merges merges, std::shared_ptr<Held> committed, Done done);

  const VoterPlace& place_;
  const Clock& clock_;
  BatchLog& log_;
  std::vector<std::function<void(PartitionId)>> listeners_;
  LoadedKeysLink loaded_keys_;
  std::function<void(MessageRun, Duration)> keep_messages_ = [](const MessageRun&, Duration) {};
  PartitionTable<Partition> partitions_;
  // One element for each partition while batches are tracked. It is out of date from `follows_until_` on.
  std::vector<Followed> followed_;
  MonotonicTime follows_until_;
};

}  // namespace henge
