#include "platform/runtime/side_thread.h"

#include <future>
#include <thread>

#include <gtest/gtest.h>

namespace henge {
namespace side_thread_test {

TEST(SideThreadTest, TakesALimitedAmountOfWorkOffItsCallersHands) {
  std::promise<void> begun;
  std::promise<void> released;
  std::thread::id worker;
  int done = 0;
  {
    SideThread side("test");
    ASSERT_TRUE(side.Run([&] {
      worker = std::this_thread::get_id();
      begun.set_value();
      released.get_future().wait();
    }));
    begun.get_future().wait();
    for (int i = 0; i < SideThread::kWaitingMax; ++i) EXPECT_TRUE(side.Run([&done] { ++done; }));
    EXPECT_FALSE(side.Run([&done] { ++done; }));
    released.set_value();
  }
  EXPECT_NE(worker, std::this_thread::get_id());
  EXPECT_EQ(done, SideThread::kWaitingMax) << "its end waits for what it has taken";
}

}  // namespace side_thread_test
}  // namespace henge
