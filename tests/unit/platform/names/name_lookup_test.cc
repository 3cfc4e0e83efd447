#include "platform/names/name_lookup.h"

#include <array>
#include <chrono>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "platform/net/outgoing_connection.h"

namespace henge {
namespace name_lookup_test {

TEST(NameLookupTest, ANumericHostIsDoneAtOnce) {
  EXPECT_EQ(NameLookup("127.0.0.1:7400").target().value_or(""), "ipv4:127.0.0.1:7400");
  EXPECT_EQ(NameLookup("[::1]:7400").target().value_or(""), "ipv6:[::1]:7400");
  EXPECT_EQ(NameLookup("[fe80::1%1]:7400").target().value_or(""), "ipv6:[fe80::1%251]:7400");
}

TEST(NameLookupTest, ANameLeadsToItsAddresses) {
  const NameLookup lookup("localhost:7400");
  ASSERT_TRUE(lookup.Await(std::chrono::minutes(1)));
  EXPECT_THAT(lookup.target().value_or(""), ::testing::ContainsRegex("127\\.0\\.0\\.1]?:7400"));
}

TEST(NameLookupTest, ATargetMayHaveAddressesOfBothFamilies) {
  const std::array both = {NumericAddressOf("[::1]:7").front().storage, NumericAddressOf("10.0.0.1:7").front().storage};
  EXPECT_EQ(GrpcTargetOf(both), "ipv6:[::1]:7,[::ffff:10.0.0.1]:7");
}

}  // namespace name_lookup_test
}  // namespace henge
