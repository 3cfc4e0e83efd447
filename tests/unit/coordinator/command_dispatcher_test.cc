#include "coordinator/dispatch/command_dispatcher.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>

#include "absl/strings/str_cat.h"
#include "coordinator/dispatch/job_waves.h"
#include "core/model/messages/range_message.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/databases.h"
#include "tests/unit/coordinator/fakes.h"

namespace henge::coordinator_test {
namespace command_dispatcher_test {

using std::chrono::milliseconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

constexpr char kOne[] = ":1\r\n";

RingPtr RingWithDatabases() {
  ClusterState state = *MakeInitialState(
      "token", 3, {{"n1", "h:1", "h:2"}, {"n2", "h:3", "h:4"}, {"n3", "h:5", "h:6"}, {"n4", "h:7", "h:8"}});
  state.level = kLevelOfTerms;
  state = *CreateDatabase(*CreateDatabase(state, 0), 1);
  return std::make_shared<Ring>(*CreateTypedBucket(state, "wide", BucketPlacement::kSpread, {}));
}

class FixedRights : public CommandRights {
 public:
  explicit FixedRights(std::vector<std::string>* denied) : denied_(denied) {}

  Role RoleIn(std::string_view bucket) const override { return principal_.RoleIn(bucket); }
  absl::Status Check(const Need& need) const override {
    if (RoleIn(need.bucket) >= need.role) return absl::OkStatus();
    return absl::PermissionDeniedError(
        denied_->emplace_back(std::string(need.request) + " " + std::string(need.bucket)));
  }

 private:
  const Principal principal_{.buckets = {{"redis-0", Role::kWrite}, {"redis-1", Role::kRead}, {"wide", Role::kWrite}}};
  std::vector<std::string>* denied_;
};

class CommandDispatcherTest : public ::testing::Test, public CommandCluster {
 protected:
  void SendJob(SequencedCallPtr call, MonotonicTime, JobDone done) override {
    sent_.emplace_back(std::move(call), std::move(done));
  }
  void ReadRange(RangeQuery, Coordinator::RangeDone) override { ADD_FAILURE() << "a range"; }
  void Coordinate(ClientRequest, Coordinator::ReplyFn) override { ADD_FAILURE() << "a versioned request"; }
  void Scan(ScanQuery, ScanCoordinator::Done) override { ADD_FAILURE() << "a scan"; }
  void CountKeys(BucketId, KeyCensus::Done) override { ADD_FAILURE() << "a count"; }
  void AskCaches(CacheQuestion, CacheCensus::Done done) override { done({}); }
  void CreateDatabase(int, absl::AnyInvocable<void(absl::Status)>) override { ADD_FAILURE() << "a new database"; }
  void CreateFunctionBucket(absl::AnyInvocable<void(absl::Status)>) override { ADD_FAILURE() << "functions"; }
  void SwapForEmpty(BucketId, absl::AnyInvocable<void(absl::StatusOr<bool>)>) override { ADD_FAILURE() << "a swap"; }
  void ExchangeNumbers(const NumberExchange&, absl::AnyInvocable<void(absl::Status)>) override { ADD_FAILURE(); }

  void Begin(CommandRequest request) {
    reply_ = {};
    dispatcher_.Handle(std::move(request), std::make_unique<FixedRights>(&denied_), Duration{0},
                       [this](CommandReply reply) { reply_ = std::move(reply); });
  }
  CommandJob FirstJob() const { return sent_.at(0).first->job; }
  void End(ClientReply reply, const JobResult& result = {}) {
    ASSERT_FALSE(sent_.empty());
    auto [call, done] = std::move(sent_.front());
    sent_.pop_front();
    call->reply = {std::move(reply), result};
    done(*call);
  }
  void Answer(const JobResult& result) { End({}, result); }
  void Refuse(int64_t retry_after_ms) {
    End({.status = absl::ResourceExhaustedError("no room"),
         .outcome = MutationOutcome::kNotApplied,
         .retry_after_ms = retry_after_ms});
  }

