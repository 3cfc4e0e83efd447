// Linearizable keys and locks on whole nodes, in the situations that their rules are made for.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/model/ring/bucket_changes.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace linearizable_test {

using absl::StatusCode;
using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr char kBucket[] = "linearizable";
constexpr char kKey[] = "key";

class LinearizableScenario : public ::testing::Test {
 protected:
  explicit LinearizableScenario(PlantedBug planted = PlantedBug::kNone) : scene_({.planted = planted}) {}

  void SetUp() override {
    const auto create = [](const ClusterState& s) { return CreateBucket(s, kBucket, ConflictPolicy::kNone, {}); };
    ASSERT_TRUE(scene_.Until([this] { return scene_.Settled(); }, seconds(60)));
    scene_.Run(seconds(10));
    const absl::Status created = scene_.Change(1, create);
    ASSERT_TRUE(created.ok()) << created;
    scene_.Run(seconds(5));
  }
  void TearDown() override { EXPECT_THAT(scene_.Troubles(), IsEmpty()); }

  ClientRequest Request(ClientOp op, const std::string& value = "") const {
    ClientRequest request = scene_.RequestOf(op, kKey, value, {.bucket = kBucket});
    request.patient = true;
    request.delta = op == ClientOp::kIncrement ? 1 : 0;
    return request;
  }
  ClientRequest LockRequest(uint64_t holder, bool wait, uint64_t ttl_ms = 9000) const {
    ClientRequest request = Request(ClientOp::kLock, absl::StrCat(holder));
    request.holder = holder;
    request.wait = wait;
    request.ttl_ms = ttl_ms;
    return request;
  }
  ClientReply Call(int node, const ClientRequest& request) { return scene_.Call(node, request, seconds(4)); }
  ClientReply Run(int node, ClientOp op, const std::string& value = "") { return Call(node, Request(op, value)); }

  // Reads the key while the only owner with the last write is cut off. The second owner had that write too, but has
  // lost its disk.
  ClientReply ReadBesideAnEmptyOwner() {
    EXPECT_TRUE(Run(owners_[0], ClientOp::kSet, "old").status.ok());
    scene_.Run(seconds(1));
    scene_.Isolate(owners_[2]);
    EXPECT_TRUE(Run(owners_[0], ClientOp::kSet, "new").status.ok());
    scene_.node(owners_[1]).Kill();
    scene_.node(owners_[1]).Wipe();
    scene_.Heal();
    scene_.Isolate(owners_[0]);
    scene_.Start(owners_[1]);
    scene_.Run(seconds(20));
    return Run(owners_[2], ClientOp::kGet);
  }

  Scene scene_;
  const std::vector<int> owners_ = scene_.Owners(kKey);
  const int other_ = scene_.Others(kKey)[0];
};

TEST_F(LinearizableScenario, T6AKeyIsServedWithinASecondOfItsSequencersSilence) {
  const ClientReply first = Run(other_, ClientOp::kIncrement);
  ASSERT_EQ(first.facts.coordinator.value(), static_cast<uint32_t>(owners_[0])) << first.status;
  scene_.Isolate(owners_[0]);
  const SimTime cut = scene_.scheduler().now();
  const ClientReply second = Run(other_, ClientOp::kIncrement);
  EXPECT_EQ(second.number, 2) << second.status;
  EXPECT_GT(second.version, first.version);
  EXPECT_LT(scene_.scheduler().now() - cut, seconds(1));
}

class NoTakeoverScenario : public LinearizableScenario {
 protected:
  NoTakeoverScenario() : LinearizableScenario(PlantedBug::kNoTakeover) {}
};

TEST_F(NoTakeoverScenario, T6WithoutTheRuleAMajorityIsRefused) {
  ASSERT_TRUE(Run(other_, ClientOp::kIncrement).status.ok());
  scene_.Isolate(owners_[0]);
  EXPECT_EQ(Run(other_, ClientOp::kIncrement).status.code(), StatusCode::kUnavailable);
}

TEST_F(LinearizableScenario, T4TheMinorityRefusesWhileVersionedBucketsGoOnThere) {
  ASSERT_TRUE(Run(owners_[0], ClientOp::kSet, "old").status.ok());
  scene_.Isolate(owners_[0]);
  ASSERT_TRUE(Run(owners_[1], ClientOp::kSet, "new").status.ok());
  for (const ClientOp op : {ClientOp::kGet, ClientOp::kIncrement}) {
    const ClientReply refused = Run(owners_[0], op);
    EXPECT_EQ(refused.status.code(), StatusCode::kUnavailable);
    EXPECT_THAT(std::string(refused.status.message()), HasSubstr("needs a majority of its owners"));
  }
  EXPECT_TRUE(scene_.Put(owners_[0], "cart", "milk", {.quorum = 1}).status.ok());
  scene_.Heal();
  scene_.Run(seconds(5));
  EXPECT_THAT(Run(owners_[0], ClientOp::kGet).values, ElementsAre("new"));
}

