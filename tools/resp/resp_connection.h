// A blocking connection of a Redis client, in RESP2. One thread uses it.
//
// hiredis parses the replies. The socket is ours, since Debian 12's hiredis can't speak TLS.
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
  std::string source = {};  // the host that the connection comes from; empty: any
  TlsOptions tls = {};
  bool trusts_system = false;  // TLS with the authorities of this machine, in place of `tls.ca`
};

class RespConnection {
 public:
  using Words = std::vector<std::string>;
  using Timeout = std::chrono::milliseconds;  // for each wait

  // With TLS the process must ignore SIGPIPE. INVALID_ARGUMENT: a file of TLS is unusable. UNAUTHENTICATED: the
  // server's certificate is refused.
  static absl::StatusOr<RespConnection> Open(const RespRoute& route, Timeout timeout);

  // An error of the server is a value. After UNAVAILABLE the commands may have run, and the connection is useless.
  absl::StatusOr<RespValue> Call(const Words& words, Timeout timeout);
  // Sends all commands before it reads the first reply.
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
  Timeout timeout_{0};  // that the socket has
  bool has_timed_out_ = false;
};

}  // namespace henge
