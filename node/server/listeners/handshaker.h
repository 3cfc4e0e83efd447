// Opens connections on a thread of its own, so that neither a TLS handshake nor a slow stranger holds up a shard.
//
// Owned by the process's set-up code. It outlives its users, and is stopped before they are destroyed.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/runtime/clock.h"
#include "platform/os/file_descriptor.h"
#include "platform/runtime/loop_executor.h"
#include "platform/tls/tls_server.h"

namespace henge {

// A connection on its way from one loop to another.
struct OpenSocket {
  FileDescriptor socket;
  std::optional<TlsSession> tls = {};
  std::string received = {};  // decrypted, and not used yet
};

// Sets the options of a socket of a node: no delays, and an end if the other side acknowledges nothing.
void ConfigureConnection(int socket);

class Handshaker {
 public:
  // The first bytes of both sides. They follow the TLS handshake, if there is one.
  struct Greeting {
    std::string to_send = {};
    size_t bytes_wanted = 0;
  };
  // UNAUTHENTICATED: TLS has failed. UNAVAILABLE: the connection has ended, or never began. DEADLINE_EXCEEDED.
  using Done = absl::AnyInvocable<void(absl::StatusOr<OpenSocket>)>;

  explicit Handshaker(const Clock& clock);

  // The socket may still be connecting. `done` runs on loop(), unless Stop() comes first. Any thread.
  void Open(OpenSocket socket, Greeting greeting, Duration timeout, Done done);
  // For other steps before a connection is open.
  LoopExecutor& loop() { return loop_; }

  // Closes the connections that are not open yet, and ends the thread. A second call does nothing.
  void Stop();

 private:
  const Clock& clock_;
  LoopExecutor loop_;
};

// The threads that serve the sockets of a node.
struct SocketThreads {
  std::vector<LoopExecutor*> shards;
  Handshaker* handshaker = nullptr;
};

}  // namespace henge
