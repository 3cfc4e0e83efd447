// Makes one attempt of a request at another owner, and notes whether that leaves it in doubt (T6, T8).
//
// Owned by the CallRouter, on its loop.
#pragma once

#include <cstdint>
#include <map>

#include "core/model/messages/list_items.h"
#include "sequencer/terms/sequencer_core.h"

namespace henge {

// Whether a late attempt could undo later writes, so that the next one must wait until it can no longer begin.
bool MustWaitOut(const ClientRequest& request);
bool WaitsAtSequencer(const ClientRequest& request);

class Forwarder {
 public:
  // An owner's time to answer doubles with each pass over the owners, so many times.
  static constexpr int kTimeoutDoublingsMax = 4;

  explicit Forwarder(SequencerCore& core) : core_(core) {}

  struct Attempt {
    MemberId owner;
    int pass = 0;
    MonotonicTime wait_until;
    bool alone = false;  // the owner may run a write without a term
  };
  // Fills in the reply of `call`, which is new. The caller keeps the call.
  Task<void> Forward(SequencedCall* call, Attempt attempt);
  // Stops waiting for locks and keys at other owners.
  void EndWaits();

 private:
  // OK once the call has the owner's reply.
  using Answered = Completion<absl::Status>;

  void Send(SequencedCall* call, MemberId owner, const ForwardTerms& terms, MonotonicTime deadline, Answered answered);
  // Looks again and again whether the client has left, until `timer` is cancelled.
  void WatchClient(const SequencedCall* call, MemberId owner, std::optional<TimerId>* timer);
  void NoteEnd(SequencedCall& call, const Attempt& attempt, MonotonicTime sent, const absl::Status& answered);

  SequencerCore& core_;
  std::map<uint64_t, Answered> waits_;  // by the number of the attempt
  uint64_t attempts_ = 0;
  std::map<MemberId, size_t> large_bytes_;  // of the large attempts under way, by their owners
};

}  // namespace henge
