// The batch workers of one simulated process.
//
// An idle worker takes its batch a short time after a Submit. It is busy for a seeded time, and then runs the handler
// on the batch as one event. Items submitted meanwhile are the next batch. Stop() handles the remaining items at once.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/runtime/batch_worker.h"
#include "tests/sim/seams/sim_scheduler.h"

namespace henge::sim {

struct SimWorkerOptions {
  Duration wake_delay_mean = std::chrono::microseconds(20);     // from a Submit until an idle worker takes its batch
  Duration service_time_min = std::chrono::microseconds(50);    // from taking a batch until its handler runs: this,
  Duration service_time_mean = std::chrono::microseconds(300);  // and this much more on average
  uint64_t disk_bytes_per_second = 0;                           // 0: bytes take no time
};

// Owned by the process; outlives the workers' owners. Kill() is the crash.
class SimWorkerFactory final : public WorkerFactory {
 public:
  SimWorkerFactory(SimScheduler& scheduler, SimRandom random, uint64_t id, SimWorkerOptions options);
  ~SimWorkerFactory() override;
  SimWorkerFactory(const SimWorkerFactory&) = delete;
  SimWorkerFactory& operator=(const SimWorkerFactory&) = delete;

  std::unique_ptr<BatchWorker> MakeWorker(const char* name, BatchWorker::Handler handler) override;

  // Destroys all items unhandled. No handler runs any more, not even in Stop().
  void Kill();
  void Pause();
  void Resume();
  void SetOptions(SimWorkerOptions options) { options_ = options; }
  // No worker begins a batch until the disk has written these bytes.
  void OccupyDisk(size_t bytes) {
    disk_free_at_ = std::max(disk_free_at_, scheduler_.now()) + TimeOfBytes(bytes, options_.disk_bytes_per_second);
  }

 private:
  class Worker;
  friend class Worker;

  SimScheduler& scheduler_;
  const SimRandom random_;
  const uint64_t id_;
  SimWorkerOptions options_;
  std::vector<Worker*> workers_;  // in order of creation; a worker removes itself
  uint64_t made_ = 0;
  SimTime disk_free_at_;
  bool killed_ = false;
  bool paused_ = false;
};

}  // namespace henge::sim
