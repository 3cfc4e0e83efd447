// Finds the local bytes that another site's patches refer to. A patch is a record in which hashes replace the chunks
// that this site already has (S36, S37).
//
// Owned by a CutReceiver, on the sequencer's loop. It searches this node's records with the same keys, and the stored
// parts of an interrupted transfer. Outdated bytes do no harm, because each patch has a digest of the record that must
// result.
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
    // True if an interrupted transfer has left a stored part in or after the searched key range.
    bool has_leftovers = false;
  };

  Task<absl::StatusOr<Found>> Find(const CutPart* part);
  // Returns the interrupted transfers (cuts) from the site of `part`, unless a complete transfer has followed them.
  std::vector<StagedCut> LeftoversFor(const CutPart& part) const;
  Task<void> SearchLeftover(StagedCut leftover, const CutPart* part, Found* found);
  // Reads a staged part, or returns nullopt if this node lacks it.
  Task<std::optional<CutPart>> ReadPart(const StagedCut* cut, uint32_t index);

  SequencerCore& core_;
  const PartitionId partition_;
  const std::vector<StagedCut>& staged_;
  // Caches the last key of each stored part, by the id of the part's cut and the part's index.
  std::map<std::pair<uint64_t, uint32_t>, std::string> ends_;
};

}  // namespace henge
