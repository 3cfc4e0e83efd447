// Values expire, and rounds of reaping erase them, while the owners' clocks are an hour apart (H23, H24). A client
// reads through an owner whose clock is right.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace expiry_test {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;
using Values = std::vector<std::string>;

// One partition holds all keys.
constexpr char kBrief[] = "{expiry}brief";        // expires after three seconds
constexpr char kReplaced[] = "{expiry}replaced";  // the same, and its value replaced one that lasts
constexpr char kLong[] = "{expiry}long";          // expires after half an hour

class ExpiryTest : public ::testing::Test {
 protected:
  static SceneOptions Options() {
    SceneOptions options{.seed = 23};
    options.reaping.enabled = true;
    options.reaping.interval = seconds(2);
    options.background_interval = milliseconds(50);
    return options;
  }

  // The last owner misses the writes that expire, and still has the value that one of them replaced.
  void Write() {
    const ClientReply old = scene_.Put(right_, kReplaced, "old", {.quorum = 3});
    ASSERT_TRUE(old.status.ok()) << old.status;
    scene_.Isolate(owners_[2]);
    soon_ms_ = scene_.WallMs() + 3000;
    const int64_t later_ms = scene_.WallMs() + 30 * 60'000;
    const ClientReply writes[] = {
        scene_.Put(right_, kReplaced, "new", {.context = old.context, .quorum = 2, .expires_at_ms = soon_ms_}),
        scene_.Put(right_, kBrief, "v", {.quorum = 2, .expires_at_ms = soon_ms_}),
        scene_.Put(right_, kLong, "v", {.quorum = 2, .expires_at_ms = later_ms})};
    for (const ClientReply& write : writes) ASSERT_TRUE(write.status.ok()) << write.status;
    EXPECT_EQ(scene_.Get(right_, kReplaced, {.quorum = 1}).values, Values{"new"});
    scene_.Run(seconds(4));
    scene_.Heal();
  }

  // Lets time pass until `done`. No read shows an expired value meanwhile, nor what it had replaced.
  bool ReadUntil(const std::function<bool()>& done, Duration limit) {
    constexpr Duration kPause = seconds(3);
    for (Duration passed{0}; passed < limit; passed += kPause) {
      for (const char* key : {kBrief, kReplaced}) {
        for (const uint32_t quorum : {1u, 2u, 3u}) {
          EXPECT_EQ(scene_.Get(right_, key, {.quorum = quorum}).values, Values()) << key << ", quorum " << quorum;
        }
      }
      if (done()) return true;
      scene_.Run(kPause);
    }
    return done();
  }

  bool Settled() {
    return scene_.Hints() == 0 && scene_.OwnersEqual(kBrief) && scene_.OwnersEqual(kReplaced) &&
           scene_.OwnersEqual(kLong);
  }
  // On how many owners there is a record of the key.
  int64_t Holders(const std::string& key) {
    return std::count_if(owners_.begin(), owners_.end(), [&](int o) { return !scene_.Record(o, key).empty(); });
  }
  bool Erased() { return Holders(kBrief) + Holders(kReplaced) == 0; }
  uint64_t Repaired() {
    uint64_t sum = 0;
    for (int n = 1; n <= scene_.size(); ++n) {
      const AntiEntropyFigures figures = scene_.node(n).EntropyFigures();
      sum += figures.repaired_here + figures.repaired_there;
    }
    return sum;
  }

  Scene scene_{Options()};
  const std::vector<int> owners_ = scene_.Owners(kBrief);
  const int right_ = owners_[1];
  int64_t soon_ms_ = 0;
};

// The first owner leads the rounds, and its clock is an hour ahead.
TEST_F(ExpiryTest, H23OneFastClockErasesNoValueThatLivesByTheOthers) {
  scene_.node(owners_[0]).JumpClock(hours(1));
  Write();
  ASSERT_TRUE(ReadUntil([this] { return Settled(); }, minutes(2)));
  const uint64_t repaired = Repaired();
  EXPECT_TRUE(ReadUntil([this] { return Erased(); }, minutes(3)));
  EXPECT_GE(scene_.WallMs(), soon_ms_ + 60'000) << "the other clocks have a margin of a minute";
  ReadUntil([] { return false; }, seconds(30));
  EXPECT_TRUE(Erased()) << "an expired value came back";
  EXPECT_EQ(Holders(kLong), 3);
  EXPECT_EQ(scene_.Get(right_, kLong, {.quorum = 3}).values, Values{"v"});
  EXPECT_EQ(Repaired(), repaired) << "equal replicas need no repair, whatever their clocks say";
  EXPECT_EQ(scene_.Troubles(), Values());
}

// One owner's clock is an hour ahead, and another one's is an hour behind.
TEST_F(ExpiryTest, H24WhatHasExpiredStaysHiddenUntilTheSlowestClockLetsItGo) {
  scene_.node(owners_[0]).JumpClock(hours(1));
  scene_.node(owners_[2]).JumpClock(-hours(1));
  Write();
  ASSERT_TRUE(ReadUntil([this] { return Settled(); }, minutes(2)));
  const uint64_t repaired = Repaired();
  ReadUntil([] { return false; }, seconds(90));
  EXPECT_EQ(Holders(kBrief) + Holders(kReplaced), 6) << "erased although the value lives by one owner's clock";
  for (int n = 1; n <= scene_.size(); ++n) scene_.node(n).JumpClock(minutes(62));
  EXPECT_TRUE(ReadUntil([this] { return Erased(); }, minutes(2)));
  ReadUntil([] { return false; }, seconds(30));
  EXPECT_TRUE(Erased()) << "an expired value came back";
  EXPECT_EQ(Holders(kLong), 3) << "it lives by one owner's clock";
  EXPECT_EQ(Repaired(), repaired) << "equal replicas need no repair, whatever their clocks say";
  EXPECT_EQ(scene_.Troubles(), Values());
}

}  // namespace expiry_test
}  // namespace henge::sim
