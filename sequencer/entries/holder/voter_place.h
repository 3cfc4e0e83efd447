// What a shard gives its sequencer. A plain value.
#pragma once

#include <functional>

#include "core/model/trees/recovery.h"
#include "core/runtime/batch_replica.h"
#include "core/runtime/local_replica.h"
#include "core/runtime/transport.h"
#include "replica/model/reap_books.h"

namespace henge {

// The other parts of its shard that a voter needs. All outlive it.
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
