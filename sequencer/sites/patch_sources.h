// Finds the local bytes on which the patches in another site's cut can build (S36, S37).
//
// Owned by a CutReceiver, on the sequencer's loop. The sources are this node's records with the same keys, and the
// staged parts of an unfinished cut. A stale source is harmless, because each patch has a digest of its result.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sequencer/terms/sequencer_core.h"
#include "sites/model/staged_cuts.h"

namespace henge {

// Reads records from this node's replica. An absent record gives an empty string.
Completion<absl::StatusOr<std::vector<std::string>>> ReadOwnRecords(SequencerCore& core, PartitionId partition,
                                                                    std::vector<RecordKey> keys);

class PatchSources {
 public:
  // `core` and `staged` must outlive this object.
  PatchSources(SequencerCore& core, PartitionId partition, const std::vector<StagedCut>& staged)
      : core_(core), partition_(partition), staged_(staged) {}

  Task<absl::StatusOr<CutPart::End>> AnswerOutline(const CutPart* outline);
  // Replaces the part's patches with whole records. Returns false if a patch doesn't fit, or a record isn't a typed
  // one.
  Task<absl::StatusOr<bool>> Rebuild(CutPart* part);

 private:
  struct Found {
    std::vector<SharedRecord> records;
    bool has_leftovers = false;  // True if an unfinished cut has a staged part in or after the part's range.
  };

  Task<absl::StatusOr<Found>> Find(const CutPart* part);
  // Returns the unfinished cuts from the part's site that no complete cut has followed.
  std::vector<StagedCut> LeftoversFor(const CutPart& part) const;
  Task<void> SearchLeftover(StagedCut leftover, const CutPart* part, Found* found);
  // Reads a staged part, or returns nullopt if this node lacks it.
  Task<std::optional<CutPart>> ReadPart(const StagedCut* cut, uint32_t index);

  SequencerCore& core_;
  const PartitionId partition_;
  const std::vector<StagedCut>& staged_;
  // Caches where the ranges of staged parts end, by cut and index.
  std::map<std::pair<uint64_t, uint32_t>, std::string> ends_;
};

}  // namespace henge
