// The coordinator serves one request with many replicas. Any node accepts any request. An owner of the key coordinates
// it, or the first live fallback if no owner can be reached.
//
// Loop-affine; owned by its shard, whose partitions it serves. WriteTally, ReadTally, ReplicaHealth and ShareBudget
// make the decisions. WriteRound, ReadRound and ForwardRound send the messages and pass them the answers.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "coordinator/error_counters.h"
#include "core/base/figures.h"
#include "core/model/messages/client_op.h"
#include "core/model/messages/command_message.h"
#include "core/model/messages/messages.h"
#include "core/model/ring/ring.h"
#include "core/runtime/environment.h"
#include "core/runtime/local_hints.h"
#include "core/runtime/local_replica.h"
#include "core/runtime/local_sequencer.h"
#include "core/runtime/read_budget.h"
#include "membership/model/gossip/liveness.h"
#include "replica/model/reap_books.h"

namespace henge {

struct CoordinatorOptions {
  MemberId self;
  Duration budget_default = std::chrono::seconds(5);
  Duration budget_max = std::chrono::seconds(60);
  int in_flight_max = 4096;                                      // requests of clients at once in this shard
  size_t in_flight_bytes_max = size_t{64} << 20;                 // of keys and values; of large records that are read
  double hedge_share = 0.1;                                      // hedged attempts per request, at most
  double retry_share = 0.1;                                      // internal retries per request, at most
  Duration hedge_delay_initial = std::chrono::milliseconds(20);  // until a replica's own p95 is known
  Duration hedge_delay_min = std::chrono::milliseconds(1);
  int strikes_to_disqualify = 3;
  Duration probe_interval = std::chrono::milliseconds(200);  // between two probes of a disqualified replica
  // For this long after the start, requests wait for peers that can't be reached, because the connections are still
  // being made.
  Duration connect_grace = std::chrono::seconds(3);
  // At most this many requests whose quorum is out of reach may ask again at the same time. Further ones fail early.
  // This limits the load that they add to an overloaded cluster.
  int persisting_max = 1024;
  // Up to so many records, a flush deletes the keys one by one. Beyond, the bucket gives way to an empty successor.
  int flush_deletes_max = 2000;
};

// How many requests came for each operation. One with several keys counts as the jobs, pages and deletes that it makes.
class RequestCounters {
 public:
  explicit RequestCounters(FigureSet* set) {
    const char* help = "Requests that this node was to coordinate.";
    for (const ClientOpTraits& traits : kClientOps) {
      if (HasItems(traits.op) || IsRangeOp(traits.op)) continue;
      set->Declare({FigureKind::kCounter, "henge_requests_total", help, {"method", std::string(traits.name)}},
                   &cells_[PlaceOf(traits.op)]);
      help = "";
    }
  }

  uint64_t Of(ClientOp op) const { return cells_[PlaceOf(op)].Get(); }
  void Count(ClientOp op) { cells_[PlaceOf(op)].Add(1); }

 private:
  static size_t PlaceOf(ClientOp op) { return static_cast<size_t>(&TraitsOf(op) - std::begin(kClientOps)); }

