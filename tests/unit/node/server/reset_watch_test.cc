#include "node/grpc_compat/reset_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/core/runtime/manual_loop.h"

namespace henge {
namespace reset_watch_test {

using std::chrono::milliseconds;
using testing::ElementsAre;
using testing::IsEmpty;

constexpr int64_t kLimit = 1000;

class ResetWatchTest : public testing::Test, public CallCounts {
 protected:
  int64_t Unfinished() override { return total_; }
  std::vector<ConnectionCalls> ByConnection() override {
    ++reads_;
    clock_.Advance(read_time_);
    std::vector<ConnectionCalls> connections;
    connections.reserve(unfinished_.size());
    for (const auto& [port, count] : unfinished_) connections.push_back({port, {.remote = {.port = port}}, count});
    return connections;
  }

  void Cancel(uint16_t port, int64_t calls) {
    unfinished_[port] += calls;
    total_ += calls;
  }

  // The ports of the clients that the watch names.
  std::vector<int> LookAfter(Duration pause) {
    clock_.Advance(pause);
    std::vector<int> ports;
    for (const TcpEnds& ends : watch_.Look()) ports.push_back(ends.remote.port);
    return ports;
  }

  ManualClock clock_;
  ResetWatch watch_{*this, clock_, kLimit};
  std::map<uint16_t, int64_t> unfinished_;
  int64_t total_ = 0;
  int reads_ = 0;
  Duration read_time_{};
};

TEST_F(ResetWatchTest, NamesOnlyTheConnectionBeyondTheLimit) {
  Cancel(1, kLimit);
  Cancel(2, kLimit + 1);
  EXPECT_THAT(LookAfter(milliseconds(100)), ElementsAre(2));
}

TEST_F(ResetWatchTest, ASteadyRateBelowTheLimitIsNeverNamed) {
  for (int i = 0; i < 1000; ++i) {
    Cancel(1, kLimit / 10 - 1);
    ASSERT_THAT(LookAfter(milliseconds(100)), IsEmpty()) << i;
  }
}

TEST_F(ResetWatchTest, AQuietHourSavesUpNoCalls) {
  ASSERT_THAT(LookAfter(std::chrono::hours(1)), IsEmpty());
  Cancel(1, 2 * kLimit);
  EXPECT_THAT(LookAfter(milliseconds(100)), IsEmpty()) << "they might be those of the whole hour";
  Cancel(1, 2 * kLimit);
  EXPECT_THAT(LookAfter(milliseconds(10)), ElementsAre(1));
}

TEST_F(ResetWatchTest, AServerWithoutCancelledCallsIsHardlyRead) {
  Cancel(1, 10);
  for (int i = 0; i < 100; ++i) LookAfter(milliseconds(100));
  EXPECT_EQ(reads_, 0);
  EXPECT_EQ(watch_.next_look() - clock_.Now(), milliseconds(100));
}

TEST_F(ResetWatchTest, SlowReadsTakeAtMostHalfOfTheTime) {
  read_time_ = milliseconds(300);
  Cancel(1, kLimit / 2);
  LookAfter(milliseconds(100));
  Cancel(1, kLimit / 2);
  LookAfter(milliseconds(299));
  EXPECT_EQ(reads_, 1);
  LookAfter(milliseconds(1));
  EXPECT_EQ(reads_, 2);
}

}  // namespace reset_watch_test
}  // namespace henge
