#include "node/frontend/common/pipeline.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "tests/unit/node/frontend/common/lone_node.h"

namespace henge::pipeline_test {

constexpr size_t kLargeBytes = 100'000;

class PipelineTest : public ::testing::Test {
 protected:
  std::shared_ptr<Pipeline> Open(PipelineLimits limits = {}) {
    return Pipeline::Make(*rig_.node, unread_, limits, [this] { ++wakes_; });
  }
  void Add(Pipeline& pipeline, ClientRequest request) {
    pipeline.Add(*rig_.node->door().Admit({}, std::move(request)), [](const ClientReply& reply) {
      if (absl::IsNotFound(reply.status)) return std::string("none;");
      if (!reply.status.ok()) return reply.status.ToString() + ";";
      return (reply.values.empty() ? std::string("ok") : std::string(reply.values.front())) + ";";
    });
  }
  void Put(Pipeline& pipeline, const std::string& key, const std::string& value) {
    Add(pipeline, {.op = ClientOp::kPut, .key = key, .value = value});
  }
  void Get(Pipeline& pipeline, const std::string& key) { Add(pipeline, {.key = key}); }
  void Run(Pipeline& pipeline) {
    pipeline.HandOver();
    rig_.loop.Run();
  }
  void Store(const std::string& key, const std::string& value) {
    const std::shared_ptr<Pipeline> writer = Open();
    Put(*writer, key, value);
    Run(*writer);
    ASSERT_EQ(writer->TakeReplies(), "ok;");
  }
  void ReleaseCommits() {
    rig_.engine.hold_commits = false;
    rig_.engine.ReleaseCommits();
    rig_.loop.Run();
  }

