#include "node/frontend/grpc/client_commands.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/messages/resp_value.h"
#include "core/model/ring/bucket.h"
#include "proto/codec/wire_util.h"
#include "redis/command_spec.h"

namespace henge {
namespace {

constexpr size_t kVerbatimFormatBytes = 4;

// Returns true if the request is safe to repeat. Publishing counts as a write, because subscribers would see it twice.
bool OnlyReads(const v1::ExecuteRequest& request) {
  return std::ranges::all_of(request.commands(), [](const v1::ExecuteRequest::Command& command) {
    const CommandSpec* spec = command.words().empty() ? nullptr : FindKeyCommand(command.words(0));
    return spec == nullptr || (spec->role < Role::kWrite && spec->flags.find("pubsub") == std::string_view::npos);
  });
}

absl::Status CheckExecuteRequest(const v1::ExecuteRequest& in) {
  if (in.commands().empty()) return absl::InvalidArgumentError("the request has no command");
  if (std::max(in.commands_size(), in.watched_size()) > kExecuteCommandsMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("a request has at most ", kExecuteCommandsMax, " commands, and as many watched keys"));
  }
  if (std::ranges::any_of(in.commands(), [](const auto& command) { return command.words().empty(); })) {
    return absl::InvalidArgumentError("a command is empty: its first word is its name");
  }
  if (!in.watched().empty() && !in.transaction()) {
    return absl::InvalidArgumentError("only a transaction can watch keys");
  }
  if (in.redis_db() >= kRedisDatabases) {
    return absl::InvalidArgumentError(
        absl::StrCat("there is no Redis database ", in.redis_db(), ": give a number from 0 to ", kRedisDatabases - 1));
  }
  if (in.bucket().empty()) return absl::OkStatus();
  if (in.redis_db() != 0) return absl::InvalidArgumentError("name a bucket or a database, not both");
  return CheckBucketName(in.bucket());
}

v1::CommandValue::Kind KindToProto(RespValue::Kind kind) {
  switch (kind) {
    case RespValue::Kind::kNull:
      break;
    case RespValue::Kind::kSimple:
      return v1::CommandValue::KIND_STATUS;
    case RespValue::Kind::kError:
      return v1::CommandValue::KIND_ERROR;
    case RespValue::Kind::kInteger:
      return v1::CommandValue::KIND_INTEGER;
    case RespValue::Kind::kBoolean:
      return v1::CommandValue::KIND_BOOLEAN;
    case RespValue::Kind::kBulk:
    case RespValue::Kind::kVerbatim:
      return v1::CommandValue::KIND_STRING;
    case RespValue::Kind::kDouble:
    case RespValue::Kind::kBigNumber:
      return v1::CommandValue::KIND_NUMBER;
    case RespValue::Kind::kArray:
    case RespValue::Kind::kSet:
    case RespValue::Kind::kPush:
      return v1::CommandValue::KIND_ARRAY;
    case RespValue::Kind::kMap:
      return v1::CommandValue::KIND_MAP;
  }
  return v1::CommandValue::KIND_NULL;
}

void ValueToProto(RespValue value, int depth, v1::CommandValue* out) {
  if (depth == kExecuteDepthMax && !value.elements.empty()) {
    value = {.kind = RespValue::Kind::kError, .text = "ERR the reply is nested too deeply"};
  }
  out->set_kind(KindToProto(value.kind));
  out->set_integer(value.integer);
  if (value.kind == RespValue::Kind::kVerbatim) value.text.erase(0, kVerbatimFormatBytes);
  if (!value.text.empty()) out->set_text(std::move(value.text));
  for (RespValue& element : value.elements) ValueToProto(std::move(element), depth + 1, out->add_elements());
}

v1::Outcome OutcomeOfCommands(const v1::ExecuteRequest& request, const CommandReply& reply) {
  if (reply.status.ok()) return v1::OUTCOME_APPLIED;
  // A failed request has at least one error reply. So if all replies are equal, all are errors, and no command has run.
  const bool all_failed = std::ranges::adjacent_find(reply.replies, std::not_equal_to()) == reply.replies.end();
  return (all_failed && !reply.in_doubt) || OnlyReads(request) ? v1::OUTCOME_NOT_APPLIED : v1::OUTCOME_UNKNOWN;
}

}  // namespace

absl::StatusOr<CommandRequest> CommandRequestFromProto(const v1::ExecuteRequest& in) {
  HENGE_RETURN_IF_ERROR(CheckExecuteRequest(in));
  if (in.retry() && !OnlyReads(in)) return absl::AbortedError("commands that may write are not run a second time");
  CommandRequest request{.bucket = in.bucket(),
                         .database = static_cast<int>(in.redis_db()),
                         .transaction = in.transaction(),
                         .protocol = RespVersion::kThree};
  for (const auto& command : in.commands())
    request.commands.emplace_back(command.words().begin(), command.words().end());
  for (const auto& watched : in.watched())
    request.watched.push_back({request.database, watched.key(), watched.version()});
  return request;
}

void CommandReplyToProto(const v1::ExecuteRequest& request, const CommandReply& reply, v1::ExecuteReply* out) {
  out->set_code(static_cast<uint32_t>(reply.status.code()));
  if (!reply.status.ok()) out->set_message(MessageToWire(reply.status));
  out->set_outcome(OutcomeOfCommands(request, reply));
  out->set_exclusive(reply.exclusive);
  for (const std::string& bytes : reply.replies) {
    absl::StatusOr<RespValue> value = ParseRespValue(bytes);
    if (!value.ok()) {
      value = RespValue{.kind = RespValue::Kind::kError,
                        .text = absl::StrCat("ERR the reply can't be passed on: ", value.status().message())};
    }
    ValueToProto(*std::move(value), /*depth=*/1, out->add_results());
  }
}

}  // namespace henge
