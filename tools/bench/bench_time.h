// Time as the load generators see it, so that tests can drive them through virtual time.
#pragma once

#include <cstdint>
#include <memory>

namespace henge::bench {

class BenchTime {
 public:
  virtual ~BenchTime() = default;

  // Monotonic; callable from any thread.
  virtual int64_t NowNs() = 0;
  // Blocks the thread that runs a phase until NowNs() >= deadline_ns.
  virtual void SleepUntil(int64_t deadline_ns) = 0;
};

// The machine's monotonic clock. Sleeps use the kernel's finest timer slack: the default of 50 us would make an open
// loop late.
std::unique_ptr<BenchTime> MakeRealBenchTime();

}  // namespace henge::bench
