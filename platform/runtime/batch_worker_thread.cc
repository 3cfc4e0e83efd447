#include "platform/runtime/batch_worker_thread.h"

#include <utility>

#include "core/base/check.h"
#include "platform/os/scheduling.h"
#include "platform/os/thread_name.h"

namespace henge {

BatchWorkerThread::BatchWorkerThread(std::string name, Handler handler, ThreadPriority priority)
    : name_(std::move(name)), handler_(std::move(handler)), thread_([this, priority] { Run(priority); }) {}

BatchWorkerThread::~BatchWorkerThread() { Stop(); }

void BatchWorkerThread::Submit(std::unique_ptr<WorkItem> item) {
  bool wake = false;
  {
    std::lock_guard lock(mutex_);
    if (stopping_) return;
    load_.requests += item->waiting;
    load_.urgent = load_.urgent || item->urgent;
    gathering_.push_back(std::move(item));
    wake = std::exchange(sleeping_, false) || (load_.urgent && std::exchange(pausing_, false));
  }
  if (wake) wake_.notify_one();
}

void BatchWorkerThread::Stop() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  std::lock_guard lock(join_mutex_);
  if (!thread_.joinable()) return;
  HENGE_CHECK(thread_.get_id() != std::this_thread::get_id());
  thread_.join();
}

void BatchWorkerThread::Run(ThreadPriority priority) {
  NameThisThread(name_);
  // discarded: the work gets done at any priority
  if (priority == ThreadPriority::kLow) LowerPriorityOfThisThread().IgnoreError();
  for (;;) {
    Batch batch;
    WorkerPause::Load load;
    {
      std::unique_lock lock(mutex_);
      while (gathering_.empty() && !stopping_) {
        sleeping_ = true;
        wake_.wait(lock);
      }
      sleeping_ = false;
      if (gathering_.empty()) return;
      LetGrow(lock);
      batch.swap(gathering_);
      load = std::exchange(load_, {});
    }
    begun_ = std::chrono::steady_clock::now();
    handler_(std::move(batch));
    pause_.OnBatchEnd(load, std::chrono::steady_clock::now() - begun_);
  }
}

void BatchWorkerThread::LetGrow(std::unique_lock<std::mutex>& lock) {
  const SteadyTime now = std::chrono::steady_clock::now();
  const WorkerPause::Load before = load_;
  const Duration pause = pause_.Choose(before, now - begun_);
  if (pause == Duration::zero()) return;
  pausing_ = true;
  wake_.wait_until(lock, now + pause, [this] { return stopping_ || load_.urgent; });
  pausing_ = false;
  pause_.OnPauseEnd(before, load_);
}

std::unique_ptr<BatchWorker> ThreadWorkerFactory::MakeWorker(const char* name, BatchWorker::Handler handler) {
  return std::make_unique<BatchWorkerThread>(name, std::move(handler));
}

std::unique_ptr<BatchWorker> ThreadWorkerFactory::Background::MakeWorker(const char* name,
                                                                         BatchWorker::Handler handler) {
  return std::make_unique<BatchWorkerThread>(name, std::move(handler), ThreadPriority::kLow);
}

}  // namespace henge
