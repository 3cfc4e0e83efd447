// Finds the sequencer for a request: this node, if it holds the term or can win it, or another owner (T6).
//
// Owned by the Sequencer, on its loop. All nodes try the owners in the same order, so they agree on one sequencer while
// they reach the same owners. A write whose attempt may have been applied goes on as a retry, once that attempt can no
// longer begin (T8).
#pragma once

#include <cstdint>
#include <map>

#include "core/model/ring/preference_list.h"
#include "sequencer/linearizable/key_queues.h"
#include "sequencer/stopping_peers.h"
#include "sequencer/typed/typed_sequencer.h"

namespace henge {

class CallRouter {
 public:
  CallRouter(SequencerCore& core, TermBook& terms, KeyQueues& queues, TypedSequencer& typed)
      : core_(core), terms_(terms), queues_(queues), typed_(typed) {}

  Task<ClientReply> Serve(SequencedRequest request);
  // Stops waiting for locks and keys at other owners.
  void EndWaits();
  StoppingPeers& stopping() { return stopping_; }

 private:
  using Answer = Completion<absl::StatusOr<PeerReply>>;

  Task<ClientReply> TryOwners(SequencedCallPtr call);
  // The error for a client whose call no owner has run. `why`: of the attempt that tells most.
  absl::Status Refusal(const SequencedCall& call, const absl::Status& why) const;
  // A write would run in such a term, find no majority, and stay in doubt.
  void EndTermIfCutOff(PartitionId partition);
  // Whether the call reads a cache for a client of this node, so that it may end as a miss.
  bool MayMiss(const SequencedCall& call);
  PreferenceList OwnersToTry(const SequencedCall& call);
  // Whether this node could be the sequencer.
  bool IsFit(PartitionId partition) const;
  // Whether a job that came at `begun` leaves this owner out.
  bool Spares(const SequencedCall& call, MemberId owner, MonotonicTime begun) const;
  // Why no further attempt may begin; OK if one may.
  absl::Status CheckGoesOn(const SequencedCall& call) const;
  Task<ClientReply> RunHere(SequencedCallPtr call, MonotonicTime wait_until);
  // `alone`: the owner may run a write without a term.
  Task<ClientReply> Forward(SequencedCallPtr call, MemberId owner, int pass, MonotonicTime wait_until, bool alone);

  SequencerCore& core_;
  TermBook& terms_;
  KeyQueues& queues_;
  TypedSequencer& typed_;
  StoppingPeers stopping_{core_};
  uint64_t lock_calls_ = 0;
  std::map<uint64_t, Answer> forwarded_waits_;  // by the number of the attempt
  uint64_t forwards_ = 0;
};

}  // namespace henge