  ManualClock clock_;
  ManualLoop loop_{clock_};
  CountingRandom random_;
  FakeTransport transport_{loop_};
  RecordingTracer tracer_;
  std::deque<std::pair<SequencedCallPtr, JobDone>> sent_;
  std::vector<std::string> denied_;
  CommandReply reply_;
  CommandDispatcher dispatcher_{{}, {clock_, loop_, random_, transport_, tracer_}, *this, RingWithDatabases()};
};

TEST_F(CommandDispatcherTest, APipelineIsOneJobAndWhatWasAnsweredIsNotSentAgain) {
  Begin({.commands = {{"INCR", "a"}, {"EXISTS", "b"}, {"TTL", "c"}}});
  EXPECT_EQ(FirstJob().commands.size(), 3U);
  EXPECT_EQ(sent_.at(0).first->request.op, ClientOp::kCommand);
  Answer({.replies = {kOne}, .exclusive = false});
  EXPECT_THAT(FirstJob().commands, ElementsAre(ElementsAre("EXISTS", "b"), ElementsAre("TTL", "c")));
  EXPECT_EQ(sent_.at(0).first->request.op, ClientOp::kQuery);
  Answer({.replies = {":0\r\n", ":-2\r\n"}});
  EXPECT_THAT(reply_.replies, ElementsAre(kOne, ":0\r\n", ":-2\r\n"));
  EXPECT_FALSE(reply_.exclusive);
}

TEST_F(CommandDispatcherTest, AMissingRoleStopsOnlyItsCommand) {
  Begin({.database = 1, .commands = {{"DEL", "a"}, {"EXISTS", "a"}, {"FLUSHDB"}}});
  EXPECT_THAT(FirstJob().commands, ElementsAre(ElementsAre("EXISTS", "a")));
  Answer({.replies = {kOne}});
  EXPECT_THAT(reply_.replies, ElementsAre(StartsWith("-NOPERM"), kOne, StartsWith("-NOPERM")));
  Begin({.database = 1, .commands = {{"GET", "a"}, {"INCR", "a"}}, .transaction = true});
  Begin({.database = 2, .commands = {{"GET", "a"}}});
  Begin({.commands = {{"FLUSHALL"}}});
  EXPECT_TRUE(sent_.empty());
  EXPECT_THAT(denied_,
              ElementsAre("del redis-1", "flushdb redis-1", "incr redis-1", "get redis-2", "flushall redis-1"));
}

TEST_F(CommandDispatcherTest, AScriptGetsAnotherDatabaseOnlyWithTheClientsRole) {
  Begin({.commands = {{"EVAL", "...", "0"}}});
  Answer({.need = JobResult::Need::kDatabase, .database = 1});
  EXPECT_EQ(FirstJob().databases.at(1).role, Role::kRead);
  Answer({.need = JobResult::Need::kDatabase, .database = 2});
  EXPECT_THAT(reply_.replies, ElementsAre("-NOPERM select redis-2\r\n"));
}

TEST_F(CommandDispatcherTest, ARefusalIsWaitedOutWithinTheBudget) {
  Begin({.commands = {{"INCR", "a"}}, .budget = milliseconds(500)});
  Refuse(300);
  loop_.Pass(milliseconds(299));
  EXPECT_TRUE(sent_.empty());
  loop_.Pass(milliseconds(1));
  Refuse(300);
  loop_.Pass(milliseconds(200));
  EXPECT_THAT(reply_.replies, ElementsAre("-ERR the command had no effect: no room\r\n"));
  EXPECT_FALSE(reply_.in_doubt);
}

TEST_F(CommandDispatcherTest, AJobIsSentAgainWhileOnlyOthersLackItsBucket) {
  const ClientReply unknown{.status = absl::NotFoundError("no bucket"), .outcome = MutationOutcome::kNotApplied};
  Begin({.commands = {{"INCR", "a"}}});
  End(unknown);
  loop_.Pass(milliseconds(100));
  ASSERT_EQ(sent_.size(), 1U);
  dispatcher_.UpdateRing(std::make_shared<Ring>(*DropBucket(RingWithDatabases()->state(), "redis-0")));
  End(unknown);
  EXPECT_TRUE(absl::IsNotFound(reply_.status));
}

TEST_F(CommandDispatcherTest, T40AWriteInDoubtIsNeverSentAgain) {
  Begin({.commands = {{"INCR", "a"}}});
  End({.status = absl::ResourceExhaustedError("a\r\nb"), .outcome = MutationOutcome::kUnknown, .retry_after_ms = 1});
  EXPECT_THAT(reply_.replies, ElementsAre("-ERR the outcome is unknown, the command may have taken effect: a  b\r\n"));
  EXPECT_TRUE(reply_.in_doubt);
}

TEST_F(CommandDispatcherTest, AnAnswerThatFitsNoJobIsAnError) {
  for (const JobResult& result :
       {JobResult{}, JobResult{.replies = {kOne, kOne}}, JobResult{.need = JobResult::Need::kDatabase},
        JobResult{.need = JobResult::Need::kListing, .database = 5}}) {
    Begin({.commands = {{"STRLEN", "a"}}});
    Answer(result);
    EXPECT_THAT(reply_.replies, ElementsAre(StartsWith("-ERR")));
  }
  Begin({.bucket = "wide", .commands = {{"MGET", "a", "b"}}});
  while (!sent_.empty()) Answer({.replies = {kOne}});
  EXPECT_THAT(reply_.replies, ElementsAre(StartsWith("-ERR")));
}

TEST_F(CommandDispatcherTest, ASplitWriteGoesInWavesAndSaysThatAPartHasRun) {
  CommandWords words = {"DEL"};
  for (int i = 0; i < 100; ++i) words.push_back(absl::StrCat(i));
  Begin({.bucket = "wide", .commands = {words}});
  ASSERT_EQ(sent_.size(), kWaveCommandsMax);
  Refuse(0);
  EXPECT_THAT(reply_.replies, IsEmpty());
  for (size_t i = 1; i < kWaveCommandsMax; ++i) Answer({.replies = {kOne}});
  EXPECT_THAT(reply_.replies, ElementsAre(HasSubstr("may have taken effect for some keys: no room")));
  EXPECT_TRUE(reply_.in_doubt);
}

TEST_F(CommandDispatcherTest, ARefusedJobOfAWaveIsRepeatedWhileAnotherIsUnderWay) {
  Begin({.bucket = "wide", .commands = {{"INCR", "a"}, {"INCR", "b"}}});
  const OpId id = sent_.at(0).first->request.op_id;
  Refuse(30);
  loop_.Pass(milliseconds(100));
  ASSERT_EQ(sent_.size(), 2U);
  EXPECT_EQ(sent_.at(1).first->request.op_id, id);
  Answer({.replies = {":2\r\n"}});
  Answer({.replies = {kOne}});
  EXPECT_THAT(reply_.replies, ElementsAre(kOne, ":2\r\n"));
}

TEST(EstimateKeysTest, CountsEachKeyOnce) {
  const RingPtr ring = RingWithDatabases();
  const Bucket& together = *FindDatabase(ring->state(), 0);
  const std::span<const MemberId> owners = ring->Owners(*together.tablets.home());
  EXPECT_EQ(EstimateKeys(*ring, together, {{owners[0], {7}}, {owners[1], {50}}, {owners[2], {7}}})->live, 7U);
  EXPECT_FALSE(EstimateKeys(*ring, together, {{ring->Fallbacks(*together.tablets.home())[0], {7}}}).ok());
  const Bucket& spread = *ring->state().FindBucket("wide");
  std::map<MemberId, KeyTotals> held = {{MemberId(1), {70}}, {MemberId(2), {80}}};
  EXPECT_EQ(EstimateKeys(*ring, spread, held)->live, 100U);
  held.insert({{MemberId(3), {90}}, {MemberId(4), {63}}});
  EXPECT_EQ(EstimateKeys(*ring, spread, held)->live, 101U);
}

}  // namespace command_dispatcher_test
}  // namespace henge::coordinator_test
