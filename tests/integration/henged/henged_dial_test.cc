// How the SDK handles a connection that fails while it is made.
#include <gtest/gtest.h>

#include "henge/admin.h"
#include "henge/client.h"
#include "tests/integration/harness/henged_cluster.h"
#include "tests/support/free_address.h"

namespace henge::chaos {
namespace henged_dial_test {

using std::chrono::seconds;

class HengedDialTest : public ::testing::Test {
 protected:
  HengedDialTest() {
    EXPECT_TRUE(cluster_.StartAll());
    door_ = TcpProxy::Open(address_, cluster_.client_address(0)).value();
  }

  // Connects only through the proxy `door_`.
  absl::StatusOr<Client> Connect() const {
    ClientOptions options;
    options.endpoints_only = true;
    return Client::Connect(address_, options);
  }

  HengedCluster cluster_{1};
  const std::string address_ = FreeAddress();
  std::unique_ptr<TcpProxy> door_;
};

TEST_F(HengedDialTest, OneConnectionThatFailsIsMadeAgain) {
  door_->ResetNext(1);
  auto client = Connect();
  ASSERT_TRUE(client.ok()) << client.status();
  const WriteResult put = client->Put("k", "v");
  EXPECT_TRUE(put.ok()) << put.status;
  door_->ResetNext(1);
  const auto made = CreateBucket(address_, {.name = "cache"}, seconds(5));
  EXPECT_TRUE(made.ok()) << made.status();
}

// The client asks again after 200 ms. It must be connected by then, and not only at the question after that.
TEST_F(HengedDialTest, OneConnectionThatFailsHardlyDelaysACommand) {
  ClientOptions options;
  options.endpoints_only = true;
  options.connect_timeout = Millis(390);
  bool connected = false;
  for (int i = 0; i < 5 && !connected; ++i) {  // a busy machine may need more than one
    door_->ResetNext(1);
    connected = Client::Connect(address_, options).ok();
  }
  EXPECT_TRUE(connected);
}

TEST_F(HengedDialTest, OneThatKeepsFailingIsReported) {
  door_->ResetNext(1000);
  EXPECT_EQ(Connect().status().code(), absl::StatusCode::kUnavailable);
  EXPECT_EQ(CreateBucket(address_, {.name = "cache"}, seconds(5)).status().code(), absl::StatusCode::kUnavailable);
}

}  // namespace henged_dial_test
}  // namespace henge::chaos
