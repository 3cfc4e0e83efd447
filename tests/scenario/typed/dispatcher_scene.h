// A test fixture of five nodes with two shards each. A test sends them Redis commands as their front ends do.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "coordinator/channels/channel_hub.h"
#include "core/model/messages/key_events.h"
#include "core/model/messages/resp_value.h"
#include "core/model/ring/databases.h"
#include "core/model/ring/stored_key.h"
#include "core/runtime/client_wait.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {

class DispatcherScene : public ::testing::Test {
 protected:
  using Pending = std::shared_ptr<std::optional<CommandReply>>;
  static constexpr std::chrono::seconds kPatience{60};

  struct Client {
    Pending reply;
    std::shared_ptr<ClientWait> wait;
  };

  explicit DispatcherScene(const SceneOptions& options = {.shards = 2}) : scene_(options) {}

  void SetUp() override {
    ASSERT_TRUE(scene_.Until([this] { return scene_.Settled() && State(1).level >= kLevelOfTerms; }, kPatience));
    scene_.Run(std::chrono::seconds(3));
  }
  void TearDown() override {
    std::vector<std::string> troubles = scene_.Troubles(planned_alarm_);
    // Ignore false reports about version vectors. The invariant checker identifies a record by its key alone, and these
    // tests use the same key in several buckets.
    std::erase_if(troubles, [](const std::string& trouble) { return trouble.starts_with("I6: the version vector"); });
    if (copies_records_) std::erase_if(troubles, [](const std::string& one) { return one.starts_with("I5: dot"); });
    EXPECT_THAT(troubles, ::testing::IsEmpty());
  }

  const ClusterState& State(int node) { return scene_.node(node).node().ring()->state(); }
  void Order(const BucketOrder& order) {
    ASSERT_EQ(scene_.Change(1, *ChangeOf(order)), absl::OkStatus());
    scene_.Run(std::chrono::milliseconds(200));
  }

  Pending Send(int node, CommandRequest request) {
    Pass<CommandRequest> pass = *scene_.node(node).node().door().Admit({"test", ""}, std::move(request));
    Pending reply = std::make_shared<std::optional<CommandReply>>();
    scene_.node(node).node().Serve(std::move(pass), [reply](CommandReply got) { *reply = std::move(got); });
    return reply;
  }
  CommandReply Await(const Pending& reply) {
    scene_.Until([&reply] { return reply->has_value(); }, kPatience);
    return reply->value_or(CommandReply{.replies = {"-no reply\r\n"}});
  }
  CommandReply Call(int node, CommandRequest request) { return Await(Send(node, std::move(request))); }
  std::string Do(int node, CommandWords words, int database = 0) {
    return Call(node, {.database = database, .commands = {std::move(words)}}).replies.at(0);
  }
  // Sends a blocking command to `node`, and returns once the command is waiting for its key.
  Client Block(int node, CommandWords words = {"BLPOP", "q", "0"}) {
    const auto waits = std::make_shared<bool>(false);
    const auto wait = std::make_shared<ClientWait>([waits] { *waits = true; });
    const Pending reply = Send(node, {.commands = {std::move(words)}, .wait = wait});
    EXPECT_TRUE(scene_.Until([&] { return *waits; }, std::chrono::seconds(5)));
    return {reply, wait};
  }

  // Subscribes at `node` to the channels that match `pattern`. Returns a list that gets "CHANNEL PAYLOAD" for each
  // message.
  std::shared_ptr<std::vector<std::string>> Listen(int node, const std::string& pattern) {
    struct Recorder : Subscriber {
      uint64_t id() const override { return number; }
      void Deliver(const ChannelMessagePtr& message, const std::string* /*pattern*/) override {
        lines->push_back(message->channel + " " + message->payload);
      }

      uint64_t number = 0;
      std::shared_ptr<std::vector<std::string>> lines = std::make_shared<std::vector<std::string>>();
    };
    const auto recorder = std::make_shared<Recorder>();
    recorder->number = ++listeners_;
    const auto is_known = std::make_shared<bool>(false);
    ChannelHub& hub = scene_.node(node).node().channels();
    scene_.node(node).node().executor(0).Post([&hub, recorder, pattern, is_known] {
      EXPECT_TRUE(hub.Subscribe(recorder, ChannelKind::kPattern, {pattern}).ok());
      hub.AwaitKnown([is_known] { *is_known = true; });
    });
    EXPECT_TRUE(scene_.Until([&] { return *is_known; }, kPatience));
    return recorder->lines;
  }
  // Enables the key events in `letters`, and listens to them at a node that is not an owner.
  std::shared_ptr<std::vector<std::string>> RecordKeyEvents(std::string_view letters) {
    auto events = Listen(other_, "__key*");
    scene_.node(1).node().SetKeyEvents(*ParseKeyEvents(letters),
                                       [](const absl::Status& set) { EXPECT_TRUE(set.ok()) << set; });
    scene_.Run(std::chrono::seconds(1));
    return events;
  }

  uint64_t listeners_ = 0;
  std::string planned_alarm_;
  // Set by a test that copies a record to a second key, so that its duplicate version id is not reported.
  bool copies_records_ = false;
  Scene scene_;
  // The hash tag and the owners of the partition that holds the default Redis databases, and a node that is not an
  // owner.
  const std::string tag_{PartitionTag(HomeOfBucket("redis-0"))};
  const std::vector<int> owners_ = scene_.Owners(tag_);
  const int other_ = scene_.Others(tag_)[0];
};

}  // namespace henge::sim
