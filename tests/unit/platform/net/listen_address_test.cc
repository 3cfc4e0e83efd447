#include "platform/net/listen_address.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include <gtest/gtest.h>

#include "platform/os/file_descriptor.h"

namespace henge {
namespace listen_address_test {

constexpr int kPatienceMs = 10'000;

TEST(ListenAddressTest, CountsTheAcceptedConnectionsOfOnePort) {
  const absl::StatusOr<BoundAddress> bound = BindAddress("127.0.0.1:0");
  ASSERT_TRUE(bound.ok()) << bound.status();
  const int listener = bound->sockets[0].get();
  ASSERT_EQ(listen(listener, 1), 0);
  EXPECT_EQ(CountConnectionsTo(bound->address), 0u) << "the socket that listens is no connection";

  sockaddr_in to{};
  socklen_t size = sizeof(to);
  ASSERT_EQ(getsockname(listener, reinterpret_cast<sockaddr*>(&to), &size), 0);
  const FileDescriptor client(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  ASSERT_EQ(connect(client.get(), reinterpret_cast<const sockaddr*>(&to), sizeof(to)), 0);
  pollfd waits{listener, POLLIN, 0};
  ASSERT_EQ(poll(&waits, 1, kPatienceMs), 1);
  FileDescriptor accepted(accept4(listener, nullptr, nullptr, SOCK_CLOEXEC));
  ASSERT_TRUE(accepted.valid());
  EXPECT_EQ(CountConnectionsTo(bound->address), 1u) << "the client's own end doesn't count";
  accepted = FileDescriptor();
  EXPECT_EQ(CountConnectionsTo(bound->address), 0u);
}

}  // namespace listen_address_test
}  // namespace henge
