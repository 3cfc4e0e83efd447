// The copy of whole partitions to a node that has lost its disk, while clients write and nodes lose power (P15, P29).
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace copy_test {

using std::chrono::seconds;

constexpr int kNodes = 5;
constexpr int kKeys = 320;
constexpr int kLanes = 4;
constexpr int kWritesWhileAway = 40;

// Eight partitions with many records each. Each key has one writer, which also deletes.
class CopyScene {
 public:
  CopyScene() : scene_(SceneOptions{.nodes = kNodes, .anti_entropy = {.copy_lanes = kLanes, .copy_page_bytes = 1000}}) {
    for (int i = 0; i < kKeys; ++i) Write();
    victim_ = scene_.Owners(Name(0))[0];
    for (int key = 0; key < kKeys; ++key) {
      const std::vector<int> owners = scene_.Owners(Name(key));
      records_ += std::count(owners.begin(), owners.end(), victim_);
    }
  }

  Scene& scene() { return scene_; }
  int victim() const { return victim_; }
  int records() const { return static_cast<int>(records_); }  // that the victim owns
  int copied() { return static_cast<int>(scene_.node(victim_).EntropyFigures().repaired_here); }

  // Writes the next key; every fifth write is a delete.
  void Write() {
    const int key = written_++ % kKeys;
    const Ask ask{.context = contexts_[key], .patience = seconds(10)};
    values_[key] = written_ % 5 == 0 ? "" : absl::StrCat("v", written_, std::string(60, 'x'));
    const ClientReply reply =
        values_[key].empty() ? scene_.Delete(Via(), Name(key), ask) : scene_.Put(Via(), Name(key), values_[key], ask);
    ASSERT_TRUE(reply.status.ok()) << Name(key) << ": " << reply.status;
    contexts_[key] = reply.context;
  }

  void LoseDisk() {
    scene_.node(victim_).PowerLoss();
    scene_.node(victim_).Wipe();
    scene_.Start(victim_);
  }

  bool Settles() {
    return scene_.Until(
        [this] {
          for (int node = 1; node <= kNodes; ++node) {
            if (!scene_.node(node).running() || scene_.node(node).EntropyFigures().recovering > 0) return false;
          }
          return scene_.Hints() == 0;
        },
        seconds(120));
  }

  void ExpectWhole() {
    // Its reads count from this instant on, so it must hold all that any other owner holds.
    for (int key = 0; key < kKeys; ++key) {
      const std::vector<int> owners = scene_.Owners(Name(key));
      if (std::find(owners.begin(), owners.end(), victim_) == owners.end()) continue;
      const Object held = scene_.Record(victim_, Name(key));
      Object all = held;
      for (int owner : owners) all.Merge(scene_.Record(owner, Name(key)));
      ASSERT_EQ(all, held) << Name(key);
    }
    scene_.Run(seconds(20));
    for (int key = 0; key < kKeys; ++key) {
      const ClientReply read = scene_.Get(victim_, Name(key), {.strict = true});
      ASSERT_EQ(read.values, Expected(key)) << Name(key) << ": " << read.status;
      ASSERT_TRUE(scene_.OwnersEqual(Name(key))) << Name(key);
    }
  }

 private:
  static std::string Name(int key) { return absl::StrCat("{", key % 8, "}", key); }
  std::vector<std::string> Expected(int key) const {
    return std::vector<std::string>(values_[key].empty() ? 0 : 1, values_[key]);
  }
  int Via() {
    do {
      via_ = via_ % kNodes + 1;
    } while (!scene_.node(via_).running());
    return via_;
  }

  Scene scene_;
  std::vector<std::string> values_ = std::vector<std::string>(kKeys);
  std::vector<std::string> contexts_ = std::vector<std::string>(kKeys);
  int written_ = 0, via_ = 0, victim_ = 0;
  int64_t records_ = 0;
};

class CopyTest : public ::testing::TestWithParam<int> {};

// The node that copies goes on where it was.
TEST_P(CopyTest, P29ANodeThatDiesWhileItCopiesGoesOn) {
  CopyScene s;
  s.LoseDisk();
  const int before = s.records() * GetParam() / 100;
  ASSERT_TRUE(s.scene().Until([&] { return s.copied() >= before; }, seconds(60)));
  s.scene().node(s.victim()).PowerLoss();
  for (int i = 0; i < kWritesWhileAway; ++i) ASSERT_NO_FATAL_FAILURE(s.Write());
  s.scene().Start(s.victim());
  ASSERT_TRUE(s.Settles());
  const int pages_under_way = kLanes * 10;  // records
  EXPECT_LE(s.copied(), s.records() - before + 2 * kWritesWhileAway + pages_under_way);
  s.ExpectWhole();
}

// Whichever owner it copies from, the others have the rest.
TEST_P(CopyTest, P15ASourceThatDiesHoldsNobodyUp) {
  for (const int other : {1, 2}) {
    CopyScene s;
    const int source = s.scene().Owners("{0}0")[static_cast<size_t>(other)];
    s.LoseDisk();
    ASSERT_TRUE(s.scene().Until([&] { return s.copied() >= s.records() * GetParam() / 100; }, seconds(60)));
    s.scene().node(source).PowerLoss();
    for (int i = 0; i < kWritesWhileAway; ++i) ASSERT_NO_FATAL_FAILURE(s.Write());
    s.scene().Start(source);
    ASSERT_TRUE(s.Settles());
    s.ExpectWhole();
  }
}

INSTANTIATE_TEST_SUITE_P(Percent, CopyTest, ::testing::Values(25, 50, 75, 99));

// Writes and deletes go on all the time, also to keys that are just being copied.
TEST(CopyScenarioTest, P1ACopyMergesWithWhatClientsWriteMeanwhile) {
  CopyScene s;
  s.LoseDisk();
  for (int i = 0; i < 2 * kKeys; ++i) ASSERT_NO_FATAL_FAILURE(s.Write());
  ASSERT_TRUE(s.Settles());
  EXPECT_GT(s.scene().node(s.victim()).EntropyFigures().copied, 0u);
  s.ExpectWhole();
}

}  // namespace copy_test
}  // namespace henge::sim
