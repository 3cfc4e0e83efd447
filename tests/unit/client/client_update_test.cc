#include <gmock/gmock.h>

#include <atomic>
#include <mutex>
#include <thread>

#include "henge/client.h"
#include "tests/unit/client/fake_node.h"

namespace henge {
namespace client_update_test {

using testing::ElementsAre;

// One key as a node keeps it: a put with the newest context replaces all values. Any other put adds one, or is refused
// if it wants the key unchanged.
class Register {
 public:
  v1::Reply operator()(const v1::Request& request) {
    std::lock_guard lock(mutex_);
    if (request.op() == v1::OP_GET) {
      v1::Reply reply;
      for (const auto& value : values_) reply.add_values(value);
      if (expires_at_ms_ != 0) {
        for (size_t i = 0; i < values_.size(); ++i) reply.add_expires_at_ms(expires_at_ms_);
      }
      reply.set_context(absl::StrCat(writes_));
      return reply;
    }
    if (request.if_unchanged() && request.context() != absl::StrCat(writes_)) {
      return Failure(static_cast<int>(absl::StatusCode::kAborted), "the key has changed", v1::OUTCOME_NOT_APPLIED);
    }
    expires_at_ms_ = request.expires_at_ms();
    if (request.context() == absl::StrCat(writes_)) values_.clear();
    if (request.op() == v1::OP_PUT) values_.push_back(request.value());
    ++writes_;
    v1::Reply reply = Ok();
    reply.set_siblings(static_cast<uint32_t>(values_.size()));
    return reply;
  }

  void Set(std::vector<std::string> values) {
    std::lock_guard lock(mutex_);
    values_ = std::move(values);
    ++writes_;
  }
  std::vector<std::string> values() {
    std::lock_guard lock(mutex_);
    return values_;
  }

 private:
  std::mutex mutex_;
  std::vector<std::string> values_;
  int writes_ = 0;
  int64_t expires_at_ms_ = 0;
};

class ClientUpdateTest : public testing::Test {
 protected:
  ClientUpdateTest() : cluster_(1, 1), client_(*Client::Connect(cluster_.endpoints())) {
    cluster_.OnRequest([this](const v1::Request& request) { return register_(request); });
  }

