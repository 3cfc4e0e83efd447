// The state that the operations of one coordinator share. Internal to coordinator/.
//
// Held by shared_ptr, because a peer may answer after the request or the coordinator has ended. The callback then finds
// `scope` null, and uses nothing outside this struct.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "coordinator/coordinator.h"
#include "coordinator/model/version_writers.h"
#include "coordinator/pacing/admission.h"
#include "coordinator/pacing/key_turns.h"
#include "coordinator/pacing/replica_health.h"
#include "coordinator/pacing/share_budget.h"
#include "core/model/ring/ring.h"
#include "core/runtime/environment.h"
#include "core/runtime/local_replica.h"
#include "core/runtime/repeat_guard.h"
#include "core/runtime/task_scope.h"
#include "replica/model/reap_books.h"

namespace henge {

class ReadRound;

struct CoordinatorCore : std::enable_shared_from_this<CoordinatorCore> {
  CoordinatorCore(CoordinatorOptions options, ShardEnvironment environment, LocalReplica& local, RingPtr ring,
                  LocalHints* hints);

  bool stopped() const { return scope == nullptr; }
  // "n2", for error texts; "member 7" if the ring doesn't know it.
  std::string NameOf(MemberId member) const;

  // Whether gossip holds `member` dead.
  bool Dead(MemberId member) const { return any_dead && liveness->Of(member) == Liveness::kDead; }
  // The standing of `member` by this node's own requests.
  Standing SeenOf(MemberId member) const {
    return health.AnyAvoided() ? health.StandingOf(member, env.clock.Now()) : Standing::kWell;
  }
  // The standing by gossip and by this node's own requests. Needs no look-up while all replicas are well.
  Standing StandingOf(MemberId member) const { return Dead(member) ? Standing::kDead : SeenOf(member); }
  // Whether gossip holds `member` alive, although it has answered this node nothing for kStallMax or longer.
  bool ReachedByOthers(MemberId member) const {
    return health.AnyAvoided() && liveness->Of(member) == Liveness::kAlive &&
           health.SilentFor(member, env.clock.Now()) >= kStallMax;
  }
  bool AllWell() const { return !any_dead && !health.AnyAvoided(); }
  // Whether `next` may be asked in the place of `late` now. The hedge costs no budget if `late` is out of reach, or if
  // `late` is disqualified and `next` is not. If all replicas are disqualified, none counts as such (P39).
  bool MayGoAround(MemberId late, MemberId next, ShareBudget& budget) const;

  // The health of a replica that was asked at `sent_at`, with the events that this may cause.
  using Work = ReplicaHealth::Work;
  void OnFirstAnswer(MemberId member, MonotonicTime sent_at, Work work = Work::kRead);
  // `member` is an owner of `key`. If it is disqualified, probes read that key while no request asks the replica.
  void OnStrike(const RecordKey& key, MemberId member, MonotonicTime sent_at, Work work = Work::kRead);
  // Logs a replica's new standing, once a minute for each: a replica that stalls every second would fill the log.
  void LogVerdict(Severity severity, const char* event, MemberId member);
  // Notes the result of any call to `member`.
  void OnReply(MemberId member, const absl::Status& status);

  // The partition's era, which stamps what a round reads or mints from now on (P21).
  Era EraOf(PartitionId partition) const { return reaping == nullptr ? Era() : reaping->eras.Now(partition); }
  // The newest round of reaping that this node has heard of. Without reaping, no era is newer.
  Era KnownIn(PartitionId partition) const {
    return reaping == nullptr ? Era(UINT32_MAX) : reaping->eras.Of(partition).known;
  }
  // A caller that may later send a record that it reads or mints now has to hold this token until then (P21).
  RequestAges::Token BeginAge() const { return reaping == nullptr ? nullptr : reaping->requests.Begin(); }

  const CoordinatorOptions options;
  ShardEnvironment env;
  const MonotonicTime started_at;
  LocalReplica& local;
  LocalHints* const hints;                  // null: this node uses no fallbacks
  LocalSequencer* sequencer = nullptr;      // null: no linearizable bucket is served
  const ReapBooks* reaping = nullptr;       // null: nothing is reaped
  std::function<void(PartitionId)> behind;  // set with `reaping`
  RingPtr ring;                             // read again after every wait
  LivenessPtr liveness = std::make_shared<const LivenessSnapshot>();
  bool any_dead = false;  // in `liveness`
  Coordinator::VerdictFn tell_verdict;
  RepeatGuard verdicts_said;
  std::map<std::string, uint64_t> verdicts_unsaid;  // since the last line, by the same text as in verdicts_said
  Admission admission;
  ReadBudget reading;     // large records that rounds have read
  ReadBudget forwarding;  // large replies that other coordinators are to send
  Admission repairs;      // of replicas that were behind, in the background
  Admission persisting;   // rounds that ask again because their quorum is out of reach
  Admission lingering;    // records of writes that were acked, kept until each owner has its copy or a hint
  ReplicaHealth health;
  ShareBudget hedge_budget;
  ShareBudget retry_budget;
  VersionWriters writers;  // of versions that conditional mutations have replaced, or may replace
  KeyTurns turns;          // of conditional mutations
  CoordinatorFigures figures;
  absl::flat_hash_set<MemberId> watched;  // disqualified ones that are probed without requests
  TaskScope* scope = nullptr;             // null before the coordinator's start and after its end

  // Reads that began in this turn, and whose local record may be only on the disk (ReadRound).
  std::vector<std::shared_ptr<ReadRound>> reads_of_turn;
  int early_reads = 0;  // rounds that have asked peers for a record of unknown size (BoundedRead::MayAskEarly)
  uint32_t turns_with_reads = 0;  // wraps around
};

using CorePtr = std::shared_ptr<CoordinatorCore>;

}  // namespace henge
