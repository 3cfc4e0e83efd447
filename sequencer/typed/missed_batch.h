// Turns the records of a batch into hints for the holders that have missed the batch. Anti-entropy would find these
// records too, but in a large partition only by listing nearly all its keys.
//
// Runs on the sequencer's loop. Shared by the batch's task and its calls, which may outlast the batch's round.
#pragma once

#include <vector>

#include "sequencer/terms/sequencer_core.h"

namespace henge {

class MissedBatch {
 public:
  // Keeps only the records of buckets that put many hash slots into one partition, because only their partitions are
  // large.
  MissedBatch(SequencerCore& core, const VoteRequest& vote, std::vector<ScannedRecord> records);

  void NoteMissed(MemberId holder);
  // Notes that a majority has the batch. No hint is stored before that, because a hint could make a failed batch take
  // effect later (T30).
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
