#include "core/model/ring/tablet_map.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"

namespace henge {
namespace tablet_map_test {

constexpr uint64_t kListMark = kPartitionCount + 1;

// Returns a map of `count` tablets, whose partitions descend in steps of 10 down to partition 10.
TabletMap MapOf(size_t count) {
  std::vector<PartitionId> partitions(count);
  for (size_t i = 0; i < count; ++i) partitions[i] = PartitionId(static_cast<uint16_t>(10 * (count - i)));
  return TabletMap::Spread(partitions);
}

// Returns a map in which the tablet of partition 20 has split into partitions 1 and 2. The tablet of partition 2 is
// paused for a split into 3 and 4.
TabletMap Splitting() {
  TabletMap map = MapOf(3).Renewed(/*chosen_for=*/6);
  map = map.WithSplit({map[1], PartitionId(1), PartitionId(2)}).AfterSplit();
  return map.WithSplit({map[2], PartitionId(3), PartitionId(4), 77});
}

bool IsRead(std::string_view bytes) {
  ByteReader in(bytes);
  TabletMap::Read(&in);
  return in.ok();
}

std::string Varints(const std::vector<uint64_t>& numbers) {
  std::string bytes;
  ByteWriter out(&bytes);
  for (const uint64_t number : numbers) out.Varint(number);
  return bytes;
}

TEST(TabletMapTest, T55EachSlotLiesInOneTablet) {
  for (const TabletMap& map :
       {TabletMap(), TabletMap::Together(PartitionId(5)), MapOf(7), MapOf(kTabletsOfBucketMax)}) {
    int slot = 0;
    for (size_t i = 0; i < map.size(); ++i) {
      const Tablet tablet = map[i];
      ASSERT_EQ(tablet.first_slot, slot);
      ASSERT_LE(tablet.slots(), kPartitionCount / map.size() + 1);
      ASSERT_TRUE(map.TabletIn(tablet.partition) == tablet);
      for (; slot <= tablet.last_slot; ++slot) ASSERT_EQ(map.PartitionOfSlot(slot), tablet.partition);
    }
    EXPECT_EQ(slot, kPartitionCount);
  }
}

TEST(TabletMapTest, AWalkMeetsOnlyItsPartitions) {
  const TabletMap map = MapOf(3);
  EXPECT_EQ(map.PartitionToResume(0), 30);
  EXPECT_EQ(map.PartitionAfter(PartitionId(30)), 20);
  EXPECT_EQ(map.PartitionAfter(PartitionId(10)), kPartitionCount);
  EXPECT_FALSE(map.Uses(PartitionId(11)));
}

TEST(TabletMapTest, AStoredKeyHashesToThePartitionOfItsTablet) {
  const Bucket bucket{.typed = true, .tablets = MapOf(7)};
  for (const std::string& key : {std::string("k"), std::string("{user}1"), std::string(kKeyBytesMax, 'k')}) {
    const RecordKey stored = StoredKey(bucket, key);
    EXPECT_EQ(PartitionOf(stored.key), bucket.tablets.PartitionOfSlot(PartitionOf(key).value()));
    EXPECT_EQ(ClientKey(bucket, stored.key), key);
    EXPECT_TRUE(CheckKeyFits(bucket, key).ok() && CheckStoredKey(stored.key).ok());
  }
  EXPECT_FALSE(CheckKeyFits(bucket, "").ok());
  EXPECT_FALSE(CheckKeyFits(bucket, std::string(kKeyBytesMax + 1, 'k')).ok());
}

TEST(TabletMapTest, OnlyAllOfItsBytesAreRead) {
  EXPECT_FALSE(MapOf(1) == TabletMap::Together(PartitionId(10)));
  for (const TabletMap& map : {TabletMap(), TabletMap::Together(PartitionId(16383)), MapOf(1), MapOf(7), Splitting(),
                               MapOf(1).WithSplit({MapOf(1)[0], PartitionId(1), PartitionId(2), 0, /*middle=*/5})}) {
    std::string bytes;
    ByteWriter out(&bytes);
    map.Write(&out);
    ByteReader in(bytes);
    EXPECT_TRUE(TabletMap::Read(&in) == map && in.AtEnd());
    for (size_t size = 0; size < bytes.size(); ++size) EXPECT_FALSE(IsRead(bytes.substr(0, size))) << size;
  }
}

TEST(TabletMapTest, BadListsAreRefused) {
  EXPECT_TRUE(IsRead(Varints({kListMark, 0, 1, 16382, 2, 0, 0, 0})));
  EXPECT_FALSE(IsRead(Varints({kListMark + 1, 0, 1, 16382, 2, 0, 0, 0})));
  EXPECT_FALSE(IsRead(Varints({kListMark, 0, 1, 16383, 2, 0, 0, 0}))) << "a slot too many";
  EXPECT_FALSE(IsRead(Varints({kListMark, 0, 1, 16382, 1, 0, 0, 0}))) << "one partition twice";
  EXPECT_FALSE(IsRead(Varints({kListMark, 0, 1, 16382, 16384, 0, 0, 0}))) << "no such partition";
  for (const size_t count : {kTabletsOfBucketMax, kTabletsOfBucketMax + 1}) {
    std::string bytes = Varints({kListMark, kPartitionCount - count, 0});
    for (uint64_t partition = 1; partition < count; ++partition) bytes += Varints({0, partition});
    EXPECT_EQ(IsRead(bytes + Varints({0, 0, 0})), count == kTabletsOfBucketMax);
  }
}

TEST(TabletMapTest, T59BadSplitsAreRefused) {
  const auto is_read = [](uint64_t former, uint64_t low, uint64_t high, uint64_t source) {
    return IsRead(Varints({kListMark, 0, 1, 16382, 2, 0, 1, 0, 16383, former, low, high, source}) + "8 bytes.");
  };
  EXPECT_TRUE(is_read(3, 4, 5, 2));
  EXPECT_FALSE(is_read(1, 4, 5, 2)) << "a former tablet is listed";
  for (const uint64_t high : {0U, 1U, 2U, 3U, 4U, 16384U}) EXPECT_FALSE(is_read(3, 4, high, 2)) << high;
  for (const uint64_t source : {1U, 3U, 9U}) EXPECT_FALSE(is_read(3, 4, 5, source)) << source;
}

}  // namespace tablet_map_test
}  // namespace henge
