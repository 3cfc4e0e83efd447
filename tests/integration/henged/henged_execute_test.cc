// Typed buckets through gRPC and the SDK, on real nodes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <csignal>
#include <optional>
#include <thread>

#include "core/model/messages/command_message.h"
#include "core/model/ring/cluster_state.h"
#include "henge/admin.h"
#include "henge/redis.h"
#include "tests/integration/harness/henged_cluster.h"

namespace henge::chaos {
namespace henged_execute_test {

using absl::StatusCode;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using Kind = RedisValue::Kind;

constexpr char kBucket[] = "typed";
constexpr int kNodes = 3;
constexpr Millis kPatience{20'000};

class HengedExecute : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.StartAll());
    const auto version =
        CreateBucket(cluster_.client_address(0), {.name = kBucket, .kind = "typed", .redis_db = 3}, kPatience);
    ASSERT_TRUE(version.ok()) << version.status();
    for (int i = 0; i < kNodes; ++i) ASSERT_TRUE(cluster_.AwaitState(i, *version));
    client_ = Client::Connect(cluster_.client_address(0), {.timeout = kPatience}).value();
    redis_.emplace(*client_, RedisOptions{.bucket = kBucket});
  }

  template <class Stub, class Request, class Reply>
  static Reply Call(Stub& stub, grpc::Status (Stub::*method)(grpc::ClientContext*, const Request&, Reply*),
                    const Request& request) {
    grpc::ClientContext context;
    Reply reply;
    EXPECT_TRUE((stub.*method)(&context, request, &reply).ok());
    return reply;
  }

  StatusCode CodeOfRetry(const CommandWords& words) {
    v1::ExecuteRequest request;
    request.set_bucket(kBucket);
    request.set_retry(true);
    request.add_commands()->mutable_words()->Add(words.begin(), words.end());
    return static_cast<StatusCode>(Call(cluster_.client(0).kv(), &v1::Kv::Stub::Execute, request).code());
  }

  HengedCluster cluster_{kNodes};
  std::optional<Client> client_;
  std::optional<Redis> redis_;
  const CallOptions in_{.bucket = kBucket};
};

TEST_F(HengedExecute, CommandsAndTransactionsHaveStructuredReplies) {
  const RedisResult batch =
      redis_->ExecuteBatch({.commands = {{"HSET", "h", "f", "\xff"}, {"GET", "h"}, {"HGETALL", "h"}, {"GET", "n"}}});
  EXPECT_THAT(batch.status.ToString(), HasSubstr("WRONGTYPE"));
  EXPECT_EQ(batch.outcome, Outcome::kApplied);
  EXPECT_TRUE(batch.exclusive);
  EXPECT_EQ(batch.values[0].integer, 1);
  ASSERT_EQ(batch.values[2].kind, Kind::kMap);
  EXPECT_EQ(batch.values[2].elements.at(1).text, "\xff");
  EXPECT_TRUE(batch.values[3].is_null());

  for (const Redis& redis : {*redis_, Redis(*client_, {.database = 3})}) {
    const RedisBatch watched{.commands = {{"SET", "n", "1"}, {"INCR", "n"}},
                             .transaction = true,
                             .watched = {{"n", redis.Execute({"WATCH", "n"}).value().integer}}};
    EXPECT_EQ(redis.ExecuteBatch(watched).values[1].integer, 2);
    EXPECT_EQ(redis.ExecuteBatch(watched).status.code(), StatusCode::kAborted);
  }
  EXPECT_EQ(redis_->ExecuteBatch({.commands = {{"INCR", "n"}, {"NOSUCH"}}, .transaction = true}).outcome,
            Outcome::kNotApplied);
  EXPECT_EQ(CodeOfRetry({"GET", "n"}), StatusCode::kOk);
  EXPECT_EQ(CodeOfRetry({}), StatusCode::kInvalidArgument);
  for (const CommandWords& words : {CommandWords{"incr", "n"}, {"EVAL", "return 1", "0"}, {"PUBLISH", "c", "m"}}) {
    EXPECT_EQ(CodeOfRetry(words), StatusCode::kAborted) << words[0];
  }
  EXPECT_EQ(redis_->Execute({"GET", "n"}).value().text, "2");
  EXPECT_EQ(redis_->Execute({"EVAL", "local t = {} for i = 1, 110 do t = {t} end return t", "0"}).outcome,
            Outcome::kApplied);
}

