#include "coordinator/model/absent_write.h"

#include <gtest/gtest.h>

#include "core/model/versions/object_builder.h"
#include "tests/unit/coordinator/fakes.h"

namespace henge::coordinator_test {
namespace absent_write_test {

constexpr OpId kOwn{11, 22};
constexpr int64_t kNowMs = 1000;

Object Deleted(size_t other_entries) {
  Object record = MakeObject({{.store = 2, .counter = 2, .value = ""}});
  ObjectBuilder::Siblings(record).front().tombstone = true;
  for (uint64_t i = 1; i <= other_entries; ++i) ObjectBuilder::Overrule(record, OpId{i, i}, {.of_client = 2});
  return record;
}

TEST(AbsentWrite, OnlyALiveValueRefusesAFirstAttempt) {
  EXPECT_TRUE(MayWriteIfAbsent(Object(), kOwn, /*retry=*/false, kNowMs));
  EXPECT_TRUE(MayWriteIfAbsent(Deleted(kListedAbsentWritesMax), kOwn, /*retry=*/false, kNowMs));
  Object record = MakeObject({{.store = 2, .counter = 1, .value = "value"}});
  EXPECT_FALSE(MayWriteIfAbsent(record, kOwn, /*retry=*/false, kNowMs));
  ObjectBuilder::Siblings(record).front().expires_at_ms = kNowMs - 1;
  EXPECT_TRUE(MayWriteIfAbsent(record, kOwn, /*retry=*/false, kNowMs));
}

TEST(AbsentWrite, P67ARetryWritesOverATombstoneOnlyIfNoEarlierAttemptCameBefore) {
  for (size_t entries = 0; entries <= kListedAbsentWritesMax + 1; ++entries) {
    Object record = Deleted(entries);
    EXPECT_EQ(MayWriteIfAbsent(record, kOwn, /*retry=*/true, kNowMs), entries < kListedAbsentWritesMax);
    // The first attempt was made, and its value deleted.
    ObjectBuilder::Overrule(record, kOwn, AttemptOfWriteIfAbsent(AttemptNumber(), record.retried()));
    EXPECT_FALSE(MayWriteIfAbsent(record, kOwn, /*retry=*/true, kNowMs)) << entries;
    EXPECT_LE(record.retried().size(), std::max(entries, kListedAbsentWritesMax));
  }
}

TEST(AbsentWrite, EachAttemptOverrulesThoseBeforeIt) {
  const RetriedWrites none;
  const AttemptNumber first = AttemptOfWriteIfAbsent(AttemptNumber(), none);
  const AttemptNumber forwarded = AttemptOfWriteIfAbsent({.of_forwarder = 1}, none);
  EXPECT_LT(first, forwarded);
  EXPECT_LT(forwarded, AttemptOfWriteIfAbsent({.of_client = 2}, none));
}

}  // namespace absent_write_test
}  // namespace henge::coordinator_test
