// The messages of clients and peers as bytes, without the frames in which nodes send them.
#pragma once

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/status_macros.h"
#include "proto/codec/client_codec.h"
#include "proto/codec/peer_codec.h"
#include "proto/codec/wire_util.h"

namespace henge {

inline std::string EncodeClientRequest(const ClientRequest& request) {
  v1::Request message;
  ClientRequestToProto(request, &message);
  return message.SerializeAsString();
}

inline absl::StatusOr<ClientRequest> DecodeClientRequest(const std::string& bytes) {
  v1::Request message;
  if (!message.ParseFromString(bytes)) return absl::InvalidArgumentError("not a henge.v1.Request");
  return ClientRequestFromProto(&message);
}

inline std::string EncodeClientReply(const ClientReply& reply) {
  v1::Reply message;
  ClientReplyToProto(reply, &message);
  return message.SerializeAsString();
}

inline absl::StatusOr<ClientReply> DecodeClientReply(const std::string& bytes) {
  v1::Reply message;
  if (!message.ParseFromString(bytes)) return absl::InternalError("not a henge.v1.Reply");
  return ClientReplyFromProto(&message);
}

struct DecodedPeerRequest {
  PeerRequest request;
  Duration budget{0};
};

inline std::string EncodePeerRequest(const PeerRequest& request, Duration budget) {
  v1::PeerCall message;
  PeerRequestToProto(request, budget, &message);
  return message.SerializeAsString();
}

inline absl::StatusOr<DecodedPeerRequest> DecodePeerRequest(const std::string& bytes) {
  v1::PeerCall message;
  if (!message.ParseFromString(bytes)) return absl::InvalidArgumentError("not a henge.v1.PeerCall");
  HENGE_ASSIGN_OR_RETURN(PeerRequest request, PeerRequestFromProto(&message));
  return DecodedPeerRequest{std::move(request), BudgetFromWire(message.budget_us())};
}

inline std::string EncodePeerReply(const absl::StatusOr<PeerReply>& reply) {
  v1::PeerAnswer message;
  PeerReplyToProto(reply, &message);
  return message.SerializeAsString();
}

inline absl::StatusOr<PeerReply> DecodePeerReply(const std::string& bytes) {
  v1::PeerAnswer message;
  if (!message.ParseFromString(bytes)) return absl::InternalError("not a henge.v1.PeerAnswer");
  return PeerReplyFromProto(&message);
}

}  // namespace henge
