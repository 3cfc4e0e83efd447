#include "replica/antientropy/copy_window.h"

#include <gtest/gtest.h>

namespace henge::copy_window_test {

int PagesThatFit(CopyWindow& window) {
  int pages = 0;
  while (window.Take(PartitionId(9)).is_set()) ++pages;
  return pages;
}

TEST(CopyWindowTest, FullPagesGrowAndTheLowestPartitionGoesFirst) {
  CopyWindow window(100, 64);
  for (const size_t bytes : {100, 200, 400, 800, 100}) window.NoteFullPage(bytes);
  EXPECT_EQ(PagesThatFit(window), 8);
  const Completion<size_t> higher = window.Take(PartitionId(2));
  const Completion<size_t> lower = window.Take(PartitionId(1));
  window.Return(800);
  EXPECT_TRUE(lower.is_set());
  EXPECT_FALSE(higher.is_set());
}

TEST(CopyWindowTest, SmallPartitionsComeManyAtOnceAgain) {
  CopyWindow window(100, 64);
  window.NoteFullPage(400);
  for (int i = 0; i < 9; ++i) window.NoteOnlyPage(10);
  EXPECT_EQ(PagesThatFit(window), 64);
}

}  // namespace henge::copy_window_test
