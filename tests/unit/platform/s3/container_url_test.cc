// Tests which URL a node would ask for a container's credentials. No test opens a socket.
#include "platform/s3/container_url.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

namespace henge {
namespace container_url_test {

std::string UrlFor(const std::string& relative, const std::string& full) {
  const auto variable = [&](std::string_view name) { return name.ends_with("_RELATIVE_URI") ? relative : full; };
  return FindContainerUrl(variable).value_or("refused");
}

TEST(ContainerUrlTest, ARelativeUriComesFirstAndCannotChangeTheHost) {
  EXPECT_EQ(UrlFor("", ""), "");
  EXPECT_EQ(UrlFor("/v2/credentials/a", "http://localhost/"), "http://169.254.170.2/v2/credentials/a");
  for (const char* path : {"@example.org/", ".example.org/", "3/a"}) EXPECT_EQ(UrlFor(path, ""), "refused") << path;
}

TEST(ContainerUrlTest, OnlyLoopbackAndTheAgentsNeedNoTls) {
  for (const char* url : {"http://127.0.0.1:81/a?b=c", "http://127.8.9.1", "http://LOCALHOST/", "http://[::1]:81/",
                          "http://169.254.170.2/a", "http://169.254.170.23/v1/credentials",
                          "http://[fd00:ec2::23]/v1/credentials", "https://example.org/a"}) {
    EXPECT_EQ(UrlFor("", url), url);
  }
  for (const char* url : {"http://example.org/", "http://127.0.0.1.example.org/", "http://127.0.0.1@example.org/",
                          "http://example.org#@127.0.0.1/", "http://169.254.170.24/", "http://192.0.2.1/",
                          "http://[::2]/", "https://a:b@example.org/", "ftp://127.0.0.1/", "127.0.0.1/a", "http://"}) {
    EXPECT_EQ(UrlFor("", url), "refused") << url;
  }
}

}  // namespace container_url_test
}  // namespace henge
