#include "tests/sim/seams/sim_env.h"

#include <ctime>

#include <rocksdb/system_clock.h>

#include <algorithm>
#include <cstdio>
#include <utility>

#include "core/base/check.h"

namespace henge::sim {
namespace {

class SimSystemClock final : public rocksdb::SystemClock {
 public:
  SimSystemClock(std::function<uint64_t()> wall_micros, std::function<void(uint64_t)> on_sleep)
      : wall_micros_(std::move(wall_micros)), on_sleep_(std::move(on_sleep)) {}

  const char* Name() const override { return "HengeSimClock"; }
  uint64_t NowMicros() override { return wall_micros_(); }
  // Returns at once: a waiting job would block the only thread forever.
  void SleepForMicroseconds(int micros) override { on_sleep_(static_cast<uint64_t>(micros)); }
  rocksdb::Status GetCurrentTime(int64_t* unix_seconds) override {
    *unix_seconds = static_cast<int64_t>(wall_micros_() / 1'000'000);
    return rocksdb::Status::OK();
  }
  std::string TimeToString(uint64_t seconds) override { return std::to_string(seconds); }

 private:
  const std::function<uint64_t()> wall_micros_;
  const std::function<void(uint64_t)> on_sleep_;
};

}  // namespace

SimEnv::SimEnv(std::shared_ptr<SimFileSystem> file_system, uint64_t seed, std::function<uint64_t()> wall_micros)
    : EnvWrapper(rocksdb::NewCompositeEnv(file_system)),
      files_(std::move(file_system)),
      ids_(SimRandom(seed).Split("ids")) {
  file_system_ = files_;
  system_clock_ = std::make_shared<SimSystemClock>(std::move(wall_micros), [this](uint64_t micros) {
    if (in_job_) slept_micros_ += micros;
  });
}

SimEnv::~SimEnv() { HENGE_CHECK(jobs_.empty()); }

size_t SimEnv::RunBackgroundJobs() {
  size_t ran = 0;
  while (RunOneBackgroundJob()) ++ran;
  return ran;
}

bool SimEnv::RunOneBackgroundJob() {
  const auto due =
      std::find_if(jobs_.begin(), jobs_.end(), [now = NowMicros()](const Job& job) { return job.due_micros <= now; });
  if (due == jobs_.end()) return false;
  const Job job = *due;
  jobs_.erase(due);
  const std::clock_t began = std::clock();
  in_job_ = true;
  job.function(job.argument);
  in_job_ = false;
  slept_micros_ = 0;
  background_cpu_seconds_ += static_cast<double>(std::clock() - began) / CLOCKS_PER_SEC;
  return true;
}

void SimEnv::Schedule(void (*function)(void*), void* argument, Priority priority, void* tag,
                      void (*unscheduled)(void*)) {
  jobs_.push_back({function, argument, priority, tag, unscheduled, NowMicros() + slept_micros_});
}

int SimEnv::UnSchedule(void* tag, Priority priority) {
  std::deque<Job> kept;
  std::vector<Job> dropped;
  for (const Job& job : jobs_) {
    if (job.tag == tag && job.priority == priority) {
      dropped.push_back(job);
    } else {
      kept.push_back(job);
    }
  }
  jobs_ = std::move(kept);
  for (const Job& job : dropped) {
    if (job.unscheduled != nullptr) job.unscheduled(job.argument);
  }
  return static_cast<int>(dropped.size());
}

void SimEnv::StartThread(void (*)(void*), void*) {
  const bool threads_exist_in_the_simulation = false;
  HENGE_CHECK(threads_exist_in_the_simulation);
}

unsigned int SimEnv::GetThreadPoolQueueLen(Priority priority) const {
  unsigned int count = 0;
  for (const Job& job : jobs_) count += job.priority == priority ? 1 : 0;
  return count;
}

uint64_t SimEnv::NowMicros() { return system_clock_->NowMicros(); }

uint64_t SimEnv::NowNanos() { return system_clock_->NowNanos(); }

rocksdb::Status SimEnv::GetCurrentTime(int64_t* unix_seconds) { return system_clock_->GetCurrentTime(unix_seconds); }

rocksdb::Status SimEnv::GetHostName(char* name, uint64_t size) {
  std::snprintf(name, size, "simulated");
  return rocksdb::Status::OK();
}

// In the form of a UUID: RocksDB keeps such an id in a file and in tables.
std::string SimEnv::GenerateUniqueId() {
  char id[40];
  uint64_t high = ids_.Next64();
  uint64_t low = ids_.Next64();
  std::snprintf(id, sizeof(id), "%08x-%04x-%04x-%04x-%012llx", static_cast<unsigned>(high >> 32),
                static_cast<unsigned>(high >> 16 & 0xffff), static_cast<unsigned>(high & 0xffff),
                static_cast<unsigned>(low >> 48), static_cast<unsigned long long>(low & 0xffffffffffff));
  return id;
}

}  // namespace henge::sim
