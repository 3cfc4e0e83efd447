// The calls in flight on one stream, by request id.
//
// Ids count up, which keeps them short on the wire. The low bits of an id are its place, so a look-up is one array
// access. Not thread-safe: the connection's lock guards it. Invariant: at most half of the places are taken.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/functional/function_ref.h"
#include "client/src/calls/call.h"
#include "client/src/calls/steady_time.h"

namespace henge::sdk {

class InFlightTable {
 public:
  InFlightTable() : places_(kPlacesMin) {}

  // Takes `call` and returns its id, which is never 0.
  uint64_t Insert(CallPtr call, SteadyTime due, SteadyTime now);
  // Removes and returns the call of `id`, or null if there is none.
  CallPtr Take(uint64_t id);
  // Returns when a due call must be looked at again. If that is not after now, the table takes the call out.
  using KeepFn = absl::FunctionRef<SteadyTime(const Call&)>;
  // Moves the calls that are due by `now`, but for those that `keep` defers, to `taken`. Sets `oldest_sent` to the time
  // when the first of them was sent. Returns when the next call is due, or SteadyTime::max().
  SteadyTime TakeDue(SteadyTime now, KeepFn keep, std::vector<CallPtr>* taken, SteadyTime* oldest_sent);
  // Moves all calls to `calls`, in the order of their ids.
  void TakeAll(std::vector<CallPtr>* calls);

  size_t size() const { return size_; }

 private:
  static constexpr size_t kPlacesMin = 64;

  struct Place {
    uint64_t id = 0;
    SteadyTime due;
    SteadyTime sent;
    CallPtr call;
  };

  Place& PlaceOf(uint64_t id) { return places_[id & (places_.size() - 1)]; }
  void Grow();

  std::vector<Place> places_;  // their number is a power of two
  uint64_t next_id_ = 1;
  size_t size_ = 0;
};

}  // namespace henge::sdk
