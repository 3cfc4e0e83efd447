// Reads the counts of calls that gRPC keeps for a server and its connections (channelz, gRFC A14).
//
// No handler can count cancelled calls: gRPC 1.51 runs none while a connection has more to read. Its transport counts
// each call as it arrives, encrypted or not, and whatever its method.
#pragma once

#include <memory>

#include "node/grpc_compat/call_counts.h"

namespace henge {

// The counts of the server that this process has built last. They are 0 once it is destroyed. Null with a
// version of gRPC that cmake/HengeInternals.cmake doesn't list. Any thread.
std::unique_ptr<CallCounts> CountsOfNewestServer();

}  // namespace henge
