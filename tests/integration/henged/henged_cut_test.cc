// A node and clients that cancel their calls as soon as they have made them, or send messages that are far too long.
#include <sys/socket.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <future>

#include "absl/strings/str_cat.h"
#include "build_choices.h"
#include "node/server/listeners/connection_limits.h"
#include "tests/integration/harness/henged_cluster.h"
#include "tests/support/free_address.h"

namespace henge::chaos {
namespace henged_cut_test {

using namespace std::string_literals;

// RFC 9113, section 4.1. The payload has less than 256 bytes.
std::string Frame(char type, char flags, uint32_t stream, const std::string& payload) {
  std::string frame{0, 0, static_cast<char>(payload.size()), type, flags};
  for (int shift = 24; shift >= 0; shift -= 8) frame.push_back(static_cast<char>(stream >> shift));
  return frame + payload;
}

// RFC 7541, section 6.2.2.
std::string Header(const std::string& name, const std::string& value) {
  return "\0"s + static_cast<char>(name.size()) + name + static_cast<char>(value.size()) + value;
}

// Begins and cancels calls until the node ends the connection. False if it takes a hundred times its limit.
bool IsCutWhileItCancels(const std::string& address, const std::string& method) {
  const std::string headers = "\x83\x86"s + Header(":path", method) + Header(":authority", "henge") +
                              Header("content-type", "application/grpc") + Header("te", "trailers");
  const std::vector<FileDescriptor> link = OpenIdle(address, 1);
  const int buffer_bytes = 64 << 10;  // so the calls that were sent are not far ahead of the node
  setsockopt(link[0].get(), SOL_SOCKET, SO_SNDBUF, &buffer_bytes, sizeof(buffer_bytes));
  for (uint32_t stream = 1; stream < 2 * 100 * kUnfinishedCallsPerSecond; stream += 2) {
    const std::string call = Frame(0x1, 0x4, stream, headers) + Frame(0x3, 0, stream, "\0\0\0\x08"s);
    if (send(link[0].get(), call.data(), call.size(), MSG_NOSIGNAL) < 0) return true;
  }
  return false;
}

class HengedCut : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(henged_.AwaitReady()) << henged_.Stderr(); }

  // Without the node's own guard (cmake/HengeInternals.cmake), gRPC only has to outlast the flood.
  void ExpectToOutlastCancelledCalls(const std::string& address, const std::string& method) {
    RawClient early(henged_.client_address());
    ASSERT_TRUE(early.Put("k", "v").ok());
    std::future<bool> is_cut = std::async(std::launch::async, IsCutWhileItCancels, address, method);
    while (is_cut.wait_for(std::chrono::milliseconds(10)) != std::future_status::ready)
      EXPECT_TRUE(early.Get("k").ok());
    EXPECT_TRUE(is_cut.get() || !HENGE_CHANNELZ_WATCH);
    EXPECT_TRUE(early.Get("k").ok());
  }

  TempDir scratch_;
  HengedProcess henged_{
      scratch_,
      {"--data-dir=" + (scratch_ / "data"), "--client-listen=" + FreeAddress(), "--peer-listen=" + FreeAddress()}};
};

TEST_F(HengedCut, AClientThatCancelsIsCutAndOtherClientsOfItsHostAreServed) {
  if (!HENGE_CHANNELZ_WATCH) return ExpectToOutlastCancelledCalls(henged_.client_address(), "/henge.v1.Kv/Session");
  RawClient early(henged_.client_address());
  ASSERT_TRUE(early.Put("k", "v").ok());
  ASSERT_TRUE(IsCutWhileItCancels(henged_.client_address(), "/henge.v1.Kv/Session"));
  EXPECT_TRUE(henged_.AwaitStderr("a client at 127.0.0.1 has cancelled too many calls"));
  EXPECT_TRUE(early.Get("k").ok());
  EXPECT_TRUE(RawClient(henged_.client_address()).Get("k").ok());
  EXPECT_EQ(early.Figure("henge_connections_cut_total"), 1u);
}

TEST_F(HengedCut, AnUnknownMethodIsCutToo) {
  ExpectToOutlastCancelledCalls(henged_.client_address(), "/no.Such/Method");
}

TEST_F(HengedCut, ThePortOfTheMembersCutsToo) {
  ExpectToOutlastCancelledCalls(henged_.peer_address(), "/henge.v1.Kv/Session");
}

TEST_F(HengedCut, AMessageThatIsFarTooLongIsCutButManyShorterOnesAreNot) {
  RawClient client(henged_.client_address());
  const std::string large(1'000'000, 'x');
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(client.Put(absl::StrCat("k", i), large).ok()) << i;
  const grpc::Status wrong = RawClient(henged_.client_address()).Put("k", std::string(20 << 20, 'x')).status;
  EXPECT_EQ(wrong.error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED) << wrong.error_message();
  EXPECT_EQ(client.Figure("henge_connections_cut_total"), 0u);
  // A message may be through, or refused for lack of memory, before the node looks.
  RawClient sender(henged_.client_address());
  const std::string huge(200 << 20, 'x');
  if (!HENGE_CHANNELZ_WATCH) {
    EXPECT_EQ(sender.Put("k", huge).status.error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED);
    EXPECT_TRUE(client.Get("k0").ok());
    return;
  }
  EXPECT_TRUE(HengedCluster::AwaitTrue([&] {
    EXPECT_FALSE(sender.Put("k", huge).ok());
    return client.Figure("henge_connections_cut_total") > 0;
  }));
  EXPECT_TRUE(henged_.AwaitStderr("a client at 127.0.0.1 sends a message that is far too long"));
}

}  // namespace henged_cut_test
}  // namespace henge::chaos
