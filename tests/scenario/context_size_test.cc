// P40: a key that is written for ever keeps a short context. Each restart of a coordinator adds an entry, and rounds of
// reaping take those away that no value needs.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/model/trees/merkle.h"
#include "core/model/versions/mint.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace context_size_test {

using std::chrono::minutes;
using std::chrono::seconds;

constexpr size_t kContextBytesMax = 1024;
constexpr Duration kLookEvery = std::chrono::milliseconds(100);

class ContextSizeTest : public ::testing::Test {
 protected:
  static SceneOptions Options() {
    SceneOptions options{.seed = 40};
    options.reaping.enabled = true;
    options.reaping.interval = seconds(2);
    return options;
  }

  // Replaces the value of the key through `node`.
  void Replace(int node, uint32_t quorum) {
    const ClientReply put =
        scene_.Put(node, "k", "v", {.context = context_, .quorum = quorum, .patience = seconds(10)});
    ASSERT_TRUE(put.status.ok()) << put.status;
    context_ = put.context;
    longest_ = std::max(longest_, context_.size());
  }

  void ExpectShortAfterConvergence(const char* what) {
    const auto size = [this] { return scene_.Get(owners_[0], "k", {.quorum = 3}).context.size(); };
    // Not after each event: to read a long vector takes longer than most events.
    const auto folded = [this] { return scene_.OwnersEqual("k") && scene_.Record(owners_[0], "k").vv().size() <= 16; };
    for (Duration waited{0}; waited < minutes(5) && !folded(); waited += kLookEvery) scene_.Run(kLookEvery);
    EXPECT_TRUE(folded());
    std::printf("%s: the context grew to %zu bytes, and has %zu after the convergence\n", what, longest_, size());
    EXPECT_LE(size(), kContextBytesMax);
    Replace(owners_[1], 3);  // with a context from before
    EXPECT_EQ(scene_.Get(owners_[2], "k", {.quorum = 3}).values, std::vector<std::string>{"v"});
    EXPECT_EQ(scene_.Troubles(), std::vector<std::string>());
  }

  Scene scene_{Options()};
  const std::vector<int> owners_ = scene_.Owners("k");
  std::string context_;
  size_t longest_ = 0;
};

TEST_F(ContextSizeTest, P40AfterTenThousandWritesThroughAFallback) {
  const int fallback = scene_.Others("k")[0];
  for (int owner : owners_) scene_.node(owner).PowerLoss();
  for (int i = 0; i < 10'000 && !HasFatalFailure(); ++i) Replace(fallback, 1);
  for (int owner : owners_) scene_.Start(owner);
  ExpectShortAfterConvergence("10,000 writes through a fallback");
}

// The record in a coordinator's store after so many starts, each of which replaced the value once.
Object AfterStarts(StoreId store, int starts) {
  SimRandom random(starts);
  Object record;
  for (int i = 1; i <= starts; ++i) {
    Minter minter{.store = store, .lifetime = Lifetime(random.Next64())};
    const VersionVector seen = record.vv();
    Mutation put{.version = NewValue{.value = "v"}, .op_id = {8, static_cast<uint64_t>(i)}};
    record = MintVersion(std::move(record), std::nullopt, seen, std::move(put), /*hlc=*/1, &minter).object;
  }
  return record;
}

// For a key, a restart is a new lifetime of its coordinator, which adds 18 bytes. To start a whole node takes far
// longer than a mint, so only the last restarts are those of nodes.
TEST_F(ContextSizeTest, P40AfterTwoThousandRestarts) {
  constexpr int kStarts = 2'000, kWholeStarts = 20;
  const Object record = AfterStarts(scene_.node(owners_[0]).store_id(), kStarts - kWholeStarts);
  for (int owner : owners_) {
    SimNode& node = scene_.node(owner);
    CommitItem item{.key = scene_.At("k"), .record = {.object = record.Encode()}};
    item.leaf_delta = RecordHash(node.TreeKey(), item.key.bucket, item.key.key, item.record.object);
    item.keys.after = KeyKind::Of(record);
    std::vector<CommitItem> items;
    items.push_back(std::move(item));
    node.Load(std::move(items));
  }
  context_ = scene_.Get(owners_[0], "k", {.quorum = 3}).context;
  for (int i = 0; i < kWholeStarts && !HasFatalFailure(); ++i) {
    scene_.node(owners_[0]).Kill();
    scene_.Start(owners_[0]);
    Replace(owners_[0], 1);
  }
  EXPECT_GT(longest_, size_t{17 * (kStarts - kWholeStarts)}) << "the contexts lack earlier restarts";
  ExpectShortAfterConvergence("2,000 restarts");
}

}  // namespace context_size_test
}  // namespace henge::sim
