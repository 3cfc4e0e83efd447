// Writes of many threads to one key, through the SDK and real processes: each acknowledged change counts once.
#include <signal.h>

#include <atomic>
#include <chrono>
#include <string>
#include <thread>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "henge/admin.h"
#include "henge/client.h"
#include "tests/integration/harness/henged_cluster.h"
#include "tests/integration/harness/update_load.h"

namespace henge::chaos {
namespace henged_update_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;

class HengedUpdateTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.StartAll());
    for (int i = 0; i < 3; ++i) ASSERT_TRUE(cluster_.AwaitState(i, 2));
    const auto made = CreateBucket(cluster_.client_address(0), {.name = "strict", .mode = "strict"}, seconds(10));
    ASSERT_TRUE(made.ok()) << made.status();
    for (int i = 0; i < 3; ++i) ASSERT_TRUE(cluster_.AwaitState(i, *made));
    clients_ = ClientsOf(
        absl::StrCat(cluster_.client_address(0), ",", cluster_.client_address(1), ",", cluster_.client_address(2)));
  }

  // Stops one node after the other, each for longer than clients wait for it.
  std::thread StopNodesUntil(const std::atomic<bool>& end) {
    return std::thread([&] {
      for (int i = 0; !end; i = (i + 1) % 3) {
        cluster_.process(i).Signal(SIGSTOP);
        std::this_thread::sleep_for(milliseconds(800));
        cluster_.process(i).Signal(SIGCONT);
        std::this_thread::sleep_for(milliseconds(400));
      }
    });
  }

  HengedCluster cluster_{3};
  std::vector<Client> clients_;
};

TEST_F(HengedUpdateTest, EveryChangeCountsOnce) {
  for (const std::string bucket : {"default", "strict"}) {
    UpdateLoad load(clients_, [&](Client& client, int, int) {
      return client.Update("n", CountUp, nullptr, {.bucket = bucket, .timeout = seconds(30)});
    });
    load.Finish();
    EXPECT_EQ(load.applied(), UpdateLoad::kChanges) << bucket;
    EXPECT_THAT(clients_[0].Get("n", {.bucket = bucket})->values, ElementsAre(std::to_string(UpdateLoad::kChanges)))
        << bucket;
  }
}

TEST_F(HengedUpdateTest, AStrictBucketCountsEveryAcknowledgedChangeOnceWhileNodesStop) {
  std::atomic<bool> end = false;
  std::thread faults = StopNodesUntil(end);
  const CallOptions options{.bucket = "strict", .timeout = seconds(30)};
  UpdateLoad load(clients_, [&](Client& client, int, int) { return client.Update("n", CountUp, nullptr, options); });
  load.Finish();
  end = true;
  faults.join();
  const int count = CountIn(clients_[0], "n", options);
  EXPECT_GE(count, load.applied());
  EXPECT_LE(count, load.applied() + load.unknown());
  EXPECT_GE(load.applied(), UpdateLoad::kChanges * 9 / 10) << load.unknown() << " are in doubt";
}

TEST_F(HengedUpdateTest, ASloppyBucketKeepsEveryAcknowledgedChangeWithAResolverWhileNodesStop) {
  std::atomic<bool> end = false;
  std::thread faults = StopNodesUntil(end);
  UpdateLoad load(clients_, [](Client& client, int thread, int number) {
    const auto add = [&](const ReadResult& now) {
      return Change::Write(absl::StrCat(now.found() ? now.values[0] : "", thread, ".", number, "\n"));
    };
    return client.Update("lines", add, ResolveByUnionOfLines(), {.timeout = seconds(30)});
  });
  load.Finish();
  end = true;
  faults.join();
  const auto read = clients_[0].Get("lines", {.quorum = Quorum::Of(3), .timeout = seconds(30)});
  ASSERT_TRUE(read.ok()) << read.status();
  const std::string merged = *ResolveByUnionOfLines()(read->values);
  const std::vector<std::string> lines = absl::StrSplit(merged, '\n', absl::SkipEmpty());
  EXPECT_GE(static_cast<int>(lines.size()), load.applied());
  EXPECT_LE(static_cast<int>(lines.size()), load.applied() + load.unknown());
}

TEST_F(HengedUpdateTest, TheSamePutAHundredTimesLeavesOneValue) {
  Client client = clients_[0];
  for (int i = 0; i < 100; ++i) {
    const WriteResult put = client.Put("greeting", "hello");
    ASSERT_TRUE(put.ok()) << put.status;
  }
  EXPECT_THAT(client.Get("greeting")->values, ElementsAre("hello"));
}

}  // namespace henged_update_test
}  // namespace henge::chaos
