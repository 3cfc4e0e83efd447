// Calls of henge.v1.Admin, each on connections of its own.
#pragma once

#include <grpcpp/client_context.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "client/src/admin/member_call.h"
#include "client/src/transport/channel.h"
#include "client/src/transport/dials.h"
#include "client/src/transport/endpoints.h"
#include "client/src/transport/grpc_status.h"
#include "client/src/transport/io_loop.h"
#include "client/src/transport/tls_advice.h"
#include "core/base/status_macros.h"
#include "henge/admin.h"
#include "henge/v1/admin.grpc.pb.h"

namespace henge::sdk {

template <class Request, class Reply>
using AdminMethod = grpc::Status (v1::Admin::Stub::*)(grpc::ClientContext*, const Request&, Reply*);

// A change is worth some waiting for a node that starts. A question is answered at once: nobody is there.
inline constexpr SteadyDuration kInsistence = std::chrono::seconds(3);
SteadyTime InsistUntil(Repeat repeat, SteadyTime deadline);

struct Attempt {
  absl::Status status;
  bool sent = false;  // the node may have got the request
};
// Makes the call at one node, unless that belongs to another cluster than `cluster`. 0 = any cluster.
Attempt AskNode(const Dials::Dial& node, const AdminCall& call, uint64_t cluster, SteadyTime deadline,
                const Credentials& credentials);

// Asks one endpoint after the other until one answers. The timeout is for all of them together, so a question to a node
// that keeps silent leaves half of the time to the others.
absl::Status AskInTurn(std::string_view endpoints, const AdminCall& call, const AdminOptions& options);

// As AskInTurn(), or as AskMember() if the options name a member. `relay` then gets its result.
template <class Request, class Reply>
absl::StatusOr<Reply> AskFirst(std::string_view endpoints, AdminMethod<Request, Reply> method, const Request& request,
                               const AdminOptions& options, Repeat repeat = Repeat::kQuestion,
                               std::string* relay = nullptr) {
  Reply reply;
  const auto send = [&](const std::shared_ptr<grpc::Channel>& channel, grpc::ClientContext* context) {
    return ((*v1::Admin::NewStub(channel)).*method)(context, request, &reply);
  };
  const AdminCall call{request, reply, send, repeat};
  if (options.member.id == 0) {
    HENGE_RETURN_IF_ERROR(AskInTurn(endpoints, call, options));
    return reply;
  }
  HENGE_ASSIGN_OR_RETURN(std::string through, AskMember(endpoints, call, options));
  if (relay != nullptr) *relay = std::move(through);
  return reply;
}

}  // namespace henge::sdk
