// Keeps the single calls on one gRPC channel within what a node allows (connection_limits.h). A node takes 1,024 calls
// at once, and cuts a connection that cancels thousands in a second. After a stall it sees all cancellations of that
// time at once, so they are counted until it answers again.
//
// Thread-safe. Shared by the channel's stubs and its calls. No holder is called under the lock.
#pragma once

#include <cstddef>
#include <list>
#include <memory>
#include <mutex>
#include <unordered_map>

#include "client/src/calls/steady_time.h"

namespace henge::sdk {

// The other streams of the channel are for the session, and for calls that wait long (NodeChannel).
inline constexpr size_t kSingleCallsMax = 900;
inline constexpr int kCancellationsMax = 500;

// Its functions may be called on any thread.
class SlotHolder {
 public:
  // The call has waited for a slot, and now has one.
  virtual void OnSlot() = 0;
  // The channel takes no further calls.
  virtual void OnRetired() = 0;

 protected:
  ~SlotHolder() = default;
};

class CallSlots {
 public:
  // Returns true if `holder` has a slot now. Otherwise it waits for its turn. Leave() must follow in both cases.
  bool Enter(const std::shared_ptr<SlotHolder>& holder);
  // For a long call, which takes no slot, but must hear of the retirement. Leave() must follow.
  void Follow(const std::shared_ptr<SlotHolder>& holder);
  // Gives up the slot, or the place in the queue.
  void Leave(SlotHolder* holder);

  // Returns whether a call that nobody awaits any more may be cancelled. Otherwise it keeps its slot until its answer.
  bool TakeCancellation();
  void NoteAnswer(SteadyTime now);

  // Tells all holders that the channel is no longer used.
  void Retire();
  bool IsRetired();

 private:
  using Holders = std::list<std::shared_ptr<SlotHolder>>;
  struct Place {
    Holders* list;
    Holders::iterator at;
  };

  std::mutex mutex_;
  // Guarded by mutex_.
  Holders open_;
  Holders waiting_;
  Holders following_;
  std::unordered_map<SlotHolder*, Place> places_;
  int cancellations_ = 0;
  SteadyTime counted_since_ = SteadyTime::min();
  bool retired_ = false;
};

}  // namespace henge::sdk
