#include "platform/os/service_manager.h"

#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstdlib>
#include <cstring>

#include "absl/strings/numbers.h"
#include "platform/os/file_descriptor.h"

namespace henge {
namespace {

// A manager that hangs must not hold up the end of this process.
constexpr timeval kPatience{.tv_sec = 1, .tv_usec = 0};

std::string Variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

}  // namespace

ServiceManager ServiceManager::FromEnvironment() {
  std::optional<Duration> watchdog;
  int64_t micros = 0;
  int64_t pid = 0;
  const bool for_another = absl::SimpleAtoi(Variable("WATCHDOG_PID"), &pid) && pid != getpid();
  if (!for_another && absl::SimpleAtoi(Variable("WATCHDOG_USEC"), &micros) && micros > 0) {
    watchdog = std::chrono::microseconds(micros);
  }
  return ServiceManager(Variable("NOTIFY_SOCKET"), watchdog);
}

bool ServiceManager::Notify(const std::string& lines) const {
  if (socket_.empty()) return true;
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (socket_.size() >= sizeof(address.sun_path)) return false;
  std::memcpy(address.sun_path, socket_.data(), socket_.size());
  if (socket_[0] == '@') address.sun_path[0] = '\0';
  const FileDescriptor datagram(socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (!datagram.valid()) return false;
  setsockopt(datagram.get(), SOL_SOCKET, SO_SNDTIMEO, &kPatience, sizeof(kPatience));
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + socket_.size());
  const ssize_t sent = sendto(datagram.get(), lines.data(), lines.size(), MSG_NOSIGNAL,
                              reinterpret_cast<const sockaddr*>(&address), length);
  return sent == static_cast<ssize_t>(lines.size());
}

}  // namespace henge
