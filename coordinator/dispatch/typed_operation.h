// Turns a get, put or other operation on a key of a typed bucket into a job, and the job's replies into a ClientReply.
// The functions are pure.
//
// Each mutation is one command or transaction, so that the sequencer runs it once for all attempts (T8). The
// context of a get holds the key's version for WATCH. Only a mutation with if_unchanged compares it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/release_level.h"
#include "core/model/messages/command_message.h"
#include "core/model/messages/messages.h"
#include "core/model/ring/bucket.h"

namespace henge {

// The bucket, the cluster and the time in which an operation runs.
struct OperationPlace {
  const Bucket& bucket;
  ClusterId cluster;
  int64_t now_ms = 0;
  uint32_t owners = kReplicasDefault;
  ReleaseLevel level = kKnownLevels.newest;  // The cluster version.
};

// Returns the job for `request`. Fails with INVALID_ARGUMENT for an operation that typed buckets don't support, and
// with OUT_OF_RANGE for an expiry in the past.
absl::StatusOr<CommandJob> JobOfOperation(const ClientRequest& request, const OperationPlace& place);

// Fills in `reply` from the `replies` to the job of JobOfOperation(). Keeps `reply->facts`.
void AnswerOperation(const ClientRequest& request, const OperationPlace& place, const std::vector<std::string>& replies,
                     ClientReply* reply);

}  // namespace henge
