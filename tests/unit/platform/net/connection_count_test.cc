#include "platform/net/connection_count.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <gtest/gtest.h>

#include "platform/os/file_descriptor.h"

namespace henge {
namespace connection_count_test {

constexpr MonotonicTime kNow{std::chrono::hours(1)};

FileDescriptor Socket() { return FileDescriptor(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)); }

TEST(ConnectionCountTest, EachHostHasItsOwnBound) {
  ConnectionCount count(2);
  const FileDescriptor one = Socket(), two = Socket(), three = Socket();
  EXPECT_TRUE(count.Add(one.get(), "10.0.0.1", kNow));
  EXPECT_TRUE(count.Add(two.get(), "10.0.0.1", kNow));
  EXPECT_FALSE(count.Add(three.get(), "10.0.0.1", kNow));
  EXPECT_TRUE(count.Add(three.get(), "10.0.0.2", kNow));
}

TEST(ConnectionCountTest, ANewConnectionTakesThePlaceOfTheOneBeforeIt) {
  ConnectionCount count(1);
  for (int i = 0; i < 5; ++i) {
    const FileDescriptor only = Socket();  // has the same number each time
    EXPECT_TRUE(count.Add(only.get(), "10.0.0.1", kNow)) << i;
  }
}

// Here nothing but the cookie tells that the connection has ended.
TEST(ConnectionCountTest, AnEndedConnectionIsFoundAlsoIfItsNumberBelongsToAFile) {
  ConnectionCount count(1);
  FileDescriptor first = Socket();
  const int number = first.get();
  ASSERT_TRUE(count.Add(number, "10.0.0.1", kNow));
  const FileDescriptor second = Socket();
  EXPECT_FALSE(count.Add(second.get(), "10.0.0.1", kNow)) << "the first one is open";
  first = FileDescriptor();
  const FileDescriptor file(open("/dev/null", O_RDONLY | O_CLOEXEC));
  ASSERT_EQ(file.get(), number);
  EXPECT_FALSE(count.Add(second.get(), "10.0.0.1", kNow)) << "a look at all sockets comes once a second";
  EXPECT_TRUE(count.Add(second.get(), "10.0.0.1", kNow + std::chrono::seconds(1)));
}

TEST(ConnectionCountTest, WithoutABoundAllAreTaken) {
  ConnectionCount count(0);
  const FileDescriptor one = Socket(), two = Socket();
  EXPECT_TRUE(count.Add(one.get(), "10.0.0.1", kNow));
  EXPECT_TRUE(count.Add(two.get(), "10.0.0.1", kNow));
}

std::string HostOf(const char* address) {
  sockaddr_storage client{};
  if (inet_pton(AF_INET, address, &reinterpret_cast<sockaddr_in*>(&client)->sin_addr) == 1) {
    client.ss_family = AF_INET;
  } else {
    EXPECT_EQ(inet_pton(AF_INET6, address, &reinterpret_cast<sockaddr_in6*>(&client)->sin6_addr), 1) << address;
    client.ss_family = AF_INET6;
  }
  return ClientHost(client);
}

TEST(ConnectionCountTest, AHostIsAnAddressOrAnIpv6Network) {
  EXPECT_EQ(HostOf("10.1.2.3"), "10.1.2.3");
  EXPECT_EQ(HostOf("::ffff:10.1.2.3"), "10.1.2.3") << "a socket for both families shows it so";
  EXPECT_EQ(HostOf("2001:db8:1:2:3:4:5:6"), "2001:db8:1:2::");
  EXPECT_EQ(HostOf("2001:db8:1:2:ffff::1"), HostOf("2001:db8:1:2:3:4:5:6"));
  EXPECT_NE(HostOf("2001:db8:1:3::1"), HostOf("2001:db8:1:2::1"));
}

}  // namespace connection_count_test
}  // namespace henge