TEST_F(LinearizableScenario, T9AnOwnerWithANewDiskVotesOnlyAfterItHasAskedAllOthers) {
  EXPECT_EQ(ReadBesideAnEmptyOwner().status.code(), StatusCode::kUnavailable);
  scene_.Heal();
  ASSERT_TRUE(scene_.Until([this] { return scene_.Settled(); }, seconds(120)));
  scene_.Run(seconds(20));
  scene_.Isolate(owners_[0]);
  EXPECT_THAT(Run(owners_[2], ClientOp::kGet).values, ElementsAre("new"));
}

TEST_F(LinearizableScenario, ANodeWithANewDiskSendsWatchersElsewhere) {
  scene_.node(other_).Kill();
  scene_.node(other_).Wipe();
  scene_.Isolate(other_);
  scene_.Start(other_);
  Node& node = scene_.node(other_).node();
  const auto pass = node.door().Admit({"simulated", ""}, WatchQuery{kBucket, kKey});
  ASSERT_TRUE(pass.ok()) << pass.status();
  absl::Status opened;
  node.executor(0).Post([&] { opened = node.OpenWatch(*pass, [] {}).status(); });
  scene_.Run(milliseconds(100));
  EXPECT_EQ(opened.code(), StatusCode::kUnavailable) << opened;
}

class AmnesiacScenario : public LinearizableScenario {
 protected:
  AmnesiacScenario() : LinearizableScenario(PlantedBug::kAmnesiacVotes) {}
};

TEST_F(AmnesiacScenario, T9WithoutTheRuleAWriteIsLost) {
  EXPECT_THAT(ReadBesideAnEmptyOwner().values, ElementsAre("old"));
}

TEST_F(LinearizableScenario, T8ARetryAtTheNextSequencerGetsTheFirstReply) {
  ClientRequest increment = Request(ClientOp::kIncrement);
  const ClientReply first = Call(owners_[0], increment);
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(Run(owners_[0], ClientOp::kIncrement).status.ok());
  scene_.Isolate(owners_[0]);
  increment.retry = true;
  increment.retry_age = seconds(5);
  const ClientReply again = Call(owners_[1], increment);
  EXPECT_EQ(again.number, 1) << again.status;
  EXPECT_EQ(again.version, first.version);
  EXPECT_THAT(Run(owners_[1], ClientOp::kGet).values, ElementsAre("6"));
}

TEST_F(LinearizableScenario, T8ARetryThatNobodyCanJudgeIsNotRun) {
  ClientRequest increment = Request(ClientOp::kIncrement);
  increment.retry = true;
  increment.retry_age = std::chrono::hours(1);
  const ClientReply reply = Call(owners_[0], increment);
  EXPECT_EQ(reply.outcome, MutationOutcome::kUnknown) << reply.status;
  EXPECT_EQ(Run(owners_[0], ClientOp::kGet).status.code(), StatusCode::kNotFound);
}

TEST_F(LinearizableScenario, AWaiterIsWokenByTheReleaseAndByTheExpiry) {
  ASSERT_TRUE(Call(other_, LockRequest(1, false)).status.ok());
  scene_.Send(other_, LockRequest(2, true, /*ttl_ms=*/1500));
  scene_.Run(milliseconds(100));
  ClientRequest unlock = Request(ClientOp::kUnlock);
  unlock.holder = 1;
  ASSERT_TRUE(Call(other_, unlock).status.ok());
  scene_.Run(milliseconds(50));
  EXPECT_THAT(Run(other_, ClientOp::kGet).values, ElementsAre("2"));
  const SimTime asked = scene_.scheduler().now();
  EXPECT_TRUE(Call(other_, LockRequest(3, true)).status.ok());
  EXPECT_GT(scene_.scheduler().now() - asked, milliseconds(1400));
  EXPECT_LT(scene_.scheduler().now() - asked, milliseconds(1550));
}

