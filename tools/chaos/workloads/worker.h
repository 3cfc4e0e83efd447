// One client's part in a workload. Owned by the load; it runs on the thread of its session, which outlives it.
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
  // One operation, or a few that belong together.
  virtual void Step() = 0;
  // Reads all of a key. False if that has failed.
  virtual bool Read(const std::string& key) { return session_.Get(key).ok(); }
  // After its last step.
  virtual void Finish() {}
  // When the cluster is at rest.
  virtual void Conclude() {}

 protected:
  std::string AnyKey() { return absl::StrCat(prefix_, session_.Below(keys_)); }

  Session& session_;
  const std::string prefix_;  // of its keys
  const int keys_;
};

using WorkerMaker = std::unique_ptr<Worker>(Session& session, int keys);
WorkerMaker MakeCartWorker, MakeDeleteWorker, MakeExpiryWorker, MakeSessionWorker, MakeReceiptWorker;
WorkerMaker MakeCounterWorker, MakeSetWorker, MakeHashCartWorker, MakeQueueWorker, MakeCacheWorker, MakeBankWorker;
WorkerMaker MakeRegisterWorker, MakeLockWorker, MakeWatchWorker;

}  // namespace henge::chaos
