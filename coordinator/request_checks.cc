#include "coordinator/request_checks.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "core/base/text.h"
#include "core/model/messages/key_commands.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/shared_buckets.h"
#include "core/model/ring/slot.h"
#include "core/model/versions/read_edge.h"
#include "core/runtime/client_presence.h"

namespace henge {
namespace {

absl::Status CheckSizes(const ClientRequest& request) {
  HENGE_RETURN_IF_ERROR(CheckKey(request.key));
  if (!TraitsOf(request.op).has_expiry) return absl::OkStatus();
  HENGE_RETURN_IF_ERROR(CheckValue(request.value));
  if (request.expires_at_ms != 0 && request.ttl_ms.has_value()) {
    return absl::InvalidArgumentError(absl::StrCat("the ", AbslText(TraitsOf(request.op).name),
                                                   " names both expires_at_ms and ttl_ms: leave one of them out"));
  }
  HENGE_RETURN_IF_ERROR(CheckTtl(request.ttl_ms.value_or(0)));
  return CheckExpiresAt(request.expires_at_ms);
}

// A touch needs an expiry: to take it away is another operation.
absl::Status CheckTouch(const ClientRequest& request, const Bucket& bucket) {
  if (request.op != ClientOp::kTouch || request.expires_at_ms != 0) return absl::OkStatus();
  if (request.ttl_ms.has_value() && *request.ttl_ms == 0) {
    return absl::InvalidArgumentError(
        "the touch has a TTL of 0: say how long the values last from now on; to keep them forever, use persist");
  }
  if (request.ttl_ms.has_value() || bucket.ttl_ms != 0) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the touch names no TTL, and bucket '", bucket.name, "' has none: say how long the values last"));
}

absl::Status CheckKind(const ClientRequest& request, const Bucket& bucket) {
  const ClientOpTraits& traits = TraitsOf(request.op);
  if (HasItems(request.op) || IsRangeOp(request.op)) {
    return absl::InvalidArgumentError("an operation on several keys must come from a client, not from a peer");
  }
  if (bucket.typed != IsJobOp(request.op) && !bucket.linearizable()) {
    return absl::UnavailableError(absl::StrCat("the bucket '", bucket.name, "' is ", KindOf(bucket),
                                               " here, but of another kind at the sender: try again"));
  }
  if (bucket.linearizable() || (!traits.linearizable && request.condition == KeyCondition::kNone))
    return absl::OkStatus();
  if (request.op == ClientOp::kSet && request.condition == KeyCondition::kAbsent) return absl::OkStatus();
  const char* what = IsLockOp(request.op)                 ? "a lock"
                     : request.op == ClientOp::kIncrement ? "an increment"
                                                          : "a conditional write";
  const bool compares = !IsLockOp(request.op) && request.op != ClientOp::kIncrement;
  return absl::InvalidArgumentError(
      absl::StrCat(what, " needs a linearizable bucket, and '", bucket.name,
                   "' is versioned: use one from 'henge bucket create NAME --kind linearizable'",
                   compares ? ", or make the context of a read the condition" : ""));
}

// A default of the bucket that is more than the owners of today counts as all of them.
int DefaultQuorum(uint32_t of_bucket, int owners) {
  return of_bucket == 0 ? owners / 2 + 1 : std::min(static_cast<int>(of_bucket), owners);
}

absl::StatusOr<int> CheckQuorum(const ClientRequest& request, const Bucket& bucket, int owners) {
  if (!request.consistency.has_quorum) {
    return DefaultQuorum(IsMutation(request.op) ? bucket.write_quorum : bucket.read_quorum, owners);
  }
  const uint32_t quorum = request.consistency.quorum;
  if (quorum >= 1 && quorum <= static_cast<uint32_t>(owners)) return static_cast<int>(quorum);
  const char* name = IsMutation(request.op) ? "w" : "r";
  return absl::InvalidArgumentError(absl::StrCat(name, " = ", quorum, " can't be met: a key of this cluster has ",
                                                 owners, owners == 1 ? " owner" : " owners", ", give ", name,
                                                 " from 1 to ", owners));
}

absl::StatusOr<MonotonicTime> DeadlineOf(const ClientRequest& request, const CoordinatorOptions& options,
                                         MonotonicTime now) {
  if (request.budget < Duration{0})
    return absl::DeadlineExceededError("the deadline had passed before the request began");
  const Duration budget = request.budget == Duration{0} ? options.budget_default : request.budget;
  return now + std::min(budget, options.budget_max);
}

}  // namespace

absl::StatusOr<CheckedRequest> CheckRequest(const ClientRequest& request, const Ring& ring,
                                            const CoordinatorOptions& options, MonotonicTime now) {
  HENGE_RETURN_IF_ERROR(CheckSizes(request));
  CheckedRequest checked;
  const Bucket* bucket = ring.state().FindBucket(request.bucket);
  if (bucket == nullptr) return NoSuchBucket(ring.state(), request.bucket);
  HENGE_RETURN_IF_ERROR(CheckTouch(request, *bucket));
  HENGE_RETURN_IF_ERROR(CheckKind(request, *bucket));
  // The sequencer checks the commands of a job.
  if (bucket->shared() && !bucket->typed) {
    const BucketUse use = IsMutation(request.op) ? BucketUse::kWrite : BucketUse::kRead;
    HENGE_RETURN_IF_ERROR(CheckSiteRole(ring.state(), *bucket, use));
  }
  checked.linearizable = bucket->linearizable();
  checked.typed = bucket->typed;
  checked.key.bucket = bucket->id;
  checked.ttl_ms = request.ttl_ms.value_or(bucket->ttl_ms);
  checked.key.partition = PartitionOf(request.key);
  checked.key.key = request.key;
  checked.op_id = request.op_id;
  checked.owners = static_cast<int>(ring.Owners(checked.key.partition).size());
  checked.majority = checked.owners / 2 + 1;
  checked.read_quorum = DefaultQuorum(bucket->read_quorum, checked.owners);
  checked.strict = request.consistency.mode == QuorumMode::kStrict || bucket->mode == BucketMode::kStrict;
  checked.patient = request.patient;
  checked.wants_majority = request.wants_majority;
  checked.overrules = (bucket->shared() ? ring.state().sites.level : ring.state().level) >= kLevelOfAttempts;
  HENGE_ASSIGN_OR_RETURN(checked.quorum, CheckQuorum(request, *bucket, checked.owners));
  const uint32_t named = IsMutation(request.op) ? bucket->write_quorum : bucket->read_quorum;
  checked.by_default = !request.consistency.has_quorum && named == 0;
  HENGE_ASSIGN_OR_RETURN(checked.context,
                         OpenContext(request.context, ring.cluster(), checked.key.bucket, request.key));
  if (!checked.overrules) checked.context.retried = {};
  HENGE_ASSIGN_OR_RETURN(checked.deadline, DeadlineOf(request, options, now));
  checked.apply_by = std::min(checked.deadline, request.valid_until.value_or(checked.deadline));
  if (IsMutation(request.op) && checked.apply_by <= now) return TooLateError();
  if (!IsJobOp(request.op) && IsAbandoned(request, now)) return AbandonedError();
  return checked;
}

absl::Status MakeWriteIfAbsent(const Ring& ring, const CheckedRequest& checked, ClientRequest* request) {
  HENGE_RETURN_IF_ERROR(CheckFeature("a put only if the key is absent, in a versioned bucket,", kLevelOfTransactions,
                                     ring.state().level));
  if (!checked.overrules) {
    return absl::FailedPreconditionError(
        "a put only if the key is absent needs cluster version 0.7 at all sites that share the bucket: upgrade them");
  }
  HENGE_RETURN_IF_ERROR(CheckCommand(*request));
  if (!request->context.empty()) {
    return absl::InvalidArgumentError("the write has two conditions, absent and a context: leave one out");
  }
  request->if_unchanged = true;
  return absl::OkStatus();
}

AttemptNumber NumberOfAttempt(const ClientRequest& request, AttemptNumber known) {
  // No earlier attempt has made a version.
  if (!request.retry) return {};
  const AttemptNumber told{request.attempt, request.forwarded_before};
  if (told > AttemptNumber()) return told;
  // The client numbers no attempts, so this one comes after all that are known.
  return {known.of_client == UINT32_MAX ? UINT32_MAX : known.of_client + 1, request.forwarded_before};
}

uint64_t RequestHash(const ClientRequest& request) {
  uint64_t hash = Hash64(request.value, static_cast<uint64_t>(request.op));
  hash = Hash64(request.context, hash);
  hash = Hash64(absl::StrCat(request.expires_at_ms), hash);
  return request.ttl_ms.has_value() ? Hash64(absl::StrCat(*request.ttl_ms), hash) : hash;
}

}  // namespace henge
