// Tests that the messages of scripts reach their subscribers beside slow and dying members (T65 to T68).
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/scenario/typed/dispatcher_scene.h"

namespace henge::sim::messages_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class MessagesScenario : public DispatcherScene {
 protected:
  void SetUp() override {
    DispatcherScene::SetUp();
    ASSERT_EQ(Do(owners_[0], {"EXISTS", "k"}), ":0\r\n");
    scene_.Run(seconds(1));
  }

  static CommandRequest Publishing(const std::string& payload, const std::string& channel = "news") {
    return {.commands = {{"incr", "k"}, {"publish", channel, payload}}, .transaction = true};
  }
  bool Publish(int node, const std::string& payload, const std::string& channel = "news") {
    return Call(node, Publishing(payload, channel)).status.ok();
  }
  SimTime now() { return scene_.scheduler().now(); }

  const int client_ = scene_.Others(tag_)[1];
  const std::string mebibyte_ = std::string(size_t{1} << 20, 'x');
};

TEST_F(MessagesScenario, TheReplicasDeliverWhatADeadSequencerHasLeftAlthoughNoRequestFollows) {
  const auto got = Listen(other_, "news");
  ASSERT_TRUE(Publish(client_, "0"));
  scene_.Run(seconds(1));
  scene_.Cut(owners_[0], other_);
  for (const char* const payload : {"1", "2", "3"}) ASSERT_TRUE(Publish(client_, payload));
  scene_.node(owners_[0]).Kill();
  EXPECT_THAT(*got, ElementsAre("news 0"));
  scene_.Run(seconds(6));
  EXPECT_THAT(*got, ElementsAre("news 0", "news 1", "news 2", "news 3"));
}

TEST_F(MessagesScenario, ANewSequencerSendsTheMessagesOfTheLastOneFirst) {
  const auto got = Listen(other_, "news");
  ASSERT_TRUE(Publish(client_, "0"));
  scene_.Run(seconds(1));
  scene_.Cut(owners_[0], other_);
  // The next sequencer misses these batches, and they are too large for one answer of the other replica.
  scene_.Cut(owners_[0], owners_[1]);
  for (int i = 1; i <= 3; ++i) ASSERT_TRUE(Publish(client_, absl::StrCat(i, mebibyte_)));
  scene_.node(owners_[0]).Kill();
  ASSERT_TRUE(Publish(owners_[1], "4"));
  scene_.Run(seconds(10));
  for (std::string& line : *got) line.resize(6);
  EXPECT_THAT(*got, ElementsAre("news 0", "news 1", "news 2", "news 3", "news 4"));
}

TEST_F(MessagesScenario, ARetryThatFindsItsResultHasItsMessageDeliveredOnce) {
  const auto got = Listen(other_, "news");
  ASSERT_TRUE(Publish(client_, "0"));
  scene_.Run(seconds(1));
  for (const int owner : {owners_[1], owners_[2]}) scene_.Cut(owner, owners_[0]);
  const Pending reply = Send(client_, Publishing("1"));
  scene_.Run(milliseconds(50));
  scene_.node(owners_[0]).Kill();
  EXPECT_THAT(Await(reply).replies, ElementsAre("*2\r\n:2\r\n:1\r\n"));
  EXPECT_EQ(scene_.Count("JobFound"), 1);
  scene_.Run(seconds(10));
  EXPECT_THAT(*got, ElementsAre("news 0", "news 1"));
}

TEST_F(MessagesScenario, ANewSubscriberGetsNoMessageFromBeforeARestart) {
  ASSERT_TRUE(Publish(client_, "old"));
  for (int node = 1; node <= scene_.size(); ++node) scene_.node(node).Kill();
  scene_.Run(seconds(5));
  for (int node = 1; node <= scene_.size(); ++node) scene_.Start(node);
  const auto got = Listen(other_, "news");
  scene_.Run(seconds(10));
  ASSERT_TRUE(Publish(client_, "new"));
  scene_.Run(seconds(1));
  EXPECT_THAT(*got, ElementsAre("news new"));
}

TEST_F(MessagesScenario, ANewSubscriberGetsNoMessageThatTheReplicasSendLate) {
  const auto early = Listen(other_, "news");
  scene_.Cut(owners_[0], other_);
  ASSERT_TRUE(Publish(client_, "old"));
  scene_.node(owners_[0]).Kill();
  scene_.Run(milliseconds(100));
  const auto late = Listen(other_, "news");
  scene_.Run(seconds(10));
  EXPECT_THAT(*early, ElementsAre("news old"));
  EXPECT_THAT(*late, IsEmpty());
}

