#include "platform/net/tcp_connections.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "platform/os/file_descriptor.h"

namespace henge {
namespace tcp_connections_test {

struct Link {
  FileDescriptor client;
  FileDescriptor server;
};

// Over the loopback interface. The server's side has one byte to read.
Link Connect() {
  const FileDescriptor port(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  socklen_t size = sizeof(address);
  EXPECT_EQ(bind(port.get(), reinterpret_cast<sockaddr*>(&address), size), 0);
  EXPECT_EQ(listen(port.get(), 1), 0);
  EXPECT_EQ(getsockname(port.get(), reinterpret_cast<sockaddr*>(&address), &size), 0);
  Link link{.client = FileDescriptor(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0))};
  EXPECT_EQ(connect(link.client.get(), reinterpret_cast<sockaddr*>(&address), size), 0);
  link.server = FileDescriptor(accept4(port.get(), nullptr, nullptr, SOCK_CLOEXEC));
  EXPECT_EQ(send(link.client.get(), "x", 1, 0), 1);
  pollfd readable{link.server.get(), POLLIN, 0};
  EXPECT_EQ(poll(&readable, 1, 10'000), 1);
  return link;
}

TEST(TcpConnectionsTest, TellsTheBytesOfThoseThatHaveGotEnough) {
  const Link link = Connect();
  EXPECT_THAT(BytesReceived({link.server.get()}, 0), testing::Contains(testing::Pair(EndsOf(link.server.get()), 1)));
  EXPECT_THAT(BytesReceived({link.server.get()}, 1), testing::IsEmpty());
}

TEST(TcpConnectionsTest, TheOwnerReadsNothingMoreAndOtherConnectionsStay) {
  const Link other = Connect();
  const Link cut = Connect();
  const std::optional<TcpEnds> ends = EndsOf(cut.server.get());
  ASSERT_TRUE(ends.has_value());
  EXPECT_THAT(CutConnections({*ends}, cut.server.get()), testing::ElementsAre("127.0.0.1"));
  char byte = 0;
  EXPECT_LT(recv(cut.server.get(), &byte, 1, 0), 1);
  EXPECT_EQ(recv(other.server.get(), &byte, 1, 0), 1);
  EXPECT_THAT(CutConnections({*ends}, cut.server.get()), testing::IsEmpty()) << "it has ended";
}

}  // namespace tcp_connections_test
}  // namespace henge
