// Ends a call that its client holds up. gRPC drops the rest of its answer, and the client gets `why`.
#pragma once

#include <grpc/grpc.h>
#include <grpcpp/server_context.h>

#include "absl/status/status.h"
#include "proto/codec/wire_util.h"

namespace henge {

// Until the call is over; any thread. TryCancel() does the same, but its error doesn't tell the reason.
inline void CancelCall(grpc::CallbackServerContext* context, const absl::Status& why) {
  grpc_call_cancel_with_status(context->c_call(), static_cast<grpc_status_code>(why.code()), MessageToWire(why).c_str(),
                               nullptr);
}

}  // namespace henge
