#include "tools/chaos/network/resp_connection.h"

#include <openssl/ssl.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "platform/net/host_port.h"
#include "tools/chaos/network/socket_address.h"

namespace henge::chaos {

absl::StatusOr<RespConnection> RespConnection::Open(const RespRoute& route, std::chrono::seconds timeout) {
  RespConnection connection;
  connection.socket_ = FileDescriptor(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  connection.SetTimeout(timeout);
  const auto at = [&connection](auto call, const std::string& address) {
    const sockaddr_in place = ToSocketAddress(address);
    return call(connection.socket_.get(), reinterpret_cast<const sockaddr*>(&place), sizeof(place)) == 0;
  };
  if ((!route.source.empty() && !at(::bind, route.source + ":0")) || !at(::connect, route.address)) {
    return absl::UnavailableError(absl::StrCat("can't connect to ", route.address, ": ", std::strerror(errno)));
  }
  if (!route.tls.ca.empty() && !connection.Encrypt(route)) {
    return absl::UnavailableError(absl::StrCat("the TLS handshake with ", route.address, " has failed"));
  }
  return connection;
}

bool RespConnection::Encrypt(const RespRoute& route) {
  const std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  if (context == nullptr || SSL_CTX_load_verify_file(context.get(), route.tls.ca.c_str()) != 1 ||
      SSL_CTX_use_certificate_chain_file(context.get(), route.tls.certificate.c_str()) != 1 ||
      SSL_CTX_use_PrivateKey_file(context.get(), route.tls.key.c_str(), SSL_FILETYPE_PEM) != 1) {
    return false;
  }
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  tls_.reset(SSL_new(context.get()), SSL_free);
  return tls_ != nullptr && SSL_set1_host(tls_.get(), SplitHostPort(route.address).host.c_str()) == 1 &&
         SSL_set_fd(tls_.get(), socket_.get()) == 1 && SSL_connect(tls_.get()) == 1;
}

void RespConnection::SetTimeout(std::chrono::seconds timeout) {
  if (std::exchange(timeout_, timeout) == timeout) return;
  const timeval time{.tv_sec = timeout.count()};
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
    setsockopt(socket_.get(), SOL_SOCKET, option, &time, sizeof(time));
}

absl::StatusOr<RespValue> RespConnection::Call(const std::vector<std::string>& words, std::chrono::seconds timeout) {
  SetTimeout(timeout);
  std::string bytes = absl::StrCat("*", words.size(), "\r\n");
  for (const std::string& word : words) absl::StrAppend(&bytes, "$", word.size(), "\r\n", word, "\r\n");
  const ssize_t sent = tls_ != nullptr ? SSL_write(tls_.get(), bytes.data(), static_cast<int>(bytes.size()))
                                       : send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
  if (sent != std::ssize(bytes)) return absl::UnavailableError("the connection has ended");
  std::array<char, 16 << 10> piece;
  for (bytes.clear();;) {
    errno = 0;
    const ssize_t got = tls_ != nullptr ? SSL_read(tls_.get(), piece.data(), piece.size())
                                        : recv(socket_.get(), piece.data(), piece.size(), 0);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return absl::UnavailableError(errno == EAGAIN ? "no answer in time" : "the connection has ended");
    std::string_view all = bytes.append(piece.data(), static_cast<size_t>(got));
    HENGE_ASSIGN_OR_RETURN(std::optional<RespValue> reply, TakeRespValue(&all));
    if (reply.has_value()) return *std::move(reply);
  }
}

}  // namespace henge::chaos
