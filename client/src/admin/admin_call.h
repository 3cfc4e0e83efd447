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

// Whether a request may go to a second node after the first one took too long or went away. A question may. A change
// may not: it could happen twice, or be refused because it has already happened.
enum class Repeat : uint8_t { kQuestion, kChange };

// A change is worth some waiting for a node that starts. A question is answered at once: nobody is there.
inline constexpr SteadyDuration kInsistence = std::chrono::seconds(3);

// FAILED_PRECONDITION if the endpoints that can be reached belong to different clusters. A change would else be made in
// one of them, by chance.
absl::Status CheckOneCluster(const std::vector<std::string>& endpoints, SteadyTime deadline,
                             const Credentials& credentials);

// FAILED_PRECONDITION if the node belongs to another cluster than `cluster`, or the reason why it can't tell. Nodes
// don't check that for calls of operators, so the client asks first, on the connection that the call will use.
absl::Status CheckClusterOf(const std::shared_ptr<grpc::Channel>& channel, uint64_t cluster, SteadyTime deadline,
                            const Credentials& credentials);

// Asks one endpoint after the other until one answers. The timeout is for all of them together, so a question to a node
// that keeps silent leaves half of the time to the others.
template <class Request, class Reply>
absl::StatusOr<Reply> AskFirst(std::string_view endpoints, AdminMethod<Request, Reply> method, const Request& request,
                               const AdminOptions& options, Repeat repeat = Repeat::kQuestion) {
  HENGE_ASSIGN_OR_RETURN(auto list, ParseEndpoints(endpoints));
  HENGE_ASSIGN_OR_RETURN(const Credentials credentials, CredentialsOf(options.tls, options.token_file));
  const SteadyTime deadline = SteadyClock::now() + options.timeout;
  const bool insists = repeat == Repeat::kChange;
  if (insists && options.cluster == 0) HENGE_RETURN_IF_ERROR(CheckOneCluster(list, deadline, credentials));
  Dials dials(list, deadline, insists ? std::min(deadline, SteadyClock::now() + kInsistence) : SteadyTime::min(),
              credentials);
  std::vector<std::string> errors;
  absl::StatusCode code = absl::StatusCode::kUnavailable;
  for (size_t left = list.size(); left > 0; --left) {
    const Dials::Dial& node = dials.Next();
    const bool connected = node.channel->GetState(/*try_to_connect=*/false) == GRPC_CHANNEL_READY;
    const SteadyTime now = SteadyClock::now();
    const bool shares = connected && left > 1 && repeat == Repeat::kQuestion;
    const SteadyTime until = shares ? now + (deadline - now) / 2 : deadline;
    if (options.cluster != 0) {
      if (const absl::Status ours = CheckClusterOf(node.channel, options.cluster, until, credentials); !ours.ok()) {
        code = ours.code();
        errors.push_back(absl::StrCat(node.endpoint, ": ", ours.message()));
        continue;
      }
    }
    grpc::ClientContext context;
    context.set_deadline(ToGprTime(until));
    credentials.Show(&context);
    Reply reply;
    const absl::Status why = FromGrpc(((*v1::Admin::NewStub(node.channel)).*method)(&context, request, &reply));
    if (why.ok()) return reply;
    code = why.code();
    errors.push_back(absl::StrCat(node.endpoint, ": ", why.message()));
    const bool open = connected && (absl::IsDeadlineExceeded(why) || absl::IsUnavailable(why));
    if (repeat == Repeat::kChange && open) break;
  }
  const std::string joined = absl::StrJoin(errors, "; ");
  return absl::Status(code, absl::StrCat(joined, AdviceOn(joined, credentials.tls)));
}

}  // namespace henge::sdk
