#include "platform/net/neighbours.h"

#include <gtest/gtest.h>

namespace henge::neighbours_test {

// The routing table of a container in 172.18.0.0/16, whose gateway is 172.18.0.1.
constexpr char kRoutes[] =
    "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n"
    "eth0\t00000000\t010012AC\t0003\t0\t0\t0\t00000000\t0\t0\t0\n"
    "eth0\t000012AC\t00000000\t0001\t0\t0\t0\t0000FFFF\t0\t0\t0\n";

bool IsNear(const char* uri) { return IsNeighbour(EndOfUri(uri).value_or(TcpEnd()), kRoutes); }

TEST(NeighboursTest, TheGatewayAndAllBeyondItAreOutside) {
  EXPECT_TRUE(IsNear("ipv4:172.18.3.4:1"));
  EXPECT_TRUE(IsNear("ipv4:127.0.0.1:1"));
  EXPECT_FALSE(IsNear("ipv4:172.18.0.1:1"));
  EXPECT_FALSE(IsNear("ipv4:172.19.3.4:1"));
}

}  // namespace henge::neighbours_test
