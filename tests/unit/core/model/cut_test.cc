#include "storage/model/cut.h"

#include <gtest/gtest.h>

namespace henge {
namespace cut_test {

// Returns one character for each of a partition's `copies`: "+" if ChooseCut() includes the copy in the consistent
// snapshot, and "-" if not.
std::string Chosen(const std::vector<BatchSpan>& copies) {
  std::string marks;
  for (const bool counts : ChooseCut(copies, CopiesOfCut(3)).value_or(std::vector<bool>())) marks += counts ? '+' : '-';
  return marks;
}

TEST(CutTest, ACopyCountsOnlyIfOthersFillItsGap) {
  EXPECT_EQ(Chosen({{0, 5}, {0, 6}, {0, 9}}), "+++");
  EXPECT_EQ(Chosen({{0, 5}, {0, 7}, {7, 9}}), "+++");
  EXPECT_EQ(Chosen({{0, 5}, {0, 6}, {7, 9}}), "++-");
  EXPECT_EQ(Chosen({{BatchSpan::kUnordered, 9}, {0, 5}, {0, 6}}), "-++");
}

TEST(CutTest, TwoOwnersFillEachOthersEarlierGaps) { EXPECT_EQ(Chosen({{3, 8}, {6, 9}}), "++"); }

TEST(CutTest, OneCopyOfThreeMayLackAcknowledgedBatches) { EXPECT_EQ(Chosen({{0, 5}, {7, 9}}), ""); }

}  // namespace cut_test
}  // namespace henge
