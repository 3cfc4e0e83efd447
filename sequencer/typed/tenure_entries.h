// The part of a tenure that replicates its batches as entries (docs/internals/design/0073-whole-batches.md).
//
// Owned by its Tenure, which has a term; on the sequencer's loop. The caller of a task keeps the tenure, and runs one
// task at a time (T5).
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

// The slots of the holders that have promised a new term.
struct EntryReports {
  std::vector<MemberId> members;
  std::vector<EntryWindow> slots;  // of each
  Era closed;                      // the newest that any has named
};

// A record of a batch, by its place in memory.
struct MintedRecord {
  LoadedKey* key = nullptr;  // its batch keeps it
  PageNumber page = 0;
  RecordTraits traits;
};

class TenureEntries {
 public:
  explicit TenureEntries(Tenure& tenure) : tenure_(tenure) {}

  // Decides on the batches that earlier terms have left pending (T42). Afterwards a majority and this node have applied
  // those that count.
  Task<absl::Status> Open(EntryReports reports);

  struct Addition {
    RecordBatch stored;                     // its records and results; both may be empty
    std::vector<MintedRecord> minted = {};  // one for each of its records
    Era era;
    std::string caches;          // as in EntryMessage
    std::shared_ptr<void> keys;  // is kept until a majority and this node have applied the batch
  };
  // Ends once a majority has the next entry, and has applied the batch before.
  Task<absl::Status> Append(Addition addition, RoundOptions options);

  // Tells the holders that the last batch counts, since no entry will follow.
  void End();

  // The last entry that a majority has taken.
  const EntryHeader& last() const { return last_; }
  // Holders take no batch of an earlier era.
  Era closed() const { return closed_; }

 private:
  struct Sent {
    EntryMessage message;
    std::vector<ScannedRecord> records = {};  // for hints
    std::vector<MintedRecord> minted = {};    // for as long as `keys`; empty for the batch of an earlier term
    std::shared_ptr<void> keys = {};
  };

  // The entry with `batch`, from a holder that has reported it; null if `batch` is empty.
  Task<absl::StatusOr<std::shared_ptr<Sent>>> Fetch(const EntryReports* reports, BatchName batch);
  // What the batch replaces in this node's replica now, and so in each equal one (P44).
  std::optional<BatchBase> BaseOf(const Sent& batch) const;
  Task<absl::Status> Send(std::shared_ptr<Sent> sent, RoundOptions options);

  Tenure& tenure_;
  EntryHeader last_;
  std::shared_ptr<Sent> unapplied_;  // the batch that the next entry names as the previous one
  Era closed_;
};

}  // namespace henge
