// ClientRequest and ClientReply <-> their messages on the wire (proto/henge/v1/client.proto).
//
// Pure functions. Messages from the wire are untrusted: the *FromProto functions check every size, enum and number, and
// answer INVALID_ARGUMENT with the reason. Strings are moved, never copied, in both directions.
#pragma once

#include "absl/status/statusor.h"
#include "core/model/messages/messages.h"
#include "henge/v1/client.pb.h"

namespace henge {

// Longer budgets on the wire are cut to this. No request of this system lives longer.
inline constexpr Duration kWireBudgetMax = std::chrono::hours(1);

void ClientRequestToProto(ClientRequest request, v1::Request* out);
// Moves the strings out of `in`.
absl::StatusOr<ClientRequest> ClientRequestFromProto(v1::Request* in);

void ClientReplyToProto(ClientReply reply, v1::Reply* out);
// INTERNAL for a message that this program never writes.
absl::StatusOr<ClientReply> ClientReplyFromProto(v1::Reply* in);

}  // namespace henge
