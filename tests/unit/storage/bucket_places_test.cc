#include "storage/records/bucket_places.h"

#include <gtest/gtest.h>

#include <optional>

namespace henge {
namespace bucket_places_test {

TEST(BucketPlacesTest, ItPassesOverOnlyWhatItKnowsToBeEmpty) {
  BucketPlaces places;
  EXPECT_EQ(places.Next(7), 7);
  places.Add(PartitionId(40));
  places.KnowUntil(100);
  EXPECT_EQ(places.Next(7), 40);
  EXPECT_EQ(places.Next(41), 100);
  EXPECT_EQ(places.Next(200), 200);
  places.KnowUntil(kPartitionCount);
  EXPECT_EQ(places.Next(41), kPartitionCount);
}

TEST(BucketPlacesTest, EachChangeIsStoredOnce) {
  BucketPlaces places;
  places.KnowUntil(kPartitionCount);
  places.TakeChange();
  places.Add(PartitionId(40));
  EXPECT_TRUE(places.TakeChange());
  places.Add(PartitionId(40));
  EXPECT_FALSE(places.TakeChange());
  const BucketPlaces read = BucketPlaces::Decode(places.Encode()).value_or(BucketPlaces());
  EXPECT_EQ(read.Next(0), 40);
  EXPECT_EQ(read.Next(41), kPartitionCount);
}

TEST(BucketPlacesTest, ALargeBucketLiesEverywhereAndCostsNoMoreWrites) {
  BucketPlaces places;
  places.KnowUntil(kPartitionCount);
  for (uint16_t p = 0; p <= BucketPlaces::kPlacesMax; ++p) places.Add(PartitionId(p));
  places.TakeChange();
  places.Add(PartitionId(kPartitionCount - 1));
  EXPECT_FALSE(places.TakeChange());
  const std::optional<BucketPlaces> read = BucketPlaces::Decode(places.Encode());
  EXPECT_TRUE(read.has_value() && read->Next(kPartitionCount - 2) == kPartitionCount - 2);
}

}  // namespace bucket_places_test
}  // namespace henge
