#include "node/frontend/http/guarded_server.h"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"

namespace henge {
namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr auto kRequestTime = std::chrono::seconds(3);
constexpr auto kAnswerTime = std::chrono::seconds(10);

}  // namespace

#if HENGE_GUARDED_HTTP

namespace {

// A browser may send many cookies of other servers on this machine.
constexpr size_t kRequestBytesMax = size_t{64} << 10;

void DescribeAddress(const sockaddr_storage& address, socklen_t size, std::string* ip, int* port) {
  std::array<char, NI_MAXHOST> host{};
  std::array<char, NI_MAXSERV> service{};
  if (getnameinfo(reinterpret_cast<const sockaddr*>(&address), size, host.data(), host.size(), service.data(),
                  service.size(), NI_NUMERICHOST | NI_NUMERICSERV) != 0) {
    return;
  }
  if (absl::SimpleAtoi(service.data(), port)) *ip = host.data();
}

// Takes out of a request what would let a few bytes cost much.
void Defuse(httplib::Request& request) {
  request.ranges.clear();                     // thousands of ranges would be as many copies of the page
  request.headers.erase("Content-Encoding");  // a kilobyte can unpack to gigabytes
  // The library prefers Brotli, which takes seconds for a long page.
  const bool gzip = request.get_header_value("Accept-Encoding").find("gzip") != std::string::npos;
  request.headers.erase("Accept-Encoding");
  if (gzip) request.set_header("Accept-Encoding", "gzip");
}

}  // namespace

// The whole request has to come within a time and a size, and the whole answer has to go within a time.
class GuardedServer::Connection final : public httplib::Stream {
 public:
  Connection(GuardedServer& server, int fd) : server_(server), fd_(fd), until_(SteadyClock::now() + kRequestTime) {}

  bool is_readable() const override { return server_.Await(fd_, POLLIN, until_); }
  bool is_writable() const override { return server_.Await(fd_, POLLOUT, until_); }

  ssize_t read(char* to, size_t size) override {
    if (next_ == end_) {
      if (received_ >= kRequestBytesMax || !is_readable()) return -1;
      const ssize_t came = recv(fd_, buffer_.data(), buffer_.size(), 0);
      if (came <= 0) return came;
      next_ = 0;
      end_ = static_cast<size_t>(came);
      received_ += end_;
    }
    const size_t count = std::min(size, end_ - next_);
    std::copy_n(buffer_.data() + next_, count, to);
    next_ += count;
    return static_cast<ssize_t>(count);
  }

  ssize_t write(const char* from, size_t size) override {
    if (!std::exchange(answers_, true)) until_ = SteadyClock::now() + kAnswerTime;
    while (is_writable()) {
      const ssize_t sent = send(fd_, from, size, MSG_NOSIGNAL | MSG_DONTWAIT);
      if (sent >= 0 || errno != EAGAIN) return sent;
    }
    return -1;
  }

  void get_remote_ip_and_port(std::string& ip, int& port) const override {
    sockaddr_storage address{};
    socklen_t size = sizeof(address);
    if (getpeername(fd_, reinterpret_cast<sockaddr*>(&address), &size) == 0) DescribeAddress(address, size, &ip, &port);
  }
  void get_local_ip_and_port(std::string& ip, int& port) const override {
    sockaddr_storage address{};
    socklen_t size = sizeof(address);
    if (getsockname(fd_, reinterpret_cast<sockaddr*>(&address), &size) == 0) DescribeAddress(address, size, &ip, &port);
  }
  socket_t socket() const override { return fd_; }

 private:
  GuardedServer& server_;
  const int fd_;
  SteadyClock::time_point until_;
  bool answers_ = false;
  std::array<char, 4096> buffer_{};
  size_t next_ = 0;  // of buffer_, the next byte to read
  size_t end_ = 0;   // and the end of what has come
  size_t received_ = 0;
};

bool GuardedServer::process_and_close_socket(socket_t fd) {
  Connection connection(*this, fd);
  bool closed = false;
#if HENGE_HTTPLIB_TAKES_ADDRESSES
  std::string remote_ip;
  std::string local_ip;
  int remote_port = 0;
  int local_port = 0;
  connection.get_remote_ip_and_port(remote_ip, remote_port);
  connection.get_local_ip_and_port(local_ip, local_port);
  const bool answered = process_request(connection, remote_ip, remote_port, local_ip, local_port,
                                        /*close_connection=*/true, closed, Defuse);
#else
  const bool answered = process_request(connection, /*close_connection=*/true, closed, Defuse);
#endif
  shutdown(fd, SHUT_RDWR);
  close(fd);
  return answered;
}

bool GuardedServer::Await(int fd, short events, SteadyClock::time_point until) {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - SteadyClock::now());
  if (left.count() <= 0) return false;
  pollfd waited{fd, events, 0};
  if (poll(&waited, 1, 0) > 0) return true;
  {
    std::lock_guard lock(mutex_);
    if (ended_) return false;
    waiting_.push_back(fd);
    if (waiting_.size() > waiting_max_) {
      shutdown(waiting_.front(), SHUT_RDWR);  // which ends its wait
      waiting_.pop_front();
    }
  }
  const int ready = poll(&waited, 1, static_cast<int>(left.count()));
  std::lock_guard lock(mutex_);
  std::erase(waiting_, fd);
  return ready > 0;
}

GuardedServer::GuardedServer(size_t waiting_max) : waiting_max_(waiting_max) {}

void GuardedServer::EndWaits() {
  std::lock_guard lock(mutex_);
  ended_ = true;
  for (int fd : waiting_) shutdown(fd, SHUT_RDWR);
}

#else

GuardedServer::GuardedServer(size_t /*waiting_max*/) {
  set_read_timeout(kRequestTime);
  set_write_timeout(kAnswerTime);
  set_keep_alive_timeout(kRequestTime.count());
  set_keep_alive_max_count(1);
}

void GuardedServer::EndWaits() {}

#endif

}  // namespace henge
