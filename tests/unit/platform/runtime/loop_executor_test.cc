// The loop on a thread, tested with several threads. tests/contract/executor_contract_test.cc has the rest.
#include "platform/runtime/loop_executor.h"

#include <array>
#include <atomic>
#include <future>
#include <thread>

#include "platform/runtime/system_clock.h"
#include "tests/support/run_and_wait.h"

namespace henge {
namespace loop_executor_test {

using std::chrono::milliseconds;

class LoopExecutorTest : public ::testing::Test {
 protected:
  SystemClock clock_;
  LoopExecutor loop_{clock_, {.name = "test", .turn_closures_max = 16}};
};

TEST_F(LoopExecutorTest, RunsPostsOfManyThreadsOnceEachAndInTheirOrder) {
  constexpr size_t kThreads = 4;
  constexpr int kPosts = 50'000;
  loop_.Start();
  std::array<int, kThreads> next{};  // used by the loop only
  int disorder = 0;
  std::vector<std::thread> posters;
  for (size_t t = 0; t < kThreads; ++t) {
    posters.emplace_back([&, t] {
      for (int i = 0; i < kPosts; ++i) {
        loop_.Post([&, t, i] {
          if (next[t] != i) ++disorder;
          next[t] = i + 1;
        });
      }
    });
  }
  for (std::thread& poster : posters) poster.join();
  ASSERT_TRUE(RunAndWait(loop_, [] {}));
  EXPECT_EQ(disorder, 0);
  for (const int count : next) EXPECT_EQ(count, kPosts);
}

// The loop's own thread runs the closure until it sleeps. After that the helping thread runs it.
TEST_F(LoopExecutorTest, APostFromBeforeTheStartIsNotOvertaken) {
  bool first_has_run = false;
  std::promise<bool> in_order;
  loop_.Post([&] { first_has_run = true; });
  std::thread([&] { loop_.Post([&] { in_order.set_value(first_has_run); }); }).join();
  loop_.Start();
  EXPECT_TRUE(in_order.get_future().get());
}

TEST_F(LoopExecutorTest, AHelperRunsTheTurnOfASleepingLoop) {
  loop_.Start();
  std::atomic<bool> helped = false;
  bool on_loop = false;
  const auto give_up = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  while (!helped && std::chrono::steady_clock::now() < give_up) {
    loop_.PostAndHelp(1, [&, me = std::this_thread::get_id()] {
      if (std::this_thread::get_id() != me) return;
      on_loop = loop_.OnLoop();
      helped = true;
    });
  }
  EXPECT_TRUE(helped);
  EXPECT_TRUE(on_loop) << "the helping thread acts as the loop during the turn";
  EXPECT_FALSE(loop_.OnLoop()) << "the thread is not the loop after the turn";
  EXPECT_TRUE(RunAndWait(loop_, [] {}));
}

TEST_F(LoopExecutorTest, ALargeFrameSuspendsTheLoansForAWhile) {
  loop_.Start();
  const auto is_helped = [this](size_t items) {
    std::promise<std::thread::id> ran;
    loop_.PostAndHelp(items, [&ran] { ran.set_value(std::this_thread::get_id()); });
    return ran.get_future().get() == std::this_thread::get_id();
  };
  const auto give_up = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  for (int round = 0; round < 20; ++round) {
    // After a loan the loop sleeps, so the next call could borrow it too.
    while (!is_helped(kItemsOfHighLoad - 1)) ASSERT_LT(std::chrono::steady_clock::now(), give_up);
    ASSERT_FALSE(is_helped(kItemsOfHighLoad));
    for (int i = 1; i < kPostsWithoutLoan; ++i) ASSERT_FALSE(is_helped(1)) << i;
  }
}

TEST_F(LoopExecutorTest, HelpersAndTheThreadAreNeverTheLoopAtOnce) {
  constexpr size_t kThreads = 4;
  constexpr int kPosts = 20'000;
  loop_.Start();
  std::array<int, kThreads> next{};  // used by the loop only
  int disorder = 0, timers = 0;
  std::atomic<int> inside = 0, overlaps = 0;
  std::vector<std::thread> posters;
  for (size_t t = 0; t < kThreads; ++t) {
    posters.emplace_back([&, t] {
      for (int i = 0; i < kPosts; ++i) {
        auto closure = [&, t, i] {
          if (inside.fetch_add(1) != 0) ++overlaps;
          if (next[t] != i) ++disorder;
          next[t] = i + 1;
          if (i % 1000 == 0) loop_.RunAt(clock_.Now() + milliseconds(1), [&timers] { ++timers; });
          inside.fetch_sub(1);
        };
        if (i % 3 == 0) {
          loop_.Post(closure);
        } else {
          loop_.PostAndHelp(1, closure);
        }
      }
    });
  }
  for (std::thread& poster : posters) poster.join();
  std::promise<void> last;
  ASSERT_TRUE(RunAndWait(loop_, [&] { loop_.RunAt(clock_.Now() + milliseconds(5), [&] { last.set_value(); }); }));
  ASSERT_EQ(last.get_future().wait_for(std::chrono::seconds(20)), std::future_status::ready);
  ASSERT_TRUE(RunAndWait(loop_, [] {}));
  EXPECT_EQ(overlaps, 0);
  EXPECT_EQ(disorder, 0);
  for (const int count : next) EXPECT_EQ(count, kPosts);
  EXPECT_EQ(timers, static_cast<int>(kThreads) * kPosts / 1000);
}

// The loop's thread sleeps until the earliest timer that it knows. A helper may arm an earlier one.
TEST_F(LoopExecutorTest, ATimerThatAHelperArmedFires) {
  loop_.Start();
  ASSERT_TRUE(RunAndWait(loop_, [this] { loop_.RunAt(clock_.Now() + std::chrono::hours(5), [] {}); }));
  for (int i = 0; i < 50; ++i) {
    std::promise<void> fired;
    loop_.PostAndHelp(1, [&] { loop_.RunAt(clock_.Now() + milliseconds(1), [&fired] { fired.set_value(); }); });
    ASSERT_EQ(fired.get_future().wait_for(std::chrono::seconds(20)), std::future_status::ready) << i;
  }
}

TEST_F(LoopExecutorTest, WhatIsPostedDuringALentTurnRuns) {
  loop_.Start();
  for (int i = 0; i < 200; ++i) {
    std::promise<void> ran;
    loop_.PostAndHelp(1, [&] { std::thread([&] { loop_.Post([&ran] { ran.set_value(); }); }).join(); });
    ASSERT_EQ(ran.get_future().wait_for(std::chrono::seconds(20)), std::future_status::ready) << i;
  }
}

TEST_F(LoopExecutorTest, ALentLoopCanBeStopped) {
  loop_.Start();
  ASSERT_TRUE(RunAndWait(loop_, [] {}));
  loop_.PostAndHelp(1, [this] { loop_.Stop(); });
  loop_.Join();
  bool ran = false;
  loop_.PostAndHelp(1, [&ran] { ran = true; });
  EXPECT_FALSE(ran);
}

TEST_F(LoopExecutorTest, WakesForEveryPostHoweverDeepItSleeps) {
  loop_.Start();
  for (int i = 0; i < 2000; ++i) ASSERT_TRUE(RunAndWait(loop_, [] {}));
}

TEST_F(LoopExecutorTest, APostWakesItFromTheSleepBeforeATimer) {
  loop_.Start();
  ASSERT_TRUE(RunAndWait(loop_, [this] { loop_.RunAt(clock_.Now() + std::chrono::hours(5), [] {}); }));
  std::promise<void> ran;
  loop_.Post([&ran] { ran.set_value(); });
  EXPECT_EQ(ran.get_future().wait_for(std::chrono::seconds(20)), std::future_status::ready);
}

TEST_F(LoopExecutorTest, KnowsItsOwnThread) {
  EXPECT_TRUE(loop_.OnLoop());
  loop_.Start();
  bool inside = false;
  ASSERT_TRUE(RunAndWait(loop_, [&] { inside = loop_.OnLoop(); }));
  EXPECT_TRUE(inside);
  EXPECT_FALSE(loop_.OnLoop());
  loop_.Stop();
  loop_.Join();
  EXPECT_TRUE(loop_.OnLoop());
}

TEST_F(LoopExecutorTest, RunsWhatWasPostedArmedAndDeferredBeforeTheStart) {
  std::promise<void> ran;
  std::string order;
  loop_.AtTurnEnd(TurnPhase::kCommit, [&order] { order += "c"; });
  loop_.Post([&order] { order += "p"; });
  loop_.RunAt(clock_.Now(), [&] { loop_.Post([&ran] { ran.set_value(); }); });
  loop_.Start();
  ASSERT_EQ(ran.get_future().wait_for(std::chrono::seconds(20)), std::future_status::ready);
  ASSERT_TRUE(RunAndWait(loop_, [] {}));
  EXPECT_EQ(order, "pc");
}

TEST_F(LoopExecutorTest, StopFromTheLoopEndsTheTurnWithItsPhasesAndDestroysTheRest) {
  auto left = std::make_shared<int>(0);
  std::atomic<bool> sent = false;
  loop_.Start();
  loop_.Post([this, left, &sent] {
    loop_.AtTurnEnd(TurnPhase::kSend, [this, left, &sent] {
      sent = true;
      loop_.Post([left] { ++*left; });
      loop_.Stop();
    });
  });
  loop_.Join();
  EXPECT_TRUE(sent);
  EXPECT_EQ(*left, 0);
  EXPECT_EQ(left.use_count(), 1);
}

TEST_F(LoopExecutorTest, EveryPostThatRacesWithStopIsRunOrDestroyed) {
  constexpr int kPosts = 20'000;
  auto token = std::make_shared<std::atomic<int>>(0);
  loop_.Start();
  std::thread poster([this, token] {
    for (int i = 0; i < kPosts; ++i) loop_.Post([token] { ++*token; });
  });
  loop_.Stop();
  loop_.Join();
  poster.join();
  EXPECT_LE(*token, kPosts);
  EXPECT_EQ(token.use_count(), 1);
}

TEST_F(LoopExecutorTest, RunAndWaitSaysWhenTheLoopIsGone) {
  loop_.Start();
  loop_.Stop();
  // The loop may end before or after it takes this closure. Either way the result must be right.
  bool ran = false;
  EXPECT_EQ(RunAndWait(loop_, [&ran] { ran = true; }), ran);
  std::thread([this] { EXPECT_FALSE(RunAndWait(loop_, [] {})); }).join();
}

TEST_F(LoopExecutorTest, ALoopThatNeverStartedDestroysWhatItWasGiven) {
  auto token = std::make_shared<int>(0);
  {
    LoopExecutor loop(clock_, {});
    loop.Post([token] {});
    loop.RunAt(clock_.Now(), [token] {});
    loop.AtTurnEnd(TurnPhase::kRead, [token] {});
    std::thread([&loop, token] { loop.Post([token] {}); }).join();
    EXPECT_EQ(token.use_count(), 5);
  }
  EXPECT_EQ(token.use_count(), 1);
}

TEST_F(LoopExecutorTest, AStreamOfPostsFromOutsideDoesNotKeepATimerFromItsTime) {
  loop_.Start();
  std::atomic<bool> fired = false;
  ASSERT_TRUE(RunAndWait(loop_, [&] { loop_.RunAt(clock_.Now() + milliseconds(2), [&fired] { fired = true; }); }));
  std::atomic<uint64_t> ran = 0;
  uint64_t posted = 0;
  while (!fired && posted < 50'000'000) {
    // The poster stays ahead of the loop, but by a bounded number of closures.
    if (posted - ran > 10'000) continue;
    loop_.Post([&ran] { ++ran; });
    ++posted;
  }
  EXPECT_TRUE(fired);
  loop_.Stop();
  loop_.Join();
}

TEST(LoopExecutorDeathTest, RefusesLoopCallsFromElsewhere) {
  ::testing::FLAGS_gtest_death_test_style = "threadsafe";
  SystemClock clock;
  LoopExecutor loop(clock, {});
  EXPECT_DEATH(std::thread([&loop] { loop.RunAt(MonotonicTime::min(), [] {}); }).join(), "OnLoop");
}

}  // namespace loop_executor_test
}  // namespace henge
