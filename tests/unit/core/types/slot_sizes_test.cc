#include "core/model/tablets/slot_sizes.h"

#include <gtest/gtest.h>

#include <string>

#include "core/model/ring/slot.h"

namespace henge::slot_sizes_test {

TEST(SlotSizesTest, OneSlotHasNoDivision) {
  SlotSizes sizes;
  EXPECT_FALSE(sizes.Largest().has_value());
  for (const char* key : {"{tag}a", "{tag}b"}) sizes.Add(BucketId(2), key, 100);
  EXPECT_FALSE(sizes.BestDivision().has_value());
  const SlotSizes::Slot largest = sizes.Largest().value_or(SlotSizes::Slot());
  EXPECT_EQ(largest.number, PartitionOf("tag").value());
  EXPECT_EQ(largest.tag, "tag");
  EXPECT_EQ(largest.bytes, 200U);
}

TEST(SlotSizesTest, TheDivisionBordersOnALargeSlot) {
  SlotSizes sizes;
  for (int i = 0; i < 1000; ++i) sizes.Add(BucketId(2), std::to_string(i), 10);
  sizes.Add(BucketId(2), "{tag}", 50'000);
  const int distance = sizes.BestDivision().value_or(SlotSizes::Division()).middle - PartitionOf("tag").value();
  EXPECT_TRUE(distance == 0 || distance == 1) << distance;
}

}  // namespace henge::slot_sizes_test
