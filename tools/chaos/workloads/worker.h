// One client's part in a workload. The load owns the worker, which runs on the thread of its session. The session
// outlives the worker.
#pragma once

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "tools/chaos/workloads/session.h"

namespace henge::chaos {

class Worker {
 public:
  Worker(Session& session, std::string prefix, int keys) : session_(session), prefix_(std::move(prefix)), keys_(keys) {}
  virtual ~Worker() = default;

  virtual absl::Status Prepare() { return absl::OkStatus(); }
  // Runs one operation, or a few that belong together.
  virtual void Step() = 0;
  // Reads the whole content of `key`. Returns false if the read failed.
  virtual bool Read(const std::string& key) { return session_.Get(key).ok(); }
  // Called once after the worker's last step.
  virtual void Finish() {}
  // Called after the replicas have converged, and before each key is read for the last time.
  virtual void Conclude() {}

 protected:
  std::string AnyKey() { return absl::StrCat(prefix_, session_.Below(keys_)); }

  Session& session_;
  const std::string prefix_;  // Every key of this worker begins with this prefix.
  const int keys_;
};

using WorkerMaker = std::unique_ptr<Worker>(Session& session, int keys);
WorkerMaker MakeCartWorker, MakeDeleteWorker, MakeExpiryWorker, MakeSessionWorker, MakeReceiptWorker;
WorkerMaker MakeCounterWorker, MakeSetWorker, MakeHashCartWorker, MakeQueueWorker, MakeCacheWorker, MakeBankWorker;
WorkerMaker MakeRegisterWorker, MakeLockWorker, MakeWatchWorker, MakeShopWorker;

}  // namespace henge::chaos
