#include "node/server/listeners/listener.h"

#include <gtest/gtest.h>

namespace henge {
namespace listener_test {

TEST(HandshakesPerSecondTest, FewCoresTakeFewerButAtLeastOne) {
  EXPECT_EQ(HandshakesPerSecond(0.01), 1) << "0 would mean any number";
  EXPECT_EQ(HandshakesPerSecond(0.5), 20);
  EXPECT_EQ(HandshakesPerSecond(2), 80);
  EXPECT_EQ(HandshakesPerSecond(3), 120);
  EXPECT_EQ(HandshakesPerSecond(7.9), 150);
  EXPECT_EQ(HandshakesPerSecond(8), 300);
}

}  // namespace listener_test
}  // namespace henge