TEST_F(LinearizableScenario, AWaiterThatHasAskedAgainIsWokenByTheRelease) {
  ASSERT_TRUE(Call(other_, LockRequest(1, false)).status.ok());
  scene_.Send(other_, LockRequest(2, true));
  scene_.Run(milliseconds(100));
  ClientRequest unlock = Request(ClientOp::kUnlock);
  unlock.holder = 1;
  const SimTime asked = scene_.scheduler().now();
  scene_.scheduler().At(asked + milliseconds(100), [&] { scene_.Send(other_, unlock); });
  const ClientReply granted = Call(owners_[1], LockRequest(2, true));
  ASSERT_TRUE(granted.status.ok()) << granted.status;
  EXPECT_LT(scene_.scheduler().now() - asked, milliseconds(200));
  scene_.Run(milliseconds(100));
  EXPECT_EQ(Run(other_, ClientOp::kGet).version, granted.version) << "the two calls have made one token";
}

TEST_F(LinearizableScenario, AWaiterThatHasAskedAgainIsWokenByTheExpiry) {
  ASSERT_TRUE(Call(other_, LockRequest(1, false, /*ttl_ms=*/1000)).status.ok());
  const SimTime granted = scene_.scheduler().now();
  scene_.Send(other_, LockRequest(2, true));
  scene_.Run(milliseconds(100));
  EXPECT_TRUE(Call(owners_[1], LockRequest(2, true)).status.ok());
  EXPECT_LT(scene_.scheduler().now() - granted, milliseconds(1100));
}

// The release arrives before, during and after the turn of the second call.
TEST_F(LinearizableScenario, AWaiterThatAsksAgainAtTheTimeOfTheReleaseGetsTheLock) {
  const auto unlock = [this](uint64_t holder) {
    ClientRequest request = Request(ClientOp::kUnlock);
    request.holder = holder;
    return request;
  };
  for (std::chrono::microseconds lag{0}; lag < milliseconds(10); lag += std::chrono::microseconds(250)) {
    ASSERT_TRUE(Call(other_, LockRequest(1, false)).status.ok());
    scene_.Send(other_, LockRequest(2, true));
    scene_.Run(milliseconds(100));
    const SimTime asked = scene_.scheduler().now();
    scene_.scheduler().At(asked + lag, [&] { scene_.Send(other_, unlock(1)); });
    ASSERT_TRUE(Call(other_, LockRequest(2, true)).status.ok()) << lag.count() << " microseconds";
    EXPECT_LT(scene_.scheduler().now() - asked, milliseconds(100)) << lag.count() << " microseconds";
    ASSERT_TRUE(Call(other_, unlock(2)).status.ok());
  }
}

TEST_F(LinearizableScenario, T24ALockAndItsQueueOutliveTheirSequencer) {
  ASSERT_TRUE(Call(other_, LockRequest(1, false, /*ttl_ms=*/5000)).status.ok());
  const SimTime granted = scene_.scheduler().now();
  scene_.Send(other_, LockRequest(2, true));
  scene_.Run(seconds(1));
  scene_.Isolate(owners_[0]);
  scene_.scheduler().RunFor(granted + seconds(4) - scene_.scheduler().now());
  EXPECT_THAT(Run(other_, ClientOp::kGet).values, ElementsAre("1"));
  scene_.scheduler().RunFor(granted + milliseconds(5100) - scene_.scheduler().now());
  EXPECT_EQ(Call(other_, LockRequest(3, false)).status.code(), StatusCode::kAborted) << "2 is next";
  EXPECT_TRUE(Call(other_, LockRequest(2, true)).status.ok());
}

TEST_F(LinearizableScenario, VersionsGoOnAboveThoseOfAKeyThatWasDeleted) {
  const uint64_t first = Run(other_, ClientOp::kSet, "a").version;
  ASSERT_TRUE(Run(other_, ClientOp::kDeleteIf).status.ok());
  EXPECT_GT(Run(other_, ClientOp::kSet, "a").version, first);
}

TEST_F(LinearizableScenario, APutWithAContextIsACompareAndSet) {
  const std::string absent = Run(other_, ClientOp::kGet).context;
  const ClientReply put = scene_.Put(other_, kKey, "a", {.context = absent, .bucket = kBucket});
  ASSERT_TRUE(put.status.ok()) << put.status;
  EXPECT_EQ(scene_.Put(other_, kKey, "b", {.context = absent, .bucket = kBucket}).status.code(), StatusCode::kAborted);
  EXPECT_TRUE(scene_.Put(other_, kKey, "c", {.context = put.context, .bucket = kBucket}).status.ok());
  EXPECT_EQ(scene_.Delete(other_, kKey, {.context = put.context, .bucket = kBucket}).status.code(),
            StatusCode::kAborted);
  EXPECT_THAT(Run(other_, ClientOp::kGet).values, ElementsAre("c"));
}

}  // namespace linearizable_test
}  // namespace henge::sim
