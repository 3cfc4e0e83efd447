// The blocking commands that wait for the keys of one shard, and whose turn it is
// (docs/internals/design/0071-blocking-commands.md).
//
// Owned by the TypedSequencer, on its loop. It decides only when jobs run, so no write depends on it for its safety.
// It sets signals only within Pump(), which also runs by itself soon after each change.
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

// Of one shard. The calls between two nodes have room for twice as many.
inline constexpr size_t kWaitersMax = 32'768;
inline constexpr size_t kWaiterBytesMax = size_t{64} << 20;
inline constexpr Duration kListenTime = std::chrono::seconds(1);
// For so long a key is reserved for a waiter that was called.
inline constexpr Duration kReservationTime = std::chrono::milliseconds(200);
// For so long a claim that was called ahead waits for its turn.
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
  // Whether the job's command might end if it ran now. It must change nothing.
  using Probe = std::function<bool(PartitionId, const CommandJob&)>;

  WaitingLines(Executor& loop, const Clock& clock, Probe probe)
      : loop_(loop), clock_(clock), probe_(std::move(probe)) {}

  size_t size() const { return waiters_.size(); }
  bool HasWaiters(PartitionId partition) const;
  bool IsAwaited(const RecordKey& key) const { return FindLine(key) != nullptr; }

  // ---- Waiters.

  // Above all that this shard has seen, and near those of other sequencers.
  uint64_t NewTicket();
  // Gives the waiter the places that `job.wait` names, or renews them. False if there is no room.
  bool Enter(const WaiterId& id, const CommandJob& job, const Bucket& bucket);
  // After Enter(). OK: a listener is called, or a claim has its turn. A claim keeps its turn while `claim` lives; a
  // listener gives null.
  Signal AwaitCall(const WaiterId& id, const std::shared_ptr<void>& claim);
  bool HasTurn(const WaiterId& id) const;
  // It has found nothing, and keeps its places.
  void PassTurn(const WaiterId& id);
  void Leave(const WaiterId& id);
  // All waiters of the partition have to look for its sequencer again.
  void Dismiss(PartitionId partition);

  // ---- Keys. `claimant`: the job is that waiter's claim.

  // Reserves the key until no waiter finds anything there.
  void OnChange(const RecordKey& key, const std::optional<WaiterId>& claimant);
  // None if a job may use the key now. Otherwise it should ask again after the signal.
  std::optional<Signal> AwaitKey(const RecordKey& key, const std::optional<WaiterId>& claimant);
  // Right after OnChange() for a key that is awaited. Set when its reservation ends.
  Signal AwaitServed(const RecordKey& key);

  // Gives turns and sets signals. Those who wait go on inside this call.
  void Pump();

 private:
  using Rank = std::pair<uint64_t, WaiterId>;  // the ticket first
  struct Waiter;
  struct Place {
    Waiter* waiter = nullptr;
    uint64_t kind = 0;
  };
  struct Line {
    RecordKey key;
    std::map<Rank, Place> places;
    std::map<uint64_t, size_t> kinds;  // how many places have each
    // A pass goes through the places after each change.
    bool reserved = false;
    Rank next;
    std::set<uint64_t> unserved;  // the kinds that have found nothing in this pass
    Waiter* turn = nullptr;
    std::vector<Signal> later_claims;  // until the turn ends
    std::list<Signal> held;            // until the pass ends
    // The turns in the present and the former period.
    int64_t period = 0;
    size_t turns = 0;
    size_t former_turns = 0;
  };
  using LinePtr = std::shared_ptr<Line>;
  struct Sender {
    size_t waiters = 0;
    bool silent = false;  // it has missed a turn, and sent nothing since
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
  // False if there was nothing to do.
  bool Step();
  void PumpSoon();

  Executor& loop_;
  const Clock& clock_;
  const Probe probe_;
  std::map<WaiterId, Waiter> waiters_;
  absl::flat_hash_map<std::pair<BucketId, std::string_view>, LinePtr> lines_;  // those with places
  absl::flat_hash_map<uint64_t, Sender> senders_;
  size_t bytes_ = 0;
  uint64_t ticket_ = 0;
  // The work of Pump(), in this order:
  std::deque<LinePtr> to_advance_;
  std::deque<std::pair<Signal, absl::Status>> to_signal_;
  std::deque<LinePtr> to_release_;
  bool pumping_ = false;
  bool pump_posted_ = false;
};

}  // namespace henge
