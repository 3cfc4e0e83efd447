#include "node/frontend/http/supervision.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>

#include <chrono>
#include <cstddef>
#include <cstring>
#include <string>

#include "core/model/ring/ring.h"
#include "platform/os/file_descriptor.h"

namespace henge {
namespace supervision_test {

using testing::HasSubstr;

constexpr std::chrono::seconds kPatience(10);

// The side of the service manager: receives what the process says.
class Manager {
 public:
  Manager() : socket_(socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;  // without a name: the system gives it an abstract one
    EXPECT_EQ(bind(socket_.get(), reinterpret_cast<sockaddr*>(&address), sizeof(address.sun_family)), 0);
    socklen_t size = sizeof(address);
    EXPECT_EQ(getsockname(socket_.get(), reinterpret_cast<sockaddr*>(&address), &size), 0);
    name_ = "@" + std::string(address.sun_path + 1, size - offsetof(sockaddr_un, sun_path) - 1);
    const timeval patience{.tv_sec = kPatience.count(), .tv_usec = 0};
    setsockopt(socket_.get(), SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
  }

  const std::string& name() const { return name_; }

  // The next message that contains `text`; empty if none comes for a while.
  std::string Await(const std::string& text) {
    // The watchdog's messages never cease, so the socket's own timeout is not enough.
    const auto until = std::chrono::steady_clock::now() + kPatience;
    while (std::chrono::steady_clock::now() < until) {
      char message[1024];
      const ssize_t size = recv(socket_.get(), message, sizeof(message), 0);
      if (size < 0) return "";
      const std::string got(message, static_cast<size_t>(size));
      if (got.find(text) != std::string::npos) return got;
    }
    return "";
  }

 private:
  FileDescriptor socket_;
  std::string name_;
};

NodeView ViewWith(uint64_t recovering) {
  const ClusterState state = *MakeInitialState("token", 1, {{.name = "n1"}});
  return {.self = MemberId(1),
          .ring = [ring = std::make_shared<const Ring>(state)] { return ring; },
          .serving = [] { return absl::OkStatus(); },
          .ready = [] { return absl::OkStatus(); },
          .collect =
              [recovering](absl::AnyInvocable<void(NodeFigures)> done) {
                NodeFigures figures;
                figures.owned_partitions = 8;
                figures.recovering = recovering;
                done(std::move(figures));
              }};
}

TEST(SupervisionTest, TheManagerHearsOfTheStartAndOfTheRecovery) {
  Manager manager;
  const ServiceManager service(manager.name(), std::chrono::milliseconds(30));
  const absl::StatusOr<std::unique_ptr<AdminHttp>> http = AdminHttp::Start("127.0.0.1:0");
  ASSERT_TRUE(http.ok()) << http.status();
  Supervision supervision(service, **http);
  EXPECT_NE(manager.Await("EXTEND_TIMEOUT_USEC="), "") << "a long start";
  EXPECT_NE(manager.Await("EXTEND_TIMEOUT_USEC="), "") << "again and again";
  (*http)->Attach(ViewWith(5));
  supervision.Started();
  EXPECT_NE(manager.Await("READY=1"), "");
  EXPECT_THAT(manager.Await("recovers"), HasSubstr("STATUS=serving clients; recovers its data: 3 of 8"));
  EXPECT_NE(manager.Await("WATCHDOG=1"), "");
  (*http)->Attach(ViewWith(0));
  EXPECT_EQ(manager.Await("STATUS="), "STATUS=serving clients");
}

TEST(SupervisionTest, AManagerWhoseQueueWasFullStillHearsOfTheStart) {
  Manager manager;
  const ServiceManager service(manager.name(), std::chrono::milliseconds(30));
  const absl::StatusOr<std::unique_ptr<AdminHttp>> http = AdminHttp::Start("127.0.0.1:0");
  ASSERT_TRUE(http.ok()) << http.status();
  Supervision supervision(service, **http);
  (*http)->Attach(ViewWith(0));
  for (int sent = 0; service.Notify("STATUS=filling the queue");) ASSERT_LT(++sent, 1'000'000);
  supervision.Started();
  EXPECT_NE(manager.Await("READY=1"), "");
  EXPECT_NE(manager.Await("STATUS=serving clients"), "");
}

TEST(SupervisionTest, AManagerThatHangsHoldsNobodyUp) {
  const Manager manager;
  const ServiceManager service(manager.name(), std::nullopt);
  int sent = 0;
  while (service.Notify("STATUS=serving clients")) ASSERT_LT(++sent, 1'000'000);
  EXPECT_GT(sent, 0);
}

}  // namespace supervision_test
}  // namespace henge
