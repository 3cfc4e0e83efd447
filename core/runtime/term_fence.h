// Ends the terms whose sequencers may lack records that have come from outside, as those of a conversion or a restore
// do (T49). A sequencer trusts its own store once that has equalled a majority's. The next term compares them again.
//
// Owned by whoever sends such records, on that loop. The records count as delivered only after EndTerms().
#pragma once

#include <functional>
#include <set>
#include <span>
#include <utility>

#include "core/model/ring/ring.h"
#include "core/runtime/task.h"
#include "core/runtime/transport.h"

namespace henge {

class TermFence {
 public:
  // As Transport::Call, but the member may be this node.
  using Caller = std::function<void(MemberId, PeerRequest, MonotonicTime, Transport::Callback)>;

  TermFence(std::function<RingPtr()> ring, Caller call) : ring_(std::move(ring)), call_(std::move(call)) {}

  // A majority has the record. An owner that is one of those who `have` it has told its own sequencer.
  void NoteDelivered(const RecordKey& key, std::span<const MemberId> have);
  // The same for typed records of any buckets.
  void NoteDelivered(PartitionId partition, std::span<const MemberId> have);
  // UNAVAILABLE if a partition's majority has not answered by `deadline`. The next call goes on with the rest.
  Task<absl::Status> EndTerms(MonotonicTime deadline);
  // Ends the term of `partition`, so that its later ballots lie above all that `other` has had by now.
  Task<absl::Status> RaiseAbove(PartitionId partition, PartitionId other, MonotonicTime deadline);

 private:
  // Ends with the newest term that a majority knows.
  Completion<absl::StatusOr<Term>> AskHolders(PartitionId partition, VoteKind kind, Term term, MonotonicTime deadline);

  const std::function<RingPtr()> ring_;
  const Caller call_;
  std::set<PartitionId> missed_;
};

}  // namespace henge
