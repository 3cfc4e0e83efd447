// The worker on a thread, tested with several threads. tests/contract/batch_worker_contract_test.cc has the rest.
#include "platform/runtime/batch_worker_thread.h"

#include <sys/resource.h>

#include <algorithm>
#include <array>
#include <future>
#include <optional>
#include <thread>
#include <utility>

namespace henge {
namespace batch_worker_thread_test {

struct Item : WorkItem {
  Item(size_t t, int n) : thread(t), number(n) {}
  size_t thread;
  int number;
};
using Batch = std::vector<std::unique_ptr<WorkItem>>;

TEST(BatchWorkerThreadTest, HandlesItemsOfManyThreadsOnceEachAndInTheirOrder) {
  constexpr size_t kThreads = 4;
  constexpr int kItems = 20'000;
  std::array<int, kThreads> next{};  // used by the worker only
  int disorder = 0;
  BatchWorkerThread worker("test", [&](Batch batch) {
    for (const auto& item : batch) {
      const auto& it = static_cast<const Item&>(*item);
      if (next[it.thread] != it.number) ++disorder;
      next[it.thread] = it.number + 1;
    }
  });
  std::vector<std::thread> submitters;
  for (size_t t = 0; t < kThreads; ++t) {
    submitters.emplace_back([&worker, t] {
      for (int i = 0; i < kItems; ++i) worker.Submit(std::make_unique<Item>(t, i));
    });
  }
  for (std::thread& submitter : submitters) submitter.join();
  worker.Stop();
  EXPECT_EQ(disorder, 0);
  for (const int count : next) EXPECT_EQ(count, kItems);
}

TEST(BatchWorkerThreadTest, EveryStopperReturnsAfterTheLastItem) {
  std::promise<void> release;
  std::shared_future<void> released = release.get_future().share();
  std::atomic<int> handled = 0;
  BatchWorkerThread worker("test", [&](Batch batch) {
    released.wait();
    handled += static_cast<int>(batch.size());
  });
  for (int i = 0; i < 10; ++i) worker.Submit(std::make_unique<Item>(0, i));
  std::vector<std::thread> stoppers;
  for (int i = 0; i < 3; ++i) {
    stoppers.emplace_back([&] {
      worker.Stop();
      EXPECT_EQ(handled, 10);
    });
  }
  release.set_value();
  for (std::thread& stopper : stoppers) stopper.join();
}

TEST(BatchWorkerThreadTest, WakesForEveryItem) {
  std::promise<void>* waiting = nullptr;
  BatchWorkerThread worker("test", [&](Batch) { waiting->set_value(); });
  for (int i = 0; i < 2000; ++i) {
    std::promise<void> handled;
    waiting = &handled;
    worker.Submit(std::make_unique<Item>(0, i));
    handled.get_future().wait();
  }
}

using SteadyTime = std::chrono::steady_clock::time_point;

std::unique_ptr<Item> Awaited(uint32_t waiting) {
  auto item = std::make_unique<Item>(0, 0);
  item->waiting = waiting;
  return item;
}

// A slow machine only lengthens the periods. So the test has a lower bound, and none above.
TEST(BatchWorkerThreadTest, ABatchMayGrowAfterOneThatManyWaitedFor) {
  constexpr Duration kTook = WorkerPause::kPeriodMax / WorkerPause::kPeriodsPerBatch;
  std::optional<BatchWorkerThread> worker;
  bool is_first = true;
  std::promise<SteadyTime> second_begun;
  worker.emplace("test", [&](const Batch&) {
    const SteadyTime begun = std::chrono::steady_clock::now();
    if (!std::exchange(is_first, false)) return second_begun.set_value(begun);
    worker->Submit(Awaited(1));
    while (std::chrono::steady_clock::now() - begun < kTook) std::this_thread::yield();
  });
  const SteadyTime submitted = std::chrono::steady_clock::now();
  worker->Submit(Awaited(1000));
  EXPECT_GE(second_begun.get_future().get() - submitted, WorkerPause::kPeriodMax);
  worker->Stop();
}

TEST(BatchWorkerThreadTest, StopDoesNotWaitForABatchToGrow) {
  for (int i = 0; i < 20; ++i) {
    std::atomic<int> handled = 0;
    BatchWorkerThread worker("test", [&](Batch batch) { handled += static_cast<int>(batch.size()); });
    for (int n = 0; n < 50; ++n) worker.Submit(Awaited(8));
    worker.Stop();
    EXPECT_EQ(handled, 50);
  }
}

int NiceValueOfWorker(WorkerFactory& factory) {
  int value = 0;
  const auto worker = factory.MakeWorker("test", [&value](const Batch&) { value = getpriority(PRIO_PROCESS, 0); });
  worker->Submit(std::make_unique<WorkItem>());
  worker->Stop();
  return value;
}

TEST(BatchWorkerThreadTest, OnlyBackgroundWorkersHaveALowerPriority) {
  constexpr int kNiceMax = 19;
  const int usual = getpriority(PRIO_PROCESS, 0);
  ThreadWorkerFactory factory;
  EXPECT_EQ(NiceValueOfWorker(factory.background()), std::min(usual + 10, kNiceMax));
  EXPECT_EQ(NiceValueOfWorker(factory), usual);
  EXPECT_EQ(getpriority(PRIO_PROCESS, 0), usual);
}

}  // namespace batch_worker_thread_test
}  // namespace henge
