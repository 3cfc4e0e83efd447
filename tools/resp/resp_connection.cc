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

}  // namespace

absl::StatusOr<RespConnection> RespConnection::Open(const RespRoute& route, Timeout timeout) {
  RespConnection connection;
  HENGE_RETURN_IF_ERROR(connection.Connect(route, timeout));
  if (!route.tls.ca.empty() && !connection.Encrypt(route)) {
    return absl::UnavailableError(absl::StrCat("the TLS handshake with ", route.address, " has failed"));
  }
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
