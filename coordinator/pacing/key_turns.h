// Lets the conditional mutations of one key pass through this coordinator one after the other.
//
// They would all need the same lease (P43), and only one can have it. Loop-affine; a part of the coordinator's state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "core/model/ring/record_key.h"
#include "core/runtime/task.h"

namespace henge {

// At most this many mutations wait for their turn on one key. Otherwise a hot key would take the places of requests for
// all other keys.
inline constexpr size_t kTurnsWaitingMax = 256;

class KeyTurns {
 public:
  // Gets true when the turn comes, maybe at once. The caller then has to call End(). It may set the result to false
  // before that, and so gives up its place. None: too many wait already.
  std::optional<Completion<bool>> Await(const RecordKey& key) {
    Completion<bool> turn;
    const auto [at, first] = waiting_.try_emplace(key);
    if (first) {
      turn.Set(true);
      return turn;
    }
    std::deque<Completion<bool>>& others = at->second;
    if (others.size() >= kTurnsWaitingMax) {
      std::erase_if(others, [](const Completion<bool>& other) { return other.is_set(); });  // gave up
      if (others.size() >= kTurnsWaitingMax) return std::nullopt;
    }
    others.push_back(turn);
    return turn;
  }

  // Resumes the next one within this call.
  void End(const RecordKey& key) {
    for (auto at = waiting_.find(key); !at->second.empty();) {
      Completion<bool> next = std::move(at->second.front());
      at->second.pop_front();
      if (next.Set(true)) return;
    }
    waiting_.erase(key);
  }

 private:
  // An entry for each key whose turn somebody has.
  absl::flat_hash_map<RecordKey, std::deque<Completion<bool>>> waiting_;
};

}  // namespace henge
