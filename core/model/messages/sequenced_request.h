// A request for a sequencer and its reply, as plain values.
#pragma once

#include <cstdint>

#include "core/base/time.h"
#include "core/model/messages/command_message.h"
#include "core/model/messages/messages.h"
#include "core/model/ring/record_key.h"

namespace henge {

struct SequencedRequest {
  ClientRequest request;  // For a job, this has only the routing and retry fields, and `job` has the commands.
  CommandJob job = {};    // Set for a kCommand or a kQuery.
  uint32_t readers = 1;   // The number of clients that share the reply to a kQuery.
  // The coordinator fills in the fields below.
  RecordKey key = {};
  MonotonicTime deadline = {};
  int hops = 0;        // The number of times that the request has been forwarded.
  bool typed = false;  // True if the request's bucket is typed.
};

struct SequencedReply : ClientReply {
  JobResult result = {};  // Set for a job whose status is OK.
};

}  // namespace henge
