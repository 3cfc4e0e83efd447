// A thread for work that takes long, so that neither a loop nor a thread of gRPC does it.
//
// gRPC may have a single thread for all connections (node/grpc_compat/poller_limit.h). Thread-safe.
#pragma once

#include <atomic>
#include <string>

#include "core/runtime/executor.h"
#include "platform/runtime/batch_worker_thread.h"

namespace henge {

class SideThread {
 public:
  // So much work may wait for the thread.
  static constexpr int kWaitingMax = 16;

  explicit SideThread(std::string name);
  // Does all work that it has taken first.
  ~SideThread();
  SideThread(const SideThread&) = delete;
  SideThread& operator=(const SideThread&) = delete;

  // Runs `work` on the thread, after what came before. False, and nothing done, if too much waits already.
  [[nodiscard]] bool Run(Closure work);

 private:
  std::atomic<int> waiting_ = 0;
  BatchWorkerThread worker_;  // last: its thread uses all of the above
};

}  // namespace henge
