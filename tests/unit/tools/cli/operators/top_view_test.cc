#include "tools/cli/top/top_view.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>

namespace henge::cli {
namespace top_view_test {

using testing::HasSubstr;
using testing::Not;
using testing::SizeIs;
using testing::StartsWith;

constexpr size_t kWidth = 80;

// Two seconds lie between the looks. n1 served 2000 requests in 1 ms, n2 200 in 100 ms.
class TopViewTest : public testing::Test {
 protected:
  TopViewTest() {
    before_.members = {{.name = "n1", .state = "serving", .requests = 1000, .durations = {{0.001, 1000}}},
                       {.name = "n2", .state = "serving", .requests = 50, .durations = {{0.001, 50}}},
                       {.name = "n3", .state = "unreachable"}};
    now_ = before_;
    now_.at = before_.at + std::chrono::seconds(2);
    now_.summary = std::string(200, 's');
    now_.members[0].requests = 3000;
    now_.members[0].durations[0.001] = 3000;
    now_.members[0].cpu_seconds = 1;
    now_.members[1].requests = 250;
    now_.members[1].durations[0.1] = 200;
    now_.members[1].hints = 7;
  }

  std::vector<std::string> Lines(TopOrder order = TopOrder::kName, size_t height = 100) const {
    return TopLines(before_, now_, order, kWidth, height);
  }

  TopLook before_, now_;
};

TEST_F(TopViewTest, ShowsRatesBetweenTwoLooks) {
  const std::vector<std::string> lines = Lines();
  EXPECT_THAT(lines[0], StartsWith("1100 requests/s, p99 100 ms, 7 hints, 0 partitions moving"));
  EXPECT_THAT(lines[4], AllOf(StartsWith("n1 "), HasSubstr("1000 "), HasSubstr("1 ms"), HasSubstr(" 50 %")));
  EXPECT_THAT(lines[5], AllOf(StartsWith("n2 "), HasSubstr("100 "), HasSubstr("100 ms")));
  EXPECT_THAT(lines[6], AllOf(StartsWith("n3 "), HasSubstr("unreachable"), Not(HasSubstr("0"))));
}

TEST_F(TopViewTest, EachKeyIsAnOrder) {
  EXPECT_THAT(Lines(*OrderOfKey('l'))[4], StartsWith("n2 "));
  EXPECT_THAT(Lines(*OrderOfKey('r'))[4], StartsWith("n1 "));
  EXPECT_THAT(Lines(*OrderOfKey('h'))[4], StartsWith("n2 "));
  EXPECT_FALSE(OrderOfKey('x').has_value());
}

TEST_F(TopViewTest, FitsTheTerminal) {
  now_.members[0].name = std::string(40, 'n');
  now_.members[0].hints = 99'999'999;
  now_.members[0].memory_bytes = uint64_t{1000} << 20;
  for (const std::string& line : Lines()) EXPECT_LE(line.size(), kWidth) << line;
  EXPECT_THAT(Lines()[3], HasSubstr("BUILD")) << "no column is cut";
  EXPECT_THAT(Lines(TopOrder::kName, 5), SizeIs(5));
}

TEST_F(TopViewTest, ANodeThatHasRestartedCountsAnew) {
  now_.members[0].requests = 10;
  EXPECT_THAT(Lines()[0], StartsWith("100 requests/s"));
}

TEST_F(TopViewTest, TheLastBucketHasNoBound) {
  now_.members[1].durations = {{0.1, 1}, {std::numeric_limits<double>::infinity(), 500}};
  EXPECT_THAT(Lines()[5], HasSubstr("100 ms"));
}

}  // namespace top_view_test
}  // namespace henge::cli
