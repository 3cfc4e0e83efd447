// The checks of a client's request that need no replica. They run before the request has any effect.
//
// Pure. The request is untrusted input. Each error says what was wrong and what to do.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "coordinator/coordinator.h"
#include "core/model/messages/messages.h"
#include "core/model/ring/ring.h"
#include "core/model/versions/context.h"

namespace henge {

struct CheckedRequest {
  RecordKey key;
  Context context;  // opened; empty if the client sent none
  MonotonicTime deadline;
  MonotonicTime apply_by;   // of a mutation: it is not minted after this time (P8); at most `deadline`
  int owners = 0;           // of the key: min(N, members)
  int quorum = 0;           // R or W
  int majority = 0;         // of the owners
  int read_quorum = 0;      // R of the bucket: what a mutation reads first, or replaces
  bool by_default = false;  // neither the request nor the bucket names a quorum
  bool strict = false;
  bool counts_new_copies = false;  // the request is strict only for the sake of its lease (ReadPlan)
  bool linearizable = false;       // the bucket is
  bool typed = false;              // as well
  bool patient = false;            // the client asks no other node
  bool as_fallback = false;        // this node is no owner, and coordinates all the same (P12); set by the coordinator
  OpId op_id;                      // the request's
  uint64_t ttl_ms = 0;  // of the request or else of the bucket, unless the request has expires_at_ms; 0 = never
  ReplyOutlet* outlet = nullptr;  // of the reply, if it may have to wait for room; set by the coordinator
  bool overrules = false;         // the bucket's records may list retried writes (P62)
  bool wants_majority = false;    // the client has another owner left to ask (P66)
  AttemptNumber attempt;          // of a mutation; the first one until its search for earlier attempts has ended
};

// INVALID_ARGUMENT for an empty or too long key, a too long value, or a bad quorum, expiry or context. NOT_FOUND for an
// unknown bucket. DEADLINE_EXCEEDED if no time is left.
absl::StatusOr<CheckedRequest> CheckRequest(const ClientRequest& request, const Ring& ring,
                                            const CoordinatorOptions& options, MonotonicTime now);

// Returns the number of the attempt `request` (P62). `known` is the latest attempt that its search has found.
AttemptNumber NumberOfAttempt(const ClientRequest& request, AttemptNumber known);

// Tells a retry of a mutation from a reuse of its op_id for another one (P8).
uint64_t RequestHash(const ClientRequest& request);

// Checks a kSet with the condition kAbsent in a versioned bucket, and gives it `if_unchanged`, so that it takes the
// key's lease (P67).
absl::Status MakeWriteIfAbsent(const Ring& ring, const CheckedRequest& checked, ClientRequest* request);

}  // namespace henge
