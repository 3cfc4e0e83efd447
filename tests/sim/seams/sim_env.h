// RocksDB's environment on one thread: a simulated file system, virtual time, and background jobs that wait to be run.
//
// One for each simulated node; it outlives every engine that is opened on it. Schedule() queues flushes and
// compactions, and the owner runs them later. A crash can therefore fall between the scheduling of a flush and its end.
// No job sleeps. What it queues after it would have slept is due so much later. Closing a database drops its queued
// jobs.
#pragma once

#include <rocksdb/env.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/seams/sim_file_system.h"

namespace henge::sim {

class SimEnv final : public rocksdb::EnvWrapper {
 public:
  // `wall_micros` tells the virtual wall time. Ids that RocksDB and the store draw come from `seed`.
  SimEnv(std::shared_ptr<SimFileSystem> file_system, uint64_t seed, std::function<uint64_t()> wall_micros);
  ~SimEnv() override;

  SimFileSystem& files() { return *files_; }

  // Runs the queued jobs, and those that they queue, until none is due. Returns how many jobs ran.
  size_t RunBackgroundJobs();
  // Runs the oldest job that is due; false if there is none.
  bool RunOneBackgroundJob();
  size_t queued_jobs() const { return jobs_.size(); }
  // Real processor time of the jobs. Nothing in the simulation depends on it.
  double background_cpu_seconds() const { return background_cpu_seconds_; }

  const char* Name() const override { return "HengeSimEnv"; }
  void Schedule(void (*function)(void*), void* argument, Priority priority, void* tag,
                void (*unscheduled)(void*)) override;
  int UnSchedule(void* tag, Priority priority) override;
  void StartThread(void (*function)(void*), void* argument) override;
  void WaitForJoin() override {}
  unsigned int GetThreadPoolQueueLen(Priority priority) const override;
  int ReserveThreads(int, Priority) override { return 0; }
  int ReleaseThreads(int, Priority) override { return 0; }
  void SetBackgroundThreads(int, Priority) override {}
  int GetBackgroundThreads(Priority priority) override { return priority == BOTTOM ? 0 : 1; }
  void IncBackgroundThreadsIfNeeded(int, Priority) override {}

  uint64_t NowMicros() override;
  uint64_t NowNanos() override;
  uint64_t NowCPUNanos() override { return 0; }
  void SleepForMicroseconds(int) override {}
  rocksdb::Status GetCurrentTime(int64_t* unix_seconds) override;
  rocksdb::Status GetHostName(char* name, uint64_t size) override;
  std::string GenerateUniqueId() override;

 private:
  struct Job {
    void (*function)(void*);
    void* argument;
    Priority priority;
    void* tag;
    void (*unscheduled)(void*);
    uint64_t due_micros;
  };

  std::shared_ptr<SimFileSystem> files_;
  std::deque<Job> jobs_;
  bool in_job_ = false;
  uint64_t slept_micros_ = 0;  // by the running job
  double background_cpu_seconds_ = 0;
  SimRandom ids_;
};

}  // namespace henge::sim
