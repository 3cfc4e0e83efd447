// Finds the bytes that the patches of another site's cut may leave out (S36, S37).
//
// Owned by a CutReceiver, on the sequencer's loop. The sources are this node's records of the same names, and the
// staged parts of an unfinished cut. They may be out of date, since each patch has a digest of its result.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sequencer/terms/sequencer_core.h"
#include "sites/model/staged_cuts.h"

namespace henge {

// From this node's replica. An absent record has no bytes.
Completion<absl::StatusOr<std::vector<std::string>>> ReadOwnRecords(SequencerCore& core, PartitionId partition,
                                                                    std::vector<RecordKey> keys);

class PatchSources {
 public:
  // The references outlive it.
  PatchSources(SequencerCore& core, PartitionId partition, const std::vector<StagedCut>& staged)
      : core_(core), partition_(partition), staged_(staged) {}

  Task<absl::StatusOr<CutPart::End>> AnswerOutline(const CutPart* outline);
  // Replaces the patches by their records. False if one doesn't fit, or if a record is no typed one.
  Task<absl::StatusOr<bool>> Rebuild(CutPart* part);

 private:
  struct Found {
    std::vector<SharedRecord> records;
    bool has_leftovers = false;  // at the part's range, or behind it
  };

  Task<absl::StatusOr<Found>> Find(const CutPart* part);
  // The unfinished cuts of the part's site that no complete one has followed.
  std::vector<StagedCut> LeftoversFor(const CutPart& part) const;
  Task<void> SearchLeftover(StagedCut leftover, const CutPart* part, Found* found);
  // None if this node lacks it.
  Task<std::optional<CutPart>> ReadPart(const StagedCut* cut, uint32_t index);

  SequencerCore& core_;
  const PartitionId partition_;
  const std::vector<StagedCut>& staged_;
  std::map<std::pair<uint64_t, uint32_t>, std::string> ends_;  // of the ranges of some parts, by cut and index
};

}  // namespace henge
