#include "platform/net/host_port.h"

#include <gtest/gtest.h>

namespace henge {
namespace host_port_test {

TEST(HostPortTest, SplitsAndJoins) {
  for (const char* address : {"n1:7400", "10.0.0.1:0", "[::1]:7400", "[fe80::1%eth0]:1"}) {
    const HostPort parts = SplitHostPort(address);
    EXPECT_EQ(JoinHostPort(parts.host, parts.port), address);
  }
  EXPECT_EQ(SplitHostPort("[::1]:7400").host, "::1");
  EXPECT_EQ(SplitHostPort("n1").port, "0");
}

TEST(HostPortTest, KnowsAllSpellingsOfAllInterfaces) {
  for (const char* host : {"0.0.0.0", "0", "::", "0:0:0:0:0:0:0:0", "::0", "::ffff:0.0.0.0"}) {
    EXPECT_TRUE(IsWildcardHost(host)) << host;
  }
  for (const char* host : {"", "n0", "127.0.0.1", "10.0.0.0", "::1", "0.0.0.0.example"}) {
    EXPECT_FALSE(IsWildcardHost(host)) << host;
  }
}

}  // namespace host_port_test
}  // namespace henge
