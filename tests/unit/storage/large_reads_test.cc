// However many large records are asked for at once, only a few are in memory together.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "storage/records/replica_store.h"
#include "tests/unit/storage/hint_test_support.h"
#include "tests/unit/storage/test_support.h"

namespace henge::storage_test {
namespace large_reads_test {

constexpr int kReads = 60;
constexpr size_t kValueBytes = size_t{1} << 20;

class LargeReadsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    sim.options.write_buffer_bytes = 4 * kValueBytes;
    ASSERT_TRUE(sim.Open().ok());
    ASSERT_TRUE(sim.Put("large", std::string(kValueBytes, 'v')).ok());
    ASSERT_TRUE(sim.Put("small", "v").ok());
  }

  SimStore sim;
};

TEST_F(LargeReadsTest, TheLoopReadsOnlySomeAtOnce) {
  const RecordKey key = Key("large");
  const std::vector<const RecordKey*> keys(kReads, &key);
  const std::vector<StoreEngine::ReadResult> results = sim.engine->ReadCached(keys);
  ASSERT_EQ(results.size(), keys.size());
  EXPECT_EQ(std::ranges::count_if(results, [](const auto& result) { return result.ok(); }), 8);
  EXPECT_EQ(results.back().status().code(), absl::StatusCode::kUnavailable);
}

TEST_F(LargeReadsTest, WorkersPutLargeRecordsOffWhileTheLoopIsBehind) {
  int read = 0;
  int put_off = 0;
  for (int i = 0; i <= kReads; ++i) {
    sim.engine->ReadBlocking({Key(i < kReads ? "large" : "small")}, sim.loop, [&](const auto& results) {
      read += results.at(0).ok() ? 1 : 0;
      put_off += absl::IsAborted(results.at(0).status()) ? 1 : 0;
    });
  }
  sim.Settle();
  EXPECT_EQ(read, 16 + 1);
  EXPECT_EQ(put_off, kReads - 16);
  EXPECT_EQ(sim.Get("large").size(), kValueBytes) << "there is room again";
}

TEST_F(LargeReadsTest, EveryReadIsAnsweredInTheEnd) {
  ReplicaStore store(*sim.engine, sim.loop);
  int whole = 0;
  for (int i = 0; i < kReads; ++i) {
    store.Read(Key("large"), [&whole](const auto& record) { whole += record.value()->object.size() == kValueBytes; });
  }
  for (int turn = 0; turn < kReads && whole < kReads; ++turn) {
    sim.workers.RunAll();
    sim.loop.RunTurn();
  }
  EXPECT_EQ(whole, kReads);
}

TEST(LargeHintReadsTest, TheWorkerWaitsForTheLoop) {
  SimHints hints;
  ASSERT_TRUE(hints.Open().ok());
  ASSERT_TRUE(hints.Commit({PutHint(1, "large", std::string(kValueBytes, 'v'))}).ok());
  int whole = 0;
  for (int i = 0; i < kReads; ++i) {
    hints.store->Read({HintFor(1, "large")}, hints.base.loop,
                      [&whole](const auto& read) { whole += read.at(0).value()->object.size() == kValueBytes; });
  }
  hints.base.workers.RunAll();
  hints.base.loop.RunTurn();
  EXPECT_EQ(whole, 16);
  hints.Settle();
  EXPECT_EQ(whole, kReads);
}

}  // namespace large_reads_test
}  // namespace henge::storage_test