TEST_F(HengedExecute, NothingIsPublishedOnAReservedChannel) {
  EXPECT_THAT(redis_->Execute({"PUBLISH", "+switch-master", "m"}).status.ToString(), HasSubstr("only the nodes"));
  EXPECT_EQ(redis_->Execute({"PUBLISH", "+15551234567", "m"}).status, absl::OkStatus());
}

TEST_F(HengedExecute, TheOlderCallsSeeStringsAndOlderClientsMisreadNothing) {
  ASSERT_EQ(client_->Put("k", "40", {}, in_).status, absl::OkStatus());
  EXPECT_EQ(client_->Increment("k", 2, in_).number, 42);
  int reads = 0;
  const auto append = [&](const ReadResult& read) {
    if (++reads == 1) redis_->Execute({"INCR", "k"});
    return Change::Write(read.values.at(0) + "!");
  };
  EXPECT_EQ(client_->Update("k", append, nullptr, in_).status, absl::OkStatus());
  EXPECT_THAT(client_->Get("k", in_).value().values, ElementsAre("43!"));
  EXPECT_TRUE(client_->Delete("k", {}, in_).ok());
  EXPECT_EQ(redis_->Execute({"HSET", "k", "f", "v"}).status, absl::OkStatus());

  v1::ScanPageRequest scan;
  scan.set_bucket(kBucket);
  EXPECT_THAT(Call(cluster_.client(0).kv(), &v1::Kv::Stub::Scan, scan).message(), HasSubstr("hashes"));
  const auto admin = v1::Admin::NewStub(cluster_.client(0).channel());
  const auto state = ClusterState::Decode(Call(*admin, &v1::Admin::Stub::GetClusterState, {}).state());
  ASSERT_TRUE(state.ok()) << state.status();
  EXPECT_FALSE(HasTypeFields(*state->FindBucket(kBucket)));
}

TEST_F(HengedExecute, NoIncrementCountsTwiceWhenTheSequencerDies) {
  ASSERT_TRUE(client_->Increment("n", 0, in_).ok());
  const uint32_t sequencer = ExplainKey(cluster_.client_address(0), kBucket, "n", kPatience).value().sequencer;
  std::atomic<int> applied = 0, unknown = 0;
  {
    constexpr int kThreads = 8;
    std::vector<std::jthread> threads;
    threads.reserve(kThreads);
    for (int t = 0; t < kThreads; ++t) {
      threads.emplace_back([&, t](const std::stop_token& stop) {
        while (!stop.stop_requested()) {
          const Outcome outcome =
              t % 2 == 0 ? client_->Increment("n", 1, in_).outcome : redis_->Execute({"INCR", "n"}).outcome;
          EXPECT_NE(outcome, Outcome::kNotApplied);
          ++(outcome == Outcome::kApplied ? applied : unknown);
        }
      });
    }
    EXPECT_TRUE(HengedCluster::AwaitTrue([&] { return applied > 100; }));
    cluster_.process(static_cast<int>(sequencer) - 1).Signal(SIGKILL);
    EXPECT_TRUE(HengedCluster::AwaitTrue([&, before = applied.load()] { return applied > before + 100; }));
  }
  const int64_t total = client_->Increment("n", 0, in_).number;
  EXPECT_GE(total, applied);
  EXPECT_LE(total, applied + unknown);
}

}  // namespace henged_execute_test
}  // namespace henge::chaos
