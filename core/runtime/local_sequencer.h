// The sequencer on a coordinator's own shard. It serves the requests for linearizable buckets.
//
// Implemented by sequencer/; called on the coordinator's loop.
#pragma once

#include <cstdint>

#include "core/base/time.h"
#include "core/model/messages/messages.h"
#include "core/model/ring/record_key.h"
#include "core/runtime/task.h"

namespace henge {

// A request that has passed CheckCommand (core/model/terms/key_commands.h).
struct SequencedRequest {
  ClientRequest request;
  RecordKey key;
  MonotonicTime deadline;
  int hops = 0;  // how often it has been forwarded
};

class LocalSequencer {
 public:
  virtual ~LocalSequencer() = default;

  // Runs the request here, or at the owner that holds the term. Ends by the deadline.
  virtual Task<ClientReply> Serve(SequencedRequest request) = 0;
};

}  // namespace henge
