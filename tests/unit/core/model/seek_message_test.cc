#include "core/model/messages/seek_message.h"

#include <gtest/gtest.h>

#include "core/base/limits.h"

namespace henge {
namespace seek_message_test {

const SeekAsk kAsk{.cluster = ClusterId(7),
                   .state_version = StateVersion(300),
                   .from = PartitionId(16'383),
                   .bucket = BucketId(2),
                   .prefix = std::string("p\0\xff", 3)};

TEST(SeekMessageTest, RoundTrips) {
  EXPECT_EQ(*SeekAsk::Decode(kAsk.Encode()), kAsk);
  const SeekAnswer answer{.until = kPartitionCount};
  EXPECT_EQ(*SeekAnswer::Decode(answer.Encode()), answer);
}

TEST(SeekMessageTest, WhatIsCutShortTooLongOrOfALaterVersionIsRefused) {
  const std::string ask = kAsk.Encode();
  for (size_t size = 0; size < ask.size(); ++size) EXPECT_FALSE(SeekAsk::Decode(ask.substr(0, size)).ok()) << size;
  EXPECT_TRUE(absl::IsInvalidArgument(SeekAsk::Decode(ask + "x").status()));
  SeekAsk long_prefix = kAsk;
  long_prefix.prefix.assign(kKeyBytesMax + 1, 'p');
  EXPECT_TRUE(absl::IsInvalidArgument(SeekAsk::Decode(long_prefix.Encode()).status()));
  std::string later = ask;
  later[0] = kSeekMessageVersion + 1;
  EXPECT_TRUE(absl::IsFailedPrecondition(SeekAsk::Decode(later).status()));
  EXPECT_FALSE(SeekAnswer::Decode(SeekAnswer{.until = kPartitionCount + 1}.Encode()).ok());
  EXPECT_FALSE(SeekAnswer::Decode("").ok());
}

}  // namespace seek_message_test
}  // namespace henge
