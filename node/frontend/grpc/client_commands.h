// Between the messages of Kv.Execute and the node's Redis commands. Pure.
#pragma once

#include "absl/status/statusor.h"
#include "core/model/messages/command_message.h"
#include "henge/v1/client.pb.h"

namespace henge {

// Of one request, commands and watched keys each.
inline constexpr int kExecuteCommandsMax = 65'536;
// Protobuf's parsers refuse a message that is nested 100 levels deep.
inline constexpr int kExecuteDepthMax = 64;

// Without the budget. INVALID_ARGUMENT, or ABORTED for a retry that might write twice.
absl::StatusOr<CommandRequest> CommandRequestFromProto(const v1::ExecuteRequest& in);

// `reply` answers `request`.
void CommandReplyToProto(const v1::ExecuteRequest& request, const CommandReply& reply, v1::ExecuteReply* out);

}  // namespace henge
