#include "coordinator/channels/channel_hub.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/coordinator/fakes.h"

namespace henge::channel_hub_test {

using ::testing::ElementsAre;

struct Inbox : Subscriber {
  uint64_t id() const override { return 7; }
  void Deliver(const ChannelMessagePtr& message, const std::string*) override { payloads.push_back(message->payload); }

  std::vector<std::string> payloads;
};

// Member 1 publishes, and member 2 has the subscriber. The test itself delivers each call between the two.
class ChannelHubTest : public ::testing::Test {
 protected:
  ChannelHubTest() { loop_.Pass(kChannelTimeout); }

  ChannelHub Hub(uint32_t member, ReleaseLevel level = kLevelOfTerms) {
    ClusterState state = coordinator_test::MakeRing(2)->state();
    state.level = level;
    return {MemberId(member),
            {clock_, loop_, random_, wire_, tracer_},
            std::make_shared<const Ring>(std::move(state)),
            [](MemberId) { return false; }};
  }
  void Publish(const std::string& payload) {
    one_.Publish({{"news", payload}}, [this](const std::vector<int64_t>& counts) { counts_.push_back(counts.at(0)); });
  }
  void Subscribe(ChannelHub& hub) {
    EXPECT_TRUE(hub.Subscribe(inbox_, ChannelKind::kPlain, {"news"}).ok());
    hub.AwaitKnown([this] { confirmed_ = true; });
  }
  bool HasRoom() const { return one_.HasRoomFor(std::vector<ChannelMessage>{{"news", ""}}); }
  PeerReply Arrive(size_t call) {
    const bool to_one = wire_.sent.at(call).to == MemberId(1);
    ControlReply reply;
    (to_one ? one_ : two_)
        .Serve(MemberId(to_one ? 2 : 1), std::get<ControlRequest>(wire_.sent[call].request).body, {},
               [&reply](const absl::StatusOr<std::string>& body) { reply.body = *body; });
    return reply;
  }
  void Carry(size_t call) { wire_.Answer(call, Arrive(call)); }

