// Finds the addresses of a host for a gRPC channel, so that gRPC never gets a name.
//
// Neither of gRPC's resolvers will do. The one that calls the C library has a few threads for the whole process, so one
// slow name holds up the others, and the exit. The other one ignores /etc/nsswitch.conf, and waits for DNS even if
// /etc/hosts has the name.
#pragma once

#include <sys/socket.h>

#include <chrono>
#include <future>
#include <span>
#include <string>

#include "absl/status/statusor.h"

namespace henge {

inline constexpr char kLookupUnfinished[] = "the name of the host was not looked up in time";

// One look-up by the C library, on a thread of its own. The C library can't be interrupted, so the thread outlives an
// owner that stops waiting. One thread at a time uses the object.
class NameLookup {
 public:
  // Begins to look up HOST:PORT. A numeric host needs no thread, and is done at once.
  explicit NameLookup(const std::string& address);

  // Waits for the result, but no longer than `time`. Returns whether it is there.
  bool Await(std::chrono::steady_clock::duration time) const;
  bool done() const { return Await({}); }

  // Returns the target of a channel, as GrpcTargetOf() does. DEADLINE_EXCEEDED until the look-up is done, and
  // UNAVAILABLE if it has found nothing. Never blocks.
  absl::StatusOr<std::string> target() const;

 private:
  std::shared_future<absl::StatusOr<std::string>> result_;
};

// Returns the target by which gRPC dials these IP addresses in turn, such as "ipv4:10.0.0.1:7400,10.0.0.2:7400".
std::string GrpcTargetOf(std::span<const sockaddr_storage> addresses);

}  // namespace henge