  std::array<FigureCell, std::size(kClientOps)> cells_;
};

struct CoordinatorFigures : FigureSet {
  RequestCounters requests{this};
  Gauge in_flight{this, "henge_requests_in_flight", "Requests without an answer yet."};
  Histogram durations{this, "henge_request_duration_seconds", "Time from a request's admission to its answer."};
  Histogram replica_reads{this,
                          "henge_replica_request_duration_seconds",
                          "How long members took to answer first attempts. Reads include those of this node.",
                          {"operation", "read"}};
  Histogram replica_writes{this, "henge_replica_request_duration_seconds", "", {"operation", "write"}};
  Counter shared_reads{this, "henge_requests_shared_total", "Reads that got the reply to an equal one of their turn."};
  Counter range_pages{this, "henge_range_pages_total", "Pages of ranges that this node was to coordinate."};
  Counter range_calls{this, "henge_range_replica_requests_total", "Requests to replicas for them, its own included."};
  Counter forwarded{this, "henge_requests_forwarded_total", "Requests that an owner coordinated instead."};
  Counter as_fallback{this, "henge_requests_as_fallback_total",
                      "Requests that this node coordinated as a fallback, not as an owner (P12)."};
  Gauge in_flight_max{this, "henge_requests_in_flight_max",
                      "Requests that may be in flight now; fewer while they wait for long before they are begun."};
  Counter refused{this, "henge_requests_refused_total", "Requests refused because too many were in flight."};
  Counter memory_waits{this, "henge_read_memory_waits_total", "Times that a read of a large record waited for memory."};
  Counter quorum_failures{this, "henge_coordinator_quorum_failures_total", "Requests that ended as UNAVAILABLE."};
  Counter deadline_exceeded{this, "henge_deadline_exceeded_total", "Requests that ended at their deadline."};
  ErrorCounters errors{this};
  Counter repeats{this, "henge_repeats_total", "Retries of requests to replicas because the quorum was out of reach."};
  Counter hedges{this, "henge_hedges_total", "Hedged requests: sent to another owner because the first was slow."};
  Counter reads_with_siblings{this, "henge_reads_with_siblings_total", "Reads that returned several values of a key."};
  Counter siblings_read{this, "henge_siblings_read_total", "Values that those reads returned."};
  CountHistogram siblings_per_read{this, "henge_siblings_per_read", "Values that each read returned, if any."};
  Counter read_repairs{
      this, "henge_read_repairs_total", "Read repairs: replicas that a read found stale.", {"kind", "async"}};
  Counter read_repairs_awaited{this, "henge_read_repairs_total", "", {"kind", "sync"}};  // before the answer (P14)
  Counter blind_writes{this, "henge_blind_writes_total", "Puts that replace nothing, because they have no context."};
  Counter second_rounds{this, "henge_replace_second_rounds_total",
                        "Replacing writes that needed a second round, because the replicas differed."};
  Counter unleased_writes{this, "henge_unleased_writes_total",
                          "Conditional writes made without a lease, because no majority of the owners was in reach."};
  Counter op_id_hits{this, "henge_repeated_mutations_total", "Mutations that an earlier attempt had applied (P8)."};
  Counter amnesia_events{this, "henge_amnesia_total",
                         "Losses of acknowledged versions, found by the amnesia check (P7)."};
  Counter hints_sent{this, "henge_hints_sent_total", "Hints sent to a fallback node on behalf of an owner."};
};

// How a peer has answered this node of late.
struct PeerHealth {
  MemberId peer;
  bool disqualified = false;
  Duration latency_p95{0};        // of reads; 0 = not known yet
  Duration write_latency_p95{0};  // 0 = not known yet
};

// How a request came to this coordinator.
enum class Via : uint8_t {
  kClient,      // forwarded if this node is no owner
  kForwarded,   // by a peer; never forwarded again
  kAsFallback,  // by a peer that reached no owner: coordinated here, owner or not
};

struct RangeQuery;  // core/model/messages/range_message.h
struct RangeResult;

class Coordinator {
 public:
  // `hints` outlives the coordinator. If it is null, this node uses no fallbacks, and is no fallback itself.
  Coordinator(CoordinatorOptions options, ShardEnvironment environment, LocalReplica& local, RingPtr ring,
              LocalHints* hints = nullptr);
  ~Coordinator();
  Coordinator(const Coordinator&) = delete;
  Coordinator& operator=(const Coordinator&) = delete;

  // The cluster state has changed. Requests in progress see the new one after their next await. `settled` runs on the
  // loop once all requests that began earlier have ended (P25). It doesn't run after the end of this object.
  void UpdateRing(RingPtr ring, Closure settled = {});
  // Which peers gossip believes alive. The coordinator uses it to choose whom to ask first, never to count answers.
  void UpdateLiveness(LivenessPtr liveness);

  // Makes the coordinator stamp records with the eras of `books`, and count its requests there. `books` outlives it.
  // `behind` runs if an answer shows a round of the partition that this node doesn't know (P24).
  void HeedReaping(
      const ReapBooks* books, std::function<void(PartitionId)> behind = [](PartitionId) {});

  // `sequencer` gets the requests for linearizable buckets, and outlives the coordinator.
  void UseSequencer(LocalSequencer* sequencer);

  // `tell` runs on the loop when this shard's own requests have disqualified `member`, or have qualified it again.
  using VerdictFn = absl::AnyInvocable<void(MemberId member, bool disqualified)>;
  void OnVerdict(VerdictFn tell);
  // Another shard of this node has disqualified `member`, or has qualified it again.
  void HearVerdict(MemberId member, bool disqualified);

  // Serves one request of a client, or of a peer. `reply` runs exactly once, on the loop, at the latest shortly after
  // the time limit of the request. `waited` is the time between the arrival of a client's request at the node and this
  // call. A get of a large record waits until `outlet`, which lives until the reply, has room for it.
  using ReplyFn = absl::AnyInvocable<void(ClientReply)>;
  void Handle(ClientRequest request, Via via, ReplyFn reply, Duration waited = Duration{0},
              ReplyOutlet* outlet = nullptr);
  // The same for a kCommand or a kQuery, whose reply goes into the call. `now` is that of the caller's last look.
  void HandleJob(SequencedCallPtr call, Via via, JobDone done, MonotonicTime now, Duration waited = Duration{0});

  // Serves one page of a range, also if this node is no owner. `replicas` answers for this node's own records and
  // hints, and outlives the coordinator. `done` runs as `reply` does for Handle.
  using RangeDone = absl::AnyInvocable<void(RangeResult&&)>;
  void HandleRange(RangeQuery&& query, PeerHandler& replicas, RangeDone done);

  // Refuses new requests (UNAVAILABLE). `idle` runs when the last request has been answered.
  void Drain(Closure idle);

  CoordinatorFigures figures() const;
  std::vector<PeerHealth> HealthOfPeers() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace henge