  coordinator_test::ManualClock clock_;
  coordinator_test::ManualLoop loop_{clock_};
  coordinator_test::CountingRandom random_;
  coordinator_test::RecordingTracer tracer_;
  coordinator_test::FakeTransport wire_{loop_};
  ChannelHub one_ = Hub(1);
  ChannelHub two_ = Hub(2);
  std::shared_ptr<Inbox> inbox_ = std::make_shared<Inbox>();
  std::vector<int64_t> counts_;
  bool confirmed_ = false;
};

TEST_F(ChannelHubTest, NothingIsSentWhileIdleOrBelowTheLevel) {
  ChannelHub old = Hub(1, kLevelOfLeases);
  Subscribe(old);
  old.PublishCommitted(MessageRun::Unnumbered({{"news", "a"}}));
  old.FindAddresses([](const RespAddresses&) {});
  EXPECT_TRUE(wire_.sent.empty());
  EXPECT_FALSE(loop_.has_timers());
}

TEST_F(ChannelHubTest, ABatchThatComesLateOrTwiceIsDropped) {
  Subscribe(two_);
  for (const char* payload : {"a", "b", "c"}) Publish(payload);
  ASSERT_EQ(wire_.sent.size(), 1U);
  wire_.Answer(0, absl::UnavailableError("broken"));
  Carry(1);
  Arrive(1);
  Arrive(0);
  EXPECT_THAT(inbox_->payloads, ElementsAre("b", "c"));
  EXPECT_THAT(counts_, ElementsAre(0, 1, 1));
}

TEST_F(ChannelHubTest, AQuietMemberIsSparedUntilItWakesTheSender) {
  Publish("a");
  Carry(0);
  Publish("b");
  EXPECT_EQ(wire_.sent.size(), 1U);
  Subscribe(two_);
  EXPECT_FALSE(confirmed_);
  Carry(1);
  EXPECT_TRUE(confirmed_);
  Publish("c");
  Carry(2);
  EXPECT_THAT(inbox_->payloads, ElementsAre("c"));
}

TEST_F(ChannelHubTest, AWakeThatOvertakesTheQuietAnswerStillCounts) {
  Publish("a");
  const PeerReply quiet = Arrive(0);
  Subscribe(two_);
  Carry(1);
  wire_.Answer(0, quiet);
  Publish("b");
  ASSERT_EQ(wire_.sent.size(), 3U);
  Carry(2);
  EXPECT_THAT(inbox_->payloads, ElementsAre("b"));
}

TEST_F(ChannelHubTest, AfterARestartAndALostWakeTheQuietTimeHasToPass) {
  Publish("a");
  Carry(0);
  ChannelHub restarted = Hub(2);
  Subscribe(restarted);
  ASSERT_EQ(wire_.sent.size(), 2U);
  wire_.Answer(1, absl::UnavailableError("broken"));
  EXPECT_FALSE(confirmed_);
  loop_.Pass(kChannelTimeout);
  EXPECT_TRUE(confirmed_);
  Publish("b");
  EXPECT_EQ(wire_.sent.size(), 3U);
}

TEST_F(ChannelHubTest, ASilentMemberDelaysAPublisherOnceUntilItsQueueIsFull) {
  Subscribe(two_);
  Publish("a");
  EXPECT_TRUE(counts_.empty());
  loop_.Pass(kChannelTimeout);
  EXPECT_EQ(counts_.size(), 1U);
  for (int i = 0; i < 6; ++i) Publish(std::string(kChannelQueueBytesMax / 4, 'x'));
  EXPECT_EQ(counts_.size(), 5U);
  EXPECT_FALSE(HasRoom());
  for (size_t call = 0; call < wire_.sent.size(); ++call) Carry(call);
  EXPECT_EQ(counts_.size(), 7U);
  EXPECT_TRUE(HasRoom());
  EXPECT_EQ(inbox_->payloads.size(), 7U);
  EXPECT_EQ(one_.figures().dropped, 0U);
}

TEST_F(ChannelHubTest, NobodyWaitsForAFailedMemberAndItsQueueIsBounded) {
  Publish("a");
  for (int i = 0; i < 5; ++i) Publish(std::string(kChannelQueueBytesMax / 4, 'x'));
  EXPECT_FALSE(HasRoom());
  wire_.Answer(0, absl::DeadlineExceededError("late"));
  EXPECT_TRUE(HasRoom());
  Publish("b");
  EXPECT_EQ(counts_.size(), 7U);
  EXPECT_EQ(one_.figures().dropped, 1U);
}

TEST_F(ChannelHubTest, ABatchGoesAgainToASlowMemberAndArrivesOnce) {
  Subscribe(two_);
  Publish("a");
  for (size_t call = 0; call < 2; ++call) {
    if (call == 1) Arrive(call);
    wire_.Answer(call, absl::DeadlineExceededError("late"));
    loop_.Pass(kChannelTimeout);
  }
  Carry(2);
  EXPECT_THAT(inbox_->payloads, ElementsAre("a"));
  EXPECT_EQ(one_.figures().dropped, 0U);
}

TEST_F(ChannelHubTest, ARepeatedBatchDoesNotReachTheSubscribersOfARestartedMember) {
  ChannelHub sender = Hub(1, kLevelOfKeptMessages);
  sender.PublishCommitted(MessageRun::Unnumbered({{"news", "old"}}));
  wire_.Answer(0, absl::UnavailableError("refused"));
  clock_.now += kChannelTimeout;
  Subscribe(two_);
  loop_.Run();
  ASSERT_EQ(wire_.sent.size(), 2U);
  Carry(1);
  sender.PublishCommitted(MessageRun::Unnumbered({{"news", "new"}}));
  Carry(2);
  EXPECT_THAT(inbox_->payloads, ElementsAre("new"));
}

TEST(MessageNumbersTest, RemembersRangesInAnyOrderAndForgetsIdleStreams) {
  MessageNumbers numbers;
  const MonotonicTime now;
  numbers.Add(1, 5, 6, now);
  numbers.Add(1, 1, 2, now);
  numbers.Add(1, 9, 9, now);
  numbers.Add(1, 4, 8, now);
  for (uint64_t number = 0; number <= 10; ++number) {
    EXPECT_EQ(numbers.Has(1, number), number != 0 && number != 3 && number != 10) << number;
  }
  EXPECT_EQ(numbers.Last(1), 9U);
  numbers.Add(2, 1, 1, now + 2 * MessageNumbers::kStreamLife);
  EXPECT_EQ(numbers.Last(1), 0U);
}

// The sender stands for a member of release 0.5, which lets its clients publish even on reserved channels.
TEST_F(ChannelHubTest, AClientsMessageOnAReservedChannelIsNotTakenFromAMember) {
  ASSERT_TRUE(two_.Subscribe(inbox_, ChannelKind::kPattern, {"*"}).ok());
  one_.Publish({{"+switch-master", "false"},
                {"__keyevent@0__:del", "false"},
                {.channel = "__keyevent@0__:del", .payload = "key", .database = 0},
                {"news", "text"}},
               [this](const std::vector<int64_t>& counts) { counts_ = counts; });
  for (size_t call = 0; call < wire_.sent.size(); ++call) Carry(call);
  EXPECT_THAT(inbox_->payloads, ElementsAre("key", "text"));
  EXPECT_THAT(counts_, ElementsAre(0, 0, 1, 1));
}

TEST_F(ChannelHubTest, ACallThatIsCutShortIsRefused) {
  Publish("a");
  const std::string body = std::get<ControlRequest>(wire_.sent.at(0).request).body;
  for (size_t size = 0; size < body.size(); ++size) EXPECT_FALSE(ChannelCall::Decode(body.substr(0, size)).ok());
  EXPECT_FALSE(ChannelCall::Decode(ChannelCall{.op = ChannelCall::Op::kList}.Encode().body).ok());
}

TEST_F(ChannelHubTest, SubscriptionsBeyondALimitAreRefusedTogether) {
  SubscriberTable table;
  std::vector<std::string> patterns;
  for (size_t i = 0; i <= kChannelPatternsMax; ++i) patterns.push_back(std::to_string(i));
  EXPECT_TRUE(absl::IsResourceExhausted(table.Add(inbox_, ChannelKind::kPattern, patterns).status()));
  EXPECT_FALSE(table.Add(inbox_, ChannelKind::kPlain, {"a", std::string(kChannelNameBytesMax + 1, 'x')}).ok());
  EXPECT_TRUE(table.empty());
}

}  // namespace henge::channel_hub_test
