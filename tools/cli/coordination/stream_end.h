// Lets a command that prints what a watch brings wait for the end of that watch, and tells people of its breaks.
//
// Lives on the command's stack. The watch's thread prints while it runs, and the command's thread only waits.
#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <optional>

#include "henge/watch.h"
#include "tools/cli/common/context.h"

namespace henge::cli {

class StreamEnd {
 public:
  explicit StreamEnd(Context& context) : context_(context) {}

  // For the watch. This object must outlive it.
  Watch::BreakFunction OnBreak();
  // Call it after each line of output.
  void Flush();
  // Ends the wait with success.
  void Finish() { End(absl::OkStatus()); }

  // OK also if nobody reads the output any more.
  absl::Status Await();

 private:
  void End(absl::Status status);

  Context& context_;
  std::mutex mutex_;
  std::condition_variable ended_;
  // Protected by mutex_:
  std::optional<absl::Status> status_;
  std::optional<std::chrono::steady_clock::time_point> told_break_;
};

}  // namespace henge::cli
