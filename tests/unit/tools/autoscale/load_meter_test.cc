#include "tools/autoscale/load_meter.h"

#include <gtest/gtest.h>

#include <limits>

namespace henge::autoscale {
namespace load_meter_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr double kNoBound = std::numeric_limits<double>::infinity();

// A node of two cores that has been up for `up` seconds.
NodeLook NodeAfter(const std::string& name, uint64_t up, double cpu_seconds, uint64_t requests) {
  NodeTotals totals{.uptime_s = up, .cpu_seconds = cpu_seconds, .cores = 2, .requests = requests};
  totals.data_bytes = 300;
  totals.free_bytes = 700;
  return {.name = name, .owns = true, .totals = totals};
}

TEST(LoadMeterTest, TheLoadIsTheDifferenceOverTheWindow) {
  LoadMeter meter(seconds(10));
  EXPECT_EQ(meter.missing(), seconds(10));
  meter.Add({.nodes = {NodeAfter("n1", 100, 50, 1000), NodeAfter("n2", 100, 10, 0)}}, MonotonicTime(seconds(0)));
  meter.Add({.nodes = {NodeAfter("n1", 106, 90, 9000), NodeAfter("n2", 106, 90, 900)}}, MonotonicTime(seconds(6)));
  EXPECT_FALSE(meter.load().has_value()) << "the window is not full";
  EXPECT_EQ(meter.missing(), seconds(4));
  meter.Add({.nodes = {NodeAfter("n1", 110, 60, 3000), NodeAfter("n2", 110, 20, 2000)}}, MonotonicTime(seconds(10)));
  const std::optional<Load> load = meter.load();
  ASSERT_TRUE(load.has_value());
  EXPECT_EQ(load->nodes, 2u);
  EXPECT_DOUBLE_EQ(*load->cpu, 0.5) << "each has used 10 of 20 seconds";
  EXPECT_DOUBLE_EQ(load->requests, 200);
  EXPECT_DOUBLE_EQ(load->disk, 0.3);
  EXPECT_FALSE(load->p99.has_value());
  meter.Forget();
  EXPECT_FALSE(meter.load().has_value());
}

TEST(LoadMeterTest, ATogetherBucketCountsWithItsCommands) {
  LoadMeter meter(seconds(10));
  meter.Add({.nodes = {NodeAfter("n1", 100, 0, 0)}}, MonotonicTime(seconds(0)));
  NodeTotals totals = NodeAfter("n1", 110, 1, 300).totals.value_or(NodeTotals());
  totals.typed_requests = 200;
  totals.typed_commands = 900;
  totals.records = 50;
  totals.together = {{"redis-0", {7, 800, 10, 150}}, {"redis-1", {7, 100, 20, 150}}};
  meter.Add({.nodes = {{.name = "n1", .owns = true, .totals = totals}}}, MonotonicTime(seconds(10)));
  const Load load = meter.load().value_or(Load());
  EXPECT_EQ(load.work.bucket, "redis-0");
  EXPECT_DOUBLE_EQ(load.work.share, 0.9);
  EXPECT_EQ(load.data.bucket, "redis-1");
  EXPECT_DOUBLE_EQ(load.data.share, 0.5);
}

TEST(LoadMeterTest, ReservedCoresCountUnlessTheNodeHasFewer) {
  const auto share_of = [](double cores) {
    LoadMeter meter(seconds(10), cores);
    meter.Add({.nodes = {NodeAfter("n1", 100, 0, 0)}}, MonotonicTime(seconds(0)));
    meter.Add({.nodes = {NodeAfter("n1", 110, 10, 0)}}, MonotonicTime(seconds(10)));
    return meter.load().value_or(Load()).cpu;
  };
  EXPECT_EQ(share_of(0.5), 2.0);
  EXPECT_EQ(share_of(8), 0.5);
}

TEST(LoadMeterTest, OnlyNodesThatHaveWorkedAllTheTimeCount) {
  LoadMeter meter(seconds(10));
  NodeLook silent{.name = "n3", .owns = true}, idle = NodeAfter("n4", 100, 0, 0);
  idle.owns = false;
  meter.Add({.nodes = {NodeAfter("n1", 100, 0, 0), NodeAfter("n2", 100, 70, 9000), silent, idle}},
            MonotonicTime(seconds(0)));
  // n2 has started again, n3 is back, and n4 has no data yet.
  meter.Add({.nodes = {NodeAfter("n1", 110, 20, 100), NodeAfter("n2", 3, 1, 10), NodeAfter("n3", 110, 0, 0), idle}},
            MonotonicTime(seconds(10)));
  const std::optional<Load> load = meter.load();
  ASSERT_TRUE(load.has_value());
  EXPECT_EQ(load->nodes, 1u);
  EXPECT_DOUBLE_EQ(*load->cpu, 1);
  EXPECT_DOUBLE_EQ(load->requests, 10);
}

TEST(LoadMeterTest, ANodeThatDoesNotSayItsCoresHidesTheCpu) {
  LoadMeter meter(seconds(1));
  NodeLook old = NodeAfter("n1", 100, 0, 0);
  old.totals->cores.reset();
  meter.Add({.nodes = {old}}, MonotonicTime(seconds(0)));
  meter.Add({.nodes = {old}}, MonotonicTime(seconds(1)));
  ASSERT_TRUE(meter.load().has_value());
  EXPECT_FALSE(meter.load()->cpu.has_value());
}

TEST(LoadMeterTest, TheSlowestOfAHundredIsFoundAmongAllRequestsOfTheWindow) {
  LoadMeter meter(seconds(1));
  NodeLook first = NodeAfter("n1", 100, 0, 0), second = NodeAfter("n2", 100, 0, 0);
  first.totals->durations = {{0.001, 5000}, {0.01, 5000}, {kNoBound, 700}};  // before the window
  second.totals->durations = {{0.001, 0}, {0.01, 0}, {kNoBound, 0}};
  meter.Add({.nodes = {first, second}}, MonotonicTime(seconds(0)));
  first.totals->durations[0].count += 480;
  second.totals->durations[0].count += 500;
  second.totals->durations[1].count += 20;
  meter.Add({.nodes = {first, second}}, MonotonicTime(seconds(1)));
  // 980 of 1000 take up to 1 ms, and 20 up to 10 ms: the 990th lies in the middle of these.
  ASSERT_TRUE(meter.load()->p99.has_value());
  EXPECT_NEAR(std::chrono::duration<double>(*meter.load()->p99).count(), 0.0055, 1e-6);
}

}  // namespace load_meter_test
}  // namespace henge::autoscale
