// Nodes refuse conditional writes of a key for which too many wait already.
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <future>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "henge/client.h"
#include "tests/unit/client/fake_store.h"

namespace henge {
namespace client_busy_key_test {

using std::chrono::milliseconds;

v1::Reply BusyKey(int64_t retry_after_ms) {
  v1::Reply busy = Failure(static_cast<int>(absl::StatusCode::kResourceExhausted),
                           "too many conditional writes wait for this key", v1::OUTCOME_NOT_APPLIED);
  busy.set_retry_after_ms(retry_after_ms);
  busy.set_busy_key(true);
  return busy;
}

Change WriteV(const ReadResult&) { return Change::Write("v"); }

class ClientBusyKeyTest : public testing::Test {
 protected:
  ClientBusyKeyTest() : client_(*Client::Connect(cluster_.endpoints(), {.timeout = Millis(60000)})) {
    store_.Serve(cluster_);
    cluster_.AwaitStreams();
    // The node sees a stream earlier than the client does.
    while (node().requests().empty()) EXPECT_TRUE(client_.Get(KeyOfNode("first")).ok());
    elsewhere_ = RequestsElsewhere();
  }

  FakeNode& node() { return cluster_.node(0); }
  // A key whose first owner is that node.
  std::string KeyOfNode(const std::string& name) const { return absl::StrCat("{", cluster_.KeyOwnedBy(0), "}", name); }
  size_t RequestsElsewhere() { return cluster_.request_count() - cluster_.node(0).requests().size(); }

  FakeStore store_;
  FakeCluster cluster_{3};
  Client client_;
  size_t elsewhere_ = 0;
};

TEST_F(ClientBusyKeyTest, TheRequestsForOtherKeysGoToTheSameNodeWithoutAPause) {
  constexpr int kHotKeys = 20;
  const std::string other = KeyOfNode("other");
  std::vector<std::future<WriteResult>> updates;
  const auto begun = std::chrono::steady_clock::now();
  for (int i = 0; i < kHotKeys; ++i) {
    const std::string hot = KeyOfNode(absl::StrCat("hot", i));
    store_.Refuse(hot, BusyKey(/*retry_after_ms=*/60000));
    const size_t before = node().requests().size();
    updates.push_back(client_.UpdateFuture(hot, WriteV));
    node().AwaitRequests(before + 2);
    // The refusal comes before the answer to this read.
    EXPECT_TRUE(client_.Get(other).ok());
    EXPECT_TRUE(client_.Put(other, "v", "seen").ok());
    ASSERT_EQ(RequestsElsewhere(), elsewhere_);
  }
  EXPECT_LT(std::chrono::steady_clock::now() - begun, milliseconds(kHotKeys * 250))
      << "writes pause for 500 ms after a refusal that is about the whole node";
  for (auto& update : updates) EXPECT_EQ(update.wait_for(milliseconds(0)), std::future_status::timeout);
}

// Another node would need the same lease on the key (P43).
TEST_F(ClientBusyKeyTest, ARefusedWriteComesBackToTheSameNode) {
  std::atomic<int> writes{0};
  node().OnRequest([&writes](const v1::Request& request) {
    if (request.op() == v1::OP_GET) return OkValue("v");
    return ++writes <= 2 ? BusyKey(/*retry_after_ms=*/1) : Ok();
  });
  const WriteResult result = client_.Update(KeyOfNode("hot"), WriteV);
  EXPECT_TRUE(result.ok()) << result.status;
  EXPECT_EQ(writes, 3);
  EXPECT_EQ(RequestsElsewhere(), elsewhere_);
}

TEST_F(ClientBusyKeyTest, APutOfAnAbsentKeyIsSuchAWriteInAVersionedBucket) {
  std::atomic<int> writes{0};
  node().OnRequest([&writes](const v1::Request&) { return ++writes <= 2 ? BusyKey(/*retry_after_ms=*/1) : Ok(); });
  EXPECT_TRUE(client_.PutIf(KeyOfNode("new"), "v", WriteCondition::Absent()).ok());
  EXPECT_EQ(RequestsElsewhere(), elsewhere_);
  const v1::Request last = node().requests().back();
  EXPECT_TRUE(last.op() == v1::OP_SET && last.condition() == v1::CONDITION_ABSENT && !last.if_unchanged());
}

}  // namespace client_busy_key_test
}  // namespace henge
