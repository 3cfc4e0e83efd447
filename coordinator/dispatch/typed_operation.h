// Turns a get, put or other operation on a key of a typed bucket into a job, and its replies into a ClientReply. Pure.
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

// Where and when an operation runs.
struct OperationPlace {
  const Bucket& bucket;
  ClusterId cluster;
  int64_t now_ms = 0;
  uint32_t owners = kReplicasDefault;
  ReleaseLevel level = kKnownLevels.newest;  // of the cluster
};

// INVALID_ARGUMENT for what a typed bucket doesn't serve; OUT_OF_RANGE for an expiry that has passed.
absl::StatusOr<CommandJob> JobOfOperation(const ClientRequest& request, const OperationPlace& place);

// Fills in `reply`, whose facts stay, from all `replies` to that job.
void AnswerOperation(const ClientRequest& request, const OperationPlace& place, const std::vector<std::string>& replies,
                     ClientReply* reply);

}  // namespace henge
