// Finds the sequencer for a request: this node, if it is the partition's sequencer or can be elected, or else another
// owner (T6).
//
// Owned by the Sequencer, on its loop. All nodes try the owners in the same order, so they agree on one sequencer while
// they reach the same owners. If an attempt of a write may have been applied, the router waits until that attempt can
// no longer begin, and then continues with a retry (T8).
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

  // Implements LocalSequencer::Serve().
  Task<void> Serve(SequencedCallPtr call);
  // Stops waiting for locks and keys at other owners.
  void EndWaits() { forwarder_.EndWaits(); }
  StoppingPeers& stopping() { return stopping_; }

 private:
  // The progress of the search for one call's sequencer.
  struct Search {
    MonotonicTime begun;
    MonotonicTime wait_until;  // How long the call may wait at its sequencer, for a lock or a key.
    int pass = 0;              // Counts the passes over the owners.
    absl::Status why = {};     // The most informative error of the attempts so far.
    bool loads = false;        // True if an owner is still loading its keys.
  };
  enum class Next : uint8_t { kTryOwner, kNextOwner, kNextPass, kReply };

  // Prepares the call for its first attempt. Returns false if the call already has its reply.
  bool Begin(SequencedCall& call);
  void End(SequencedCall& call);
  Next BeforeAttempt(SequencedCall& call, MemberId owner, Search* search);
  // Makes one attempt at `owner`. The call's reply must be empty, and the attempt fills it in.
  Task<void> Attempt(const SequencedCallPtr& call, MemberId owner, const Search& search);
  Next AfterAttempt(SequencedCall& call, MemberId owner, Search* search);
  // Returns when the next pass over the owners begins, or nullopt if the call was refused instead.
  std::optional<MonotonicTime> AfterPass(SequencedCall& call, Search* search);
  // Returns the client's error for a call that no owner has run. `why` is the most informative error of its attempts.
  absl::Status Refusal(const SequencedCall& call, const absl::Status& why) const;
  // Gives up this node's term as the partition's sequencer if it is not connected to a majority of the owners.
  // Otherwise a write would run here, fail to replicate, and have an unknown outcome.
  void EndTermIfCutOff(PartitionId partition);
  // Returns whether the call reads a cache for a client of this node, so that it may end as a miss.
  bool MayMiss(const SequencedCall& call);
  PreferenceList OwnersToTry(const SequencedCall& call);
  // Returns whether this node could be the partition's sequencer.
  bool IsFit(PartitionId partition) const;
  // Returns whether a job that arrived at `begun` skips this owner because the owner has stopped answering.
  bool Spares(const SequencedCall& call, MemberId owner, MonotonicTime begun) const;
  // Returns OK if another attempt may begin, or else the reason why not.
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
