// The SDK's Cache on real nodes.
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <thread>

#include "henge/admin.h"
#include "henge/cache.h"
#include "tests/integration/harness/henged_cluster.h"

namespace henge::chaos {
namespace henged_cache_test {

using std::chrono::seconds;

constexpr Millis kTimeout{20'000};
constexpr ComputeOptions kUnhurried{.compute_timeout = seconds(60)};

class HengedCache : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.StartAll());
    const auto version = CreateBucket(cluster_.client_address(0),
                                      {.name = "pages", .kind = "cache", .max_memory_bytes = 1 << 20}, kTimeout);
    ASSERT_TRUE(version.ok()) << version.status();
    for (int i = 0; i < 3; ++i) ASSERT_TRUE(cluster_.AwaitState(i, *version));
    client_ = Client::Connect(cluster_.client_address(0), {.timeout = kTimeout}).value();
    cache_.emplace(*client_, RedisOptions{.bucket = "pages"});
  }

  // Calls GetOrCompute, whose computation runs `meanwhile` and then yields `value`. Returns the result or the error's
  // code.
  std::string Get(
      const absl::StatusOr<std::string>& value, const std::function<void()>& meanwhile = [] {},
      const ComputeOptions& options = kUnhurried) {
    const absl::StatusOr<std::string> got = cache_->GetOrCompute(
        "k", [&] { return meanwhile(), value; }, options);
    return got.value_or(absl::StatusCodeToString(got.status().code()));
  }
  void Run(const std::vector<std::string>& command) {
    ASSERT_TRUE(Redis(*client_, {.bucket = "pages"}).Execute(command).ok());
  }

  HengedCluster cluster_{3};
  std::optional<Client> client_;
  std::optional<Cache> cache_;
};

TEST_F(HengedCache, FiveHundredCallersComputeOnceForEachExpiry) {
  constexpr int kCallers = 500;
  for (const char* value : {"first", "", "third"}) {
    std::atomic<int> begun = 0;
    std::atomic<int> computed = 0;
    const auto await_all = [&] {
      for (++computed; begun < kCallers;) std::this_thread::yield();
    };
    std::vector<std::future<std::string>> callers(kCallers);
    for (auto& caller : callers)
      caller = std::async(std::launch::async, [&] { return ++begun, Get(value, await_all); });
    for (auto& caller : callers) EXPECT_EQ(caller.get(), value);
    EXPECT_EQ(computed, 1);
    Run({"PEXPIRE", "k", "1"});
    while (client_->Get("k", {.bucket = "pages"}).value().values.size() == 1) std::this_thread::yield();
  }
}

TEST_F(HengedCache, AWinnerThatHangsOrFailsHoldsNobodyUpForLong) {
  EXPECT_EQ(Get(absl::InternalError("")), "INTERNAL");
  EXPECT_EQ(Get("slow", [&] { EXPECT_EQ(Get("second"), "second"); },
                {.compute_timeout = seconds(1), .wait_timeout = seconds(3)}),
            "slow");
  EXPECT_EQ(Get("unused"), "second");
}

TEST_F(HengedCache, AWinnerThatIsSlowKeepsItsClaim) {
  const auto wait_in_vain = [&] { EXPECT_EQ(Get("unused", [] {}, {.wait_timeout = seconds(4)}), "DEADLINE_EXCEEDED"); };
  EXPECT_EQ(Get("slow", wait_in_vain, {.compute_timeout = seconds(3)}), "slow");
  EXPECT_EQ(Get("unused"), "slow");
}

TEST_F(HengedCache, OthersGetTheOldValueMeanwhileAndADeleteBeatsTheNewOne) {
  const auto give_up = [&] { EXPECT_EQ(Get("unused", [] {}, {.wait_timeout = Millis(20)}), "DEADLINE_EXCEEDED"); };
  EXPECT_EQ(Get("a", give_up), "a");
  ASSERT_TRUE(cache_->Invalidate("k", seconds(100)).ok());
  EXPECT_EQ(Get("b", [&] { EXPECT_EQ(Get("unused"), "a"); }), "b");
  Run({"EXPIRE", "k", "100"});
  EXPECT_EQ(Get("outdated", [&] { Run({"DEL", "k"}); }, {.refresh_before = seconds(200)}), "outdated");
  const std::string too_large(1 << 20, 'x');
  EXPECT_TRUE(Get(too_large) == too_large);
  EXPECT_EQ(Get("c"), "c");
  EXPECT_EQ(Get("unused", [] {}, {.ttl = seconds(-1)}), "INVALID_ARGUMENT");
}

}  // namespace henged_cache_test
}  // namespace henge::chaos
