#include "tests/cost/redis_target.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace henge::bench {
namespace {

constexpr int kEventsMax = 256;
constexpr size_t kReadBytes = size_t{64} << 10;

std::string Bulk(std::string_view word) { return absl::StrCat("$", word.size(), "\r\n", std::string(word), "\r\n"); }

// Returns nullopt while `input` is only a part of the reply to a SET or a GET.
std::optional<OpOutcome> ParseReply(const std::string& input) {
  const size_t line_end = input.find("\r\n");
  if (line_end == std::string::npos) return std::nullopt;
  const std::string line = input.substr(0, line_end);
  if (line == "+OK") return OpOutcome();
  if (line == "$-1") return OpOutcome{.status = absl::OkStatus(), .found = false};
  uint32_t size = 0;
  if (!line.starts_with('$') || !absl::SimpleAtoi(line.substr(1), &size)) return OpOutcome{absl::UnknownError(line)};
  if (input.size() < line_end + size + 4) return std::nullopt;
  return OpOutcome();
}

absl::Status SendAll(int socket, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0) return absl::ErrnoToStatus(errno, "a command could not be sent");
    bytes.remove_prefix(static_cast<size_t>(sent));
  }
  return absl::OkStatus();
}

bool Watch(int poller, int descriptor, void* tag) {
  epoll_event event{.events = EPOLLIN, .data = {.ptr = tag}};
  return epoll_ctl(poller, EPOLL_CTL_ADD, descriptor, &event) == 0;
}

}  // namespace

absl::StatusOr<std::unique_ptr<RedisTarget>> RedisTarget::Connect(uint16_t port, int connections) {
  std::unique_ptr<RedisTarget> target(new RedisTarget());
  target->poller_ = FileDescriptor(epoll_create1(EPOLL_CLOEXEC));
  target->stop_ = FileDescriptor(eventfd(0, EFD_CLOEXEC));
  const int poller = target->poller_.get();
  if (!Watch(poller, target->stop_.get(), nullptr)) return absl::ErrnoToStatus(errno, "no poller could be made");
  const sockaddr_in address{
      .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
  const int on = 1;
  const timeval send_timeout{.tv_sec = kSilenceMax / std::chrono::seconds(1), .tv_usec = 0};
  for (int i = 0; i < connections; ++i) {
    target->connections_.push_back({FileDescriptor(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0))});
    Connection& connection = target->connections_.back();
    const int descriptor = connection.socket.get();
    if (connect(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0 ||
        setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) != 0 ||
        setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &send_timeout, sizeof(send_timeout)) != 0 ||
        !Watch(poller, descriptor, &connection)) {
      return absl::ErrnoToStatus(errno, absl::StrCat("no connection to port ", port, " of this machine"));
    }
    target->free_.push_back(&connection);
  }
  target->reader_ = std::thread([reading = target.get()] { reading->ReadReplies(); });
  return target;
}

RedisTarget::~RedisTarget() {
  if (!reader_.joinable()) return;
  eventfd_write(stop_.get(), 1);
  reader_.join();
}

void RedisTarget::AsyncGet(uint64_t /*index*/, std::string_view key, Done done) {
  Start({absl::StrCat("*2\r\n$3\r\nGET\r\n", Bulk(key)), std::move(done)});
}

void RedisTarget::AsyncPut(uint64_t /*index*/, std::string_view key, std::string_view value, Done done) {
  Start({absl::StrCat("*3\r\n$3\r\nSET\r\n", Bulk(key), Bulk(value)), std::move(done)});
}

void RedisTarget::Start(Command command) {
  std::unique_lock lock(mutex_);
  if (!broken_.ok()) {
    const absl::Status why = broken_;
    lock.unlock();
    return command.done({why});
  }
  if (free_.empty()) return waiting_.push_back(std::move(command));
  Connection& connection = *free_.back();
  free_.pop_back();
  connection.done = std::move(command.done);
  lock.unlock();
  if (const absl::Status sent = SendAll(connection.socket.get(), command.bytes); !sent.ok()) Break(sent);
}

void RedisTarget::ReadReplies() {
  std::array<epoll_event, kEventsMax> events{};
  for (;;) {
    const int count = epoll_wait(poller_.get(), events.data(), kEventsMax, static_cast<int>(kSilenceMax.count()));
    for (int i = 0; i < count; ++i) {
      if (events[i].data.ptr == nullptr) return;
      Read(*static_cast<Connection*>(events[i].data.ptr));
    }
    std::unique_lock lock(mutex_);
    if (!broken_.ok()) return;
    const bool is_silent = count == 0 && free_.size() < connections_.size();
    lock.unlock();
    if (is_silent) Break(absl::DeadlineExceededError("the server has stopped answering"));
  }
}

void RedisTarget::Read(Connection& connection) {
  std::array<char, kReadBytes> buffer;  // NOLINT(cppcoreguidelines-pro-type-member-init): recv() fills it
  const ssize_t size = recv(connection.socket.get(), buffer.data(), buffer.size(), 0);
  if (size <= 0) return Break(absl::UnavailableError("the server has closed a connection"));
  connection.input.append(buffer.data(), static_cast<size_t>(size));
  std::optional<OpOutcome> outcome = ParseReply(connection.input);
  if (!outcome.has_value()) return;
  connection.input.clear();

  std::unique_lock lock(mutex_);
  const Done done = std::exchange(connection.done, nullptr);
  if (done == nullptr) return;
  std::string next;
  if (waiting_.empty()) {
    free_.push_back(&connection);
  } else {
    next = std::move(waiting_.front().bytes);
    connection.done = std::move(waiting_.front().done);
    waiting_.pop_front();
  }
  lock.unlock();
  done(*std::move(outcome));
  if (const absl::Status sent = SendAll(connection.socket.get(), next); !sent.ok()) Break(sent);
}

void RedisTarget::Break(const absl::Status& why) {
  std::vector<Done> failed;
  {
    const std::lock_guard lock(mutex_);
    broken_.Update(why);
    for (Connection& connection : connections_) {
      if (connection.done != nullptr) failed.push_back(std::exchange(connection.done, nullptr));
    }
    for (Command& command : std::exchange(waiting_, {})) failed.push_back(std::move(command.done));
  }
  for (const Done& done : failed) done({why});
}

}  // namespace henge::bench
