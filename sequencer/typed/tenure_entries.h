// The part of a tenure that replicates its batches as entries (docs/internals/design/0073-whole-batches.md).
//
// Owned by its Tenure, which has a term; on the sequencer's loop. The caller of a task keeps the tenure alive. It runs
// one task at a time, because only one batch may be in flight (T5).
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

// The windows of the holders that have promised a new term.
struct EntryReports {
  std::vector<MemberId> members;
  std::vector<EntryWindow> windows;  // The window of each of `members`, in the same order.
  Era closed;                        // The newest closed era that any of the holders has reported.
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

  // Decides which of the batches count that earlier terms have left pending (T42). Afterwards a majority and this node
  // have applied those batches.
  Task<absl::Status> Open(EntryReports reports);

  struct Addition {
    RecordBatch stored;                     // The records and results that the entry stores. Both may be empty.
    std::vector<MintedRecord> minted = {};  // One element for each record of `stored`.
    Era era;
    std::string caches;          // The encoded changes of caches, or empty.
    std::shared_ptr<void> keys;  // Keeps the keys loaded until a majority and this node have applied the batch.
  };
  // Sends the next entry. Returns once a majority has taken it, and has applied the batch before it.
  Task<absl::Status> Append(Addition addition, RoundOptions options);

  // Tells the holders that the last batch counts, since no entry will follow.
  void End();

  // Returns the last entry that a majority has taken.
  const EntryHeader& last() const { return last_; }
  // Returns the era below which the holders take no new batch.
  Era closed() const { return closed_; }

 private:
  struct Sent {
    EntryMessage message;
    // The batch's records, from which hints are made for holders that miss it.
    std::vector<ScannedRecord> records = {};
    // Valid only while `keys` is set. It is empty for the batch of an earlier term.
    std::vector<MintedRecord> minted = {};
    std::shared_ptr<void> keys = {};
  };

  // Fetches the entry with `batch` from a holder that has reported it. Returns null if `batch` is empty.
  Task<absl::StatusOr<std::shared_ptr<Sent>>> Fetch(const EntryReports* reports, BatchName batch);
  // Returns what the batch replaces in this node's replica now, and so in each equal replica (P44).
  std::optional<BatchBase> BaseOf(const Sent& batch) const;
  Task<absl::Status> Send(std::shared_ptr<Sent> sent, RoundOptions options);

  Tenure& tenure_;
  EntryHeader last_;
  std::shared_ptr<Sent> unapplied_;  // The committed batch that the next entry names as the previous one, or null.
  Era closed_;
};

}  // namespace henge
