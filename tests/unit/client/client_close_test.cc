// Client::Close(), beside calls of several steps.
#include <gmock/gmock.h>

#include <future>
#include <stdexcept>
#include <thread>

#include "henge/cache.h"
#include "henge/client.h"
#include "tests/unit/client/fake_node.h"

namespace henge {
namespace client_close_test {

// A close that waited for it would outlast the test.
constexpr Millis kEndlessGrace = std::chrono::hours(1);

// Begins to close `client` on another thread, and returns once it refuses new calls there.
std::jthread BeginClose(Client client) {
  std::jthread closer([client]() mutable { EXPECT_TRUE(client.Close(kEndlessGrace).ok()); });
  std::async(std::launch::async, [&client] {
    while (client.Get("other").ok()) continue;
  }).get();
  return closer;
}

TEST(ClientCloseTest, AnUpdateWhoseFunctionThrowsEndsForTheHookAndForTheClose) {
  FakeCluster cluster(1, 1);
  std::vector<absl::StatusCode> ends;
  ClientOptions options;
  options.hook = [&ends](const CallInfo&) { return [&ends](const absl::Status& end) { ends.push_back(end.code()); }; };
  Client client = *Client::Connect(cluster.endpoints(), options);
  EXPECT_THROW(client.Update("k", [](const ReadResult& now) { return Change::Write(now.values.at(9)); }),
               std::out_of_range);
  EXPECT_THAT(ends, testing::ElementsAre(absl::StatusCode::kAborted));
  EXPECT_TRUE(client.Close(kEndlessGrace).ok());
}

TEST(ClientCloseTest, TheFunctionOfAnUpdateMayStillMakeCalls) {
  FakeCluster cluster(1, 1);
  Client client = *Client::Connect(cluster.endpoints());
  std::jthread closer;
  const WriteResult written = client.Update("k", [&](const ReadResult&) {
    closer = BeginClose(client);
    EXPECT_TRUE(client.Get("other").ok());
    return Change::Write("v");
  });
  EXPECT_TRUE(written.ok()) << written.status;
  closer.join();
  EXPECT_EQ(client.Get("k").status().code(), absl::StatusCode::kCancelled);
}

TEST(ClientCloseTest, AValueThatIsBeingComputedIsStored) {
  FakeCluster cluster(1, 1);
  std::promise<std::string> stored;
  cluster.node(0).OnExecute([&stored](const v1::ExecuteRequest& request) {
    const auto& words = request.commands(0).words();
    if (words[0] == "META.SET") stored.set_value(words[2]);
    v1::ExecuteReply reply;
    v1::CommandValue* const result = reply.add_results();
    result->add_elements();
    result->add_elements()->set_text("W c1");  // The caller has the claim.
    return reply;
  });
  const Client client = *Client::Connect(cluster.endpoints());
  std::jthread closer;
  const auto compute = [&] {
    closer = BeginClose(client);
    return "v";
  };
  EXPECT_EQ(Cache(client).GetOrCompute("k", compute).value_or(""), "v");
  EXPECT_EQ(stored.get_future().get(), "v");
}

}  // namespace client_close_test
}  // namespace henge
