#include "coordinator/typed/typed_operation.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/replies.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/model/messages/key_commands.h"
#include "core/model/messages/resp_value.h"
#include "core/model/versions/context.h"
#include "redis/arguments.h"
#include "redis/sessions/sdk_commands.h"

namespace henge {
namespace {

bool SetsString(ClientOp op) { return op == ClientOp::kPut || op == ClientOp::kSet; }
bool DeletesKey(ClientOp op) { return op == ClientOp::kDelete || op == ClientOp::kDeleteIf; }
bool IsTouch(ClientOp op) { return op == ClientOp::kTouch || op == ClientOp::kPersist; }

// A key has no siblings here, so a write can keep a value that its client has not seen only by failing.
bool ComparesContext(const ClientRequest& request) {
  return IsMutation(request.op) && (request.if_unchanged || request.keeps_unseen);
}

bool IsWatched(const ClientRequest& request) { return ComparesContext(request) && !request.context.empty(); }

// Returns whether the job of a mutation ends with a WATCH, whose version becomes the context of the reply (P52). A
// touch shows no value, so that version is the client's only if it has compared the one before.
bool AsksForVersion(const ClientRequest& request) {
  return IsMutation(request.op) && (!IsTouch(request.op) || IsWatched(request));
}

// Returns the condition under which the request's write applies. If it compares its context, an empty one means
// that the client has seen no value, so the key must be absent.
KeyCondition ConditionOfOperation(const ClientRequest& request) {
  const bool expects_none = ComparesContext(request) && request.context.empty();
  return request.condition == KeyCondition::kNone && expects_none ? KeyCondition::kAbsent : request.condition;
}

absl::Status CheckOperationExpiry(const ClientRequest& request, const OperationPlace& place) {
  HENGE_RETURN_IF_ERROR(CheckTtl(request.ttl_ms.value_or(0)));
  HENGE_RETURN_IF_ERROR(CheckExpiresAt(request.expires_at_ms));
  if (request.expires_at_ms == 0) {
    if (request.op != ClientOp::kTouch || request.ttl_ms.value_or(place.bucket.ttl_ms) != 0) return absl::OkStatus();
    return absl::InvalidArgumentError(
        "the touch has no TTL: say how long the key lasts; to keep it forever, use persist");
  }
  if (request.ttl_ms.has_value()) {
    return absl::InvalidArgumentError("the request names both expires_at_ms and ttl_ms: leave one of them out");
  }
  if (request.expires_at_ms > place.now_ms) return absl::OkStatus();
  return absl::OutOfRangeError(absl::StrCat("the value would have expired ", place.now_ms - request.expires_at_ms,
                                            " ms ago by this node's clock: give a later time, or a TTL"));
}

absl::Status CheckTypedOperation(const ClientRequest& request, const OperationPlace& place) {
  HENGE_RETURN_IF_ERROR(CheckKey(request.key));
  if (IsLockOp(request.op) || request.condition == KeyCondition::kVersion) {
    return absl::InvalidArgumentError(absl::StrCat(
        IsLockOp(request.op) ? "a lock" : "a comparison of versions", " needs a linearizable bucket, and '",
        place.bucket.name, "' is typed: use one from 'henge bucket create NAME --kind linearizable'"));
  }
  HENGE_RETURN_IF_ERROR(CheckTypedQuorum(request.consistency, place));
  HENGE_RETURN_IF_ERROR(CheckCommand(request));
  if (ConditionOfOperation(request) != KeyCondition::kNone && !SetsString(request.op) && !DeletesKey(request.op)) {
    return absl::InvalidArgumentError("if_unchanged needs a context here: pass that of the last read of the key");
  }
  HENGE_RETURN_IF_ERROR(CheckValue(request.value));
  HENGE_RETURN_IF_ERROR(CheckValue(request.expected));
  return TraitsOf(request.op).has_expiry ? CheckOperationExpiry(request, place) : absl::OkStatus();
}

CommandWords ExpiryCommand(const ClientRequest& request, const Bucket& bucket) {
  if (request.expires_at_ms != 0) return {"pexpireat", request.key, absl::StrCat(request.expires_at_ms)};
  const uint64_t ttl_ms = request.ttl_ms.value_or(bucket.ttl_ms);
  if (ttl_ms == 0) return {"persist", request.key};
  return {"pexpire", request.key, absl::StrCat(ttl_ms)};
}

// Appends the request's expiry to the command `words`, as the option "pxat", "px" or "persist". A command without any
// of these options gets the bucket's TTL.
CommandWords WithExpiry(CommandWords words, const ClientRequest& request, const Bucket& bucket) {
  const uint64_t ttl_ms = request.ttl_ms.value_or(bucket.ttl_ms);
  if (request.expires_at_ms != 0) {
    words.insert(words.end(), {"pxat", absl::StrCat(request.expires_at_ms)});
  } else if (ttl_ms != 0) {
    words.insert(words.end(), {"px", absl::StrCat(ttl_ms)});
  } else if (bucket.ttl_ms != 0) {
    words.emplace_back("persist");
  }
  return words;
}

std::vector<CommandWords> WriteCommands(const ClientRequest& request, const Bucket& bucket) {
  const std::string& key = request.key;
  if (const KeyCondition condition = ConditionOfOperation(request); condition != KeyCondition::kNone) {
    const char* const test = condition == KeyCondition::kValue ? kSdkIfEqual : kSdkIfAbsent;
    if (!SetsString(request.op)) return {{kSdkDeleteIf, key, test, request.expected}};
    return {WithExpiry({kSdkSetIf, key, test, request.expected, request.value}, request, bucket)};
  }
  if (!SetsString(request.op)) return {{"del", key}};
  std::vector<CommandWords> commands;
  commands.push_back(WithExpiry({"set", key, request.value}, request, bucket));
  // SET has no "persist" option, so a value that is exempt from its bucket's TTL needs a separate PERSIST.
  if (commands.front().size() == 4) {
    commands.front().pop_back();
    commands.push_back({"persist", key});
  }
  return commands;
}

// Returns the Redis commands that carry out `request`. The reply to the first command tells a mutation's outcome.
std::vector<CommandWords> CommandsOfOperation(const ClientRequest& request, const Bucket& bucket) {
  const std::string& key = request.key;
  if (request.op == ClientOp::kGet) return {{"watch", key}, {"pexpiretime", key}, {"get", key}};
  if (request.op == ClientOp::kPersist) return {{"exists", key}, {"persist", key}};
  if (request.op == ClientOp::kTouch) return {ExpiryCommand(request, bucket)};
  if (request.op != ClientOp::kIncrement) return WriteCommands(request, bucket);
  CommandWords increment = {kSdkIncrement, key, absl::StrCat(request.delta)};
  if (request.expires_at_ms == 0 && !request.ttl_ms.has_value()) return {std::move(increment)};
  return {WithExpiry(std::move(increment), request, bucket)};
}

// Fills in `reply` from the sequencer's reply to a mutation. Returns an error only if nothing was written.
absl::Status AnswerTypedMutation(const ClientRequest& request, const OperationPlace& place, RespValue value,
                                 ClientReply* reply) {
  if (IsWatched(request) && value.kind == RespValue::Kind::kNull) {
    return absl::AbortedError("the key has changed since it was read, so nothing was written: read it again");
  }
  RespValue& first = value.elements.empty() ? value : value.elements.front();
  if (first.kind == RespValue::Kind::kError) return StatusOfErrorReply(first.text);
  const KeyCondition condition = ConditionOfOperation(request);
  if (condition != KeyCondition::kNone && first.kind != RespValue::Kind::kInteger) {
    if (first.kind == RespValue::Kind::kNull) return absl::AbortedError("the key has no value: nothing was changed");
    reply->values.push_back(std::move(first.text));
    reply->siblings = 1;
    return absl::AbortedError(absl::StrCat("the key has ",
                                           condition == KeyCondition::kAbsent ? "a value already" : "another value",
                                           ": nothing was changed"));
  }
  if (IsTouch(request.op) && first.integer == 0) return absl::NotFoundError("no value under this key");
  // A retry gets the replies of its first attempt, whose node may not have asked for the version. At worst the context
  // then has a number that is no version of the key, and a condition with it fails.
  const bool has_version =
      AsksForVersion(request) && value.elements.size() > 1 && value.elements.back().kind == RespValue::Kind::kInteger;
  if (has_version) {
    reply->context = ContextOfVersion(value.elements.back().integer, request.key, place);
  } else {
    reply->context = IsTouch(request.op) && !request.context.empty() ? request.context : ContextOfNothing(place.level);
  }
  if (request.op == ClientOp::kIncrement) reply->number = ParseRedisInteger(first.text).value_or(first.integer);
  reply->siblings = DeletesKey(request.op) ? 0 : 1;
  return absl::OkStatus();
}

}  // namespace

OperationPlace PlaceOfKey(const Ring& ring, const Bucket& bucket, std::string_view key, int64_t now_ms) {
  return {bucket, ring.cluster(), now_ms, ring.state().ReplicasOf(bucket.tablets.PartitionOfKey(key)),
          ring.state().level};
}

CommandJob JobInBucket(const Bucket& bucket, bool writes) {
  return {
      .databases = {{bucket.redis_db.value_or(-1), bucket.id, writes ? Role::kWrite : Role::kRead, bucket.key_events}}};
}

absl::Status CheckTypedQuorum(const Consistency& consistency, const OperationPlace& place) {
  if (consistency.has_quorum && consistency.quorum > place.owners / 2 + 1) {
    return absl::InvalidArgumentError(
        absl::StrCat("the typed bucket '", place.bucket.name,
                     "' waits for no more than a majority of the owners: leave the quorum out"));
  }
  return absl::OkStatus();
}

std::string ContextOfVersion(int64_t version, std::string_view key, const OperationPlace& place) {
  return SealContext({.hlc_max = static_cast<uint64_t>(version)}, place.cluster, place.bucket.lasting_id(), key);
}

absl::Status StatusOfErrorReply(const std::string& error) {
  const std::string_view code = std::string_view(error).substr(0, error.find(' '));
  if (code == "WRONGTYPE") {
    return absl::FailedPreconditionError(
        "the key holds no string (WRONGTYPE): use the commands of its type, such as HGETALL");
  }
  if (code == "OOM" || code == "READONLY") return absl::FailedPreconditionError(error);
  if (code == "LOADING") return absl::UnavailableError(error);
  if (code == kSdkNoInteger) {
    return absl::FailedPreconditionError(
        "the key's value is no decimal integer of 64 bits, so nothing was added: put a number, or delete the key");
  }
  if (code == kSdkOverflow) return absl::OutOfRangeError("the sum doesn't fit 64 bits: nothing was added");
  return absl::InvalidArgumentError(error);
}

void AnswerTypedGet(std::string_view key, const OperationPlace& place, std::span<RespValue> values,
                    ClientReply* reply) {
  HENGE_CHECK(values.size() == 3);
  if (values[2].kind == RespValue::Kind::kError) {
    reply->status = StatusOfErrorReply(values[2].text);
    return;
  }
  reply->context = ContextOfVersion(values[0].integer, key, place);
  if (values[2].kind == RespValue::Kind::kNull) {
    reply->status = absl::NotFoundError("no value under this key");
    return;
  }
  reply->values.push_back(std::move(values[2].text));
  reply->siblings = 1;
  if (values[1].integer <= 0) return;
  reply->expires_at_ms = {std::min(values[1].integer, kExpiresAtMsMax)};
  reply->now_ms = place.now_ms;
}

absl::StatusOr<CommandJob> JobOfOperation(const ClientRequest& request, const OperationPlace& place) {
  HENGE_RETURN_IF_ERROR(CheckTypedOperation(request, place));
  const Bucket& bucket = place.bucket;
  HENGE_ASSIGN_OR_RETURN(const Context context,
                         OpenContext(request.context, place.cluster, bucket.lasting_id(), request.key));
  const int number = bucket.redis_db.value_or(-1);
  const bool mutates = IsMutation(request.op);
  CommandJob job = JobInBucket(bucket, mutates);
  job.commands = CommandsOfOperation(request, bucket);
  if (AsksForVersion(request)) job.commands.push_back({"watch", request.key});
  if (IsWatched(request)) job.watched.push_back({number, request.key, static_cast<int64_t>(context.hlc_max)});
  job.transaction = IsWatched(request) || (mutates && job.commands.size() > 1);
  return job;
}

void AnswerOperation(const ClientRequest& request, const OperationPlace& place, const std::vector<std::string>& replies,
                     ClientReply* reply) {
  *reply = {.facts = reply->facts};
  std::vector<RespValue> values;
  for (const std::string& bytes : replies) {
    if (absl::StatusOr<RespValue> value = ParseRespValue(bytes); value.ok()) values.push_back(*std::move(value));
  }
  if (values.size() != (IsMutation(request.op) ? 1 : 3)) {
    reply->status = absl::DataLossError("the sequencer's replies don't fit the request");
    reply->outcome = MutationOutcome::kUnknown;
  } else if (IsMutation(request.op)) {
    reply->status = AnswerTypedMutation(request, place, std::move(values.front()), reply);
    if (!reply->status.ok()) reply->outcome = MutationOutcome::kNotApplied;
  } else {
    AnswerTypedGet(request.key, place, values, reply);
  }
}

}  // namespace henge
