// A blocking client connection to a Redis server, in RESP2. One thread uses a connection.
//
// hiredis parses the replies. This class handles the socket itself, since Debian 12's hiredis can't speak TLS.
#pragma once

#include <openssl/types.h>

#include <chrono>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/model/messages/resp_value.h"
#include "henge/tls.h"
#include "platform/os/file_descriptor.h"

struct redisReader;  // NOLINT(readability-identifier-naming): the name is that of hiredis

namespace henge {

struct RespRoute {
  std::string address;      // HOST:PORT
  std::string source = {};  // The local host to bind the connection to. Empty means any.
  TlsOptions tls = {};
  bool trusts_system = false;  // If true, uses TLS with this machine's certificate authorities instead of `tls.ca`.
};

class RespConnection {
 public:
  using Words = std::vector<std::string>;
  using Timeout = std::chrono::milliseconds;  // Bounds each single wait on the socket.

  // Connects along `route`. With TLS, the process must ignore SIGPIPE. Returns INVALID_ARGUMENT if a TLS file is
  // unusable, and UNAUTHENTICATED if the server's certificate is refused.
  static absl::StatusOr<RespConnection> Open(const RespRoute& route, Timeout timeout);

  // Runs one command. An error reply of the server is returned as a value. After UNAVAILABLE, the command may have run,
  // and the connection is unusable.
  absl::StatusOr<RespValue> Call(const Words& words, Timeout timeout);
  // Like Call(), but sends all `commands` before it reads the first reply.
  absl::StatusOr<std::vector<RespValue>> Pipeline(std::span<const Words> commands, Timeout timeout);

  bool has_timed_out() const { return has_timed_out_; }

 private:
  absl::Status Connect(const RespRoute& route, Timeout timeout);
  void SetTimeout(Timeout timeout);
  absl::Status Encrypt(const RespRoute& route);
  absl::Status Send(std::string_view bytes);
  absl::StatusOr<RespValue> Receive();
  absl::Status Broken();

  FileDescriptor socket_;
  std::shared_ptr<SSL> tls_;
  std::shared_ptr<redisReader> reader_;
  Timeout timeout_{0};  // The timeout currently set on the socket.
  bool has_timed_out_ = false;
};

}  // namespace henge
