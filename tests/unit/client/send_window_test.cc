#include "client/src/calls/send_window.h"

#include <gtest/gtest.h>

namespace henge::sdk {
namespace send_window_test {

using std::chrono::milliseconds;

constexpr SteadyTime kStart = SteadyTime() + std::chrono::seconds(100);
constexpr size_t kCall = 200'000;

TEST(SendWindowTest, WithoutARefusalThereIsNoLimit) {
  SendWindow window;
  for (int i = 0; i < 10'000; ++i) {
    ASSERT_TRUE(window.Admits(kCall, kStart));
    window.OnSent(kCall);
  }
  EXPECT_EQ(window.limit(), SendWindow::kUnlimited);
}

TEST(SendWindowTest, ARefusalHalvesItAndClosesItForAMoment) {
  SendWindow window;
  for (int i = 0; i < 10; ++i) window.OnSent(kCall);
  const SteadyTime refused = kStart + milliseconds(1);
  for (int i = 0; i < 6; ++i) {
    window.OnRefused(kStart, refused, milliseconds(20));
    window.OnEnded(kCall);
  }
  EXPECT_EQ(window.limit(), 5 * kCall) << "all six were sent before the first refusal came: they count once";
  EXPECT_FALSE(window.Admits(kCall, refused + milliseconds(19)));
  EXPECT_TRUE(window.Admits(kCall, refused + milliseconds(20)));
  window.OnSent(kCall);
  EXPECT_FALSE(window.Admits(kCall, refused + milliseconds(20)));
}

TEST(SendWindowTest, OneCallMayAlwaysBeInFlightAndThePausesBetweenItsAttemptsGrow) {
  SendWindow window;
  SteadyTime now = kStart;
  SteadyDuration pause{0};
  for (int i = 0; i < 20; ++i) {
    ASSERT_TRUE(window.Admits(kCall, now));
    window.OnSent(kCall);
    now += milliseconds(1);
    window.OnRefused(now - milliseconds(1), now, milliseconds(20));
    window.OnEnded(kCall);
    SteadyDuration closed{0};
    while (!window.Admits(kCall, now + closed)) closed += milliseconds(1);
    EXPECT_GE(closed, pause);
    pause = closed;
    now += closed;
  }
  EXPECT_EQ(pause, milliseconds(500));
}

// In each round the node serves as many calls as it has room for, and refuses the others.
TEST(SendWindowTest, ItFindsTheRoomThatThereIsAndNoticesWhenThereIsMore) {
  SendWindow window;
  SteadyTime now = kStart;
  int sent_sum = 0;
  int refused_sum = 0;
  const auto round = [&](int room) {
    const SteadyTime sent_at = now;
    int sent = 0;
    for (; sent < 200 && window.Admits(kCall, now); ++sent) window.OnSent(kCall);
    now += milliseconds(1);
    for (int i = 0; i < sent; ++i) {
      if (i < room) {
        window.OnServed(kCall);
      } else {
        window.OnRefused(sent_at, now, milliseconds(5));
        ++refused_sum;
      }
      window.OnEnded(kCall);
    }
    sent_sum += sent;
  };
  for (int i = 0; i < 2000; ++i) round(5);
  EXPECT_LE(window.limit(), 7 * kCall);
  EXPECT_GT(sent_sum, 2000);
  EXPECT_LT(refused_sum, sent_sum / 4);
  for (int i = 0; i < 2000; ++i) round(1000);
  EXPECT_EQ(window.limit(), SendWindow::kUnlimited);
}

}  // namespace send_window_test
}  // namespace henge::sdk
