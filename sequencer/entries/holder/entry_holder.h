// A holder's side of entries: it stores them as pending, and applies a batch once it hears that a majority has it
// (T41).
//
// Owned by the Voter, on its loop. It mirrors the headers in its slots, whoever writes them. Each `done` runs once,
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

  // All outlive it. `log` gets the results of the batches that it applies.
  EntryHolder(const VoterPlace& place, const Clock& clock, BatchLog& log) : place_(place), clock_(clock), log_(log) {}

  // `changed` runs when a partition's slots or its applied batches change. It must not call the store.
  void OnChange(std::function<void(PartitionId)> changed) { changed_ = std::move(changed); }
  // The sequencer of this shard, for the keys that it has in memory. No function may call the store.
  struct LoadedKeysLink {
    // Whether it has to hear of each record that others write in the partition.
    std::function<bool(PartitionId)> has_keys = [](PartitionId) { return false; };
    // As BatchReplica::Merges::written, for a record that it has minted in this term, or without one.
    std::function<void(Term, const RecordKey&, const std::optional<RecordSummary>&)> written = [](auto&&...) {};
  };
  void LinkLoadedKeys(LoadedKeysLink link) { loaded_keys_ = std::move(link); }
  const LoadedKeysLink& loaded_keys() const { return loaded_keys_; }

  // Somebody else writes a slot. `record` is empty for an erasure.
  void OnWrite(const RecordKey& key, const Object& record);

  // Reads the slots, once in each process. The questions below need it.
  void Load(PartitionId partition, Done done);
  bool IsLoaded(PartitionId partition) { return partitions_[partition].loaded; }
  const EntryWindow& Slots(PartitionId partition) { return partitions_[partition].slots; }
  // The id of the oldest batch that may be acknowledged and that this store holds only as an entry; 0 if there is none.
  uint64_t OldestPending(PartitionId partition);
  EntryReport Report(PartitionId partition, std::string recall);

  // Takes no new batch from before `era` any more, unless an older one may yet be applied (T44). Returns whether it
  // does.
  bool Close(PartitionId partition, Era era);

  // Follows the batches of all partitions from now on, for a cut (T52). The slots are loaded. A past time ends that.
  void FollowBatches(MonotonicTime until);
  // Null unless it follows them.
  BatchSpan* FollowedSpan(PartitionId partition);
  // Of all partitions; empty unless it follows them. A copy has what this says before it is made, and needs what this
  // says afterwards.
  std::vector<BatchSpan> Spans();

  // Rises whenever this store may have got something of a batch without all that came before it (S30).
  uint64_t CountGaps(PartitionId partition) { return partitions_[partition].gaps; }
  void NoteGap(PartitionId partition) { ++partitions_[partition].gaps; }

  // Somebody writes the list of the staged cuts. No copy counts while one of them is half applied (S32).
  void OnStagedList(PartitionId partition, const Object& record);

  struct Offer {
    EntryMessage message;
    bool own = false;                          // of this shard's sequencer
    absl::AnyInvocable<absl::Status()> admit;  // as in BatchReplica::Merges
  };
  // Stores the entry, and applies the batch before it in the same write. `done` gets false if it lacks that batch.
  void Take(const Place& place, Offer offer, absl::AnyInvocable<void(absl::StatusOr<bool>)> done);
  // Applies the batch of an entry that a majority has taken.
  void Settle(const Place& place, EntryMessage message, Done done);

 private:
  // The body of an entry, so that the next one needs no read.
  struct Held {
    BatchName name;
    uint64_t index = 0;
    std::string body;
    int writes = 0;  // that are applying it
  };
  struct Partition {
    EntryWindow slots;
    std::array<std::optional<RecordSummary>, kEntryWindowSize>
        stored;  // of a slot's record, if this object wrote it last
    bool loaded = false;
    bool applies_cut = false;
    uint32_t erasures = 0;
    uint32_t gaps = 0;
    uint64_t applied = 0;  // the newest batch that this process has applied, durably
    std::optional<Era> closed;
    uint64_t unbroken_until = 0;  // as in EntryReport
    std::optional<MonotonicTime> unbroken_since;
    std::vector<std::shared_ptr<Held>> held;
  };

  Era Closed(PartitionId partition);
  // The log has all results of the committed entry with this index.
  void NoteKnown(PartitionId partition, uint64_t index);
  void LoadFrom(PartitionId partition, size_t slot, Done done);
  // Whether this store needs nothing more of the batch: it has applied it, or a majority has, or nobody ever will.
  bool IsSettled(PartitionId partition, const BatchName& batch);
  std::shared_ptr<Held> FindHeld(PartitionId partition, const BatchName& batch);
  std::shared_ptr<Held> Hold(PartitionId partition, Entry entry);
  void DropUnneeded(PartitionId partition);
  // What the entry replaces in its slot, if that is known.
  std::optional<Overwrite> OverwriteOfEntryRecord(PartitionId partition, const EntryHeader& header);
  // What the records of the previous batch replace. Empty unless this replica is as the sequencer's was (P44).
  std::vector<std::optional<Overwrite>> OverwritesOfPrevious(PartitionId partition, Offer* offer) const;
  // Puts the records of `committed` before those of `merges`. `overwrites` is empty, or should have one for each.
  absl::Status AddBatch(PartitionId partition, const Held& committed, std::vector<std::optional<Overwrite>> overwrites,
                        BatchReplica::Merges* merges);
  // `merges` has the records of `committed`, which may be null.
  void Write(const Place& place, BatchReplica::Merges merges, std::shared_ptr<Held> committed, Done done);

  const VoterPlace& place_;
  const Clock& clock_;
  BatchLog& log_;
  std::function<void(PartitionId)> changed_ = [](PartitionId) {};
  LoadedKeysLink loaded_keys_;
  PartitionTable<Partition> partitions_;
  struct Followed {
    BatchSpan span;
    uint64_t next = 0;  // the index that would leave no gap
  };
  std::vector<Followed> followed_;  // by partition
  MonotonicTime follows_until_;
};

}  // namespace henge
