#include "coordinator/scan/scan_cursor.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/base/limits.h"
#include "core/model/ring/scan_position.h"
#include "core/model/ring/stored_key.h"

namespace henge {
namespace scan_cursor_test {

using ::testing::HasSubstr;

constexpr ClusterId kCluster(11);

TEST(ScanCursor, SurvivesTheClient) {
  for (const ScanCursor& cursor :
       {ScanCursor{0, ""}, ScanCursor{17, std::string("\0\xff key", 6)}, ScanCursor{kPartitionCount, ""}}) {
    auto opened = OpenScanCursor(SealScanCursor(cursor, kCluster), kCluster);
    ASSERT_TRUE(opened.ok()) << opened.status();
    EXPECT_EQ(*opened, cursor);
  }
}

TEST(ScanCursor, NoneIsTheStartOfTheRing) { EXPECT_EQ(*OpenScanCursor("", kCluster), ScanCursor{}); }

TEST(ScanCursor, OfAnotherClusterIsRefused) {
  const auto opened = OpenScanCursor(SealScanCursor({3, "k"}, ClusterId(12)), kCluster);
  EXPECT_EQ(opened.status().code(), absl::StatusCode::kInvalidArgument);
  EXPECT_THAT(opened.status().message(), HasSubstr("another cluster"));
}

TEST(ScanCursor, EveryChangeOfOneByteAndEveryCutIsRefused) {
  const std::string sealed = SealScanCursor({300, "some key"}, kCluster);
  for (size_t i = 0; i < sealed.size(); ++i) {
    std::string spoiled = sealed;
    spoiled[i] = static_cast<char>(spoiled[i] ^ 0x40);
    EXPECT_EQ(OpenScanCursor(spoiled, kCluster).status().code(), absl::StatusCode::kInvalidArgument) << i;
    if (i > 0) {
      EXPECT_FALSE(OpenScanCursor(sealed.substr(0, i), kCluster).ok()) << i;
    }
  }
  EXPECT_FALSE(OpenScanCursor(sealed + "x", kCluster).ok());
}

TEST(ScanCursor, RemembersItsPlaceInAFormerTabletUntilItHasLeftBothHalves) {
  constexpr BucketId kBucket(2);
  const PartitionId partitions[] = {PartitionId(300), PartitionId(5)};
  TabletMap map = TabletMap::Spread(partitions);
  map = map.WithSplit({map[0], PartitionId(9), PartitionId(8)}).AfterSplit();
  ScanCursor cursor = InListedTablet({300, ScanPositionOf(kBucket, KeyInTablet(partitions[0], kBucket, "k").key)}, map);
  EXPECT_EQ(cursor.partition, 9);
  EXPECT_EQ(*OpenScanCursor(SealScanCursor(cursor, kCluster), kCluster), cursor);
  for (const int partition : {9, 8, 5}) {
    cursor.partition = partition;
    EXPECT_EQ(HasPassed(InListedTablet(cursor, map), kBucket, "k"), partition != 5);
  }
}

}  // namespace scan_cursor_test
}  // namespace henge
