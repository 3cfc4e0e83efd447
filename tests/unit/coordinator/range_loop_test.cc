// The loop that counts and deletes a range, on a cluster whose answers the test gives.
#include "coordinator/dispatch/range_loop.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>

#include "coordinator/dispatch/command_dispatcher.h"
#include "coordinator/range/range_plan.h"
#include "core/model/ring/bucket_changes.h"
#include "sequencer/model/range_page.h"
#include "tests/unit/coordinator/fakes.h"

namespace henge::coordinator_test {
namespace range_loop_test {

using std::chrono::milliseconds;
using ::testing::ElementsAre;

RingPtr RingWithShop() {
  ClusterState state = *MakeInitialState("token", 1, {{"n1", "h:1", "h:2"}});
  state.level = kLevelOfTransactions;
  return std::make_shared<Ring>(*CreateTypedBucket(state, "shop", BucketPlacement::kTogether, {}));
}

ClientReply Throttled() {
  return {.status = absl::ResourceExhaustedError("slow down"),
          .outcome = MutationOutcome::kNotApplied,
          .retry_after_ms = 70};
}

class RangeLoopTest : public ::testing::Test, public CommandCluster {
 protected:
  void SendJob(SequencedCallPtr call, MonotonicTime, JobDone done) override {
    jobs_.emplace_back(std::move(call), std::move(done));
  }
  void ReadRange(RangeQuery query, Coordinator::RangeDone done) override {
    pages_.emplace_back(std::move(query), std::move(done));
  }
  void Coordinate(ClientRequest request, Coordinator::ReplyFn done) override {
    deletes_.emplace_back(std::move(request), std::move(done));
  }
  void Scan(ScanQuery, ScanCoordinator::Done) override { ADD_FAILURE(); }
  void CountKeys(BucketId, KeyCensus::Done) override { ADD_FAILURE(); }
  void AskCaches(CacheQuestion, CacheCensus::Done) override { ADD_FAILURE(); }
  void CreateDatabase(int, absl::AnyInvocable<void(absl::Status)>) override { ADD_FAILURE(); }
  void CreateFunctionBucket(absl::AnyInvocable<void(absl::Status)>) override { ADD_FAILURE(); }
  void SwapForEmpty(BucketId, absl::AnyInvocable<void(absl::StatusOr<bool>)>) override { ADD_FAILURE(); }
  void ExchangeNumbers(const NumberExchange&, absl::AnyInvocable<void(absl::Status)>) override { ADD_FAILURE(); }

  void Begin(ClientOp op, const std::string& bucket, bool retry = false) {
    reply_.reset();
    ClientRequest request{.op = op, .bucket = bucket, .key = "{u}", .retry = retry, .valid_until = valid_until_};
    dispatcher_.HandleOperation(std::move(request), Duration{0},
                                [this](ClientReply reply) { reply_ = std::move(reply); });
  }
  template <class Call>
  static Call Take(std::deque<Call>* calls) {
    Call call = std::move(calls->at(0));
    calls->pop_front();
    return call;
  }
  void AnswerPage(const std::vector<std::string>& keys, bool done) {
    RangeResult page{.cursor = CursorAfter("default", keys.back()), .done = done};
    for (const std::string& key : keys) page.entries.push_back({key, {}, {}, "context of " + key});
    Take(&pages_).second(std::move(page));
  }
  void AnswerJob(std::vector<std::string> replies, int64_t delay_ms = 0) {
    auto [call, done] = Take(&jobs_);
    call->reply = {{.retry_after_ms = delay_ms}, {.replies = std::move(replies)}};
    done(*call);
  }
  std::string CursorAfter(const std::string& bucket, const std::string& key) const {
    const RangeResult page{.entries = {{key, {}, {}, {}}}};
    return RangeCursorAfter(*PlanRange({.bucket = bucket, .prefix = "{u}"}, *ring_), page, "", kLevelOfTransactions);
  }