  UnreadReplies unread_{size_t{4} << 20};
  int wakes_ = 0;
  frontend_test::LoneNode rig_;
};

TEST_F(PipelineTest, ASlowRequestHoldsBackTheRepliesBehindIt) {
  Store(rig_.KeyOf(0, 0), "a");
  Store(rig_.KeyOf(1, 0), "b");
  const std::shared_ptr<Pipeline> pipeline = Open();
  rig_.engine.hold_commits = true;
  Get(*pipeline, rig_.KeyOf(1, 0));
  Put(*pipeline, rig_.KeyOf(1, 1), "slow");
  pipeline->AddAnswered("pong;");
  Get(*pipeline, rig_.KeyOf(0, 0));
  Run(*pipeline);
  EXPECT_EQ(pipeline->TakeReplies(), "b;");
  EXPECT_EQ(pipeline->TakeReplies(), "");
  ReleaseCommits();
  EXPECT_EQ(pipeline->TakeReplies(), "ok;pong;a;");
}

TEST_F(PipelineTest, ABatchWakesTheConnectionOnceForEachShard) {
  const std::shared_ptr<Pipeline> pipeline = Open();
  for (int i = 0; i < 100; ++i) Get(*pipeline, rig_.KeyOf(i % 2, i));
  Run(*pipeline);
  EXPECT_EQ(wakes_, 2);
  EXPECT_EQ(pipeline->TakeReplies().size(), 100 * std::string("none;").size());
}

TEST_F(PipelineTest, EachLimitPausesTheConnectionUntilItIsFree) {
  const std::shared_ptr<Pipeline> pipeline = Open({.requests_max = 2, .request_bytes_max = 50, .reply_bytes_max = 10});
  pipeline->AddAnswered("1");
  EXPECT_TRUE(pipeline->HasRoom());
  pipeline->AddAnswered("2");
  EXPECT_FALSE(pipeline->HasRoom());
  pipeline->NoteSent(pipeline->TakeReplies().size());

  Put(*pipeline, "k", std::string(50, 'v'));
  EXPECT_FALSE(pipeline->HasRoom());
  Run(*pipeline);
  EXPECT_TRUE(pipeline->HasRoom());
  pipeline->NoteSent(pipeline->TakeReplies().size());

  Get(*pipeline, "k");
  Run(*pipeline);
  const std::string reply = pipeline->TakeReplies();
  EXPECT_FALSE(pipeline->HasRoom()) << "taken, but not sent";
  pipeline->NoteSent(reply.size());
  EXPECT_TRUE(pipeline->HasRoom());
}

// Shard 0 runs first and takes all room, for replies that can't leave before the one of shard 1.
TEST_F(PipelineTest, LargeRepliesBehindTheFirstDoNotStarveIt) {
  const std::shared_ptr<Pipeline> pipeline = Open({.reply_bytes_max = kLargeBytes * 3 / 2});
  std::string expected;
  for (int i = 0; i < 8; ++i) {
    const std::string key = rig_.KeyOf(i % 4 == 0 ? 1 : 0, i);
    const std::string value(kLargeBytes, static_cast<char>('a' + i));
    Store(key, value);
    Get(*pipeline, key);
    expected += value + ";";
  }
  Run(*pipeline);
  std::string got;
  for (int turn = 0; turn < 100 && got.size() < expected.size(); ++turn) {
    const std::string replies = pipeline->TakeReplies();
    EXPECT_LE(replies.size(), 3 * kLargeBytes) << "the reads wait for the client";
    pipeline->NoteSent(replies.size());
    got += replies;
    rig_.loop.Pass(std::chrono::milliseconds(5));
  }
  EXPECT_TRUE(got == expected) << got.size() << " of " << expected.size() << " bytes";
}

TEST_F(PipelineTest, TheNodeEndsTheClientThatReadsNothingAndNoOther) {
  const std::shared_ptr<Pipeline> deaf = Open();
  const std::shared_ptr<Pipeline> other = Open();
  deaf->AddAnswered(std::string(size_t{4} << 20, 'x'));
  Run(*deaf);
  EXPECT_TRUE(deaf->ended().ok());
  Get(*other, "k");
  Run(*other);
  EXPECT_EQ(deaf->ended().code(), absl::StatusCode::kResourceExhausted);
  EXPECT_EQ(deaf->TakeReplies(), "");
  EXPECT_TRUE(other->ended().ok());
  EXPECT_EQ(other->TakeReplies(), "none;");
}

TEST_F(PipelineTest, FinishWaitsUntilAllRepliesAreSent) {
  const std::shared_ptr<Pipeline> pipeline = Open();
  rig_.engine.hold_commits = true;
  Put(*pipeline, "k", "v");
  Run(*pipeline);
  pipeline->Finish(absl::UnavailableError("bye"));
  EXPECT_FALSE(pipeline->HasRoom());
  EXPECT_TRUE(pipeline->ended().ok());
  ReleaseCommits();
  EXPECT_EQ(pipeline->TakeReplies(), "ok;");
  pipeline->NoteSent(2);
  EXPECT_TRUE(pipeline->ended().ok());
  pipeline->NoteSent(1);
  EXPECT_EQ(pipeline->ended(), absl::UnavailableError("bye"));
}

TEST_F(PipelineTest, ARequestOutlivesItsConnectionAndLeavesNothingBehind) {
  const size_t all_room = unread_.reservable();
  std::shared_ptr<Pipeline> pipeline = Open();
  const std::weak_ptr<Pipeline> watched = pipeline;
  rig_.engine.hold_commits = true;
  Put(*pipeline, "k", "v");
  pipeline->AddAnswered("pong;");
  Run(*pipeline);
  pipeline->Abort(absl::CancelledError("the client has gone"));
  pipeline.reset();
  EXPECT_FALSE(watched.expired());
  ReleaseCommits();
  EXPECT_TRUE(watched.expired());
  EXPECT_EQ(unread_.reservable(), all_room);
  EXPECT_EQ(rig_.engine.records.size(), 1U);
}

}  // namespace henge::pipeline_test
