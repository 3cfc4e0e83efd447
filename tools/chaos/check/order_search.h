// Searches for an order of calls that explains all replies and agrees with their times (I27). The search does no I/O.
// The chaos drills and the simulator each supply a model of their keys.
//
// The search steps through the end times of the calls in order, and tracks the states that the key may be in. It lets a
// call take effect only when some reply requires that. The cost therefore depends on how many calls overlap, not on the
// length of the history.
#pragma once

#include <algorithm>
#include <bitset>
#include <cstdint>
#include <deque>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "core/base/check.h"

namespace henge::chaos {

struct CallSpan {
  static constexpr int64_t kNever = INT64_MAX;

  int64_t start = 0;
  // The call has taken effect by this time. With kNever, it may take effect at any time or never.
  int64_t end = kNever;
  bool only_reads = false;
};

enum class Traversal : uint8_t {
  // Finds all possible states at each call's end, and then forgets the earlier ends. Suits long histories.
  kBreadthFirst,
  kDepthFirst,  // Follows the first state and backtracks if that fails. Suits many calls that never end.
};

struct OrderVerdict {
  enum class Kind : uint8_t { kFound, kNone, kOutOfSteps, kTooManyOpen };

  Kind kind = Kind::kFound;
  size_t call = 0;       // The call whose reply could not be explained, in the order that got furthest.
  size_t explained = 0;  // The number of call ends that were explained before `call`.
};

// Runs one search. A call is identified by its index. `Model` must provide:
//   State                   the key's state, which is hashable; a default State is the initial one
//   kOpenMax                the most calls that may overlap
//   Apply(state, call)      the state after the call, or nullopt if the call's reply is impossible in `state`
//   Expire(state, time)     the state that expiry may have led to by `time`, or nullopt if nothing can have expired
//   Earn()                  adds to the budget of search steps; called for each call that begins
//   Spend()                 takes one step from that budget; returning false ends the search
template <class Model>
class OrderSearch {
 public:
  OrderSearch(Model& model, std::vector<CallSpan> calls, Traversal traversal)
      : model_(model), calls_(std::move(calls)), traversal_(traversal) {
    for (size_t i = 0; i < calls_.size(); ++i) {
      events_.emplace_back(calls_[i].start, false, i);
      if (calls_[i].end != CallSpan::kNever) events_.emplace_back(calls_[i].end, true, i);
    }
    std::ranges::sort(events_);
  }

  OrderVerdict Run() {
    if (!AddNextEnd()) return verdict_;
    ends_.front().waiting.emplace_back();
    std::vector<Position> passed;  // The search states in which the call that ends at ends_[at] has taken effect.
    for (size_t at = 0;;) {
      End& end = ends_[at];
      while (!end.waiting.empty() && (passed.empty() || traversal_ == Traversal::kBreadthFirst)) {
        if (!model_.Spend()) return Stop(OrderVerdict::Kind::kOutOfSteps);
        Step(end, &passed);
      }
      if (passed.empty()) {
        if (at == 0) return Stop(OrderVerdict::Kind::kNone);
        --at;
        continue;
      }
      if (at + 1 == ends_.size()) {
        ++verdict_.explained;
        if (!AddNextEnd()) return verdict_;
      }
      ends_[at + 1].waiting = std::exchange(passed, {});
      if (traversal_ == Traversal::kBreadthFirst) {
        ends_.pop_front();
      } else {
        ++at;
      }
    }
  }

 private:
  using Slots = std::bitset<Model::kOpenMax>;
  // A state of the key, and the set of open calls that have taken effect.
  using Position = std::pair<typename Model::State, Slots>;
  struct OpenCall {
    size_t call = 0;
    size_t slot = 0;
  };
  struct End {
    std::vector<OpenCall> open;  // Sorted by descending end time. The last call is the one that ends here.
    std::vector<Position> waiting = {};
    absl::flat_hash_set<Position> seen = {};
  };

  OrderVerdict Stop(OrderVerdict::Kind kind) {
    verdict_.kind = kind;
    return verdict_;
  }

  // Advances to the next time at which a call ends, and appends it to ends_. Returns false if the search is over, with
  // its result in verdict_.
  bool AddNextEnd() {
    const auto end_of = [this](const OpenCall& one) { return std::pair(calls_[one.call].end, one.call); };
    while (next_event_ < events_.size()) {
      const auto [time, ends, call] = events_[next_event_++];
      verdict_.call = call;
      if (ends) {
        ends_.push_back({open_});
        taken_.reset(open_.back().slot);
        open_.pop_back();
        return true;
      }
      if (taken_.all()) {
        verdict_.kind = OrderVerdict::Kind::kTooManyOpen;
        return false;
      }
      OpenCall begun{.call = call};
      while (taken_[begun.slot]) ++begun.slot;
      taken_.set(begun.slot);
      open_.insert(std::ranges::upper_bound(open_, end_of(begun), std::greater(), end_of), begun);
      model_.Earn();
    }
    return false;
  }

  // Takes one search state from `end.waiting`, and tries each open call as the next one to take effect. The likeliest
  // successors are added last, so they are tried first.
  void Step(End& end, std::vector<Position>* passed) {
    HENGE_CHECK(!end.waiting.empty());
    auto [state, done] = std::move(end.waiting.back());
    end.waiting.pop_back();
    // A read that matches the state can take effect at once without ruling out any order.
    for (const auto& [call, slot] : end.open) {
      if (!done[slot] && calls_[call].only_reads && model_.Apply(state, call) == state) done.set(slot);
    }
    if (!end.seen.emplace(state, done).second) return;
    const OpenCall ending = end.open.back();
    if (done[ending.slot]) return passed->push_back({state, done.reset(ending.slot)});
    auto expired = model_.Expire(state, calls_[ending.call].end);
    for (const auto& [call, slot] : end.open) {
      if (expired.has_value() && calls_[call].end != CallSpan::kNever) {
        end.waiting.emplace_back(*expired, done);
        expired.reset();
      }
      if (done[slot]) continue;
      if (const auto next = model_.Apply(state, call)) end.waiting.emplace_back(*next, Slots(done).set(slot));
    }
  }

  Model& model_;
  const std::vector<CallSpan> calls_;
  const Traversal traversal_;
  std::vector<std::tuple<int64_t, bool, size_t>> events_;  // the time, whether the call ends, and the call
  size_t next_event_ = 0;
  std::vector<OpenCall> open_;  // The calls that are still open after the last of ends_.
  Slots taken_;
  std::deque<End> ends_;
  OrderVerdict verdict_;
};

}  // namespace henge::chaos
