#include "node/frontend/console/caller.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace henge {
namespace caller_test {

TEST(ConsoleCallerTest, LoopbackIsThisMachine) {
  for (const char* address : {"127.0.0.1", "127.3.2.1", "::1", "::ffff:127.0.0.1"}) {
    EXPECT_TRUE(CheckOnThisMachine({address, "127.0.0.1"}).ok()) << address;
  }
}

// As through a tunnel to a node that listens on no other address.
TEST(ConsoleCallerTest, TheNodesOwnAddressIsThisMachine) {
  EXPECT_TRUE(CheckOnThisMachine({"10.0.0.7", "10.0.0.7"}).ok());
  EXPECT_TRUE(CheckOnThisMachine({"fd00::7", "fd00::7"}).ok());
}

TEST(ConsoleCallerTest, OthersAreToldTheWayIn) {
  for (const char* address : {"10.0.0.8", "fd00::8", "::ffff:10.0.0.8", "1.127.0.0", ""}) {
    const absl::Status refused = CheckOnThisMachine({address, "10.0.0.7"});
    EXPECT_TRUE(absl::IsPermissionDenied(refused)) << address;
    EXPECT_THAT(std::string(refused.message()), testing::HasSubstr("open_console"));
  }
  EXPECT_FALSE(CheckOnThisMachine({"", ""}).ok()) << "the system could not tell";
}

}  // namespace caller_test
}  // namespace henge
