#include "node/grpc_compat/oversize_watch.h"

#include <gtest/gtest.h>

#include "tests/unit/core/runtime/manual_loop.h"

namespace henge {
namespace oversize_watch_test {

constexpr int64_t kSpare = 1000;
constexpr int64_t kMessage = 100;

// One connection, with one open call.
class OversizeWatchTest : public testing::Test, public CallCounts {
 protected:
  int64_t Unfinished() override { return 0; }
  std::vector<ConnectionCalls> ByConnection() override {
    ++reads_;
    clock_.Advance(read_time_);
    bytes_ += std::exchange(bytes_during_read_, 0);
    return {calls_};
  }

  bool IsNamedAfter(int64_t bytes, int64_t messages, Duration pause = std::chrono::milliseconds(100)) {
    bytes_ += bytes;
    calls_.messages += messages;
    clock_.Advance(pause);
    return watch_.Look().contains(calls_.ends);
  }

  ManualClock clock_;
  ConnectionCalls calls_{.id = 1, .ends = {.remote = {.port = 1}}, .open = 1};
  int64_t bytes_ = 0;
  int64_t bytes_during_read_ = 0;
  int reads_ = 0;
  Duration read_time_{};
  OversizeWatch watch_{*this,
                       [this](int64_t least) {
                         std::map<TcpEnds, int64_t> received;
                         if (bytes_ > least) received[calls_.ends] = bytes_;
                         return received;
                       },
                       clock_,
                       {.spare_bytes = kSpare, .message_bytes = kMessage}};
};

TEST_F(OversizeWatchTest, NamesAConnectionWhoseMessageDoesNotEnd) {
  EXPECT_FALSE(IsNamedAfter(kSpare, 0));
  EXPECT_EQ(reads_, 0);
  EXPECT_FALSE(IsNamedAfter(kMessage, 0));
  EXPECT_TRUE(IsNamedAfter(1, 0));
}

TEST_F(OversizeWatchTest, EachMessageBeginsTheCountAnew) {
  for (int i = 0; i < 10; ++i) ASSERT_FALSE(IsNamedAfter(100 * kSpare, 1)) << i;
  EXPECT_FALSE(IsNamedAfter(kSpare + kMessage, 0));
  EXPECT_TRUE(IsNamedAfter(1, 0));
}

TEST_F(OversizeWatchTest, EachOpenCallMayHaveAMessageUnderWay) {
  calls_.open = 50;
  EXPECT_FALSE(IsNamedAfter(kSpare + 50 * kMessage, 0));
  EXPECT_TRUE(IsNamedAfter(1, 0));
}

TEST_F(OversizeWatchTest, MessagesThatComeDuringALookAreNotHeldAgainstTheConnection) {
  bytes_during_read_ = 100 * kSpare;
  EXPECT_FALSE(IsNamedAfter(2 * kSpare, 1000));
  EXPECT_FALSE(IsNamedAfter(0, 0));
}

TEST_F(OversizeWatchTest, LooksMoreOftenForAWhileAfterAFinding) {
  const Duration soon = std::chrono::milliseconds(10);
  ASSERT_TRUE(IsNamedAfter(2 * kSpare, 0));
  EXPECT_TRUE(IsNamedAfter(0, 0, soon));
  ASSERT_FALSE(IsNamedAfter(0, 1, std::chrono::seconds(10)));
  EXPECT_FALSE(IsNamedAfter(2 * kSpare, 0, soon));
  EXPECT_TRUE(IsNamedAfter(0, 0));
}

TEST_F(OversizeWatchTest, SlowLooksAreRare) {
  read_time_ = std::chrono::milliseconds(300);
  IsNamedAfter(2 * kSpare, 1);
  IsNamedAfter(2 * kSpare, 1, std::chrono::seconds(29));
  EXPECT_EQ(reads_, 1);
  IsNamedAfter(0, 0, std::chrono::seconds(1));
  EXPECT_EQ(reads_, 2);
}

}  // namespace oversize_watch_test
}  // namespace henge
