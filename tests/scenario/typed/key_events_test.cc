// When the sequencer publishes the key events of a write.
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/scenario/typed/dispatcher_scene.h"

namespace henge::sim {
namespace key_events_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class KeyEventsScenario : public DispatcherScene {
 protected:
  void SetUp() override {
    DispatcherScene::SetUp();
    events_ = RecordKeyEvents("KA");
    ASSERT_EQ(Do(owners_[0], {"EXISTS", "k"}), ":0\r\n");
    scene_.Run(seconds(1));
  }

  std::shared_ptr<std::vector<std::string>> events_;
};

TEST_F(KeyEventsScenario, AWriteThatIsReplicatedAfterItsAttemptTimedOutHasOneEvent) {
  const Pending reply = Send(other_, {.commands = {{"INCR", "k"}}});
  for (const int owner : {owners_[1], owners_[2]}) {
    scene_.Cut(owner, owners_[0]);
    scene_.Cut(other_, owner);
  }
  scene_.Run(milliseconds(600));
  EXPECT_THAT(*events_, IsEmpty());
  for (const int owner : {owners_[1], owners_[2]}) {
    scene_.network().Mend(static_cast<HostId>(owner), static_cast<HostId>(owners_[0]));
  }
  EXPECT_THAT(Await(reply).replies, ElementsAre(":1\r\n"));
  scene_.Run(seconds(3));
  EXPECT_THAT(*events_, ElementsAre("__keyspace@0__:k incrby"));
}

TEST_F(KeyEventsScenario, AWriteThatRunsAgainAtTheNextSequencerHasOneEvent) {
  for (const int owner : {owners_[1], owners_[2]}) scene_.CutBoth(owners_[0], owner);
  EXPECT_EQ(Do(other_, {"INCR", "k"}), ":1\r\n");
  EXPECT_EQ(scene_.Count("JobLost"), 1);
  scene_.Heal();
  scene_.Run(seconds(5));
  EXPECT_THAT(*events_, ElementsAre("__keyspace@0__:k incrby"));
}

TEST_F(KeyEventsScenario, APushComesBeforeThePopsOfItsWaiters) {
  constexpr size_t kWaiters = 40;
  CommandWords push = {"RPUSH", "k", "rest"};
  for (size_t i = 0; i < kWaiters; ++i) {
    Block(other_, {"BLPOP", "k", "0"});
    push.push_back(absl::StrCat(i));
  }
  Do(other_, push);
  scene_.Run(seconds(1));
  std::vector<std::string> wanted(1 + kWaiters, "__keyspace@0__:k lpop");
  wanted.front() = "__keyspace@0__:k rpush";
  EXPECT_EQ(*events_, wanted);
}

}  // namespace key_events_test
}  // namespace henge::sim
