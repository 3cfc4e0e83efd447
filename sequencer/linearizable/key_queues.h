// The calls that wait for a key on this shard: for its next turn, or for its lock.
//
// Owned by the Sequencer, on its loop. The calls that come during one turn of a key share the next one. A key has an
// entry only while a call waits for it.
#pragma once

#include <cstddef>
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

  // Runs `call` under this node's term. A kLock that is queued waits for its lock, until `wait_until`.
  Task<CommandResult> Run(SequencedCallPtr call, MonotonicTime wait_until);

  // The replica has a new record of `key`. If another sequencer wrote it, the lock's waiters have to go there.
  void OnChanged(const RecordKey& key);
  // Makes all waiters for locks look again.
  void WakeAll();

 private:
  struct Sleeper {
    uint64_t holder = 0;
    Completion<bool> woken;  // false: its time is over, or its client has left
  };
  struct Lock {
    std::list<Sleeper> sleepers;
    std::optional<TimerId> timer;  // for the end of the holder's or the first waiter's time
  };

  Task<CommandResult> RunInTurns(SequencedCallPtr call, MonotonicTime wait_until);
  // Also ends the holder's calls that still wait, or they would take the lock for a client that has gone.
  Task<CommandResult> Unlock(SequencedCallPtr call);
  Task<void> Work(RecordKey key);
  void Answer(KeyTurn& turn, const absl::Status& status, std::vector<SequencedCallPtr>* waiting);
  Task<bool> Sleep(SequencedCallPtr call, MonotonicTime until);
  // Wakes the waiter that may take the lock, now or when that is due.
  void WakeNext(const RecordKey& key, const KeyState& state);
  void Wake(const RecordKey& key, size_t sleepers_max);

  SequencerCore& core_;
  TermTable& terms_;
  absl::node_hash_map<RecordKey, std::vector<SequencedCallPtr>> waiting_;  // of the keys with a turn under way
  std::map<RecordKey, Lock> locks_;
  std::multiset<std::pair<uint64_t, RecordKey>> unlocking_;  // with the holder
  size_t held_bytes_ = 0;
  TaskScope workers_;
};

}  // namespace henge
