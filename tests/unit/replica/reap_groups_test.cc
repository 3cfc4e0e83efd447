// When rounds of reaping begin, and how fast members take their records.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "replica/reaping/reap_member.h"
#include "replica/reaping/reaper.h"
#include "tests/unit/replica/replica_rig.h"

namespace henge::node_test {
namespace reap_groups_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

// A shard of the first member of two, with four partitions. The other member answers no call, so no round ends.
class ReapGroupsTest : public ::testing::Test {
 protected:
  static constexpr uint32_t kPartitions = 4;
  static constexpr uint32_t kShards = uint32_t{kPartitionCount} / kPartitions;

  ReapGroupsTest() : rig_(2) {
    EXPECT_TRUE(rig_.engine.OpenTrees(rig_.ring->cluster()).ok());
    ClusterState state = rig_.ring->state();
    for (uint32_t i = 0; i < kPartitions; ++i) state.owners[PartitionAt(i).value()] = {MemberId(1), MemberId(2)};
    rig_.ring = std::make_shared<const Ring>(std::move(state));
    rig_.Restart();
    ReapingStart start;
    start.store = [this](PartitionId, const PartitionEras&, Closure written) { rig_.loop.Post(std::move(written)); };
    member_ = std::make_unique<ReapMember>(
        ReapMember::Parts{MemberId(1), rig_.engine, *rig_.replica, nullptr, recovery_, books_, figures_, *rounds_},
        Environment(), start, rig_.ring, [](const std::vector<PartitionId>&) {});
  }

  static PartitionId PartitionAt(uint32_t index) { return PartitionId(static_cast<uint16_t>(index * kShards)); }
  static std::string KeyAt(int index) { return "key" + std::to_string(index); }
  ShardEnvironment Environment() { return {rig_.clock, rig_.loop, rig_.random, rig_.transport, rig_.tracer}; }

  void Store(uint32_t partition, int records, const Object& object) {
    for (int i = 0; i < records; ++i) {
      rig_.engine.records[RecordKey{PartitionAt(partition), BucketId(1), KeyAt(i)}].object = object.Encode();
    }
  }
  void Start(ReapingOptions options = {}) {
    reaper_ = std::make_unique<Reaper>(options, AntiEntropyPlace{.self = MemberId(1), .shards = kShards}, Environment(),
                                       rig_.engine, *member_, books_, figures_, ReapBudgets{*reads_, *rounds_},
                                       rig_.ring, [](PartitionId) {});
    reaper_->Start();
  }
  // When the rounds have begun. Each one begins with a call to the other member.
  std::vector<MonotonicTime> Begins() const {
    std::vector<MonotonicTime> begins;
    begins.reserve(rig_.transport.sent.size());
    for (const auto& call : rig_.transport.sent) begins.push_back(call.deadline - ReapingOptions().call_time_max);
    return begins;
  }

