// Takes the cuts that other sites make of a tenure's partition (S31, S32; docs/internals/design/0090-sites.md).
//
// Owned by the tenure's KeyLoader, on the sequencer's loop. A cut of one part is one batch. A larger one is staged in
// the partition until it is complete. From then on each tenure goes on applying it, whatever has become of its sender.
#pragma once

#include <memory>
#include <vector>

#include "sequencer/sites/patch_sources.h"
#include "sequencer/typed/tenure.h"
#include "sites/model/staged_cuts.h"

namespace henge {

class CutReceiver {
 public:
  // `owner` keeps this object, and the tenure.
  using Owner = std::shared_ptr<void>;
  explicit CutReceiver(Tenure& tenure) : tenure_(tenure) {}

  // Before the tenure's first job. With `is_caught_up` this node's replica has all that a majority has.
  Task<absl::Status> Open(Owner owner, bool is_caught_up);
  // After an error the sender may try again.
  Task<absl::StatusOr<CutPart::End>> Take(Owner owner, CutPart part);
  // Ends when it is worth looking at the tenure's `half_filled` again.
  StatusCompletion NextChange() { return waiting_.emplace_back(); }

 private:
  using Answer = CutPart::Answer;

  absl::Status CheckMayTake(const CutPart& part);
  JointEra Floor() const;
  bool HasPredecessor(const CutPart& part);
  Task<void> AwaitChange(MonotonicTime until);
  void NoteChange();
  void NoteTaken(uint64_t cut);

  // False if the sender has to send whole records.
  Task<absl::StatusOr<bool>> RebuildPatches(CutPart* part);
  // The records to replicate for a parcel. Its stamp has to be checked afterwards.
  Task<absl::StatusOr<std::vector<ScannedRecord>>> Prepare(Parcel parcel);
  Task<absl::StatusOr<Answer>> TakeWhole(CutPart part);

  // Null if it isn't staged.
  StagedCut* Find(SiteId site, uint64_t cut);
  StagedCut& PlaceFor(const CutPart& part);
  // Frees the unfinished cuts that this one has replaced.
  void GiveUpLeftovers(const CutPart& part);
  uint32_t CountStaged(const CutPart& part);
  Task<absl::StatusOr<Answer>> TakeStaged(Owner owner, CutPart part);
  StatusCompletion Stage(const CutPart& part);
  ScannedRecord MakeRecord(RecordKey key, std::string value);
  // Replicates the list of the staged cuts together with `records`.
  StatusCompletion Store(std::vector<ScannedRecord> records, bool stores, Tenure::Age age);
  // Empty if there is no such record.
  Task<absl::StatusOr<std::string>> ReadStaged(RecordKey key, bool asks_holders);

  // Applies the complete cuts, and frees the abandoned ones.
  void BeginWork(Owner owner);
  Task<void> Work(Owner owner);
  Task<absl::Status> ApplyNextPart(StagedCut cut);
  StatusCompletion Free(StagedCut& cut);
  void ShowDueBuckets();

  Tenure& tenure_;
  std::vector<StagedCut> staged_;  // as the entries under way will leave them
  std::vector<uint64_t> taken_;    // the last cuts that are in entries of this tenure
  PatchSources sources_{tenure_.core, tenure_.partition(), staged_};
  bool is_open_ = false;
  bool works_ = false;
  StatusCompletions waiting_;
};

}  // namespace henge
