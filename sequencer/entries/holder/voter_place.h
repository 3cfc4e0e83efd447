// The references that a shard passes to its sequencer and its Voter.
#pragma once

#include <functional>

#include "core/model/trees/recovery.h"
#include "core/runtime/batch_replica.h"
#include "core/runtime/local_replica.h"
#include "core/runtime/transport.h"
#include "replica/model/reap_books.h"

namespace henge {

// The other components of a shard that its Voter needs. All of them outlive the Voter.
struct VoterPlace {
  MemberId self;
  StoreId store;
  LocalReplica& local;
  BatchReplica& batches;
  // Serves a MergeRequest, a ReadRequest or a HintRequest with all checks that the request of a peer gets.
  std::function<void(PeerRequest, MonotonicTime deadline, PeerHandler::ReplyFn)> ask_replica;
  const Recovery& recovery;
  const ReapBooks& reaping;
};

}  // namespace henge