  const Object deleted_ = MakeObject({{.store = 1, .counter = 1, .tombstone = true}});
  ReplicaRig rig_;
  Recovery recovery_;
  ReapBooks books_;
  ReapingFigures figures_;
  std::unique_ptr<BackgroundBudget> reads_ = std::make_unique<BackgroundBudget>();
  std::optional<BackgroundBudget> rounds_{std::in_place};
  std::unique_ptr<ReapMember> member_;
  std::unique_ptr<Reaper> reaper_;
};

TEST_F(ReapGroupsTest, TheRoundsOfAGroupBeginInTheSameTurn) {
  for (uint32_t i = 0; i < kPartitions; ++i) Store(i, 1, deleted_);
  Start();
  rig_.loop.Pass(seconds(20));
  const std::vector<MonotonicTime> begins = Begins();
  ASSERT_EQ(begins.size(), kPartitions);
  EXPECT_TRUE(begins[0] == begins[3]);
}

TEST_F(ReapGroupsTest, AFullGroupTakesNoMoreRounds) {
  rounds_.emplace(BackgroundBudgetOptions{.bytes_per_second_max = 1 << 20});
  for (uint32_t i = 0; i < kPartitions; ++i) Store(i, 300, deleted_);
  Start();
  rig_.loop.Pass(seconds(20));
  const std::vector<MonotonicTime> begins = Begins();
  ASSERT_EQ(begins.size(), kPartitions);
  EXPECT_TRUE(begins[0] == begins[1]);
  EXPECT_TRUE(begins[1] < begins[2]) << "two rounds have 600 records";
  EXPECT_TRUE(begins[2] == begins[3]);
}

// The first check reads all records, which may take hours. Here it takes 100 s.
TEST_F(ReapGroupsTest, ARoundBeginsWhileOtherPartitionsAreRead) {
  Store(0, 100, MakeObject({{.store = 1, .counter = 1, .value = std::string(1000, 'v')}}));
  Store(1, 1, deleted_);
  reads_ = std::make_unique<BackgroundBudget>(BackgroundBudgetOptions{.bytes_per_second_max = 1000});
  Start({.page_bytes = 1000});
  rig_.loop.Pass(seconds(30));
  EXPECT_EQ(Begins().size(), 1u);
}

TEST_F(ReapGroupsTest, RequestsThatAreSlowDuringARoundDelayTheNextOnes) {
  rounds_.emplace(PatientBudget({}));
  const double rate_max = rounds_->rate();
  Store(0, 1000, deleted_);
  Start();
  for (int i = 0; i < 2000 && Begins().empty(); ++i) rig_.loop.Pass(milliseconds(10));
  ASSERT_EQ(Begins().size(), 1u);
  rig_.loop.Pass(milliseconds(115));
  for (int i = 0; i < 10; ++i) rounds_->ObserveForeground(milliseconds(60), rig_.clock.now);
  rounds_->Take(0, rig_.clock.now + seconds(2));
  EXPECT_LT(rounds_->rate(), rate_max * 0.5) << "requests that are not slow leave half of it";
}

// Clients' requests wait meanwhile, so all owners take a few records at a time.
TEST_F(ReapGroupsTest, AMemberReadsTheRecordsOfARoundInSlots) {
  const auto time_for = [this](int records, uint64_t bytes_per_second, uint32_t round) {
    rounds_.emplace(BackgroundBudgetOptions{.bytes_per_second_max = bytes_per_second});
    ReapRequest request{.partition = PartitionAt(0), .state = rig_.ring->version(), .call = {.round = Era(round)}};
    for (int i = 0; i < records; ++i) request.records.push_back({.bucket = BucketId(1), .key = KeyAt(i)});
    std::optional<ReapReply> answer;
    const auto ask = [&] { member_->Serve(request, [&answer](ReapReply reply) { answer = std::move(reply); }); };
    ask();
    int time_ms = 0;
    for (; !answer.has_value() && time_ms < 10'000; ++time_ms) {
      rig_.loop.Pass(milliseconds(1));
      if (answer.has_value() && answer->answer == ReapAnswer::kWorking) {
        answer.reset();
        ask();
      }
    }
    return time_ms;
  };
  // 12,288 records in a second: 2,048 of rounds that this member leads, as many of two others, each of them twice.
  EXPECT_NEAR(time_for(600, 1 << 20, 1), 48, 5);
  EXPECT_NEAR(time_for(600, 1 << 19, 2), 96, 5);
  EXPECT_LT(time_for(1000, 1 << 10, 3), 250) << "other leaders may be faster than this one";
}

// The budget has room for two records in a second, and clients delete more than 1,000.
TEST_F(ReapGroupsTest, RoundsKeepUpWithWhatClientsDelete) {
  rounds_.emplace(BackgroundBudgetOptions{.bytes_per_second_max = 1 << 10});
  Store(0, 1, deleted_);
  Start();
  books_.deletes = 20'000;
  rig_.loop.Pass(seconds(16));
  ASSERT_EQ(Begins().size(), 1u);
  rounds_->Take(0, rig_.clock.now + seconds(1));
  EXPECT_GT(rounds_->rate(), 3 * 1000 * kReapRecordBytes);
}

}  // namespace reap_groups_test
}  // namespace henge::node_test
