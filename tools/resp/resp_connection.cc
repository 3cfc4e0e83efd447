#include "tools/resp/resp_connection.h"

#include <hiredis/hiredis.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include <openssl/err.h>
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "core/base/status_macros.h"
#include "platform/net/host_port.h"
#include "platform/net/outgoing_connection.h"

namespace henge {
namespace {

constexpr size_t kRespPieceBytes = size_t{16} << 10;

RespValue ValueOfReply(const redisReply& reply, int depth) {
  using Kind = RespValue::Kind;
  if (reply.type == REDIS_REPLY_INTEGER) return {.kind = Kind::kInteger, .integer = reply.integer};
  if (reply.str != nullptr) {
    RespValue text{.kind = Kind::kBulk, .text = std::string(reply.str, reply.len)};
    if (reply.type == REDIS_REPLY_STATUS) text.kind = Kind::kSimple;
    if (reply.type == REDIS_REPLY_ERROR) text.kind = Kind::kError;
    return text;
  }
  if (reply.type != REDIS_REPLY_ARRAY || depth == kRespDepthMax) return {};
  RespValue list{.kind = Kind::kArray};
  list.elements.reserve(reply.elements);
  for (size_t i = 0; i < reply.elements; ++i) list.elements.push_back(ValueOfReply(*reply.element[i], depth + 1));
  return list;
}

const sockaddr* Generic(const SocketAddress& address) { return reinterpret_cast<const sockaddr*>(&address.storage); }

bool BindToHost(int descriptor, const std::string& host) {
  const std::vector<SocketAddress> own = NumericAddressOf(JoinHostPort(host, "0"));
  return !own.empty() && bind(descriptor, Generic(own.front()), own.front().size) == 0;
}

absl::Status LoadTlsFiles(const RespRoute& route, SSL_CTX* context) {
  const auto unusable = [](const std::string& path, const char* content) {
    return absl::InvalidArgumentError(absl::StrCat("can't use ", path, ": name a PEM file with ", content));
  };
  const TlsOptions& files = route.tls;
  if (route.trusts_system) {
    SSL_CTX_set_default_verify_paths(context);
  } else if (SSL_CTX_load_verify_file(context, files.ca.c_str()) != 1) {
    return unusable(files.ca, "the certificates of authorities");
  }
  if (files.certificate.empty()) return absl::OkStatus();
  if (SSL_CTX_use_certificate_chain_file(context, files.certificate.c_str()) != 1) {
    return unusable(files.certificate, "a certificate");
  }
  if (SSL_CTX_use_PrivateKey_file(context, files.key.c_str(), SSL_FILETYPE_PEM) != 1) {
    return unusable(files.key, "the key of the certificate");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<RespConnection> RespConnection::Open(const RespRoute& route, Timeout timeout) {
  RespConnection connection;
  HENGE_RETURN_IF_ERROR(connection.Connect(route, timeout));
  if (route.trusts_system || !route.tls.ca.empty()) HENGE_RETURN_IF_ERROR(connection.Encrypt(route));
  redisReader* const reader = redisReaderCreate();
  if (reader == nullptr) return absl::ResourceExhaustedError("no memory is left for a connection");
  connection.reader_.reset(reader, redisReaderFree);
  return connection;
}

absl::Status RespConnection::Connect(const RespRoute& route, Timeout timeout) {
  std::string why = "the name has no address";
  for (const SocketAddress& address : LookUpAddresses(route.address)) {
    socket_ = FileDescriptor(socket(address.storage.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    timeout_ = {};
    SetTimeout(timeout);
    const int on = 1;
    setsockopt(socket_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    const bool is_bound = route.source.empty() || BindToHost(socket_.get(), route.source);
    if (is_bound && connect(socket_.get(), Generic(address), address.size) == 0) return absl::OkStatus();
    why = std::strerror(errno == EINPROGRESS ? ETIMEDOUT : errno);
  }
  return absl::UnavailableError(absl::StrCat("can't connect to ", route.address, ": ", why));
}

absl::Status RespConnection::Encrypt(const RespRoute& route) {
  const std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  if (context != nullptr) {
    HENGE_RETURN_IF_ERROR(LoadTlsFiles(route, context.get()));
    SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
    tls_.reset(SSL_new(context.get()), SSL_free);
  }
  if (tls_ == nullptr) return absl::ResourceExhaustedError("no memory is left for a connection");
  const std::string host = SplitHostPort(route.address).host;
  // The proxies of hosted servers choose the database by the TLS server name.
  if (NumericAddressOf(route.address).empty()) SSL_set_tlsext_host_name(tls_.get(), host.c_str());
  ERR_clear_error();
  if (SSL_set1_host(tls_.get(), host.c_str()) == 1 && SSL_set_fd(tls_.get(), socket_.get()) == 1 &&
      SSL_connect(tls_.get()) == 1) {
    return absl::OkStatus();
  }
  if (const auto verdict = SSL_get_verify_result(tls_.get()); verdict != X509_V_OK) {
    return absl::UnauthenticatedError(absl::StrCat("the certificate of ", route.address, " is refused (",
                                                   X509_verify_cert_error_string(verdict), ")"));
  }
  const char* const reason = ERR_reason_error_string(ERR_get_error());
  return absl::UnavailableError(absl::StrCat("the TLS handshake with ", route.address, " has failed (",
                                             reason == nullptr ? "no answer" : reason,
                                             "): check that the port speaks TLS, and whether it wants a certificate"));
}

void RespConnection::SetTimeout(Timeout timeout) {
  if (std::exchange(timeout_, timeout) == timeout) return;
  const timeval time = absl::ToTimeval(absl::FromChrono(timeout));
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
    setsockopt(socket_.get(), SOL_SOCKET, option, &time, sizeof(time));
}

absl::StatusOr<RespValue> RespConnection::Call(const Words& words, Timeout timeout) {
  HENGE_ASSIGN_OR_RETURN(std::vector<RespValue> replies, Pipeline({&words, 1}, timeout));
  return std::move(replies.front());
}

absl::StatusOr<std::vector<RespValue>> RespConnection::Pipeline(std::span<const Words> commands, Timeout timeout) {
  SetTimeout(timeout);
  std::string bytes;
  for (const Words& words : commands) {
    absl::StrAppend(&bytes, "*", words.size(), "\r\n");
    for (const std::string& word : words) absl::StrAppend(&bytes, "$", word.size(), "\r\n", word, "\r\n");
  }
  HENGE_RETURN_IF_ERROR(Send(bytes));
  std::vector<RespValue> replies(commands.size());
  for (RespValue& reply : replies) {
    HENGE_ASSIGN_OR_RETURN(reply, Receive());
  }
  return replies;
}

absl::Status RespConnection::Send(std::string_view bytes) {
  while (!bytes.empty()) {
    errno = 0;
    const auto piece = static_cast<int>(std::min(bytes.size(), kRespPieceBytes));
    const ssize_t sent = tls_ != nullptr ? SSL_write(tls_.get(), bytes.data(), piece)
                                         : send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent <= 0) return Broken();
    bytes.remove_prefix(static_cast<size_t>(sent));
  }
  return absl::OkStatus();
}

absl::StatusOr<RespValue> RespConnection::Receive() {
  std::array<char, kRespPieceBytes> piece;
  void* reply = nullptr;
  while (redisReaderGetReply(reader_.get(), &reply) == REDIS_OK && reply == nullptr) {
    errno = 0;
    const ssize_t got = tls_ != nullptr ? SSL_read(tls_.get(), piece.data(), piece.size())
                                        : recv(socket_.get(), piece.data(), piece.size(), 0);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return Broken();
    if (redisReaderFeed(reader_.get(), piece.data(), static_cast<size_t>(got)) != REDIS_OK) break;
  }
  if (reply == nullptr) return absl::UnavailableError(reader_->errstr);
  RespValue value = ValueOfReply(*static_cast<redisReply*>(reply), /*depth=*/0);
  freeReplyObject(reply);
  return value;
}

absl::Status RespConnection::Broken() {
  has_timed_out_ = errno == EAGAIN;
  return absl::UnavailableError(has_timed_out_ ? "no answer in time" : "the connection has ended");
}

}  // namespace henge
