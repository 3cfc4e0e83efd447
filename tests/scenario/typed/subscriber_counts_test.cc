// Tests what a script learns about the subscribers of other nodes, while nodes and links fail.
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "coordinator/channels/channel_hub.h"
#include "tests/scenario/typed/dispatcher_scene.h"

namespace henge::sim::subscriber_counts_test {

constexpr Duration kForgetTime = (kDirectorySilentTicksMax + 2) * kDirectoryTick;

struct IdleSubscriber : Subscriber {
  uint64_t id() const override { return 1; }
  void Deliver(const ChannelMessagePtr& /*message*/, const std::string* /*pattern*/) override {}
};

class SubscriberCountsScenario : public DispatcherScene {
 protected:
  void Subscribe(std::vector<std::string> names) {
    const auto confirmed = std::make_shared<bool>(false);
    Node& node = scene_.node(other_).node();
    node.executor(0).Post([this, &node, confirmed, names = std::move(names)] {
      EXPECT_TRUE(node.channels().Subscribe(subscriber_, ChannelKind::kPlain, names).ok());
      node.channels().AwaitKnown([confirmed] { *confirmed = true; });
    });
    ASSERT_TRUE(scene_.Until([&] { return *confirmed; }, kPatience));
  }
  std::string Publish() { return Do(owners_[0], {"EVAL", "return redis.call('PUBLISH', 'news', 'm')", "0"}); }
  size_t ChannelsKnownAt(int node) {
    return scene_.node(node).node().channels().directory().latest()->names(ChannelKind::kPlain);
  }

  std::shared_ptr<Subscriber> subscriber_ = std::make_shared<IdleSubscriber>();
};

TEST_F(SubscriberCountsScenario, AConfirmedSubscriberCountsUntilItsNodeDies) {
  EXPECT_EQ(Publish(), ":0\r\n");
  Subscribe({"news"});
  EXPECT_EQ(Publish(), ":1\r\n");
  scene_.Run(kForgetTime);
  EXPECT_EQ(Publish(), ":1\r\n");
  scene_.node(other_).Kill();
  scene_.Run(kForgetTime);
  EXPECT_EQ(Publish(), ":0\r\n");
}

TEST_F(SubscriberCountsScenario, ANodeThatWasCutOffLearnsAllCountsAgain) {
  Subscribe({"before"});
  scene_.CutBoth(other_, owners_[0]);
  Subscribe({"meanwhile"});
  scene_.Run(kForgetTime);
  EXPECT_EQ(ChannelsKnownAt(owners_[0]), 0U);
  scene_.Heal();
  EXPECT_TRUE(scene_.Until([this] { return ChannelsKnownAt(owners_[0]) == 2; }, kPatience));
}

TEST_F(SubscriberCountsScenario, ARestartedNodeGetsCountsThatNeedSeveralCalls) {
  std::vector<std::string> names(100);
  for (size_t i = 0; i < names.size(); ++i) names[i] = absl::StrCat(i, std::string(kChannelNameBytesMax / 2, 'c'));
  Subscribe(names);
  EXPECT_EQ(ChannelsKnownAt(owners_[0]), names.size());
  scene_.node(owners_[0]).Kill();
  scene_.Start(owners_[0]);
  scene_.Run(2 * kForgetTime);
  EXPECT_EQ(ChannelsKnownAt(owners_[0]), names.size());
}

}  // namespace henge::sim::subscriber_counts_test
