#include "core/base/figures.h"

#include <gtest/gtest.h>

#include <chrono>

namespace henge {
namespace figures_test {

using std::chrono::microseconds;
using std::chrono::seconds;

struct Sample : FigureSet {
  Counter gets{this, "x_requests_total", "Requests.", {"method", "get"}};
  Counter puts{this, "x_requests_total", "", {"method", "put"}};
  Gauge open{this, "x_open", "Open ones."};
  Gauge oldest{this, "x_oldest_seconds", "The oldest one's age.", FigureKind::kGaugeMax};
  SharedCounter shared{this, "x_shared_total", "From many threads."};
  Histogram durations{this, "x_duration_seconds", "Durations."};
};

Sample Counted(uint64_t gets, uint64_t oldest) {
  Sample sample;
  sample.gets += gets;
  ++sample.puts;
  sample.open = 3;
  sample.oldest = oldest;
  ++sample.shared;
  return sample;
}

TEST(FiguresTest, ACopyKeepsTheNumbersOfItsMoment) {
  Sample sample = Counted(5, 7);
  const Sample copy = sample;
  ++sample.gets;
  FigureList list;
  list.Add(copy);
  EXPECT_EQ(list.Of("x_requests_total", "get"), 5u);
  EXPECT_EQ(sample.gets, 6u);
}

TEST(FiguresTest, ShardsAddUpByNameAndLabel) {
  FigureList sum;
  sum.Add(Counted(5, 7));
  FigureList other;
  other.Add(Counted(10, 4));
  sum.Add(other);
  EXPECT_EQ(sum.readings().size(), 6u);
  EXPECT_EQ(sum.Of("x_requests_total", "get"), 15u);
  EXPECT_EQ(sum.Of("x_requests_total"), 17u);
  EXPECT_EQ(sum.Of("x_open"), 6u);
  EXPECT_EQ(sum.Of("x_oldest_seconds"), 7u) << "an age is no sum";
  EXPECT_EQ(sum.Of("x_shared_total"), 2u);
  EXPECT_EQ(sum.Of("x_unknown"), 0u);

  Sample typed = Counted(5, 7);
  typed.Add(Counted(10, 9));
  EXPECT_EQ(typed.gets, 15u);
  EXPECT_EQ(typed.oldest, 9u);
}

TEST(FiguresTest, TheLongestRequestAndALongCompactionHaveFiniteBuckets) {
  Sample sample;
  sample.durations.Observe(std::chrono::hours(1) + seconds(1));
  sample.durations.Observe(std::chrono::hours(20));
  FigureList list;
  list.Add(sample);
  EXPECT_EQ(list.readings().back().values[Histogram::kBounds.size()], 0u);
}

TEST(FiguresTest, AHistogramCountsByBucket) {
  Sample sample;
  sample.durations.Observe(microseconds(-1));
  sample.durations.Observe(microseconds(100));
  sample.durations.Observe(microseconds(101));
  sample.durations.Observe(std::chrono::hours(25));
  FigureList list;
  list.Add(sample);
  const std::vector<uint64_t>& values = list.readings().back().values;
  ASSERT_EQ(values.size(), Histogram::kBounds.size() + 2);
  EXPECT_EQ(values[0], 2u) << "a bound belongs to its bucket";
  EXPECT_EQ(values[1], 1u);
  EXPECT_EQ(values[Histogram::kBounds.size()], 1u);
  EXPECT_EQ(values.back(), 90'000'000'201u);
}

}  // namespace figures_test
}  // namespace henge
