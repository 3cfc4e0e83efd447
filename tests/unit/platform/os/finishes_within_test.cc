#include "platform/os/finishes_within.h"

#include <gtest/gtest.h>

#include <future>

namespace henge {
namespace finishes_within_test {

TEST(FinishesWithinTest, WorkThatHangsIsLeftAlone) {
  std::promise<void> begin, end;
  EXPECT_FALSE(FinishesWithin(std::chrono::milliseconds(20), [&] {
    begin.get_future().wait();
    end.set_value();
  }));
  begin.set_value();
  end.get_future().wait();
  bool done = false;
  EXPECT_TRUE(FinishesWithin(std::chrono::seconds(20), [&done] { done = true; }));
  EXPECT_TRUE(done);
}

}  // namespace finishes_within_test
}  // namespace henge
