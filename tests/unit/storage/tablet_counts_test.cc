#include <gtest/gtest.h>

#include "core/model/ring/stored_key.h"
#include "tests/unit/storage/test_support.h"

namespace henge::storage_test {

TEST(TabletCountsTest, T58EachTabletHasItsOwnAlsoAfterAReopening) {
  const BucketId bucket(2);
  SimStore store;
  const auto open = [&store] { return store.Open().ok() && store.engine->OpenTrees(ClusterId(9)).ok(); };
  const auto add = [&](uint16_t partition, const char* key, KeyKind kind) {
    CommitItem item = Item(key, "object");
    item.key = KeyInTablet(PartitionId(partition), bucket, key);
    item.keys.after = kind;
    return store.Commit({item}).ok();
  };
  const auto count = [&](uint16_t partition) { return store.engine->CountKeysIn(bucket, PartitionId(partition), 0); };
  ASSERT_TRUE(open() && store.engine->WriteLevel(kLevelOfTablets).ok());
  ASSERT_TRUE(add(7, "a", KeyKind::Lasting()) && add(7, "b", KeyKind::Dead()) && add(8, "a", KeyKind::Lasting()));
  store.Close();
  ASSERT_TRUE(open() && add(8, "c", KeyKind::Lasting()));
  EXPECT_EQ(count(7).records, 2U);
  EXPECT_EQ(count(7).live, 1U);
  EXPECT_EQ(count(8).live, 2U);
  EXPECT_EQ(count(9).records, 0U);
  EXPECT_EQ(count(8).bytes, 22U);
  CommitItem longer = Item("c", "a longer object");
  longer.key = KeyInTablet(PartitionId(8), bucket, "c");
  longer.keys = {KeyKind::Lasting(), KeyKind::Lasting()};
  longer.replaced_bytes = 11;
  ASSERT_TRUE(store.Commit({longer}).ok());
  EXPECT_EQ(count(8).bytes, 31U);
}

}  // namespace henge::storage_test
