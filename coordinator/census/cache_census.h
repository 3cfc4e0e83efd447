// CacheCensus asks the members what they hold of a cache, and answers that question for this node
// (ControlKind::kCaches).
//
// Owned by the node; runs on the control loop.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "coordinator/replica_caller.h"
#include "core/model/ring/ring.h"
#include "core/runtime/clock.h"
#include "core/runtime/control_plane.h"
#include "core/runtime/task_scope.h"
#include "membership/model/gossip/liveness.h"
#include "sequencer/model/cache/cache_message.h"

namespace henge {

// The contents of a cache at each member. Members that have not answered are absent.
using CacheAnswers = std::map<MemberId, CacheContents>;

class CacheCensus : public ControlService {
 public:
  // Sends the question to all shards of this node, and returns one completion for each shard.
  using AskShards = std::function<std::vector<Completion<CacheContents>>(const CacheQuestion&)>;
  CacheCensus(Clock& clock, ReplicaCaller& members, AskShards ask_shards)
      : clock_(clock), members_(members), ask_shards_(std::move(ask_shards)) {}

  using Done = absl::AnyInvocable<void(CacheAnswers)>;
  // Asks all members that are not dead, and passes `done` the answers that arrive in time.
  void Ask(const Ring& ring, const LivenessSnapshot& liveness, const CacheQuestion& question, Done done);

  void Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) override;

 private:
  Clock& clock_;
  ReplicaCaller& members_;
  const AskShards ask_shards_;
  TaskScope tasks_;
};

}  // namespace henge
