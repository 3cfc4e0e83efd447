// Finds the sequencer for a request: this node, if it holds the term or can win it, or another owner (T6).
//
// Owned by the Sequencer, on its loop. All nodes try the owners in the same order, so they agree on one sequencer while
// they reach the same owners. A write whose attempt may have been applied goes on as a retry, once that attempt can no
// longer begin (T8).
#pragma once

#include <cstdint>
#include <optional>

#include "core/model/ring/preference_list.h"
#include "sequencer/forwarder.h"
#include "sequencer/linearizable/key_queues.h"
#include "sequencer/stopping_peers.h"
#include "sequencer/typed/typed_sequencer.h"

namespace henge {

class CallRouter {
 public:
  CallRouter(SequencerCore& core, TermTable& terms, KeyQueues& queues, TypedSequencer& typed)
      : core_(core), terms_(terms), queues_(queues), typed_(typed) {}

  // As LocalSequencer::Serve.
  Task<void> Serve(SequencedCallPtr call);
  // Stops waiting for locks and keys at other owners.
  void EndWaits() { forwarder_.EndWaits(); }
  StoppingPeers& stopping() { return stopping_; }

 private:
  // How far the search for one call's sequencer has come.
  struct Search {
    MonotonicTime begun;
    MonotonicTime wait_until;  // of a call that waits at its sequencer
    int pass = 0;              // over the owners
    absl::Status why = {};     // of the attempt that tells most
    bool loads = false;        // an owner is still loading its keys
  };
  enum class Next : uint8_t { kTryOwner, kNextOwner, kNextPass, kReply };

  // False if the call has its reply.
  bool Begin(SequencedCall& call);
  void End(SequencedCall& call);
  Next BeforeAttempt(SequencedCall& call, MemberId owner, Search* search);
  // Each attempt finds the call's reply new, and fills it in.
  Task<void> Attempt(const SequencedCallPtr& call, MemberId owner, const Search& search);
  Next AfterAttempt(SequencedCall& call, MemberId owner, Search* search);
  // When the next pass begins. None if the call is refused instead.
  std::optional<MonotonicTime> AfterPass(SequencedCall& call, Search* search);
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
  Task<void> RunLinearizable(SequencedCallPtr call, MonotonicTime wait_until);

  SequencerCore& core_;
  TermTable& terms_;
  KeyQueues& queues_;
  TypedSequencer& typed_;
  StoppingPeers stopping_{core_};
  Forwarder forwarder_{core_};
  uint64_t lock_calls_ = 0;
};

}  // namespace henge
