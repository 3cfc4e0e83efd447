#include "tools/cli/doctor/redis_checks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <utility>

namespace henge::cli {
namespace redis_checks_test {

using ::testing::HasSubstr;

FigureView Counted(const std::string& name, const std::string& label, uint64_t lately, uint64_t before = 0) {
  return {.name = "henge_" + name, .labels = {{"any", label}}, .value = before + lately, .lately = lately};
}

std::string Found(std::vector<FigureView> figures) {
  NodeStatus status;
  status.figures = std::move(figures);
  std::vector<Finding> findings;
  CheckRedisSide("n1", status, &findings);
  std::string text;
  for (const Finding& finding : findings) text += finding.problem + "\n";
  return text;
}

TEST(RedisChecksTest, WhatHurtsNowIsFound) {
  EXPECT_THAT(Found({Counted("typed_replies_total", "false", 7)}), HasSubstr("7 commands without a majority"));
  EXPECT_THAT(Found({Counted("terms_lost_total", "", 4), Counted("terms_total", "won", 4)}), HasSubstr("lost 4 terms"));
  EXPECT_THAT(
      Found({Counted("typed_replies_total", "true", 1), Counted("loop_busy_microseconds_total", "1", 18'000'000),
             Counted("loop_idle_microseconds_total", "1", 2'000'000),
             Counted("loop_idle_microseconds_total", "0", 20'000'000)}),
      HasSubstr("shard 1 is busy 90 %"));
  EXPECT_THAT(
      Found({Counted("typed_largest_collection_bytes", "", 9), Counted("typed_collection_limit_bytes", "", 10)}),
      HasSubstr("OOM"));
  EXPECT_THAT(Found({Counted("memcached_evicted_total", "", 2)}), HasSubstr("closed 2 connections"));
  EXPECT_THAT(
      Found({Counted("cache_hits_total", "pages", 500, 9000), Counted("cache_misses_total", "pages", 500, 1000)}),
      HasSubstr("pages has fallen from 90 % to 50 %"));
}

TEST(RedisChecksTest, ThePastAndOneFailoverAreNoFindings) {
  EXPECT_EQ(Found({Counted("typed_replies_total", "false", 0, 7), Counted("resp_evicted_total", "", 0, 3),
                   Counted("terms_lost_total", "", 5000), Counted("cache_hits_total", "cold", 100, 1000),
                   Counted("cache_misses_total", "cold", 900, 9000)}),
            "");
}

}  // namespace redis_checks_test
}  // namespace henge::cli
