#include "henge/redis.h"

#include <gmock/gmock.h>

#include <atomic>
#include <future>

#include "core/model/ring/bucket_changes.h"
#include "tests/unit/client/fake_node.h"

namespace henge {
namespace redis_test {

using absl::StatusCode;

v1::ExecuteReply Refusal(StatusCode code, v1::Outcome outcome = v1::OUTCOME_NOT_APPLIED) {
  v1::ExecuteReply reply;
  reply.set_code(static_cast<uint32_t>(code));
  reply.set_outcome(outcome);
  return reply;
}

class RedisTest : public testing::Test {
 protected:
  void SetUp() override {
    for (size_t i = 0; i < cluster_.size(); ++i) {
      cluster_.node(i).OnExecute([this](const v1::ExecuteRequest& request) { return Serve(request); });
    }
  }

  // Plays the server: it runs only the request's first command, and answers with that command's last word.
  v1::ExecuteReply Serve(const v1::ExecuteRequest& request) {
    if (request.commands().empty()) return Refusal(StatusCode::kInvalidArgument);
    const auto& words = request.commands(0).words();
    if (request.retry() && words[0] != "GET") {
      ++refused_;
      refused_.notify_all();
      return Refusal(StatusCode::kAborted);
    }
    ++runs_;
    v1::ExecuteReply reply;
    reply.add_results()->set_kind(v1::CommandValue::KIND_STRING);
    reply.mutable_results(0)->set_text(*words.rbegin());
    return reply;
  }

  Client Connect(Millis patience = Millis(0)) {
    absl::StatusOr<Client> client =
        Client::Connect(cluster_.endpoints(), {.timeout = Millis(30'000), .retry = {.patience = patience}});
    cluster_.AwaitStreams();
    return std::move(client).value();
  }

  std::atomic<int> runs_ = 0;
  std::atomic<int> refused_ = 0;
  FakeCluster cluster_{3};
};

TEST_F(RedisTest, AfterALostAnswerOnlyAReadRunsAgain) {
  cluster_.Owner("k").OnExecute([](const auto&) { return std::nullopt; });
  const Redis redis(Connect());
  const RedisResult write = redis.Execute({"INCR", "k"});
  EXPECT_EQ(write.status.code(), StatusCode::kUnavailable);
  EXPECT_EQ(write.outcome, Outcome::kUnknown);
  EXPECT_TRUE(write.value().is_null());
  EXPECT_EQ(runs_, 0);
  EXPECT_EQ(redis.Execute({"GET", "k"}).value().text, "k");
}

TEST_F(RedisTest, AFailedWriteGoesOnOnlyIfItHasNotRun) {
  const Redis redis(Connect());
  cluster_.Owner("k").OnExecute([](const auto&) { return Refusal(StatusCode::kUnavailable, v1::OUTCOME_UNKNOWN); });
  EXPECT_EQ(redis.Execute({"INCR", "k"}).outcome, Outcome::kUnknown);
  EXPECT_EQ(runs_, 0);
  cluster_.Owner("k").OnExecute([](const auto&) { return Refusal(StatusCode::kUnavailable); });
  EXPECT_EQ(redis.Execute({"INCR", "k"}).outcome, Outcome::kApplied);
  EXPECT_EQ(runs_, 1);
}

TEST_F(RedisTest, AReadLeavesASilentNode) {
  std::promise<void> wake;
  cluster_.Owner("k").OnExecute([woken = wake.get_future().share()](const auto&) {
    woken.wait();
    return std::nullopt;
  });
  EXPECT_EQ(Redis(Connect(Millis(20))).Execute({"GET", "k"}).value().text, "k");
  wake.set_value();
}

TEST_F(RedisTest, AWriteWaitsForItsSlowNode) {
  cluster_.Owner("k").OnExecute([this](const v1::ExecuteRequest& request) {
    refused_.wait(0);
    return Serve(request);
  });
  EXPECT_EQ(Redis(Connect(Millis(20))).Execute({"INCR", "k"}).status, absl::OkStatus());
  EXPECT_EQ(runs_, 1);
}

TEST_F(RedisTest, TheRestOfABatchFollowsInOrder) {
  const RedisResult result =
      Redis(Connect()).ExecuteBatch({.commands = {{"SET", "k", "a"}, {"SET", "k", "b"}, {"SET", "k", "c"}}});
  ASSERT_TRUE(result.ok()) << result.status;
  EXPECT_EQ(result.values[0].text + result.values[1].text + result.values[2].text, "abc");
  EXPECT_EQ(runs_, 3);
  EXPECT_FALSE(result.exclusive);
}

TEST_F(RedisTest, TheEndOfTheClientEndsItsCalls) {
  std::promise<void> arrived, wake;
  cluster_.Owner("k").OnExecute([&arrived, woken = wake.get_future().share()](const auto&) {
    arrived.set_value();
    woken.wait();
    return std::nullopt;
  });
  std::promise<RedisResult> ended;
  {
    const Redis redis(Connect());
    redis.ExecuteBatchAsync({.commands = {{"INCR", "k"}}},
                            [&](RedisResult result) { ended.set_value(std::move(result)); });
    arrived.get_future().wait();
  }
  const RedisResult result = ended.get_future().get();
  EXPECT_EQ(result.status.code(), StatusCode::kCancelled);
  EXPECT_EQ(result.outcome, Outcome::kUnknown);
  wake.set_value();
}

TEST_F(RedisTest, PutsOfATogetherBucketGoToItsHomeWithoutARead) {
  ClusterState state = cluster_.state();
  state.level = kLevelOfTerms;
  state = CreateTypedBucket(state, "typed", BucketPlacement::kTogether, {}).value();
  for (size_t i = 0; i < cluster_.size(); ++i) cluster_.node(i).SetState(state);
  Client client = Connect();
  for (size_t i = 0; i < cluster_.size(); ++i)
    EXPECT_TRUE(client.Put(cluster_.KeyOwnedBy(i), "v", {}, {.bucket = "typed"}).ok());
  EXPECT_THAT(cluster_.Owner("typed").requests(),
              testing::AllOf(testing::SizeIs(3), testing::Each(testing::Property(&v1::Request::op, v1::OP_SET))));
}

}  // namespace redis_test
}  // namespace henge
