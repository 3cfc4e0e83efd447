// The calls of the clients, second by second: their number, their latencies and their failures.
//
// Each client writes its own track, without locks. The tracks are merged after all clients have ended. A call belongs
// to the second in which it ended, counted from Start(). Earlier calls are not counted.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "tools/chaos/history/timeline.h"

namespace henge::chaos {

using SteadyTime = std::chrono::steady_clock::time_point;

class SecondRecorder {
 public:
  class Track {
   public:
    explicit Track(const SecondRecorder& all) : all_(all) {}
    void Ok(SteadyTime began);
    void Failed(SteadyTime began, bool write, std::string why);

   private:
    friend class SecondRecorder;
    struct Sample {
      int32_t second;
      uint32_t micros;
      enum class End : uint8_t { kOk, kFailedRead, kFailedWrite } end;
    };
    void Add(SteadyTime began, Sample::End end);

    const SecondRecorder& all_;
    std::vector<Sample> samples_;
    std::deque<FailedCall> failures_;
  };

  // Before the clients start.
  Track& NewTrack() { return tracks_.emplace_back(*this); }
  // Seconds are counted from this call on.
  void Start() { began_.store(std::chrono::steady_clock::now().time_since_epoch().count()); }

  // After the clients have ended.
  std::vector<SecondRow> Rows() const;
  std::vector<FailedCall> Failures() const;

 private:
  double SecondsSinceStart(SteadyTime now) const;

  std::atomic<SteadyTime::rep> began_{SteadyTime::max().time_since_epoch().count()};
  std::deque<Track> tracks_;
};

}  // namespace henge::chaos
