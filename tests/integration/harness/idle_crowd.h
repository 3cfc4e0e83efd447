// Many idle clients of one node. Each holds a stream over TLS, and after a loss it comes back with the SDK's pauses.
//
// They share a machine with the nodes, so they must be cheap. With gRPC, each return sets up a TLS context with all
// certificates, and each client that waits wakes a thread several times a second. Here one thread and one context serve
// all.
//
// Not thread-safe.
#pragma once

#include <netinet/in.h>
#include <openssl/ssl.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "client/src/calls/random_ids.h"
#include "client/src/calls/steady_time.h"
#include "henge/tls.h"
#include "platform/os/file_descriptor.h"
#include "platform/tls/openssl_ptr.h"

namespace henge::chaos {

class IdleCrowd {
 public:
  // `address` has an IPv4 address in digits. An error says which files can't be used. From then on the process
  // ignores SIGPIPE, since OpenSSL also writes to connections that the node has closed.
  static absl::StatusOr<std::unique_ptr<IdleCrowd>> Make(const std::string& address, int clients,
                                                         const TlsOptions& tls);
  IdleCrowd(const IdleCrowd&) = delete;
  IdleCrowd& operator=(const IdleCrowd&) = delete;

  // Lets the clients dial, and answer the node, for this long. Without it they do nothing.
  void Run(sdk::SteadyDuration time);

  size_t size() const { return clients_.size(); }
  size_t connected() const { return connected_; }
  // Why a client was lost or could not connect, most recently.
  const absl::Status& last_error() const { return last_error_; }

 private:
  using ContextPtr = std::unique_ptr<SSL_CTX, OpensslDelete<SSL_CTX_free>>;
  using SslPtr = std::unique_ptr<SSL, OpensslDelete<SSL_free>>;

  struct Client {
    FileDescriptor connection;
    SslPtr ssl;
    std::string received;    // frames that are not whole yet
    bool encrypted = false;  // the handshake is over
    bool connected = false;  // the node has answered the call
    int failures = 0;        // since then
    sdk::SteadyTime due{};   // for the next dial, or the end of this one
  };

  IdleCrowd(const std::string& address, int clients, ContextPtr context);
  static absl::StatusOr<ContextPtr> MakeContext(const TlsOptions& tls);

  void Dial(size_t number, sdk::SteadyTime now);
  void Lose(Client& client, const absl::Status& why, sdk::SteadyTime now);
  // These return an error if the connection is over.
  absl::Status Advance(Client& client);
  absl::Status TakeFrames(Client& client);
  absl::Status TakeFrame(Client& client, uint8_t type, uint8_t flags, std::string_view payload);

  const sockaddr_in address_;
  const ContextPtr context_;
  const FileDescriptor epoll_;
  sdk::RandomIds random_;
  std::vector<Client> clients_;
  size_t connected_ = 0;
  absl::Status last_error_;
};

}  // namespace henge::chaos