TEST_F(MessagesScenario, APlainMessageForAFrozenSubscriberOutlivesItsNode) {
  const auto got = Listen(other_, "news");
  scene_.node(other_).Pause();
  const SimTime begun = now();
  Node& node = scene_.node(client_).node();
  for (const char* const payload : {"1", "2", "3"}) {
    std::vector<int64_t> receivers;
    node.executor(0).Post([&] {
      node.channels().Publish({{"news", payload}}, [&](std::vector<int64_t> counts) { receivers = std::move(counts); });
    });
    ASSERT_TRUE(scene_.Until([&receivers] { return !receivers.empty(); }, kPatience));
    EXPECT_THAT(receivers, ElementsAre(1));
  }
  EXPECT_LT(now() - begun, 2 * kMemberWaitMin);
  scene_.node(client_).Kill();
  scene_.node(other_).Resume();
  scene_.Run(seconds(3));
  EXPECT_THAT(*got, ElementsAre("news 1", "news 2", "news 3"));
}

TEST_F(MessagesScenario, ASlowLinkLosesNoMessage) {
  const auto got = Listen(other_, "news");
  scene_.network().SetLink(owners_[0], other_, {.bytes_per_second = 100'000});
  size_t acknowledged = 0;
  for (int i = 0; i < 20; ++i) acknowledged += Publish(client_, mebibyte_) ? 1 : 0;
  scene_.network().ResetLinks();
  scene_.Run(seconds(60));
  EXPECT_GT(acknowledged, 16U);
  EXPECT_THAT(*got, SizeIs(acknowledged));
}

TEST_F(MessagesScenario, PublishersWaitForRoomAtAFrozenSubscriber) {
  const auto got = Listen(other_, "news");
  scene_.node(other_).Pause();
  size_t acknowledged = 0;
  Pending reply;
  for (; acknowledged < 30; ++acknowledged) {
    reply = Send(client_, Publishing(mebibyte_));
    if (!scene_.Until([&reply] { return reply->has_value(); }, milliseconds(500))) break;
  }
  EXPECT_LT(acknowledged, 20U);
  EXPECT_EQ(scene_.node(owners_[0]).node().channels().figures().full_queues, 1U);
  const SimTime begun = now();
  EXPECT_TRUE(Publish(client_, "goal", "sports"));
  EXPECT_LT(now() - begun, kMemberWaitMin);
  scene_.node(other_).Resume();
  EXPECT_TRUE(Await(reply).status.ok());
  scene_.Run(seconds(3));
  EXPECT_THAT(*got, SizeIs(acknowledged + 1));
}

TEST_F(MessagesScenario, AFrozenMemberHoldsUpNoChannelThatItDoesNotHear) {
  const auto unrelated = Listen(other_, "sports");
  const auto got = Listen(client_, "news");
  ASSERT_TRUE(Publish(client_, "0"));
  scene_.node(other_).Pause();
  const SimTime begun = now();
  for (int i = 0; i < 24; ++i) ASSERT_TRUE(Publish(client_, mebibyte_));
  EXPECT_TRUE(scene_.Until([&got] { return got->size() == 25; }, milliseconds(100)));
  EXPECT_LT(now() - begun, seconds(1));
  ASSERT_TRUE(Publish(client_, "goal", "sports"));
  scene_.node(other_).Resume();
  scene_.Run(seconds(3));
  EXPECT_THAT(*unrelated, ElementsAre("sports goal"));
}

TEST_F(MessagesScenario, ADeadSubscriberHoldsUpPublishersOnlyBriefly) {
  const auto got = Listen(other_, "news");
  scene_.node(other_).Kill();
  const SimTime begun = now();
  for (int i = 0; i < 24; ++i) ASSERT_TRUE(Publish(client_, mebibyte_));
  EXPECT_LT(now() - begun, seconds(2));
  EXPECT_THAT(*got, IsEmpty());
}

TEST_F(MessagesScenario, AFrozenMemberDelaysOneConfirmationBriefly) {
  scene_.node(other_).Pause();
  SimTime begun = now();
  Listen(client_, "a");
  EXPECT_LT(now() - begun, 2 * kMemberWaitMin);
  begun = now();
  Listen(client_, "b");
  EXPECT_LT(now() - begun, kMemberWaitMin / 4);
  scene_.node(other_).Resume();
}

}  // namespace henge::sim::messages_test
