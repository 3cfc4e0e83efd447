// Queues the blocking commands that wait for the keys of one shard, and decides whose turn it is
// (docs/internals/design/0071-blocking-commands.md).
//
// Owned by the TypedSequencer, on its loop. It decides only when jobs run, so the safety of writes doesn't depend on
// it. It sets signals only within Pump(), which it also schedules itself after each change.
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

// The most waiters on one shard. The connection between two nodes has capacity for twice as many calls.
inline constexpr size_t kWaitersMax = 32'768;
inline constexpr size_t kWaiterBytesMax = size_t{64} << 20;
inline constexpr Duration kListenTime = std::chrono::seconds(1);
// A key stays reserved this long for a waiter that was called.
inline constexpr Duration kReservationTime = std::chrono::milliseconds(200);
// The claim of a waiter that was called ahead of its turn waits this long for the turn.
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

  // Returns a ticket above all that this shard has seen. It follows the wall clock, to stay near other sequencers'
  // tickets.
  uint64_t NewTicket();
  // Gives the waiter the places that `job.wait` names, or renews them. Returns false if the lines are full.
  bool Enter(const WaiterId& id, const CommandJob& job, const Bucket& bucket);
  // Returns a signal that gets OK when a listener is called, or a claim has its turn. The waiter must have entered. A
  // claim keeps its turn while `claim` lives, and a listener passes null.
  Signal AwaitCall(const WaiterId& id, const std::shared_ptr<void>& claim);
  bool HasTurn(const WaiterId& id) const;
  // Ends the turn of a waiter that has found nothing. The waiter keeps its places.
  void PassTurn(const WaiterId& id);
  void Leave(const WaiterId& id);
  // Removes all waiters of the partition, which must then search for its sequencer again.
  void Dismiss(PartitionId partition);

  // ---- Keys. If the calling job is a waiter's claim, `claimant` names that waiter.

  // Reserves the changed key for its waiters, until none of them finds anything there.
  void OnChange(const RecordKey& key, const std::optional<WaiterId>& claimant);
  // Returns nullopt if a job may use the key at once. Otherwise the job should ask again after the returned signal.
  std::optional<Signal> AwaitKey(const RecordKey& key, const std::optional<WaiterId>& claimant);
  // Returns a signal that is set when the key's reservation ends. Call it right after OnChange(), for an awaited key.
  Signal AwaitServed(const RecordKey& key);

  // Gives turns and sets signals. The coroutines that await those signals resume inside this call.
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
    std::map<uint64_t, size_t> kinds;  // The number of places of each kind.
    // After each change a *pass* visits the places in order. The key is reserved during the pass.
    bool reserved = false;
    Rank next;
    std::set<uint64_t> unserved;  // The kinds that have found nothing in this pass.
    Waiter* turn = nullptr;
    std::vector<Signal> later_claims;  // The claims that wait until the current turn ends.
    std::list<Signal> held;            // The jobs that wait until the pass ends.
    // The number of turns in the current and in the previous period, which says how many waiters to call ahead.
    int64_t period = 0;
    size_t turns = 0;
    size_t former_turns = 0;
  };
  using LinePtr = std::shared_ptr<Line>;
  struct Sender {
    size_t waiters = 0;
    bool silent = false;  // True if the sender has missed a turn, and has sent nothing since.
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
  // Takes one step of the pass, with one probe at most.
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
  absl::flat_hash_map<std::pair<BucketId, std::string_view>, LinePtr> lines_;  // Holds only the lines that have places.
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
