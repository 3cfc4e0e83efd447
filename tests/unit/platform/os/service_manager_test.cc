#include "platform/os/service_manager.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstring>
#include <string>

namespace henge {
namespace service_manager_test {

TEST(ServiceManagerTest, AMessageReachesTheSocket) {
  const std::string path = testing::TempDir() + "/manager_" + std::to_string(getpid());
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  ASSERT_LT(path.size(), sizeof(address.sun_path));
  std::memcpy(address.sun_path, path.data(), path.size());
  const int manager = socket(AF_UNIX, SOCK_DGRAM, 0);
  ASSERT_EQ(bind(manager, reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);

  EXPECT_TRUE(ServiceManager(path, std::nullopt).Notify("READY=1\nSTATUS=serving"));
  char text[64] = "";
  EXPECT_EQ(recv(manager, text, sizeof(text) - 1, 0), 22);
  EXPECT_STREQ(text, "READY=1\nSTATUS=serving");
  close(manager);
  unlink(path.c_str());
}

TEST(ServiceManagerTest, WithoutAManagerNothingIsSent) {
  EXPECT_TRUE(ServiceManager("", std::nullopt).Notify("READY=1"));
  EXPECT_FALSE(ServiceManager("/nowhere/notify", std::nullopt).Notify("READY=1"));
}

}  // namespace service_manager_test
}  // namespace henge
