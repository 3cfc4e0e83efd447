// The SDK against real nodes: what many calls at once must not break, and whose nodes it talks to.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "henge/client.h"
#include "tests/integration/harness/henged_process.h"
#include "tests/integration/harness/raw_client.h"
#include "tests/support/free_address.h"

namespace henge::chaos {
namespace henged_client_test {

using ::testing::HasSubstr;

constexpr size_t kLarge = 900'000;

class HengedClient : public ::testing::Test {
 protected:
  std::vector<std::string> Flags(const std::string& name, const std::vector<std::string>& more = {}) {
    std::vector<std::string> flags = {"--data-dir=" + (scratch_ / name), "--client-listen=" + FreeAddress(),
                                      "--peer-listen=" + FreeAddress()};
    flags.insert(flags.end(), more.begin(), more.end());
    return flags;
  }

  static ClientOptions Patient() {
    ClientOptions options;
    options.timeout = Millis(60'000);
    return options;
  }

  static std::vector<PutItem> Items(int count, size_t bytes) {
    std::vector<PutItem> items;
    for (int i = 0; i < count; ++i) items.push_back({absl::StrCat("k", i), std::string(bytes, 'v'), ""});
    return items;
  }

  TempDir scratch_;
};

TEST_F(HengedClient, ManyLargeValuesReadAtOnceAllArrive) {
  HengedProcess henged(scratch_, Flags("n1"));
  ASSERT_TRUE(henged.AwaitReady()) << henged.Stderr();
  auto client = Client::Connect(henged.client_address(), Patient());
  ASSERT_TRUE(client.ok()) << client.status();
  constexpr int kKeys = 12;
  for (const WriteResult& put : client->BatchPut(Items(kKeys, kLarge))) ASSERT_TRUE(put.ok()) << put.status;
  // Twelve replies are more than one frame; two hundred are more than a node keeps for one client.
  for (const int reads : {kKeys, 200}) {
    std::vector<std::string> keys;
    for (int i = 0; i < reads; ++i) keys.push_back(absl::StrCat("k", i % kKeys));
    for (const auto& read : client->BatchGet(keys)) {
      ASSERT_TRUE(read.ok()) << read.status();
      ASSERT_EQ(read->values.size(), 1u);
      EXPECT_EQ(read->values[0].size(), kLarge);
      EXPECT_TRUE(read->facts.attempts == 1 || reads > kKeys);
    }
  }
  const v1::NodeStatusReply status = RawClient(henged.client_address()).Status();
  EXPECT_GE(FigureOf(status, "henge_client_received_bytes_total"), kKeys * kLarge);
  EXPECT_GE(FigureOf(status, "henge_client_sent_bytes_total"), (kKeys + 200) * kLarge);
  EXPECT_GE(FigureOf(status, "henge_client_connections"), 2u) << "one of each client";
}

// A record has room for four of these values.
TEST_F(HengedClient, ManyLargePutsOfOneKeyAtOnceAllSucceed) {
  HengedProcess henged(scratch_, Flags("n1"));
  ASSERT_TRUE(henged.AwaitReady()) << henged.Stderr();
  auto client = Client::Connect(henged.client_address(), Patient());
  ASSERT_TRUE(client.ok()) << client.status();
  std::vector<std::future<WriteResult>> puts;
  for (char fill = 'a'; fill < 'm'; ++fill) puts.push_back(client->PutFuture("k", std::string(kLarge, fill)));
  for (auto& future : puts) {
    const WriteResult put = future.get();
    EXPECT_TRUE(put.ok()) << put.status;
  }
}

TEST_F(HengedClient, ANodeWithLittleRoomTakesABatchThatIsLarger) {
  HengedProcess henged(scratch_, Flags("n1", {"--limits-in-flight-bytes=1MiB"}));
  ASSERT_TRUE(henged.AwaitReady()) << henged.Stderr();
  auto client = Client::Connect(henged.client_address(), Patient());
  ASSERT_TRUE(client.ok()) << client.status();
  for (const WriteResult& put : client->BatchPut(Items(60, 200'000))) EXPECT_TRUE(put.ok()) << put.status;
}

TEST_F(HengedClient, EndpointsOfTwoClustersAreRefused) {
  HengedProcess one(scratch_, Flags("n1"));
  HengedProcess two(scratch_, Flags("n2"));
  ASSERT_TRUE(one.AwaitReady()) << one.Stderr();
  ASSERT_TRUE(two.AwaitReady()) << two.Stderr();
  auto client = Client::Connect(absl::StrCat(one.client_address(), ",", two.client_address()));
  ASSERT_EQ(client.status().code(), absl::StatusCode::kFailedPrecondition) << client.status();
  EXPECT_THAT(std::string(client.status().message()), HasSubstr("two clusters"));
}

}  // namespace henged_client_test
}  // namespace henge::chaos
