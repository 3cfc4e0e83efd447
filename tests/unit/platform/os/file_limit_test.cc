#include "platform/os/file_limit.h"

#include <sys/resource.h>

#include <gtest/gtest.h>

#include "platform/os/file_descriptor.h"

namespace henge {
namespace file_limit_test {

// Connections lie below their bounds, and everything else has room above, whatever its own numbers are.
TEST(FileLimitTest, TheSharesFitTogetherWhateverTheLimit) {
  for (uint64_t limit : {512, 1024, 4096, 65536, 1 << 20}) {
    for (size_t members : {0, 1, 3, 10}) {
      const auto shares = ShareFiles(limit, members);
      ASSERT_TRUE(shares.ok()) << limit << " for " << members << ": " << shares.status();
      EXPECT_GE(shares->client_bound, static_cast<int>(limit / 4));
      EXPECT_GE(shares->peer_bound - shares->client_bound, static_cast<int>(members));
      const int tables = shares->record_tables + shares->hint_tables + shares->backup_tables;
      EXPECT_LE(shares->peer_bound + tables + 64, static_cast<int>(limit));
    }
  }
}

TEST(FileLimitTest, ClientsLeaveRoomForPeersThatJoinLater) {
  const auto shares = ShareFiles(65536, 0);
  ASSERT_TRUE(shares.ok()) << shares.status();
  EXPECT_GT(shares->peer_bound - shares->client_bound, 1000);
}

TEST(FileLimitTest, ALimitThatIsTooLowIsRefused) {
  EXPECT_EQ(ShareFiles(511, 1).status().code(), absl::StatusCode::kResourceExhausted);
  EXPECT_FALSE(ShareFiles(1024, 200).ok());
  EXPECT_FALSE(ShareFiles(0, 1).ok());
}

TEST(FileLimitTest, TheSoftLimitRisesToTheHardOne) {
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit low{256, before.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &low), 0);
  EXPECT_GT(RaiseFileLimit(), 256u);
  setrlimit(RLIMIT_NOFILE, &before);
}

TEST(FileLimitTest, CountsOpenFiles) {
  const uint64_t before = CountOpenFiles();
  const FileDescriptor one(dup(0));
  const FileDescriptor two(dup(0));
  EXPECT_EQ(CountOpenFiles(), before + 2);
}

}  // namespace file_limit_test
}  // namespace henge