  ManualClock clock_;
  ManualLoop loop_{clock_};
  CountingRandom random_;
  FakeTransport transport_{loop_};
  RecordingTracer tracer_;
  const RingPtr ring_ = RingWithShop();
  const MonotonicTime valid_until_ = clock_.Now() + milliseconds(900);
  std::deque<std::pair<SequencedCallPtr, JobDone>> jobs_;
  std::deque<std::pair<RangeQuery, Coordinator::RangeDone>> pages_;
  std::deque<std::pair<ClientRequest, Coordinator::ReplyFn>> deletes_;
  std::optional<ClientReply> reply_;
  CommandDispatcher dispatcher_{{}, {clock_, loop_, random_, transport_, tracer_}, *this, ring_};
};

TEST_F(RangeLoopTest, ACountGoesOnByItselfAndReportsBackInTime) {
  Begin(ClientOp::kCountRange, "default");
  EXPECT_TRUE(pages_.at(0).first.keys_only);
  AnswerPage({"{u}a", "{u}b"}, /*done=*/false);
  EXPECT_EQ(pages_.at(0).first.cursor, CursorAfter("default", "{u}b"));
  loop_.Pass(milliseconds(250));
  AnswerPage({"{u}c"}, /*done=*/false);
  ASSERT_TRUE(reply_.has_value());
  EXPECT_EQ(reply_->number, 3);
  EXPECT_EQ(reply_->cursor, CursorAfter("default", "{u}c"));
  EXPECT_FALSE(reply_->done);
}

TEST_F(RangeLoopTest, TheCursorOfADeleteStopsBeforeTheFirstKeyThatIsLeft) {
  Begin(ClientOp::kDeleteRange, "default");
  AnswerPage({"{u}a", "{u}b", "{u}c"}, /*done=*/true);
  EXPECT_EQ(deletes_.at(1).first.context, "context of {u}b");
  EXPECT_EQ(deletes_.at(1).first.valid_until, valid_until_);
  for (const ClientReply& end : {ClientReply(), Throttled(), ClientReply()}) Take(&deletes_).second(end);
  ASSERT_TRUE(reply_.has_value());
  EXPECT_TRUE(reply_->status.ok());
  EXPECT_EQ(reply_->number, 2);
  EXPECT_EQ(reply_->cursor, CursorAfter("default", "{u}a"));
  EXPECT_FALSE(reply_->done);
}

TEST_F(RangeLoopTest, ALongPageIsDeletedInGroupsUntilTheStepIsOver) {
  std::vector<std::string> keys(600);
  for (size_t i = 0; i < keys.size(); ++i) keys[i] = "{u}" + std::to_string(1000 + i);
  Begin(ClientOp::kDeleteRange, "default");
  AnswerPage(keys, /*done=*/true);
  for (const milliseconds took : {milliseconds(0), milliseconds(250)}) {
    ASSERT_EQ(deletes_.size(), 256u);
    loop_.Pass(took);
    for (int i = 0; i < 256; ++i) Take(&deletes_).second(ClientReply());
  }
  EXPECT_TRUE(deletes_.empty());
  ASSERT_TRUE(reply_.has_value());
  EXPECT_EQ(reply_->number, 512);
  EXPECT_EQ(reply_->cursor, CursorAfter("default", keys[511]));
  EXPECT_FALSE(reply_->done);
}

TEST_F(RangeLoopTest, ALongTypedPageIsDeletedInSeveralJobs) {
  JobPage page{.done = true};
  for (int i = 0; i < 257; ++i) page.entries.push_back({"{u}" + std::to_string(1000 + i)});
  Begin(ClientOp::kDeleteRange, "shop");
  AnswerJob({page.Encode()});
  EXPECT_EQ(jobs_.at(0).first->job.commands.size(), 256u);
  AnswerJob(std::vector<std::string>(256, ":1\r\n"));
  EXPECT_THAT(jobs_.at(0).first->job.commands, ElementsAre(ElementsAre("del", "{u}1256")));
  AnswerJob({":1\r\n"});
  ASSERT_TRUE(reply_.has_value());
  EXPECT_EQ(reply_->number, 257);
  EXPECT_TRUE(reply_->done);
}

TEST_F(RangeLoopTest, ADeleteWithoutProgressPassesTheThrottleOn) {
  for (const bool retry : {false, true}) {
    Begin(ClientOp::kDeleteRange, "default", retry);
    AnswerPage({"{u}a"}, /*done=*/true);
    Take(&deletes_).second(Throttled());
    ASSERT_TRUE(reply_.has_value());
    EXPECT_EQ(reply_->retry_after_ms, 70);
    EXPECT_EQ(reply_->outcome, retry ? MutationOutcome::kUnknown : MutationOutcome::kNotApplied);
  }
}

TEST_F(RangeLoopTest, ALateDeleteReadsAndDeletesNothing) {
  loop_.Pass(milliseconds(900));
  Begin(ClientOp::kDeleteRange, "shop");
  ASSERT_TRUE(reply_.has_value());
  EXPECT_TRUE(absl::IsDeadlineExceeded(reply_->status));
  EXPECT_TRUE(jobs_.empty());
}

TEST_F(RangeLoopTest, ATypedDeletePausesAsTheSequencerAsksButNotBeyondItsStep) {
  Begin(ClientOp::kDeleteRange, "shop");
  AnswerJob({JobPage{.entries = {{"{u}a"}, {"{u}b"}, {"{u}c"}}, .done = true}.Encode()});
  EXPECT_EQ(jobs_.at(0).first->request.valid_until, valid_until_);
  AnswerJob({":1\r\n"}, /*delay_ms=*/100);
  loop_.Pass(milliseconds(99));
  EXPECT_TRUE(jobs_.empty());
  loop_.Pass(milliseconds(1));
  EXPECT_THAT(jobs_.at(0).first->job.commands, ElementsAre(ElementsAre("del", "{u}b"), ElementsAre("del", "{u}c")));
  AnswerJob({":0\r\n"}, /*delay_ms=*/2000);
  loop_.Pass(milliseconds(150));
  ASSERT_TRUE(reply_.has_value());
  EXPECT_EQ(reply_->number, 1);
  EXPECT_EQ(reply_->cursor, CursorAfter("shop", "{u}b"));
  EXPECT_FALSE(reply_->done);
}

}  // namespace range_loop_test
}  // namespace henge::coordinator_test
