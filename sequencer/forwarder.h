// Forwards one attempt of a request to another owner, and notes whether the attempt may have been applied without a
// reply (T6, T8).
//
// Owned by the CallRouter, on its loop.
#pragma once

#include <cstdint>
#include <map>

#include "core/model/messages/list_items.h"
#include "sequencer/terms/sequencer_core.h"

namespace henge {

// Returns whether a late attempt could undo later writes. The next attempt must then wait until this one has expired.
bool MustWaitOut(const ClientRequest& request);
bool WaitsAtSequencer(const ClientRequest& request);

class Forwarder {
 public:
  // An owner's timeout doubles with each pass over the owners, at most this many times.
  static constexpr int kTimeoutDoublingsMax = 4;

  explicit Forwarder(SequencerCore& core) : core_(core) {}

  struct Attempt {
    MemberId owner;
    int pass = 0;
    MonotonicTime wait_until;
    bool alone = false;  // If true, the owner may run a write without having been elected by a majority.
  };
  // Sends `call` to the attempt's owner, and fills in its reply, which must be empty. The caller keeps the call alive.
  Task<void> Forward(SequencedCall* call, Attempt attempt);
  // Stops waiting for locks and keys at other owners.
  void EndWaits();

 private:
  // Completes with OK once the call has the owner's reply.
  using Answered = Completion<absl::Status>;

  void Send(SequencedCall* call, MemberId owner, const ForwardTerms& terms, MonotonicTime deadline, Answered answered);
  // Polls whether the client has left, and if so withdraws the job from `owner`. Cancelling `timer` stops the polling.
  void WatchClient(const SequencedCall* call, MemberId owner, std::optional<TimerId>* timer);
  void NoteEnd(SequencedCall& call, const Attempt& attempt, MonotonicTime sent, const absl::Status& answered);

  SequencerCore& core_;
  std::map<uint64_t, Answered> waits_;  // The attempts that wait at their sequencers, by attempt number.
  uint64_t attempts_ = 0;
  std::map<MemberId, size_t> large_bytes_;  // The bytes of the large attempts in flight to each owner.
};

}  // namespace henge
