#include "node/frontend/console/key_access.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace henge {
namespace key_access_test {

using Kind = KeyAccess::Kind;

const ConsoleCaller kHere{"127.0.0.1", "127.0.0.1"};
const ConsoleCaller kElsewhere{"10.0.0.7", "10.0.0.1"};

TEST(KeyAccessTest, WithoutEncryptionWhoeverReachesTheClientPortSeesKeys) {
  EXPECT_EQ(KeyAccessOf({}, kHere).kind, Kind::kShown);
  EXPECT_EQ(KeyAccessOf({}, kElsewhere).kind, Kind::kHidden);
  EXPECT_EQ(KeyAccessOf({.exposed = true}, kElsewhere).kind, Kind::kShown);
}

TEST(KeyAccessTest, ACertificateCannotBeShownHere) {
  for (const ConsoleCaller& caller : {kHere, kElsewhere}) {
    const KeyAccess access = KeyAccessOf({.encrypted = true}, caller);
    EXPECT_EQ(access.kind, Kind::kHidden);
    EXPECT_THAT(access.why, testing::HasSubstr("henge explain"));
  }
}

TEST(KeyAccessTest, ATokenIsTakenWhereNobodyCanReadItOnItsWay) {
  EXPECT_EQ(KeyAccessOf({.encrypted = true, .has_rules = true}, kHere).kind, Kind::kWithToken);
  EXPECT_EQ(KeyAccessOf({.encrypted = true, .has_rules = true}, kElsewhere).kind, Kind::kHidden);
  EXPECT_EQ(KeyAccessOf({.exposed = true, .has_rules = true}, kElsewhere).kind, Kind::kWithToken);
}

}  // namespace key_access_test
}  // namespace henge
