// MessageRelay sees to it that the messages of committed batches reach the subscribers in order, even if their
// sequencer fails (T65, T66; docs/internals/design/0086-messages.md).
//
// On a sequencer's node it sends the messages, and tells the partition's replicas how far they are delivered. Before
// the first messages of a term, it sends what the replicas still keep of earlier terms. On a replica's node it keeps
// the messages, and sends them itself once nobody else works on them.
//
// The messages of plain PUBLISH commands are in no batch. If a slow member lacks them at the time of the reply, the
// replicas of some partition are asked to keep them, and then treat them in the same way.
//
// Owned by the ChannelHub; control loop only.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "coordinator/channels/kept_messages.h"
#include "core/model/ring/ring.h"
#include "core/runtime/environment.h"

namespace henge {

inline constexpr Duration kRelayTick = std::chrono::milliseconds(250);

class MessageRelay {
 public:
  // Hands a run to the subscribers of this node and queues it for the other members. It calls `delivered` once all
  // members in reach have the run, perhaps before it returns.
  using Broadcast = std::function<void(const KeptRun&, Closure delivered)>;

  MessageRelay(MemberId self, ShardEnvironment environment, Broadcast broadcast)
      : self_(self), env_(environment), broadcast_(std::move(broadcast)), started_at_(env_.clock.Now()) {}

  void UpdateRing(RingPtr ring) { ring_ = std::move(ring); }
  // Sends a numbered run that this node has committed as the sequencer.
  void Publish(MessageRun run);
  // Keeps a run whose batch this node has applied as a replica, after it had the batch for `held_for`.
  void Keep(MessageRun run, Duration held_for);

  // Numbers the messages of a client's plain PUBLISH commands. Returns a closure to call once they are delivered.
  Closure Adopt(MessageRun* run);
  // Asks those replicas of an adopted run's partition to keep it for which `answers` returns true. Calls `done` once
  // one of them does, or none can. A replica first gets the earlier runs that it lacks, so that it sends no message
  // ahead of an earlier one.
  void HandOver(const KeptRun& kept, const std::function<bool(MemberId)>& answers, Closure done);

  // These serve the calls of other members.
  void OnKeep(KeptAnswer::AgedRun aged);
  void OnDelivered(const std::vector<DeliveryReport>& reports);
  KeptAnswer Answer(const KeptQuestion& question) const;

 private:
  // The search among a partition's replicas for the runs before the position `end`.
  struct Search {
    PartitionId partition = {};
    MessageRun::Position end = {};
    bool opens_term = false;  // True if this node is the sequencer, and `end` is the beginning of its term.
    MonotonicTime began_at = {};
    std::vector<KeptRun> found = {};
    std::vector<MemberId> answered = {};
    std::vector<MemberId> remembering = {};  // Those of `answered` whose answers have `remembers` set.
    size_t asking = 0;                       // The replicas that have neither answered nor failed.
    bool awaits_all = true;  // False once the search has waited long enough for replicas beyond a majority.

    // A search is either for the runs of batches, or for those of plain PUBLISH commands.
    bool Wants(const MessageRun& run) const {
      const bool is_of_kind = (run.position.first == Term()) == (end.first == Term());
      return run.partition == partition && is_of_kind && run.position < end;
    }
  };
  using SearchPtr = std::shared_ptr<Search>;
  struct Partition {
    Term opened;                   // The last term before whose runs this node has sent those of earlier terms.
    SearchPtr search;              // Null unless a search is running.
    std::vector<KeptRun> waiting;  // The runs that this node has committed during the search.
  };
  // A stream of which this node has sent runs whose delivery it has yet to report.
  struct Outgoing {
    uint64_t sent = 0;
    std::set<uint64_t> undelivered;  // The first number of each such run.
  };

  void PublishInTurn(KeptRun own);
  void Send(const KeptRun& kept);
  // Notes that this node sends `run`. Returns a closure to call once it is delivered.
  Closure NoteOutgoing(const MessageRun& run);
  void ReportDeliveries();
  void ForgetDeliveredHandOvers();

  void BeginSearch(PartitionId partition, MessageRun::Position end, bool opens_term);
  void AskReplicas(const SearchPtr& search);
  void Ask(const SearchPtr& search, MemberId replica, std::map<uint64_t, uint64_t> skipped);
  void OnAnswer(const SearchPtr& search, MemberId replica, std::map<uint64_t, uint64_t> skipped,
                absl::StatusOr<KeptAnswer> answer);
  void Review(const SearchPtr& search);
  void EndSearch(const SearchPtr& search, bool is_complete);
  bool IsRunning(const SearchPtr& search) { return partitions_[search->partition].search == search; }
  bool remembers() const { return env_.clock.Now() >= started_at_ + kMessageLife; }

  void TickLater();
  void Tick();

  const MemberId self_;
  ShardEnvironment env_;
  const Broadcast broadcast_;
  const MonotonicTime started_at_;
  RingPtr ring_;
  uint64_t plain_stream_ = 0;  // The stream of this process's plain PUBLISH commands. 0 until the first one.
  uint64_t plain_messages_ = 0;
  std::deque<KeptRun> handed_over_;  // The undelivered runs for which HandOver() was called, the oldest first.
  size_t handed_bytes_ = 0;
  std::map<MemberId, uint64_t> handed_until_;  // The first number of the last of them that each replica was sent.
  KeptMessages kept_;
  MessageNumbers sent_;
  std::map<PartitionId, Partition> partitions_;
  std::map<std::pair<PartitionId, uint64_t>, Outgoing> outgoing_;
  size_t unreported_bytes_ = 0;  // The size of the runs that were delivered since the last report.
  bool ticking_ = false;
};

}  // namespace henge
