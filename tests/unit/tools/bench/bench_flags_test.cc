#include "tools/bench/bench_flags.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <CLI/CLI.hpp>

#include <sstream>

#include "tests/unit/tools/bench/fake_targets.h"
#include "tools/bench/run_bench_on.h"

namespace henge::bench {
namespace bench_flags_test {

using testing::HasSubstr;

// Returns the parser's exit status, 0 if it parsed the line.
int Parse(const std::string& line, BenchFlags& flags) {
  CLI::App app("test", "bench");
  DeclareBenchFlags(app, flags);
  std::ostringstream out, err;
  try {
    app.parse(line);
  } catch (const CLI::ParseError& error) {
    return app.exit(error, out, err);
  }
  return 0;
}

TEST(BenchFlagsTest, DefaultsAreValid) {
  BenchFlags flags;
  ASSERT_EQ(Parse("", flags), 0);
  EXPECT_TRUE(ValidateBenchOptions(flags.options).ok());
  EXPECT_TRUE(flags.options.prefill);
  EXPECT_FALSE(flags.json);
}

TEST(BenchFlagsTest, EveryOptionLands) {
  BenchFlags flags;
  ASSERT_EQ(
      Parse("--keys 5 --key-prefix p --pattern zipfian,uniform --theta 0.5 --value-size 64-1024 --read-share 0,0.5,1 "
            "--rate 100 --arrivals poisson --in-flight-max 9 --warm-up 0 --seconds 3 --prefill-clients 7 --seed 8 "
            "--watch-pid 1,2 --json --announce",
            flags),
      0);
  const BenchOptions& options = flags.options;
  EXPECT_EQ(options.workload.keys, 5u);
  EXPECT_EQ(options.workload.key_prefix, "p");
  EXPECT_EQ(options.patterns, (std::vector{KeyPattern::kZipfian, KeyPattern::kUniform}));
  EXPECT_EQ(options.workload.theta, 0.5);
  EXPECT_EQ(options.workload.value_size.bytes_min, 64u);
  EXPECT_EQ(options.workload.value_size.bytes_max, 1024u);
  EXPECT_THAT(options.read_shares, testing::ElementsAre(0, 0.5, 1));
  EXPECT_EQ(options.rate_ops_per_s, 100);
  EXPECT_EQ(options.arrivals, ArrivalKind::kPoisson);
  EXPECT_EQ(options.in_flight_max, 9u);
  EXPECT_EQ(options.warm_up_s, 0);
  EXPECT_EQ(options.seconds, 3);
  EXPECT_TRUE(options.prefill);
  EXPECT_EQ(options.prefill_clients, 7u);
  EXPECT_EQ(options.seed, 8u);
  EXPECT_THAT(options.watch_pids, testing::ElementsAre(1, 2));
  EXPECT_TRUE(flags.json);
  EXPECT_TRUE(flags.announce);
}

TEST(BenchFlagsTest, AClosedLoopHasOptionsOfItsOwn) {
  BenchFlags flags;
  ASSERT_EQ(Parse("--clients 1,64,256 --no-prefill", flags), 0);
  EXPECT_THAT(flags.options.clients, testing::ElementsAre(1, 64, 256));
  EXPECT_FALSE(flags.options.prefill);
}

TEST(BenchFlagsTest, TheLinesOfTheFirstReleaseAreTaken) {
  for (const char* line : {"--clients 4 --rate 100", "--arrivals poisson", "--in-flight-max 9", "--theta 0.5",
                           "--no-prefill --prefill-clients 7", "--prefill"}) {
    BenchFlags flags;
    EXPECT_EQ(Parse(line, flags), 0) << line;
  }
}

TEST(BenchFlagsTest, OneValueSizeIsBothEnds) {
  BenchFlags flags;
  ASSERT_EQ(Parse("--value-size 100", flags), 0);
  EXPECT_EQ(flags.options.workload.value_size.bytes_min, 100u);
  EXPECT_EQ(flags.options.workload.value_size.bytes_max, 100u);
}

TEST(BenchFlagsTest, WrongValuesAreUsageErrors) {
  for (const char* line : {"--value-size big", "--value-size 1-", "--value-size -5", "--pattern zipf", "--arrivals now",
                           "--clients 1,x", "--ops 5 --seconds 3", "--nonsense"}) {
    BenchFlags flags;
    EXPECT_NE(Parse(line, flags), 0) << line;
  }
}

TEST(BenchFlagsTest, WhatIsNoFiniteNumberIsRefused) {
  for (const char* line : {"--rate nan", "--rate inf", "--seconds nan", "--seconds 1e300", "--warm-up inf"}) {
    BenchFlags flags;
    ASSERT_EQ(Parse(line, flags), 0) << line;
    EXPECT_FALSE(ValidateBenchOptions(flags.options).ok()) << line;
  }
}

TEST(BenchFlagsTest, SizesAndTimesAreReadAsPeopleWriteThem) {
  BenchFlags flags;
  ASSERT_EQ(Parse("--value-size 1KiB-1.5MB --seconds 1m30s --warm-up 500ms", flags), 0);
  EXPECT_EQ(flags.options.workload.value_size.bytes_min, 1024u);
  EXPECT_EQ(flags.options.workload.value_size.bytes_max, 1'500'000u);
  EXPECT_EQ(flags.options.seconds, 90);
  EXPECT_EQ(flags.options.warm_up_s, 0.5);
}

class FailsOnce : public InlineTarget {
  void Serve(uint64_t index, std::string_view key, std::string_view value, Done done) override {
    outcome.status = keys.size() == 3 ? absl::UnavailableError("away") : absl::OkStatus();
    InlineTarget::Serve(index, key, value, std::move(done));
  }
};

TEST(RunBenchOnTest, OneFailedRequestFailsTheRunUnlessThatIsAllowed) {
  BenchFlags flags;
  ASSERT_EQ(Parse("--keys 10 --ops 10 --warm-up 0 --no-prefill --read-share 0 --clients 1", flags), 0);
  std::ostringstream out, err;
  FailsOnce target, again;
  const absl::Status failed = RunBenchOn(target, flags, out, err, false);
  EXPECT_TRUE(absl::IsUnavailable(failed));
  EXPECT_THAT(std::string(failed.message()), testing::AllOf(HasSubstr("1 of 10 requests failed"), HasSubstr("away")));
  EXPECT_THAT(out.str(), HasSubstr("put")) << "the results are printed all the same";
  flags.allow_errors = true;
  EXPECT_TRUE(RunBenchOn(again, flags, out, err, false).ok());
}

TEST(RunBenchOnTest, TheStatusTellsSuccessUsageAndFailure) {
  BenchFlags flags;
  flags.options.workload.keys = 10;
  flags.options.ops = 10;
  flags.options.warm_up_s = 0;
  std::ostringstream out, err;
  InlineTarget target;
  EXPECT_TRUE(RunBenchOn(target, flags, out, err, false).ok());
  EXPECT_THAT(out.str(), HasSubstr("put"));
  EXPECT_EQ(err.str(), "");

  target.outcome.status = absl::UnavailableError("away");
  const absl::Status no_prefill = RunBenchOn(target, flags, out, err, false);
  EXPECT_TRUE(absl::IsUnavailable(no_prefill));
  EXPECT_THAT(std::string(no_prefill.message()), HasSubstr("away"));
  flags.options.prefill = false;
  EXPECT_TRUE(absl::IsUnavailable(RunBenchOn(target, flags, out, err, false)));

  flags.options.workload.theta = 2;
  const absl::Status wrong = RunBenchOn(target, flags, out, err, false);
  EXPECT_TRUE(absl::IsInvalidArgument(wrong));
  EXPECT_THAT(std::string(wrong.message()), HasSubstr("--theta 2"));
  EXPECT_EQ(err.str(), "");
}

}  // namespace bench_flags_test
}  // namespace henge::bench
