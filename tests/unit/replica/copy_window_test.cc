#include "replica/antientropy/copy_window.h"

#include <gtest/gtest.h>

namespace henge::copy_window_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kTimeout = seconds(5);

CopyWindow Grown() {
  CopyWindow window(100, 64, kTimeout);
  for (int i = 0; i < 100; ++i) window.NoteTime(100, seconds(0), false);
  return window;
}

int PagesThatFit(CopyWindow& window) {
  int pages = 0;
  while (window.Take(PartitionId(9)).is_set()) ++pages;
  return pages;
}

TEST(CopyWindowTest, FullPagesGrowAndTheLowestPartitionGoesFirst) {
  CopyWindow window = Grown();
  for (const size_t bytes : {100, 200, 400, 800, 100}) window.NoteFullPage(bytes);
  EXPECT_EQ(PagesThatFit(window), 8);
  const Completion<size_t> higher = window.Take(PartitionId(2));
  const Completion<size_t> lower = window.Take(PartitionId(1));
  window.Return(800);
  EXPECT_TRUE(lower.is_set());
  EXPECT_FALSE(higher.is_set());
}

TEST(CopyWindowTest, SmallPartitionsComeManyAtOnceAgain) {
  CopyWindow window = Grown();
  window.NoteFullPage(400);
  for (int i = 0; i < 9; ++i) window.NoteOnlyPage(10);
  EXPECT_EQ(PagesThatFit(window), 64);
}

TEST(CopyWindowTest, ItBeginsSmallAndSlowPagesMakeItSmallAgain) {
  CopyWindow fresh(100, 64, kTimeout);
  EXPECT_EQ(PagesThatFit(fresh), 4);
  CopyWindow window = Grown();
  window.NoteFullPage(400);
  for (int i = 0; i < 20; ++i) window.NoteTime(800, seconds(1), false);
  EXPECT_EQ(PagesThatFit(window), 4) << "a large page would never fit";
}

TEST(CopyWindowTest, AQueueShrinksItToAQuarterIfClientsAreSlow) {
  for (const bool clients_are_slow : {false, true}) {
    CopyWindow window = Grown();
    for (int i = 0; i < 100; ++i) window.NoteTime(100, milliseconds(80), clients_are_slow);
    EXPECT_EQ(PagesThatFit(window), clients_are_slow ? 16 : 64);
  }
}

TEST(CopyWindowTest, ADistantPeerIsNoQueue) {
  CopyWindow window(100, 64, kTimeout);
  for (int i = 0; i < 100; ++i) window.NoteTime(100, milliseconds(80), true);
  EXPECT_EQ(PagesThatFit(window), 64);
}

}  // namespace henge::copy_window_test
