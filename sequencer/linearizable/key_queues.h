// Queues the calls that wait for a linearizable key on this shard: for the key's lock, or for its next turn (one cycle
// of loading the key, running commands and storing the result).
//
// Owned by the Sequencer, on its loop. The calls that arrive during one turn of a key share the next turn. A key has a
// queue only while a call waits for it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/container/node_hash_map.h"
#include "core/runtime/task.h"
#include "core/runtime/task_scope.h"
#include "sequencer/linearizable/key_turn.h"

namespace henge {

class KeyQueues {
 public:
  KeyQueues(SequencerCore& core, TermTable& terms) : core_(core), terms_(terms) {}

  // Runs `call` with this node as the sequencer. A kLock call that finds the lock taken waits for it until
  // `wait_until`.
  Task<CommandResult> Run(SequencedCallPtr call, MonotonicTime wait_until);

  // Notes that the replica has stored a new record of `key`. If another sequencer wrote the record, wakes the lock's
  // waiters so that they move to that sequencer.
  void OnChanged(const RecordKey& key);
  // Wakes all lock waiters, so that they check their locks again.
  void WakeAll();

 private:
  struct Sleeper {
    uint64_t holder = 0;
    Completion<bool> woken;  // Completes with false if the wait has timed out, or the client has left.
  };
  struct Lock {
    std::list<Sleeper> sleepers;
    // The lock's holder and its first waiter after the last turn, or 0.
    uint64_t holder = 0;
    uint64_t successor = 0;
    // Fires when the TTL of the lock's holder ends, or when the first waiter's place in the queue expires.
    std::optional<TimerId> timer;
  };

  Task<CommandResult> RunInTurns(SequencedCallPtr call, MonotonicTime wait_until);
  // Runs a kUnlock call. Also ends the same client's calls that still wait for this lock, which would otherwise take
  // the lock for a client that has gone.
  Task<CommandResult> Unlock(SequencedCallPtr call);
  Task<void> Work(RecordKey key);
  void Answer(KeyTurn& turn, const absl::Status& status, std::vector<SequencedCallPtr>* waiting);
  Task<bool> Sleep(SequencedCallPtr call, MonotonicTime until);
  // Wakes the waiter that may take the lock, either at once or by a timer.
  void WakeNext(const RecordKey& key, const KeyState& state);
  // Wakes the first waiter if `unlock` comes from the lock's holder. Call it once `unlock` is queued.
  void WakeSuccessor(const SequencedCall& unlock);
  // A client has several calls asleep if it has asked again on a new connection, and nobody may hear the answer to the
  // first. `lock` may be gone afterwards.
  static void EndSleepsOf(const Lock& lock, uint64_t holder, bool is_woken);
  void Wake(const RecordKey& key, size_t sleepers_max);

  SequencerCore& core_;
  TermTable& terms_;
  // The calls that wait for the next KeyTurn, for each key on which a KeyTurn is running.
  absl::node_hash_map<RecordKey, std::vector<SequencedCallPtr>> waiting_;
  std::map<RecordKey, Lock> locks_;
  std::multiset<std::pair<uint64_t, RecordKey>> unlocking_;  // The holder and the key of each kUnlock in flight.
  size_t held_bytes_ = 0;
  TaskScope workers_;
};

}  // namespace henge
