// A blocking connection of a Redis client. Unlike Debian 12's hiredis, it can speak TLS. One thread uses it.
#pragma once

#include <openssl/types.h>

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/model/messages/resp_value.h"
#include "henge/tls.h"
#include "platform/os/file_descriptor.h"

namespace henge::chaos {

struct RespRoute {
  std::string address;      // IPv4, with a port
  std::string source = {};  // the host that the connection comes from; empty: any
  TlsOptions tls = {};
};

class RespConnection {
 public:
  // With TLS the process must ignore SIGPIPE.
  static absl::StatusOr<RespConnection> Open(const RespRoute& route, std::chrono::seconds timeout);

  // An error of the server is a value. After any other, the command may have run, and the connection is useless.
  absl::StatusOr<RespValue> Call(const std::vector<std::string>& words, std::chrono::seconds timeout);

 private:
  void SetTimeout(std::chrono::seconds timeout);
  bool Encrypt(const RespRoute& route);

  FileDescriptor socket_;
  std::shared_ptr<SSL> tls_;
  std::chrono::seconds timeout_{0};
};

}  // namespace henge::chaos
