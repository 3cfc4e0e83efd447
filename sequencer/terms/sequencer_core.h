// The state that the parts of one sequencer share. Internal to sequencer/; owned by the Sequencer, on its loop.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/model/messages/key_commands.h"
#include "core/runtime/local_sequencer.h"
#include "redis/command_runner.h"
#include "sequencer/cache/holder_processes.h"
#include "sequencer/terms/large_work.h"
#include "sequencer/terms/peer_lists.h"
#include "sequencer/terms/peer_reach.h"
#include "sequencer/terms/sequencer_metrics.h"
#include "sequencer/terms/voter.h"
#include "sequencer/terms/withdrawn_jobs.h"

namespace henge {

struct SequencerCore {
  SequencerCore(const VoterPlace& place, ShardEnvironment environment, RingPtr first_ring)
      : self(place.self),
        store(place.store),
        env(environment),
        local(place.local),
        batches(place.batches),
        ask_replica(place.ask_replica),
        reaping(place.reaping),
        ring(std::move(first_ring)),
        voter(place, environment, ring),
        reach(environment.transport),
        lists(environment.executor, environment.transport) {
    voter.AskWhoIsBusy([this](MemberId member) { return large.IsBusy(member); });
    voter.entries().KeepMessagesWith(
        [this](MessageRun run, Duration held_for) { outlet.keep(std::move(run), held_for); });
  }

  // Returns whether the client has given up on `call`. Unlike IsAbandoned(), it also covers a forwarded call.
  bool HasClientLeft(const SequencedCall& call) const {
    return IsAbandoned(call, env.clock.Now()) || (MayBeginLate(call) && withdrawn.Has(call.write_id));
  }
  static bool MayBeginLate(const SequencedCall& call) { return call.job.is_long || call.bytes >= kBulkItemBytes; }

  // Runs each closure of `settling` for which all awaited vote rounds have ended.
  void TellSettled() {
    while (!settling.empty() && rounds.HaveEnded(settling.front().first)) {
      Closure settled = std::move(settling.front().second);
      settling.pop_front();
      settled();
    }
  }

  const MemberId self;
  const StoreId store;
  ShardEnvironment env;
  LocalReplica& local;
  BatchReplica& batches;
  const decltype(VoterPlace::ask_replica) ask_replica;
  const ReapBooks& reaping;
  RingPtr ring;  // Any wait may replace the ring, so read it again afterwards.
  Voter voter;
  PeerReach reach;
  PeerLists lists;
  LargeWork large{self, env, ring};
  WithdrawnJobs withdrawn;
  HolderProcesses processes;
  SequencerMetrics metrics;
  // Groups the vote rounds in flight by the ring under which they began. Each new ring starts a new group (an age), so
  // that a partition's move can wait for the older rounds (P25).
  RequestAges rounds;
  // Closures, each with an age of `rounds`. A closure runs once all vote rounds up to that age have ended.
  std::deque<std::pair<uint64_t, Closure>> settling;
  size_t unstored_hint_bytes = 0;
  bool draining = false;
  CommandRunner runner{[this] { return env.clock.Now(); }};
  MessageOutlet outlet;
  std::function<SubscriberCountsPtr()> subscribers = [] { return std::make_shared<const SubscriberCounts>(); };
  // Runs when a partition's Tenure queues or sends a batch, or ends. It must not call the sequencer.
  std::function<void(PartitionId)> on_tenure_change = [](PartitionId) {};
  // Runs for each stored key of a batch that a majority has, and that the replicas have yet to apply. It must not call
  // the sequencer.
  std::function<void(const RecordKey&)> on_committed = [](const RecordKey&) {};
};

// Returns the reply to an attempt that changed nothing, and asked no quorum about the key.
inline ClientReply NotRun(absl::Status why) {
  return {.status = std::move(why), .outcome = MutationOutcome::kNotApplied};
}

inline void Refuse(SequencedCall& call, absl::Status why) { call.reply = {NotRun(std::move(why))}; }

}  // namespace henge
