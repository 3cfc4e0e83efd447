// Many ranges at once on one shard, whose node is 100 ms away from the others.
#include <algorithm>

#include "tests/scenario/ranges/range_scene.h"

namespace henge::sim {
namespace range_load_test {

using std::chrono::milliseconds;

constexpr Duration kRoundTrip = milliseconds(200);

class RangeLoadScenario : public RangeScene {
 protected:
  struct Served {
    absl::Status status;
    size_t entries = 0;
    Duration time{0};
  };

  explicit RangeLoadScenario(size_t memory = CoordinatorOptions().in_flight_bytes_max)
      : RangeScene(OptionsWith(memory)) {}

  static SceneOptions OptionsWith(size_t memory) {
    SceneOptions options{.link = {.delay_min = kRoundTrip / 2}};
    options.coordinator.in_flight_bytes_max = memory;
    return options;
  }

  // Sends `count` ranges to the first owner, one after each `pause`, and waits for their answers.
  std::vector<Served> Send(const RangeQuery& query, size_t count, Duration pause) {
    Node& node = scene_.node(owners_[0]).node();
    const auto served = std::make_shared<std::vector<Served>>();
    for (size_t i = 0; i < count; ++i) {
      node.Range(*node.door().Admit({}, query), [this, served, sent = scene_.scheduler().now()](RangeResult&& page) {
        served->push_back({page.status, page.entries.size(), scene_.scheduler().now() - sent});
      });
      scene_.Run(pause);
    }
    EXPECT_TRUE(scene_.Until([&] { return served->size() == count; }, kPatience));
    return *served;
  }
};

TEST_F(RangeLoadScenario, SmallRangesTakeOneRoundTrip) {
  Fill(1);
  for (const Duration pause : {Duration(milliseconds(3)), Duration{0}}) {
    for (const Served& one : Send({.prefix = "{u1}:"}, 600, pause)) {
      ASSERT_EQ(one.status, absl::OkStatus());
      ASSERT_EQ(one.entries, 1U);
      ASSERT_LT(one.time, kRoundTrip * 3 / 2);
    }
  }
}

TEST_F(RangeLoadScenario, RangesOfMiddleSizeStillFillTheirPages) {
  for (int i = 0; i < 10; ++i) scene_.Put(owners_[0], absl::StrCat("{u1}:", i), std::string(4000, 'v'), {.quorum = 3});
  for (const Served& one : Send({.prefix = "{u1}:"}, 150, Duration{0})) {
    ASSERT_EQ(one.status, absl::OkStatus());
    ASSERT_EQ(one.entries, 10U);
  }
}

class ScarceMemoryRangeScenario : public RangeLoadScenario {
 protected:
  static constexpr size_t kMemory = size_t{1} << 20;
  ScarceMemoryRangeScenario() : RangeLoadScenario(kMemory) {}
};

// Each range holds its own replica's answer for a round trip. So the ranges that end within one round trip were all in
// memory together.
TEST_F(ScarceMemoryRangeScenario, LargeRecordsCountHoweverFewBytesARangeAsksFor) {
  constexpr size_t kValueBytes = kMemory / 8;
  ASSERT_TRUE(scene_.Put(owners_[0], "{u1}:large", std::string(kValueBytes, 'v'), {.quorum = 3}).status.ok());
  for (const uint32_t bytes_max : {1U, 64U << 10}) {
    const std::vector<Served> served =
        Send({.prefix = "{u1}:", .bytes_max = bytes_max, .budget = std::chrono::seconds(10)}, 40, Duration{0});
    for (const Served& one : served) {
      ASSERT_EQ(one.status, absl::OkStatus());
      const auto is_beside = [&](const Served& other) {
        return other.time <= one.time && other.time > one.time - kRoundTrip / 2;
      };
      ASSERT_LE(static_cast<size_t>(std::ranges::count_if(served, is_beside)), kMemory / kValueBytes);
    }
  }
}

TEST_F(ScarceMemoryRangeScenario, ATinyRangeDoesNotQueueBehindLargeOnes) {
  Fill(1);
  ASSERT_TRUE(scene_.Put(owners_[0], "{u1}large", std::string(kMemory / 4, 'v'), {.quorum = 3}).status.ok());
  Node& node = scene_.node(owners_[0]).node();
  for (int i = 0; i < 20; ++i) node.Range(*node.door().Admit({}, RangeQuery{.prefix = "{u1}l"}), [](RangeResult&&) {});
  for (const Served& one : Send({.prefix = "{u1}:"}, 100, milliseconds(5))) {
    ASSERT_EQ(one.entries, 1U) << one.status;
    ASSERT_LT(one.time, kRoundTrip * 3 / 2);
  }
}

}  // namespace range_load_test
}  // namespace henge::sim
