// Receives *cuts* from other sites. A cut is a consistent set of changes to one partition, which must take effect
// atomically (S31, S32; docs/internals/design/0090-sites.md).
//
// Owned by a KeyLoader, on the sequencer's loop. A cut with a single part becomes one batch. A larger cut is *staged*:
// its parts are stored in the partition until all have arrived. From then on, whichever node is the sequencer continues
// to apply the cut, even if its sender is gone.
#pragma once

#include <memory>
#include <vector>

#include "sequencer/sites/patch_sources.h"
#include "sequencer/typed/tenure.h"
#include "sites/model/staged_cuts.h"

namespace henge {

class CutReceiver {
 public:
  // An Owner is a reference that keeps this object and its Tenure alive.
  using Owner = std::shared_ptr<void>;
  explicit CutReceiver(Tenure& tenure) : tenure_(tenure) {}

  // Loads the list of the cuts whose parts are stored in the partition. Call it before this sequencer runs its first
  // job. `is_caught_up` means that this node's replica has every record that a majority has.
  Task<absl::Status> Open(Owner owner, bool is_caught_up);
  // Applies `part` if it is a whole cut, and otherwise stores it until its cut is complete. After an error the sender
  // may try again.
  Task<absl::StatusOr<CutPart::End>> Take(Owner owner, CutPart part);
  // Returns a completion that is set when Tenure::half_filled, the list of the buckets with a half-applied cut, may
  // have changed.
  StatusCompletion NextChange() { return waiting_.emplace_back(); }

 private:
  using Answer = CutPart::Answer;

  absl::Status CheckMayTake(const CutPart& part);
  JointEra Floor() const;
  bool HasPredecessor(const CutPart& part);
  Task<void> AwaitChange(MonotonicTime until);
  void NoteChange();
  void NoteTaken(uint64_t cut);

  // Turns the part's patches into whole records. Returns false if the sender must send whole records instead.
  Task<absl::StatusOr<bool>> RebuildPatches(CutPart* part);
  // Returns the local records to replicate for `parcel`. Afterwards the caller must check that `parcel.stamp` isn't
  // below Floor(), which may rise during the call.
  Task<absl::StatusOr<std::vector<ScannedRecord>>> Prepare(Parcel parcel);
  Task<absl::StatusOr<Answer>> TakeWhole(CutPart part);

  // Returns the staged cut, or null if it isn't staged.
  StagedCut* Find(SiteId site, uint64_t cut);
  StagedCut& PlaceFor(const CutPart& part);
  // Frees the stored parts of interrupted transfers from the same site, which the now complete cut of `part` makes
  // useless.
  void GiveUpLeftovers(const CutPart& part);
  uint32_t CountStaged(const CutPart& part);
  Task<absl::StatusOr<Answer>> TakeStaged(Owner owner, CutPart part);
  StatusCompletion Stage(const CutPart& part);
  ScannedRecord MakeRecord(RecordKey key, std::string value);
  // Replicates the list of the staged cuts together with `records`.
  StatusCompletion Store(std::vector<ScannedRecord> records, bool stores, Tenure::Age age);
  // Returns the value of a staging record, or an empty string if there is no such record.
  Task<absl::StatusOr<std::string>> ReadStaged(RecordKey key, bool asks_holders);

  // Starts the task that applies the complete cuts, and frees the abandoned ones.
  void BeginWork(Owner owner);
  Task<void> Work(Owner owner);
  Task<absl::Status> ApplyNextPart(StagedCut cut);
  StatusCompletion Free(StagedCut& cut);
  void ShowDueBuckets();

  Tenure& tenure_;
  // The cuts whose parts are stored in the partition, as they will be once the batches in flight are applied.
  std::vector<StagedCut> staged_;
  std::vector<uint64_t> taken_;  // The ids of the last cuts that this sequencer has put into batches.
  PatchSources sources_{tenure_.core, tenure_.partition(), staged_};
  bool is_open_ = false;
  bool works_ = false;
  StatusCompletions waiting_;
};

}  // namespace henge
