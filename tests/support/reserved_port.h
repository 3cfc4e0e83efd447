// A port of 127.0.0.1 that stays with one test, also while its server is stopped.
//
// The socket is bound and never listens. So connections are refused, the system gives the port to no other test, and a
// server that sets SO_REUSEADDR can listen on it.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>

#include <string>

#include "core/base/check.h"
#include "platform/os/file_descriptor.h"

namespace henge {

class ReservedPort {
 public:
  ReservedPort() : socket_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in at{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof(at);
    const int on = 1;
    HENGE_CHECK(setsockopt(socket_.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) == 0);
    HENGE_CHECK(bind(socket_.get(), reinterpret_cast<sockaddr*>(&at), size) == 0);
    HENGE_CHECK(getsockname(socket_.get(), reinterpret_cast<sockaddr*>(&at), &size) == 0);
    address_ = "127.0.0.1:" + std::to_string(ntohs(at.sin_port));
  }

  const std::string& address() const { return address_; }

 private:
  FileDescriptor socket_;
  std::string address_;
};

}  // namespace henge