  FakeCluster cluster_;
  Register register_;
  Client client_;
};

Change AppendX(const ReadResult& now) { return Change::Write((now.found() ? now.values[0] : "") + "x"); }

TEST_F(ClientUpdateTest, WritesWhatTheFunctionMakesOfWhatIsThere) {
  register_.Set({"a"});
  EXPECT_TRUE(client_.Update("k", AppendX).ok());
  EXPECT_THAT(register_.values(), ElementsAre("ax"));
}

TEST_F(ClientUpdateTest, StartsFromNothing) {
  EXPECT_TRUE(client_.Update("k", AppendX).ok());
  EXPECT_THAT(register_.values(), ElementsAre("x"));
}

TEST_F(ClientUpdateTest, RunsAgainWhenAnotherWriterCameBetweenAndLeavesOneVersion) {
  register_.Set({"a"});
  int runs = 0;
  WriteResult result = client_.Update(
      "k",
      [&](const ReadResult& now) {
        if (++runs == 1) register_.Set({"b"});
        return AppendX(now);
      },
      ResolveByLongest());
  EXPECT_TRUE(result.ok());
  EXPECT_EQ(runs, 2);
  EXPECT_THAT(register_.values(), ElementsAre("bx")) << "the first write was not made";
}

TEST_F(ClientUpdateTest, ConcurrentVersionsAreResolvedFirst) {
  register_.Set({"a", "ccc", "b"});
  std::vector<std::string> seen;
  EXPECT_TRUE(client_
                  .Update(
                      "k",
                      [&](const ReadResult& now) {
                        seen = now.values;
                        return AppendX(now);
                      },
                      ResolveByLongest())
                  .ok());
  EXPECT_THAT(seen, ElementsAre("ccc"));
  EXPECT_THAT(register_.values(), ElementsAre("cccx"));
}

TEST_F(ClientUpdateTest, WithoutAResolverTheFunctionSeesThemAll) {
  register_.Set({"a", "b"});
  EXPECT_TRUE(
      client_.Update("k", [](const ReadResult& now) { return Change::Write(now.values[0] + now.values[1]); }).ok());
  EXPECT_THAT(register_.values(), ElementsAre("ab"));
}

TEST_F(ClientUpdateTest, AResolverThatFailsEndsItWithNothingWritten) {
  register_.Set({"a", "b"});
  WriteResult result = client_.Update("k", AppendX, ResolveByFailing());
  EXPECT_EQ(result.status.code(), absl::StatusCode::kAborted);
  EXPECT_EQ(result.outcome, Outcome::kNotApplied);
  EXPECT_THAT(register_.values(), ElementsAre("a", "b"));
}

TEST_F(ClientUpdateTest, NothingToDoWritesNothing) {
  register_.Set({"a"});
  WriteResult result = client_.Update("k", [](const ReadResult&) { return Change::Nothing(); });
  EXPECT_TRUE(result.ok());
  EXPECT_EQ(result.outcome, Outcome::kNotApplied);
  EXPECT_THAT(register_.values(), ElementsAre("a"));
}

TEST_F(ClientUpdateTest, MayDelete) {
  register_.Set({"a", "b"});
  EXPECT_TRUE(client_.Update("k", [](const ReadResult&) { return Change::Delete(); }).ok());
  EXPECT_TRUE(register_.values().empty());
}

TEST_F(ClientUpdateTest, TriesAgainstAWriterThatAlwaysComesBetweenUntilItsDeadline) {
  int runs = 0;
  const auto begun = std::chrono::steady_clock::now();
  WriteResult result = client_.Update("k",
                                      [&](const ReadResult& now) {
                                        ++runs;
                                        // The deadline passes here. During a write it would leave the outcome unknown.
                                        if (std::chrono::steady_clock::now() > begun + Millis(600))
                                          std::this_thread::sleep_for(Millis(1000));
                                        register_.Set({"other"});
                                        return AppendX(now);
                                      },
                                      nullptr, {.timeout = Millis(1000)});
  EXPECT_EQ(result.status.code(), absl::StatusCode::kDeadlineExceeded);
  EXPECT_EQ(result.outcome, Outcome::kNotApplied);
  EXPECT_THAT(register_.values(), ElementsAre("other"));
  EXPECT_GT(runs, 10);
}

TEST_F(ClientUpdateTest, AValueKeepsItsExpiryUnlessTheCallerSaysOtherwise) {
  const auto soon = std::chrono::system_clock::time_point(Millis(4'000'000'000'000));
  const auto later = soon + std::chrono::hours(1);
  const auto write = [](const ReadResult&) { return Change::Write("v"); };
  ASSERT_TRUE(client_.Put("k", "v", {}, {.expires_at = soon}).ok());
  EXPECT_TRUE(client_.Update("k", write).ok());
  EXPECT_EQ(client_.Get("k")->expires_at(), soon);
  EXPECT_TRUE(client_.Update("k", write, nullptr, {.expires_at = later}).ok());
  EXPECT_EQ(client_.Get("k")->expires_at(), later);
  EXPECT_TRUE(client_.Update("k", [&](const ReadResult&) { return Change::Write("v", soon); }).ok());
  EXPECT_EQ(client_.Get("k")->expires_at(), soon);
  EXPECT_TRUE(client_.Update("k", [&](const ReadResult&) { return Change::Write("v", std::nullopt); }).ok());
  EXPECT_EQ(client_.Get("k")->expires_at(), std::nullopt);
}

TEST_F(ClientUpdateTest, EachOfManyConcurrentChangesCountsOnce) {
  const auto count_up = [](const ReadResult& now) {
    return Change::Write(std::to_string(now.found() ? std::stoi(now.values[0]) + 1 : 1));
  };
  std::vector<std::thread> threads;
  for (int t = 0; t < 4; ++t) {
    threads.emplace_back([&] {
      for (int i = 0; i < 10; ++i) EXPECT_TRUE(client_.Update("k", count_up).ok());
    });
  }
  std::vector<std::future<WriteResult>> later;
  for (int i = 0; i < 10; ++i) later.push_back(client_.UpdateFuture("k", count_up));
  for (auto& thread : threads) thread.join();
  for (auto& update : later) EXPECT_TRUE(update.get().ok());
  EXPECT_THAT(register_.values(), ElementsAre("50"));
}

TEST_F(ClientUpdateTest, RunsItsFunctionOnTheThreadOfTheCaller) {
  std::thread::id at;
  const auto note = [&](const ReadResult&) {
    at = std::this_thread::get_id();
    return Change::Write(client_.Get("other").ok() ? "a blocking call is possible" : "");
  };
  EXPECT_TRUE(client_.Update("k", note).ok());
  EXPECT_EQ(at, std::this_thread::get_id());
  EXPECT_THAT(register_.values(), ElementsAre("a blocking call is possible"));
}

TEST_F(ClientUpdateTest, ItsTimeoutCoversAllRounds) {
  CallOptions options;
  options.timeout = Millis(60);
  auto begun = std::chrono::steady_clock::now();
  WriteResult result = client_.Update(
      "k",
      [&](const ReadResult& now) {
        register_.Set({"other"});
        std::this_thread::sleep_for(std::chrono::milliseconds(20));
        return AppendX(now);
      },
      nullptr, options);
  EXPECT_EQ(result.status.code(), absl::StatusCode::kDeadlineExceeded);
  EXPECT_LT(std::chrono::steady_clock::now() - begun, std::chrono::seconds(5));
}

}  // namespace client_update_test
}  // namespace henge
