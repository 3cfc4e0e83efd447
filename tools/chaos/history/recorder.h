// Writes a history file while clients work, so that a long run takes no more memory than a short one.
//
// The run owns the recorder. It is thread-safe.
#pragma once

#include <chrono>
#include <fstream>
#include <mutex>
#include <string>

#include "absl/status/status.h"
#include "tools/chaos/history/history.h"
#include "tools/chaos/history/timeline.h"

namespace henge::chaos {

class Recorder {
 public:
  Recorder(std::string path, const std::string& title, const Settings& settings);

  // Returns the current time on this history's clock.
  Micros Now() const { return std::chrono::floor<Micros>(std::chrono::steady_clock::now() - origin_); }

  void Add(const Operation& operation);
  void Add(const FaultSpan& fault);
  void Add(const SiteLoss& loss);
  void Add(const Observation& observation);
  void Add(const UsageSample& sample);

  // Returns a summary of the operations added since the last call.
  SecondRow TakeRow();
  // Marks the history as complete and closes the file. Returns an error if any line could not be written.
  absl::Status Finish();

  const std::string& path() const { return path_; }

 private:
  void Write(const std::string& line);

  const std::string path_;
  const std::chrono::steady_clock::time_point origin_ = std::chrono::steady_clock::now();
  std::mutex mutex_;
  std::ofstream file_;  // under mutex_
  RowBuilder recent_;   // under mutex_
};

}  // namespace henge::chaos
