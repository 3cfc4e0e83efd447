// Ends the terms of sequencers that may have missed records written from outside, such as by a conversion or a restore
// (T49). A sequencer trusts its own store once that has equalled a majority's, and only a new term compares them again.
//
// Owned by the sender of such records, on its loop. The records count as delivered only after EndTerms().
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
  // Works like Transport::Call(), but the member may be this node.
  using Caller = std::function<void(MemberId, PeerRequest, MonotonicTime, Transport::Callback)>;

  TermFence(std::function<RingPtr()> ring, Caller call) : ring_(std::move(ring)), call_(std::move(call)) {}

  // Notes that the members in `have`, a majority, have stored the record. Each of them has told its own sequencer, so
  // the term has to end only if an owner is missing from `have`.
  void NoteDelivered(const RecordKey& key, std::span<const MemberId> have);
  // Notes a delivery of typed records to `partition`, whatever their buckets.
  void NoteDelivered(PartitionId partition, std::span<const MemberId> have);
  // Ends the term of each partition in which an owner has missed records. Returns UNAVAILABLE if a majority has not
  // answered by `deadline`. The next call then continues with the remaining partitions.
  Task<absl::Status> EndTerms(MonotonicTime deadline);
  // Ends the term of `partition`, so that its later ballots exceed all that the partition `other` has used so far.
  Task<absl::Status> RaiseAbove(PartitionId partition, PartitionId other, MonotonicTime deadline);

 private:
  // Sends a vote to all holders. Completes with the newest term that a majority knows.
  Completion<absl::StatusOr<Term>> AskHolders(PartitionId partition, VoteKind kind, Term term, MonotonicTime deadline);

  const std::function<RingPtr()> ring_;
  const Caller call_;
  std::set<PartitionId> missed_;
};

}  // namespace henge
