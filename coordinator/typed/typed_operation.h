// Translates an SDK operation on a key of a typed bucket, such as a get or a put, into a job of Redis commands, and the
// job's replies into a ClientReply. The functions have no side effects.
//
// Each write becomes a single command or transaction, so that the sequencer runs it only once however often it is
// retried (T8). The context of a reply holds the key's version, as WATCH reports it. Only a write with
// `if_unchanged` or `keeps_unseen` checks that version.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/release_level.h"
#include "core/model/messages/command_message.h"
#include "core/model/messages/messages.h"
#include "core/model/messages/resp_value.h"
#include "core/model/ring/bucket.h"
#include "core/model/ring/ring.h"

namespace henge {

// The bucket, the cluster and the time in which an operation runs.
struct OperationPlace {
  const Bucket& bucket;
  ClusterId cluster;
  int64_t now_ms = 0;
  uint32_t owners = kReplicasDefault;
  ReleaseLevel level = kLevelFirst;  // of the cluster
};

OperationPlace PlaceOfKey(const Ring& ring, const Bucket& bucket, std::string_view key, int64_t now_ms);

// Returns the job for `request`. Fails with INVALID_ARGUMENT for an operation that typed buckets don't support, and
// with OUT_OF_RANGE for an expiry in the past.
absl::StatusOr<CommandJob> JobOfOperation(const ClientRequest& request, const OperationPlace& place);

// Fills in `reply`, except for `reply->facts`. `replies` are the results of the job that JobOfOperation() returned.
void AnswerOperation(const ClientRequest& request, const OperationPlace& place, const std::vector<std::string>& replies,
                     ClientReply* reply);

// ---- The parts that operations on several keys use too.

// Returns a job without commands, with the role to read or to write `bucket`.
CommandJob JobInBucket(const Bucket& bucket, bool writes);
// Returns INVALID_ARGUMENT for a quorum above a majority.
absl::Status CheckTypedQuorum(const Consistency& consistency, const OperationPlace& place);
std::string ContextOfVersion(int64_t version, std::string_view key, const OperationPlace& place);
// Converts a Redis error reply, whose first word is its code, into a Status.
absl::Status StatusOfErrorReply(const std::string& error);
// Fills in the reply to a get of `key`. `values` are its version, its expiry, and the reply of GET.
void AnswerTypedGet(std::string_view key, const OperationPlace& place, std::span<RespValue> values, ClientReply* reply);

}  // namespace henge
