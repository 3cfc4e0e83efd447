// Translates an SDK operation on a key of a typed bucket, such as a get or a put, into a job of Redis commands, and the
// job's replies into a ClientReply. The functions have no side effects.
//
// Each write becomes a single command or transaction, so that the sequencer runs it only once however often it is
// retried (T8). The context of a reply holds the key's version, as WATCH reports it. Only a write with
// `if_unchanged` or `keeps_unseen` checks that version.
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
  ReleaseLevel level = kLevelFirst;  // of the cluster
};

// Returns the job for `request`. Fails with INVALID_ARGUMENT for an operation that typed buckets don't support, and
// with OUT_OF_RANGE for an expiry in the past.
absl::StatusOr<CommandJob> JobOfOperation(const ClientRequest& request, const OperationPlace& place);

// Fills in `reply`, except for `reply->facts`. `replies` are the results of the job that JobOfOperation() returned.
void AnswerOperation(const ClientRequest& request, const OperationPlace& place, const std::vector<std::string>& replies,
                     ClientReply* reply);

}  // namespace henge
