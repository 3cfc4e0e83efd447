// Forces a new term on a partition whose sequencer may have missed records that bypassed it, such as those of a bucket
// conversion or a restore (T49). A sequencer compares its store with a majority only when its term begins, and
// afterwards reads only its own store. Without a new term it would not see the missed records.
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

  // Notes that the members in `have`, a majority, have stored the record. Each of those members has told its own
  // sequencer of the record. So EndTerms() has to end the partition's term only if an owner is missing from `have`.
  void NoteDelivered(const RecordKey& key, std::span<const MemberId> have);
  // Like the overload above, for records of any typed buckets in `partition`.
  void NoteDelivered(PartitionId partition, std::span<const MemberId> have);
  // Ends the term of each partition in which an owner has missed records. Returns UNAVAILABLE if a majority has not
  // answered by `deadline`. The next call then continues with the remaining partitions.
  Task<absl::Status> EndTerms(MonotonicTime deadline);
  // Ends the term of `partition` by starting a term above every term of the partition `other`. Later writes in
  // `partition` thus supersede records that were copied from `other`.
  Task<absl::Status> RaiseAbove(PartitionId partition, PartitionId other, MonotonicTime deadline);

 private:
  // Sends a vote request to all members that store `partition`. Completes with the newest term that a majority knows.
  Completion<absl::StatusOr<Term>> AskHolders(PartitionId partition, VoteKind kind, Term term, MonotonicTime deadline);

  const std::function<RingPtr()> ring_;
  const Caller call_;
  std::set<PartitionId> missed_;
};

}  // namespace henge
