// Batch workers as operating system threads: one thread each, for its whole life.
//
// Each batch has a fixed cost, above all the sync. Under load a worker may therefore let the next batch grow before it
// starts, for as long as its WorkerPause says. An urgent item ends that wait.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "core/runtime/batch_worker.h"
#include "platform/runtime/worker_pause.h"

namespace henge {

enum class ThreadPriority : uint8_t { kNormal, kLow };

// Thread-safe, with the exceptions in batch_worker.h. Owned by the caller of the factory.
class BatchWorkerThread final : public BatchWorker {
 public:
  BatchWorkerThread(std::string name, Handler handler, ThreadPriority priority = ThreadPriority::kNormal);
  ~BatchWorkerThread() override;
  BatchWorkerThread(const BatchWorkerThread&) = delete;
  BatchWorkerThread& operator=(const BatchWorkerThread&) = delete;

  void Submit(std::unique_ptr<WorkItem> item) override;
  void Stop() override;

 private:
  using SteadyTime = std::chrono::steady_clock::time_point;
  using Batch = std::vector<std::unique_ptr<WorkItem>>;

  void Run(ThreadPriority priority);
  // Waits while the batch may still grow.
  void LetGrow(std::unique_lock<std::mutex>& lock);

  const std::string name_;
  // For the worker's thread only:
  Handler handler_;
  SteadyTime begun_;  // start of the last batch
  WorkerPause pause_;

  std::mutex mutex_;
  std::condition_variable wake_;
  // Protected by mutex_:
  Batch gathering_;
  WorkerPause::Load load_;  // of `gathering_`
  bool sleeping_ = false;
  bool pausing_ = false;
  bool stopping_ = false;

  std::mutex join_mutex_;  // one caller of Stop() joins, the others wait for it
  std::thread thread_;
};

class ThreadWorkerFactory final : public WorkerFactory {
 public:
  // `name` is also the name of the thread.
  std::unique_ptr<BatchWorker> MakeWorker(const char* name, BatchWorker::Handler handler) override;
  WorkerFactory& background() override { return background_; }

 private:
  struct Background final : WorkerFactory {
    std::unique_ptr<BatchWorker> MakeWorker(const char* name, BatchWorker::Handler handler) override;
  };

  Background background_;
};

}  // namespace henge
