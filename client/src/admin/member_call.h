// A call of henge.v1.Admin for one member: at its own address if that connects soon, and else through another node.
#pragma once

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "google/protobuf/message.h"
#include "henge/admin.h"

namespace henge::sdk {

// Whether a request may go to a second node after the first one took too long or went away. A question may. A change
// may not: it could happen twice, or be refused because it has already happened.
enum class Repeat : uint8_t { kQuestion, kChange };

struct AdminCall {
  const google::protobuf::Message& request;
  google::protobuf::Message& reply;
  // Sends `request` by its own method of henge.v1.Admin, and fills `reply`.
  absl::FunctionRef<grpc::Status(const std::shared_ptr<grpc::Channel>&, grpc::ClientContext*)> send;
  Repeat repeat;
};

// Has `options.member` answer `call`. `address` is its own; if that is empty, only the relays are tried. Returns the
// endpoint that has passed the call on, or an empty string if none had to. Blocks.
absl::StatusOr<std::string> AskMember(std::string_view address, const AdminCall& call, const AdminOptions& options);

}  // namespace henge::sdk
