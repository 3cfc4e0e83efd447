#include "tests/integration/harness/idle_crowd.h"

#include <signal.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/src/calls/reconnect_pause.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "tools/chaos/network/socket_address.h"

namespace henge::chaos {
namespace {

using sdk::SteadyClock;
using sdk::SteadyTime;

constexpr int kTickMs = 10;
constexpr int kEventsAtOnce = 64;
// An attempt of the SDK's channels ends after the same time.
constexpr sdk::SteadyDuration kDialTimeMax = sdk::kReconnectPauseMax;

// HTTP/2, RFC 9113: a frame is length (3 bytes), type, flags, stream (4 bytes) and payload, big-endian.
constexpr size_t kHeadBytes = 9;
enum Http2Frame : uint8_t { kHeadersFrame = 1, kResetFrame = 3, kSettingsFrame = 4, kPingFrame = 6, kGoAwayFrame = 7 };
constexpr uint8_t kAck = 0x1;
constexpr uint8_t kEndOfStream = 0x1;
constexpr uint8_t kEndOfHeaders = 0x4;
constexpr char kCallStream = 1;

// `payload` has less than 256 bytes.
std::string MakeFrame(Http2Frame type, uint8_t flags, char stream, std::string_view payload) {
  std::string frame(kHeadBytes, '\0');
  frame[2] = static_cast<char>(payload.size());
  frame[3] = static_cast<char>(type);
  frame[4] = static_cast<char>(flags);
  frame[8] = stream;
  return frame.append(payload);
}

// RFC 7541, "literal header field without indexing", for texts below 127 bytes.
std::string Header(std::string_view name, std::string_view value) {
  std::string field(1, '\0');
  for (std::string_view text : {name, value}) {
    field += static_cast<char>(text.size());
    field += text;
  }
  return field;
}

// Begins HTTP/2, and the call of a session of the SDK.
std::string Greeting() {
  const std::string call = absl::StrCat("\x83\x87",  // ":method: POST", ":scheme: https"
                                        Header(":path", "/henge.v1.Kv/Session"), Header(":authority", "henge"),
                                        Header("content-type", "application/grpc"), Header("te", "trailers"));
  return absl::StrCat("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", MakeFrame(kSettingsFrame, 0, 0, ""),
                      MakeFrame(kHeadersFrame, kEndOfHeaders, kCallStream, call));
}

// A few bytes, for which the socket always has room.
absl::Status SendOver(SSL* ssl, std::string_view bytes) {
  if (SSL_write(ssl, bytes.data(), static_cast<int>(bytes.size())) > 0) return absl::OkStatus();
  return absl::UnavailableError("the node takes no bytes");
}

// The state after a call that returned `result`: OK if it waits for the node.
absl::Status StateAfter(const SSL* ssl, int result) {
  switch (SSL_get_error(ssl, result)) {
    case SSL_ERROR_WANT_READ:
    case SSL_ERROR_WANT_WRITE:
      return absl::OkStatus();
    case SSL_ERROR_SSL:
      return absl::UnavailableError(absl::StrCat("TLS failed: ", OpensslError()));
    default:
      return absl::UnavailableError("the node has closed the connection");
  }
}

}  // namespace

absl::StatusOr<std::unique_ptr<IdleCrowd>> IdleCrowd::Make(const std::string& address, int clients,
                                                           const TlsOptions& tls) {
  signal(SIGPIPE, SIG_IGN);
  HENGE_ASSIGN_OR_RETURN(ContextPtr context, MakeContext(tls));
  return std::unique_ptr<IdleCrowd>(new IdleCrowd(address, clients, std::move(context)));
}

IdleCrowd::IdleCrowd(const std::string& address, int clients, ContextPtr context)
    : address_(ToSocketAddress(address)),
      context_(std::move(context)),
      epoll_(epoll_create1(EPOLL_CLOEXEC)),
      clients_(static_cast<size_t>(clients)) {
  HENGE_CHECK(epoll_.valid());
}

absl::StatusOr<IdleCrowd::ContextPtr> IdleCrowd::MakeContext(const TlsOptions& tls) {
  constexpr unsigned char kHttp2[] = {2, 'h', '2'};
  ERR_clear_error();
  ContextPtr context(SSL_CTX_new(TLS_client_method()));
  SSL_CTX* made = context.get();
  if (made == nullptr || SSL_CTX_load_verify_locations(made, tls.ca.c_str(), nullptr) != 1) {
    return absl::InvalidArgumentError(absl::StrCat("can't use the authorities in ", tls.ca, ": ", OpensslError()));
  }
  if (!tls.certificate.empty() && (SSL_CTX_use_certificate_chain_file(made, tls.certificate.c_str()) != 1 ||
                                   SSL_CTX_use_PrivateKey_file(made, tls.key.c_str(), SSL_FILETYPE_PEM) != 1)) {
    return absl::InvalidArgumentError(
        absl::StrCat("can't use ", tls.certificate, " with the key ", tls.key, ": ", OpensslError()));
  }
  SSL_CTX_set_verify(made, SSL_VERIFY_PEER, nullptr);
  // gRPC offers this group alone. With another first offer, the node would have to ask for a second one.
  // SSL_CTX_set_alpn_protos() returns 0 if it succeeds.
  if (SSL_CTX_set1_groups_list(made, "P-256") != 1 || SSL_CTX_set_alpn_protos(made, kHttp2, sizeof(kHttp2)) != 0) {
    return absl::InternalError(absl::StrCat("can't set up TLS: ", OpensslError()));
  }
  return context;
}

void IdleCrowd::Run(sdk::SteadyDuration time) {
  const SteadyTime until = SteadyClock::now() + time;
  std::array<epoll_event, kEventsAtOnce> events{};
  for (SteadyTime now = SteadyClock::now(); now < until; now = SteadyClock::now()) {
    const int count = epoll_wait(epoll_.get(), events.data(), kEventsAtOnce, kTickMs);
    for (int i = 0; i < count; ++i) {
      Client& client = clients_[events[static_cast<size_t>(i)].data.u64];
      if (absl::Status result = Advance(client); !result.ok()) Lose(client, result, now);
    }
    for (size_t number = 0; number < clients_.size(); ++number) {
      Client& client = clients_[number];
      if (client.connected || client.due > now) continue;
      if (client.connection.valid()) {
        Lose(client, absl::DeadlineExceededError("the node did not answer in time"), now);
      } else {
        Dial(number, now);
      }
    }
  }
}

void IdleCrowd::Dial(size_t number, SteadyTime now) {
  Client& client = clients_[number];
  client.due = now + kDialTimeMax;
  client.connection = FileDescriptor(socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  const int fd = client.connection.get();
  epoll_event wanted{};
  wanted.events = EPOLLIN | EPOLLOUT | EPOLLET;
  wanted.data.u64 = number;
  // Without a socket, errno says why there is none.
  const bool dials = fd >= 0 && (connect(fd, reinterpret_cast<const sockaddr*>(&address_), sizeof(address_)) == 0 ||
                                 errno == EINPROGRESS);
  if (!dials || epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, fd, &wanted) != 0) {
    return Lose(client, absl::UnavailableError(absl::StrCat("can't connect: ", std::strerror(errno))), now);
  }
  client.ssl.reset(SSL_new(context_.get()));
  HENGE_CHECK(client.ssl != nullptr && SSL_set_fd(client.ssl.get(), fd) == 1);
}

void IdleCrowd::Lose(Client& client, const absl::Status& why, SteadyTime now) {
  last_error_ = why;
  if (client.connected) --connected_;
  client.connected = client.encrypted = false;
  client.ssl.reset();
  client.connection = FileDescriptor();
  client.received.clear();
  client.due = now + sdk::ReconnectPause(++client.failures, random_.Next());
}

absl::Status IdleCrowd::Advance(Client& client) {
  static const std::string kGreeting = Greeting();
  SSL* ssl = client.ssl.get();
  ERR_clear_error();  // SSL_get_error() would take an old one for its own
  if (!client.encrypted) {
    const int result = SSL_connect(ssl);
    if (result != 1) return StateAfter(ssl, result);
    client.encrypted = true;
    HENGE_RETURN_IF_ERROR(SendOver(ssl, kGreeting));
  }
  std::array<char, 4096> part{};
  int got = 0;
  while ((got = SSL_read(ssl, part.data(), static_cast<int>(part.size()))) > 0) {
    client.received.append(part.data(), static_cast<size_t>(got));
  }
  HENGE_RETURN_IF_ERROR(StateAfter(ssl, got));
  return TakeFrames(client);
}

absl::Status IdleCrowd::TakeFrames(Client& client) {
  std::string_view rest = client.received;
  const auto byte = [&rest](size_t at) { return static_cast<uint8_t>(rest[at]); };
  while (rest.size() >= kHeadBytes) {
    const size_t size = size_t{byte(0)} << 16 | size_t{byte(1)} << 8 | byte(2);
    if (rest.size() < kHeadBytes + size) break;
    HENGE_RETURN_IF_ERROR(TakeFrame(client, byte(3), byte(4), rest.substr(kHeadBytes, size)));
    rest.remove_prefix(kHeadBytes + size);
  }
  client.received.erase(0, client.received.size() - rest.size());
  return absl::OkStatus();
}

// An idle stream gets no data, so the node never waits for a larger window.
absl::Status IdleCrowd::TakeFrame(Client& client, uint8_t type, uint8_t flags, std::string_view payload) {
  switch (type) {
    case kSettingsFrame:
      return (flags & kAck) != 0 ? absl::OkStatus()
                                 : SendOver(client.ssl.get(), MakeFrame(kSettingsFrame, kAck, 0, ""));
    case kPingFrame:
      return (flags & kAck) != 0 ? absl::OkStatus()
                                 : SendOver(client.ssl.get(), MakeFrame(kPingFrame, kAck, 0, payload));
    case kHeadersFrame:
      if ((flags & kEndOfStream) != 0) return absl::UnavailableError("the node has refused the call");
      if (!std::exchange(client.connected, true)) ++connected_;
      client.failures = 0;
      return absl::OkStatus();
    case kResetFrame:
    case kGoAwayFrame:
      return absl::UnavailableError("the node has ended the call");
    default:
      return absl::OkStatus();
  }
}

}  // namespace henge::chaos
