#include "node/frontend/console/browser_check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace henge {
namespace browser_check_test {

const std::vector<std::string> kHosts = {"n1.example.com"};

TEST(BrowserCheckTest, APageOfThisNodeMayRead) {
  for (const char* host : {"127.0.0.1:7402", "[::1]:7402", "[::1]", "localhost:7402", "db1:7402", "N1.example.com:80",
                           "n1.example.com.:7402"}) {
    EXPECT_TRUE(CheckSender({.host = host}, kHosts).ok()) << host;
    EXPECT_TRUE(CheckSender({host, std::string("http://") + host, "same-origin"}, kHosts).ok()) << host;
  }
  EXPECT_TRUE(CheckSender({"n1.example.com", "https://n1.example.com", ""}, kHosts).ok());
}

// A page can rename its own host to this node's address, but not change what its browser sends.
TEST(BrowserCheckTest, AHostThatNobodyKnowsIsRefused) {
  for (const char* host : {"evil.example.com:7402", "127.0.0.1.evil.example:7402", "n1.example.com.evil.example", ""}) {
    EXPECT_TRUE(absl::IsPermissionDenied(CheckSender({.host = host}, kHosts))) << host;
  }
}

TEST(BrowserCheckTest, AnotherOriginIsRefused) {
  const std::string host = "127.0.0.1:7402";
  for (const char* origin : {"http://evil.example.com", "null", "http://127.0.0.1:8080", "http://127.0.0.1"}) {
    EXPECT_TRUE(absl::IsPermissionDenied(CheckSender({host, origin, ""}, kHosts))) << origin;
  }
  for (const char* site : {"cross-site", "same-site"}) {
    EXPECT_TRUE(absl::IsPermissionDenied(CheckSender({host, "", site}, kHosts))) << site;
  }
}

}  // namespace browser_check_test
}  // namespace henge
