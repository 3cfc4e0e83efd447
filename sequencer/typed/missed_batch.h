// Turns the records of a batch into hints for the holders that have missed it. Anti-entropy would find them too, but in
// a large partition only by listing nearly all its keys.
//
// On the sequencer's loop; shared by the batch's task and its calls, which may outlast its round.
#pragma once

#include <vector>

#include "sequencer/terms/sequencer_core.h"

namespace henge {

class MissedBatch {
 public:
  // It keeps only the records of buckets whose keys lie together.
  MissedBatch(SequencerCore& core, const VoteRequest& vote, std::vector<ScannedRecord> records);

  void NoteMissed(MemberId holder);
  // No hint is made before, or a batch that has failed could turn up later (T30).
  void NoteCommitted();

 private:
  void StoreHints(MemberId holder);

  SequencerCore& core_;
  const LayoutEpoch epoch_;
  const Era era_;
  std::vector<ScannedRecord> records_;
  std::vector<MemberId> missed_;
  bool committed_ = false;
};

}  // namespace henge
