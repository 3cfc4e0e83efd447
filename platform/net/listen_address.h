// Addresses to listen on, HOST:PORT as the configuration gives them, and how others reach them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"
#include "platform/os/file_descriptor.h"

namespace henge {

struct BoundAddress {
  std::string address;                  // as it was given, with the port that was bound
  std::vector<FileDescriptor> sockets;  // one for each address of the host; they don't listen yet
};

// Binds `address`; port 0 becomes a free one. UNAVAILABLE (in use), PERMISSION_DENIED, INVALID_ARGUMENT (no address of
// this machine) or an error of CheckHostIsKnown(). Each message says what to do.
absl::StatusOr<BoundAddress> BindAddress(const std::string& address);

// NOT_FOUND if the host of `address` leads nowhere yet; INVALID_ARGUMENT if it never will. Blocks on the resolver.
absl::Status CheckHostIsKnown(const std::string& address);

// The reason why the system refused to listen on `address`, with what to do.
absl::Status ListenFailure(const std::string& address, int error);

// How many open connections this process has accepted on the port of `address`, as BoundAddress has it.
uint64_t CountConnectionsTo(const std::string& address);

// Where others reach a listener on `address`. If that means all interfaces, it is this machine's address towards the
// default route, or the loopback address of a machine that has no other.
std::string ReachableAddress(const std::string& address);

// Whether only this machine reaches a listener on `address`. Blocks on the resolver.
bool IsOnlyLocal(const std::string& address);

// FAILED_PRECONDITION if the member `name` would listen where its listed address leads, on the loopback interface,
// although other members are on other machines. Debian, for example, has the machine's own name at 127.0.1.1. OK
// without members, and for listeners that have other addresses than the listed ones. Blocks on the resolver.
absl::Status CheckOthersCanReach(const std::vector<InitialMember>& members, const std::string& name,
                                 const std::string& client_listen, const std::string& peer_listen);

}  // namespace henge
