// The part of a Tenure that replicates its batches of writes as log entries. A replica applies an entry's batch only
// once a majority has stored the entry (docs/internals/design/0073-whole-batches.md).
//
// Owned by a Tenure that a majority has elected; runs on the sequencer's loop. The caller of a task must keep the
// Tenure alive, and must run one task at a time, because only one batch may be in flight (T5).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sequencer/entries/holder/entry_message.h"
#include "sequencer/model/batch_message.h"
#include "sequencer/terms/vote_round.h"
#include "sequencer/typed/loaded_keys.h"

namespace henge {

class Tenure;

// What the replicas that have promised a new term have reported about their last log entries.
struct EntryReports {
  std::vector<MemberId> members;
  std::vector<EntryWindow> windows;  // The headers of the last two entries of each of `members`, in the same order.
  // Some replica refuses new batches from before this round of tombstone collection. It is the newest such round
  // reported.
  Era closed;
};

// Locates a record of a batch among the loaded keys.
struct MintedRecord {
  LoadedKey* key = nullptr;  // The batch keeps this key loaded.
  PageNumber page = 0;
  RecordTraits traits;
};

class TenureEntries {
 public:
  explicit TenureEntries(Tenure& tenure) : tenure_(tenure) {}

  // Decides which of the batches that earlier terms have left pending take effect (T42). Afterwards a majority and this
  // node have applied those batches.
  Task<absl::Status> Open(EntryReports reports);

  struct Addition {
    RecordBatch stored;                     // The records and results that the entry stores. Both may be empty.
    std::vector<MintedRecord> minted = {};  // One element for each record of `stored`.
    Era era;
    std::string caches;          // The encoded changes of caches, or empty.
    std::shared_ptr<void> keys;  // Keeps the keys loaded until a majority and this node have applied the batch.
  };
  // Sends the next entry. Returns once a majority has stored it, and has applied the previous entry's batch.
  Task<absl::Status> Append(Addition addition, RoundOptions options);

  // Tells the replicas to apply the last committed batch, since no further entry will tell them.
  void End();

  // Returns the last entry that a majority has stored.
  const EntryHeader& last() const { return last_; }
  // Returns the round of tombstone collection (era) before which the replicas refuse new batches.
  Era closed() const { return closed_; }

 private:
  struct Sent {
    EntryMessage message;
    // The batch's records, from which hints are made for replicas that miss the batch.
    std::vector<ScannedRecord> records = {};
    // Locates the batch's records among the loaded keys. Valid only while `keys` is set, and empty for the batch of an
    // earlier term.
    std::vector<MintedRecord> minted = {};
    std::shared_ptr<void> keys = {};
  };

  // Fetches the entry that carries `batch` from a replica that has reported it. Returns null if `batch` is empty.
  Task<absl::StatusOr<std::shared_ptr<Sent>>> Fetch(const EntryReports* reports, BatchName batch);
  // Describes the stored records that the batch will overwrite on this node. A replica with the same Merkle root can
  // then apply the batch without reading them (P44).
  std::optional<BatchBase> BaseOf(const Sent& batch) const;
  Task<absl::Status> Send(std::shared_ptr<Sent> sent, RoundOptions options);

  Tenure& tenure_;
  EntryHeader last_;
  std::shared_ptr<Sent> unapplied_;  // The committed batch that the next entry names as the previous one, or null.
  Era closed_;
};

}  // namespace henge
