// TreeRequest and TreeReply <-> their messages on the wire; part of peer_codec.h, with its rules.
#pragma once

#include "absl/status/statusor.h"
#include "core/model/messages/messages.h"
#include "henge/v1/peer.pb.h"

namespace henge {

void TreeRequestToProto(TreeRequest request, v1::TreeCall* out);
// INVALID_ARGUMENT, with the reason, for a bad call. The callee checks later whether the trees can be compared.
absl::StatusOr<TreeRequest> TreeRequestFromProto(v1::TreeCall* in);

void TreeReplyToProto(TreeReply reply, v1::TreeAnswer* out);
absl::StatusOr<TreeReply> TreeReplyFromProto(v1::TreeAnswer* in);

}  // namespace henge
