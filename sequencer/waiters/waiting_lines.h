// Queues the blocking commands that wait for the keys of one shard, and decides whose turn it is
// (docs/internals/design/0071-blocking-commands.md).
//
// Owned by the TypedSequencer, on its loop. It decides only when jobs run, so the safety of writes doesn't depend on
// it. Waiting coroutines are resumed only inside Pump(), which this class schedules after each change.
#pragma once

#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "core/model/messages/command_message.h"
#include "core/model/ring/bucket.h"
#include "core/model/ring/record_key.h"
#include "core/runtime/clock.h"
#include "core/runtime/executor.h"
#include "core/runtime/task.h"

namespace henge {

// The maximum number of blocked commands on one shard. The connection between two nodes has capacity for twice as many
// calls.
inline constexpr size_t kWaitersMax = 32'768;
inline constexpr size_t kWaiterBytesMax = size_t{64} << 20;
inline constexpr Duration kListenTime = std::chrono::seconds(1);
// After a blocked command is woken, its key stays reserved for it this long.
inline constexpr Duration kReservationTime = std::chrono::milliseconds(200);
// If a blocked command was woken ahead of its turn, its request to run again waits this long for the turn.
inline constexpr Duration kEarlyClaimTime = std::chrono::milliseconds(25);

struct WaiterId {
  PartitionId partition;
  uint64_t sender = 0;
  uint64_t number = 0;

  auto operator<=>(const WaiterId&) const = default;
};

class WaitingLines {
 public:
  using Signal = Completion<absl::Status>;
  // Returns whether the job's command might finish if it ran at once. A probe must change nothing.
  using Probe = std::function<bool(PartitionId, const CommandJob&)>;

  WaitingLines(Executor& loop, const Clock& clock, Probe probe)
      : loop_(loop), clock_(clock), probe_(std::move(probe)) {}

  size_t size() const { return waiters_.size(); }
  bool HasWaiters(PartitionId partition) const;
  bool IsAwaited(const RecordKey& key) const { return FindLine(key) != nullptr; }

  // ---- Waiters.

  // Returns a ticket: a number that orders blocked commands by arrival. It is above all tickets that this shard has
  // seen. It follows the wall clock, so that it stays comparable with the tickets of other sequencers.
  uint64_t NewTicket();
  // Adds the blocked command to the queues of the keys that `job.wait` names, or renews its places there. Returns false
  // if the queues are full.
  bool Enter(const WaiterId& id, const CommandJob& job, const Bucket& bucket);
  // Returns a signal for a blocked command that has called Enter(). If `claim` is null, the caller only listens, and
  // the signal gets OK when the command is woken. Otherwise the caller wants to run the command again: the signal gets
  // OK when its turn comes, and it keeps the turn while `claim` lives.
  Signal AwaitCall(const WaiterId& id, const std::shared_ptr<void>& claim);
  bool HasTurn(const WaiterId& id) const;
  // Ends the turn of a blocked command that has found nothing to take. The command keeps its places in the queues.
  void PassTurn(const WaiterId& id);
  void Leave(const WaiterId& id);
  // Removes all blocked commands of the partition. Their senders must then look for the partition's sequencer again.
  void Dismiss(PartitionId partition);

  // ---- Keys. If the calling job is the rerun of a blocked command, `claimant` names that command.

  // Reserves the changed key for the commands that are blocked on it, until none of them finds anything more to take.
  void OnChange(const RecordKey& key, const std::optional<WaiterId>& claimant);
  // Returns nullopt if a job may use the key at once. Otherwise the job should ask again after the returned signal.
  std::optional<Signal> AwaitKey(const RecordKey& key, const std::optional<WaiterId>& claimant);
  // Returns a signal that is set when the key is no longer reserved for blocked commands. Call it right after
  // OnChange(), and only for a key that has such commands.
  Signal AwaitServed(const RecordKey& key);

  // Gives blocked commands their turns, and sets the signals that are due. The coroutines that await those signals
  // resume inside this call.
  void Pump();

 private:
  using Rank = std::pair<uint64_t, WaiterId>;  // Orders waiters by ticket, and then by id.
  struct Waiter;
  struct Place {
    Waiter* waiter = nullptr;
    uint64_t kind = 0;
  };
  struct Line {
    RecordKey key;
    std::map<Rank, Place> places;
    // The number of queued commands of each kind (WaitKindOf). Commands of one kind wait for the same condition.
    std::map<uint64_t, size_t> kinds;
    // After each change of the key, a *pass* visits its blocked commands in order. True during a pass, in which other
    // jobs may not use the key.
    bool reserved = false;
    Rank next;
    std::set<uint64_t> unserved;  // The kinds of blocked command that have found nothing in this pass.
    Waiter* turn = nullptr;
    std::vector<Signal> later_claims;  // The reruns of later blocked commands, which wait until the current turn ends.
    std::list<Signal> held;            // The jobs that wait until the pass ends.
    // The number of turns in the current and in the previous period of time. It decides how many blocked commands are
    // woken ahead of their turn.
    int64_t period = 0;
    size_t turns = 0;
    size_t former_turns = 0;
  };
  using LinePtr = std::shared_ptr<Line>;
  struct Sender {
    size_t waiters = 0;
    // True if the node that sent this command was woken and didn't respond, and has sent nothing since.
    bool silent = false;
  };
  struct Waiter {
    Rank rank;
    CommandJob job;
    size_t bytes = 0;
    std::vector<LinePtr> lines;
    int turns = 0;
    std::optional<Signal> call;
    std::weak_ptr<void> claim;
    std::optional<TimerId> lapse;
  };

  LinePtr FindLine(const RecordKey& key) const;
  void AddPlace(Waiter& waiter, RecordKey key, uint64_t kind);
  void RenewLapse(Waiter& waiter);
  void BeginPass(const LinePtr& line);
  // Advances the visit of the line's blocked commands by one step, which calls `probe_` at most once.
  void Advance(const LinePtr& line);
  void GiveTurn(Line& line, Waiter& waiter);
  void EndTurn(const LinePtr& line);
  void Tell(Waiter& waiter, bool called);
  // Does one piece of the work of Pump(). Returns false if there was nothing to do.
  bool Step();
  void PumpSoon();

  Executor& loop_;
  const Clock& clock_;
  const Probe probe_;
  std::map<WaiterId, Waiter> waiters_;
  // The queue of each key that has blocked commands.
  absl::flat_hash_map<std::pair<BucketId, std::string_view>, LinePtr> lines_;
  absl::flat_hash_map<uint64_t, Sender> senders_;
  size_t bytes_ = 0;
  uint64_t ticket_ = 0;
  // Pump() drains these three queues, in this order of priority.
  std::deque<LinePtr> to_advance_;
  std::deque<std::pair<Signal, absl::Status>> to_signal_;
  std::deque<LinePtr> to_release_;
  bool pumping_ = false;
  bool pump_posted_ = false;
};

}  // namespace henge
