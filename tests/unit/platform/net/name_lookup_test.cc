#include "platform/net/name_lookup.h"

#include <gtest/gtest.h>

#include <cstdlib>

namespace henge {
namespace name_lookup_test {

constexpr char kVariable[] = "GRPC_DNS_RESOLVER";

TEST(NameLookupTest, TheSystemLooksNamesUpUnlessTheUserChoseOtherwise) {
  unsetenv(kVariable);
  LookNamesUpBySystem();
  EXPECT_STREQ(getenv(kVariable), "native");
  setenv(kVariable, "ares", /*replace=*/1);
  LookNamesUpBySystem();
  EXPECT_STREQ(getenv(kVariable), "ares");
  unsetenv(kVariable);
}

}  // namespace name_lookup_test
}  // namespace henge
