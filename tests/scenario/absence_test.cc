// A member is away for thirty days while keys are deleted, written again and left alone. Whatever it brings back undoes
// no delete (I7) and loses no write (I1).
#include <gtest/gtest.h>

#include <array>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace absence_test {

using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;
using Values = std::vector<std::string>;

constexpr int kDays = 30;

enum class Away {
  kCut,        // it runs, and takes writes of its own
  kDown,       // its process is stopped
  kEmptyDisk,  // it is down, and returns with an empty disk
  kOldDisk,    // it is down, and returns with a copy from before the deletes
};

class AbsenceTest : public ::testing::TestWithParam<Away> {
 protected:
  AbsenceTest() : scene_(Options()), owners_(scene_.Owners(Deleted(0))), away_(owners_[2]) {}

  static SceneOptions Options() {
    SceneOptions options{.seed = 30};
    options.reaping.enabled = true;
    options.reaping.interval = seconds(2);
    return options;
  }
  // One partition holds all keys.
  static std::string Deleted(int i) { return absl::StrCat("{month}deleted", i); }
  static std::string Replaced(int i) { return absl::StrCat("{month}replaced", i); }

  void Leave() {
    if (GetParam() == Away::kCut) return scene_.Isolate(away_);
    scene_.node(away_).PowerLoss();
    if (GetParam() != Away::kOldDisk) return;
    scene_.node(away_).CopyDisk();
    scene_.Start(away_);
    scene_.Run(seconds(20));
  }

  void Return() {
    if (GetParam() == Away::kCut) return scene_.Heal();
    if (GetParam() == Away::kEmptyDisk) scene_.node(away_).Wipe();
    if (GetParam() == Away::kOldDisk) scene_.node(away_).GoBackToCopy();
    scene_.Start(away_);
  }

  // The timers of a minute run on each day. All clocks show that a whole one has passed.
  void PassAMonth() {
    for (int day = 0; day < kDays; ++day) {
      for (int node = 1; node <= 5; ++node) scene_.node(node).JumpClock(hours(24));
      scene_.Run(minutes(1));
    }
  }

  Scene scene_;
  const std::vector<int> owners_;
  const int away_;
};

TEST_P(AbsenceTest, H22AMonthAwayUndoesNoDeleteAndLosesNoWrite) {
  constexpr int kKeys = 8;
  std::vector<std::string> deleted, replaced;
  for (int i = 0; i < kKeys; ++i) {
    deleted.push_back(scene_.Put(owners_[0], Deleted(i), "old", {.quorum = 3}).context);
    replaced.push_back(scene_.Put(owners_[0], Replaced(i), "old", {.quorum = 3}).context);
  }
  ASSERT_TRUE(scene_.Put(owners_[0], "{month}kept", "kept", {.quorum = 3}).status.ok());
  Leave();
  for (int i = 0; i < kKeys; ++i) {
    ASSERT_TRUE(scene_.Delete(owners_[0], Deleted(i), {.context = deleted[i], .quorum = 2}).status.ok());
    ASSERT_TRUE(scene_.Put(owners_[1], Replaced(i), "new", {.context = replaced[i], .quorum = 2}).status.ok());
  }
  const bool alone = GetParam() == Away::kCut;
  if (alone) {
    ASSERT_TRUE(scene_.Put(away_, "{month}alone", "alone", {.quorum = 1}).status.ok());
  }
  if (GetParam() == Away::kOldDisk) {
    EXPECT_TRUE(scene_.Until([this] { return scene_.Erased(Deleted(0)); }, minutes(5)));
    scene_.node(away_).PowerLoss();
  }
  PassAMonth();
  if (GetParam() != Away::kOldDisk) {
    EXPECT_FALSE(scene_.Record(owners_[0], Deleted(0)).empty())
        << "the delete was erased, and a member has not seen it";
  }
  Return();
  for (int i = 0; i < kKeys; ++i) {
    EXPECT_TRUE(scene_.Until([&] { return scene_.Erased(Deleted(i)); }, minutes(10))) << Deleted(i);
  }
  scene_.Run(minutes(2));
  for (int owner : owners_) {
    for (int i = 0; i < kKeys; ++i) {
      EXPECT_TRUE(absl::IsNotFound(scene_.Get(owner, Deleted(i), {.quorum = 1}).status)) << Deleted(i);
      EXPECT_EQ(scene_.Get(owner, Replaced(i), {.quorum = 1}).values, Values{"new"});
    }
    EXPECT_EQ(scene_.Get(owner, "{month}kept", {.quorum = 1}).values, Values{"kept"});
    if (alone) {
      EXPECT_EQ(scene_.Get(owner, "{month}alone", {.quorum = 1}).values, Values{"alone"});
    }
  }
  EXPECT_TRUE(scene_.OwnersEqual(Replaced(0)));
  EXPECT_EQ(scene_.Troubles(), Values());
}

INSTANTIATE_TEST_SUITE_P(Returns, AbsenceTest,
                         ::testing::Values(Away::kCut, Away::kDown, Away::kEmptyDisk, Away::kOldDisk),
                         [](const auto& info) {
                           return std::string(std::array{"Cut", "Down", "EmptyDisk", "OldDisk"}[size_t(info.param)]);
                         });

}  // namespace absence_test
}  // namespace henge::sim
