// The state that the parts of one sequencer share. Internal to sequencer/; owned by the Sequencer, on its loop.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "commands/command_runner.h"
#include "core/model/terms/key_commands.h"
#include "core/runtime/local_sequencer.h"
#include "sequencer/cache/holder_processes.h"
#include "sequencer/terms/peer_reach.h"
#include "sequencer/terms/sequencer_metrics.h"
#include "sequencer/terms/voter.h"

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
        reach(environment.transport) {}

  // Runs the closures of `settling` whose rounds have ended.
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
  RingPtr ring;  // read again after every wait
  Voter voter;
  PeerReach reach;
  HolderProcesses processes;
  SequencerMetrics metrics;
  RequestAges rounds;                                 // a new age for each ring (P25)
  std::deque<std::pair<uint64_t, Closure>> settling;  // each waits for the rounds up to an age
  size_t unstored_hint_bytes = 0;
  bool draining = false;
  CommandRunner runner{[this] { return env.clock.Now(); }};
  std::function<void(std::vector<ChannelMessage>)> publish = [](const auto&) {};
};

// One request from its arrival to its reply, over all its attempts.
struct SequencedCall : SequencedRequest {
  OpId write_id;
  // Set if an attempt may have been applied, here or before the request came: none was sent earlier (T8).
  std::optional<MonotonicTime> first_sent;
  bool in_doubt = false;           // an attempt of this node may have been applied
  bool typed = false;              // its bucket is
  bool maybe_alone = false;        // an attempt that may have been applied was allowed to run without a term (T7)
  Completion<CommandResult> done;  // of the attempt that waits for its key's turn
};
using SequencedCallPtr = std::shared_ptr<SequencedCall>;

// The reply of an attempt that did nothing, and asked no quorum about the key.
inline ClientReply NotRun(absl::Status why) {
  return {.status = std::move(why), .outcome = MutationOutcome::kNotApplied};
}

}  // namespace henge
