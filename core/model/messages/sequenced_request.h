// A request for a sequencer and its reply, as plain values.
#pragma once

#include <cstdint>

#include "core/base/time.h"
#include "core/model/messages/command_message.h"
#include "core/model/messages/messages.h"
#include "core/model/ring/record_key.h"

namespace henge {

struct SequencedRequest {
  ClientRequest request;  // of a job: its envelope, without a value
  CommandJob job = {};    // of a kCommand or a kQuery
  uint32_t readers = 1;   // the clients that share the reply to a kQuery
  // The coordinator fills in the rest.
  RecordKey key = {};
  MonotonicTime deadline = {};
  int hops = 0;        // how often it has been forwarded
  bool typed = false;  // its bucket is
};

struct SequencedReply : ClientReply {
  JobResult result = {};  // of a job whose status is OK
};

}  // namespace henge
