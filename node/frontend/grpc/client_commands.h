// Pure conversions between the messages of Kv.Execute and the node's Redis commands.
#pragma once

#include "absl/status/statusor.h"
#include "core/model/messages/command_message.h"
#include "henge/v1/client.pb.h"

namespace henge {

// Bounds the commands of one request and, separately, its watched keys.
inline constexpr int kExecuteCommandsMax = 65'536;
// Bounds the nesting of a reply, because Protobuf's parsers refuse a message that is 100 levels deep.
inline constexpr int kExecuteDepthMax = 64;

// Converts a request, leaving its time budget unset. Returns INVALID_ARGUMENT if the request is malformed, and ABORTED
// if it is a retry that might write twice.
absl::StatusOr<CommandRequest> CommandRequestFromProto(const v1::ExecuteRequest& in);

// Converts `reply`, which must be the reply to `request`.
void CommandReplyToProto(const v1::ExecuteRequest& request, const CommandReply& reply, v1::ExecuteReply* out);

}  // namespace henge
