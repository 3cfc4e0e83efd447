// The Handshaker completes TLS handshakes and greetings on its own thread, so that neither cryptography nor a slow
// client stalls a shard.
//
// The process's startup code owns it. It outlives its users, and is stopped before they are destroyed.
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

// A connection that is being handed from one loop to another.
struct OpenSocket {
  FileDescriptor socket;
  std::optional<TlsSession> tls = {};
  std::string received = {};  // Input that was read and decrypted, but not consumed yet.
};

// Sets TCP_NODELAY, and a timeout that closes the connection if the other side stops acknowledging.
void ConfigureConnection(int socket);

class Handshaker {
 public:
  // The first bytes that the two sides exchange, after the TLS handshake if there is one.
  struct Greeting {
    std::string to_send = {};
    size_t bytes_wanted = 0;
  };
  // Receives the open socket or an error: UNAUTHENTICATED if TLS failed, UNAVAILABLE if the connection failed or
  // closed, and DEADLINE_EXCEEDED after the timeout.
  using Done = absl::AnyInvocable<void(absl::StatusOr<OpenSocket>)>;

  explicit Handshaker(const Clock& clock);

  // Runs the handshake and the greeting on `socket`, which may still be connecting. `done` runs on loop(), unless
  // Stop() comes first. Any thread may call it.
  void Open(OpenSocket socket, Greeting greeting, Duration timeout, Done done);
  // Returns the Handshaker's loop, on which callers may run other steps of opening a connection.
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
