#include "platform/runtime/log_tail.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace henge {
namespace log_tail_test {

using testing::ElementsAre;
using testing::IsEmpty;

TEST(LogTailTest, KeepsTheNewestLines) {
  LogTail tail(10);
  for (const char* line : {"one", "two", "three", "four"}) tail.Add(line);
  EXPECT_THAT(tail.Last(100), ElementsAre("three", "four"));
  EXPECT_THAT(tail.Last(9), ElementsAre("three", "four"));
  EXPECT_THAT(tail.Last(8), ElementsAre("four"));
  EXPECT_THAT(tail.Last(0), IsEmpty());
}

TEST(LogTailTest, ALineBeyondTheBoundLeavesNothing) {
  LogTail tail(10);
  tail.Add("short");
  tail.Add(std::string(11, 'x'));
  EXPECT_THAT(tail.Last(100), IsEmpty());
}

}  // namespace log_tail_test
}  // namespace henge
