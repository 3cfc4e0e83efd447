// The budget of background work: it has a maximum, yields to requests and never falls below its floor (P39).
#include "replica/background_budget.h"

#include <gtest/gtest.h>

namespace henge {
namespace background_budget_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr BackgroundBudgetOptions kOptions = {.bytes_per_second_max = 1'000'000,
                                              .floor_share = 0.05,
                                              .latency_goal = milliseconds(50),
                                              .window = milliseconds(100),
                                              .burst = milliseconds(50)};
constexpr double kFloor = 50'000;  // bytes per second

// Sends items of `bytes` as fast as the budget allows, while requests take `latency`. Returns the bytes sent in `time`.
uint64_t Send(BackgroundBudget* budget, MonotonicTime* now, Duration time, uint64_t bytes, Duration latency) {
  const MonotonicTime end = *now + time;
  uint64_t sent = 0;
  MonotonicTime ready = *now;
  while (*now < end) {
    if (latency > Duration{0}) budget->ObserveForeground(latency, *now);
    if (*now >= ready) {
      ready = *now + budget->Take(bytes, *now);
      sent += bytes;
    }
    *now += milliseconds(1);
  }
  return sent;
}

TEST(BackgroundBudgetTest, SendsAtTheMaximumWhileNobodyIsSlow) {
  BackgroundBudget budget(kOptions);
  MonotonicTime now{seconds(1)};
  const uint64_t sent = Send(&budget, &now, seconds(10), 1000, milliseconds(3));
  EXPECT_GT(sent, 9'000'000u);
  EXPECT_LE(sent, 10'100'000u);
  EXPECT_FALSE(budget.yielding());
}

// Hints after an outage must not starve the clients (H30), but their delivery must not stop (P39).
TEST(BackgroundBudgetTest, YieldsToSlowRequestsDownToItsFloorAndComesBack) {
  BackgroundBudget budget(kOptions);
  MonotonicTime now{seconds(1)};
  for (int i = 0; i < 500; ++i) budget.ObserveForeground(milliseconds(3), now += milliseconds(1));
  Send(&budget, &now, seconds(2), 1000, milliseconds(200));
  EXPECT_EQ(budget.rate(), kFloor);
  const uint64_t sent = Send(&budget, &now, seconds(10), 1000, milliseconds(200));
  EXPECT_GT(sent, 400'000u) << "the floor holds under any load";
  EXPECT_LT(sent, 600'000u);
  Send(&budget, &now, seconds(20), 1000, milliseconds(3));
  EXPECT_EQ(budget.rate(), 1'000'000.0);
}

TEST(BackgroundBudgetTest, AnItemLargerThanTheBurstGoesAndIsPaidForLater) {
  BackgroundBudget budget(kOptions);
  const MonotonicTime now{seconds(1)};
  EXPECT_EQ(budget.Take(4'000'000, now), Duration{0});
  EXPECT_GT(budget.Take(1, now), seconds(3));
}

TEST(BackgroundBudgetTest, ForgetsTheDebtThatAnItemCantWaitFor) {
  BackgroundBudget budget(kOptions);
  const MonotonicTime now{seconds(1)};
  for (int i = 0; i < 10; ++i) EXPECT_LE(budget.Take(100'000'000, now, seconds(2)), seconds(2));
  EXPECT_LT(budget.Take(1, now), seconds(103)) << "the last item and two seconds";
}

TEST(BackgroundBudgetTest, IdleTimeSavesUpNoMoreThanTheBurst) {
  BackgroundBudget budget(kOptions);
  MonotonicTime now{seconds(1)};
  budget.Take(1, now);
  now += seconds(3600);
  uint64_t at_once = 0;
  while (budget.Take(1000, now) == Duration{0}) at_once += 1000;
  EXPECT_LE(at_once, 52'000u);
}

// A saved budget is spent in one turn, and clients wait for the end of that turn.
TEST(BackgroundBudgetTest, ASlowBudgetSavesUpLess) {
  BackgroundBudget budget(kOptions);
  MonotonicTime now{seconds(1)};
  for (int i = 0; i < 500; ++i) budget.ObserveForeground(milliseconds(3), now += milliseconds(1));
  Send(&budget, &now, seconds(2), 1000, milliseconds(200));
  ASSERT_EQ(budget.rate(), kFloor);
  now += milliseconds(250);
  uint64_t at_once = 0;
  while (budget.Take(100, now) == Duration{0}) at_once += 100;
  EXPECT_GT(at_once, 2000u);
  EXPECT_LT(at_once, 4000u);
}

TEST(BackgroundBudgetTest, EachRequestIsASampleOnlyAroundBackgroundWork) {
  BackgroundBudget budget(kOptions);
  const auto wanted = [&budget](MonotonicTime now) {
    int samples = 0;
    for (int i = 0; i < 160; ++i) samples += budget.WantsSample(now) ? 1 : 0;
    return samples;
  };
  const MonotonicTime now{seconds(1)};
  EXPECT_EQ(wanted(now), 40);
  budget.Take(1, now);
  EXPECT_EQ(wanted(now + milliseconds(500)), 160);
  EXPECT_EQ(wanted(now + seconds(5)), 40);
}

// What is slow depends on what clients are used to.
TEST(BackgroundBudgetTest, YieldsWhenRequestsTakeMuchLongerThanWithoutIt) {
  BackgroundBudget budget(kOptions);
  MonotonicTime now{seconds(1)};
  for (int i = 0; i < 2000; ++i) budget.ObserveForeground(milliseconds(i % 200 == 0 ? 30 : 10), now += milliseconds(1));
  Send(&budget, &now, seconds(5), 1000, milliseconds(13));
  EXPECT_FALSE(budget.yielding());
  Send(&budget, &now, seconds(5), 1000, milliseconds(20));
  EXPECT_EQ(budget.rate(), kFloor) << "twice as long, although far below the goal for a start";
}

TEST(BackgroundBudgetTest, YieldsAlsoWhereRequestsAreFast) {
  BackgroundBudget budget(kOptions);
  MonotonicTime now{seconds(1)};
  for (int i = 0; i < 500; ++i) budget.ObserveForeground(milliseconds(1), now += milliseconds(1));
  Send(&budget, &now, seconds(5), 1000, milliseconds(3));
  EXPECT_EQ(budget.rate(), kFloor);
}

// A node with few requests has some slow ones for other reasons.
TEST(BackgroundBudgetTest, YieldsToNoSingleSlowRequestAmongOthers) {
  const auto yields = [](int in_window, int one_slow_in) {
    BackgroundBudget budget(kOptions);
    MonotonicTime now{seconds(1)};
    for (int i = 0; i < 500; ++i) budget.ObserveForeground(milliseconds(3), now += milliseconds(1));
    for (int i = 1; i <= 1000; ++i, now += milliseconds(100) / in_window) {
      budget.Take(100, now);
      budget.ObserveForeground(milliseconds(i % one_slow_in == 0 ? 30 : 3), now);
    }
    return budget.yielding();
  };
  EXPECT_FALSE(yields(20, 100));
  EXPECT_TRUE(yields(20, 5));
  EXPECT_TRUE(yields(1, 1)) << "a client that waits for each answer";
}

// An import makes all requests slow. Background work after it must not take that for usual.
TEST(BackgroundBudgetTest, ForgetsSoonHowSlowRequestsWereInABusyTime) {
  BackgroundBudget budget(kOptions);
  MonotonicTime now{seconds(1)};
  for (int i = 0; i < 20'000; ++i) budget.ObserveForeground(milliseconds(170), now += milliseconds(1));
  for (int i = 0; i < 400; ++i) budget.ObserveForeground(milliseconds(20), now += milliseconds(10));
  Send(&budget, &now, seconds(5), 1000, milliseconds(100));
  EXPECT_EQ(budget.rate(), kFloor);
}

// A machine that bears a tenth of the maximum: beyond that, requests take ten times as long.
TEST(BackgroundBudgetTest, StaysBelowTheRateAtWhichRequestsAreSlow) {
  BackgroundBudget budget(kOptions);
  MonotonicTime now{seconds(1)};
  for (int i = 0; i < 1000; ++i) budget.ObserveForeground(milliseconds(10), now += milliseconds(1));
  constexpr uint64_t kBorne = 10'000;  // in 100 ms
  uint64_t sent = 0, slow = 0, requests = 0;
  for (int i = 0; i < 600; ++i) {
    const Duration latency = milliseconds(budget.rate() * 0.1 > kBorne ? 100 : 10);
    sent += Send(&budget, &now, milliseconds(100), 500, latency);
    requests += 100;
    slow += latency > milliseconds(10) ? 100 : 0;
  }
  EXPECT_LT(slow * 100, 3 * requests);
  EXPECT_GT(sent, 600 * kBorne / 2) << "and uses most of what the machine bears";
}

// A node that fills an empty disk has never been without background work.
TEST(BackgroundBudgetTest, LearnsSoonIfItBeginsWithWork) {
  BackgroundBudget budget(kOptions);
  MonotonicTime now{seconds(1)}, ready = now;
  Duration latency = milliseconds(30);
  for (int i = 0; i < 5000; ++i, now += milliseconds(1)) {
    if (now >= ready) {
      const Duration wait = budget.Take(1000, now);
      ready = now + wait;
      latency = wait > milliseconds(200) ? milliseconds(10) : milliseconds(30);  // requests are faster in a pause
    }
    budget.ObserveForeground(latency, now);
  }
  EXPECT_EQ(budget.rate(), kFloor) << "three times as long, although below the goal for a start";
}

// Many copies wait for the end of a pause. Their records would otherwise come in one turn.
TEST(BackgroundBudgetTest, WhatAPauseHoldsBackGoesAtTheUsualRate) {
  BackgroundBudget budget(kOptions);
  MonotonicTime now{seconds(1)};
  Duration first = budget.Take(1000, now);
  for (int i = 0; i < 40'000 && first < milliseconds(200); ++i) first = budget.Take(1000, now += milliseconds(1));
  ASSERT_GE(first, milliseconds(200)) << "no pause";
  Duration last = first;
  for (int i = 0; i < 20; ++i) last = budget.Take(10'000, now);
  EXPECT_GE(last - first, milliseconds(100));
}

// The load may grow during hours of background work. Short pauses show what requests take without that work.
TEST(BackgroundBudgetTest, LearnsInPausesThatRequestsHaveBecomeSlower) {
  BackgroundBudget budget(kOptions);
  MonotonicTime now{seconds(1)};
  for (int i = 0; i < 500; ++i) budget.ObserveForeground(milliseconds(10), now += milliseconds(1));
  const uint64_t sent = Send(&budget, &now, seconds(600), 1000, milliseconds(40));
  EXPECT_FALSE(budget.yielding());
  EXPECT_GT(sent, 400'000'000u);
}

// Writes wait for the disk. Among them, a read that takes five times as long as usual would look fast.
TEST(BackgroundBudgetTest, ComparesReadsOnlyWithReads) {
  const auto yields = [](Duration read) {
    BackgroundBudget budget(kOptions);
    MonotonicTime now{seconds(1)};
    const auto request = [&](Duration read_takes) {
      budget.ObserveForeground(read_takes, now += milliseconds(1));
      budget.ObserveForeground(milliseconds(30), now += milliseconds(1), ForegroundKind::kWrite);
    };
    for (int i = 0; i < 500; ++i) request(milliseconds(4));
    for (int i = 0; i < 2000; ++i) {
      budget.Take(100, now);
      request(read);
    }
    return budget.yielding();
  };
  EXPECT_FALSE(yields(milliseconds(4)));
  EXPECT_TRUE(yields(milliseconds(20)));
}

TEST(BackgroundBudgetTest, ADropYieldsSoonerAndFurtherThanHints) {
  BackgroundBudget budget(kOptions), drops(DropBudget(kOptions));
  EXPECT_EQ(drops.rate(), budget.rate()) << "without clients";
  for (BackgroundBudget* one : {&budget, &drops}) {
    MonotonicTime now{seconds(1)};
    for (int i = 0; i < 500; ++i) one->ObserveForeground(milliseconds(10), now += milliseconds(1));
    Send(one, &now, seconds(20), 100, milliseconds(14));
  }
  EXPECT_FALSE(budget.yielding());
  EXPECT_DOUBLE_EQ(drops.rate(), kFloor * 0.2);
}

TEST(BackgroundBudgetTest, AMoveKeepsItsFloorUnderAnyLoadAndFollowsNewRates) {
  BackgroundBudgetOptions node{.bytes_per_second_max = 1'600'000, .move_floor_bytes_per_second = 400'000};
  BackgroundBudget moves(MoveBudget(BudgetOfShard(node, 2)));
  MonotonicTime now{seconds(1)};
  for (int i = 0; i < 500; ++i) moves.ObserveForeground(milliseconds(1), now += milliseconds(1));
  Send(&moves, &now, seconds(2), 1000, milliseconds(900));
  EXPECT_NEAR(Send(&moves, &now, seconds(10), 1000, milliseconds(900)), 2'000'000, 100'000);
  node.move_floor_bytes_per_second = 800'000;
  moves.SetRates(MoveBudget(BudgetOfShard(node, 2)));
  EXPECT_NEAR(Send(&moves, &now, seconds(10), 1000, milliseconds(900)), 4'000'000, 200'000);
  node.bytes_per_second_max = 200'000;
  moves.SetRates(MoveBudget(BudgetOfShard(node, 2)));
  EXPECT_DOUBLE_EQ(moves.rate(), 100'000) << "the maximum is below the floor";
}

TEST(BackgroundBudgetTest, APatientBudgetIsSmallAndYieldsToASlightDelay) {
  BackgroundBudget budget(kOptions), patient(PatientBudget(kOptions));
  EXPECT_DOUBLE_EQ(patient.rate(), 62'500);
  for (BackgroundBudget* one : {&budget, &patient}) {
    MonotonicTime now{seconds(1)};
    for (int i = 0; i < 500; ++i) one->ObserveForeground(milliseconds(10), now += milliseconds(1));
    Send(one, &now, seconds(20), 100, milliseconds(13));
  }
  EXPECT_FALSE(budget.yielding());
  EXPECT_DOUBLE_EQ(patient.rate(), 62'500 * 0.25) << "under any load";
}

TEST(BackgroundBudgetTest, APatientBudgetIsSmallerWhileClientsSendRequests) {
  BackgroundBudget patient(PatientBudget(kOptions));
  MonotonicTime now{seconds(1)};
  Send(&patient, &now, seconds(10), 100, milliseconds(3));
  EXPECT_DOUBLE_EQ(patient.rate(), 62'500 * 0.5);
  Send(&patient, &now, seconds(120), 100, Duration{0});
  EXPECT_DOUBLE_EQ(patient.rate(), 62'500);
}

TEST(BackgroundBudgetTest, ABudgetKeepsUpWithNewWorkWhateverClientsMeet) {
  BackgroundBudget patient(PatientBudget(kOptions));
  MonotonicTime now{seconds(1)};
  for (int i = 0; i < 500; ++i) patient.ObserveForeground(milliseconds(10), now += milliseconds(1));
  patient.KeepUpWith(100'000);
  Send(&patient, &now, seconds(20), 100, milliseconds(100));
  EXPECT_DOUBLE_EQ(patient.rate(), 100'000);
  patient.KeepUpWith(0);
  Send(&patient, &now, seconds(20), 100, milliseconds(100));
  EXPECT_LT(patient.rate(), 62'500 * 0.5);
}

// Requests are slow beyond 40 % of the maximum. The budget learns that, although it has begun at the whole maximum.
TEST(BackgroundBudgetTest, APatientBudgetLearnsTheRateThatABusyNodeBears) {
  BackgroundBudget patient(PatientBudget(kOptions));
  MonotonicTime now{seconds(1)};
  for (int i = 0; i < 500; ++i) patient.ObserveForeground(milliseconds(10), now += milliseconds(1));
  Send(&patient, &now, seconds(100), 100, Duration{0});
  ASSERT_DOUBLE_EQ(patient.rate(), 62'500);
  MonotonicTime ready = now;
  int slow = 0;
  for (int i = 0; i < 100'000; ++i, now += milliseconds(1)) {
    const bool too_fast = patient.rate() > 62'500 * 0.4;
    slow += too_fast ? 1 : 0;
    patient.ObserveForeground(milliseconds(too_fast ? 100 : 10), now);
    if (now >= ready) ready = now + patient.Take(100, now);
  }
  EXPECT_LT(slow, 5000);
}

// An idle cluster still has a few requests a second. Single ones are slow for other reasons.
TEST(BackgroundBudgetTest, APatientBudgetYieldsToNoSingleSlowRequest) {
  const auto yields = [](int one_slow_in) {
    BackgroundBudget patient(PatientBudget(kOptions));
    MonotonicTime now{seconds(1)};
    for (int i = 0; i < 500; ++i) patient.ObserveForeground(milliseconds(3), now += milliseconds(1));
    for (int i = 0; i < 100; ++i, now += milliseconds(200)) {
      patient.Take(100, now);
      patient.ObserveForeground(milliseconds(i % one_slow_in == 0 ? 30 : 3), now + milliseconds(40));
    }
    return patient.rate() < 62'500 * 0.5;
  };
  EXPECT_FALSE(yields(10));
  EXPECT_TRUE(yields(2));
}

}  // namespace background_budget_test
}  // namespace henge
