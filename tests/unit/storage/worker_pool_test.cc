// The pool of workers on real threads.
#include "storage/records/worker_pool.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <mutex>

#include "platform/runtime/batch_worker_thread.h"

namespace henge {
namespace worker_pool_test {

TEST(WorkerPoolTest, AnItemThatWaitsHoldsUpNoOther) {
  constexpr size_t kWorkers = 4;
  std::mutex mutex;
  std::condition_variable changed;
  size_t waiting = 0;
  size_t met_all = 0;
  ThreadWorkerFactory threads;
  WorkerPool pool(threads, "test", kWorkers, [&](const auto& /*items*/) {
    std::unique_lock lock(mutex);
    ++waiting;
    changed.notify_all();
    if (changed.wait_for(lock, std::chrono::seconds(20), [&] { return waiting == kWorkers; })) ++met_all;
  });
  for (size_t i = 0; i < kWorkers; ++i) pool.Submit(std::make_unique<WorkItem>());
  pool.Stop();
  EXPECT_EQ(met_all, kWorkers);
}

TEST(WorkerPoolTest, StopWaitsForTheItemsOfAllWorkers) {
  std::atomic<size_t> handled{0};
  ThreadWorkerFactory threads;
  WorkerPool pool(threads, "test", 3, [&handled](const auto& items) { handled += items.size(); });
  for (int i = 0; i < 10'000; ++i) pool.Submit(std::make_unique<WorkItem>());
  pool.Stop();
  EXPECT_EQ(handled, 10'000u);
}

}  // namespace worker_pool_test
}  // namespace henge
