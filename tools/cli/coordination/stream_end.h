// Lets a command that prints a watch's changes wait until the watch ends. Tells the user when the watch is interrupted.
//
// The object lives on the command's stack. The watch's thread prints, and the command's thread only waits.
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

  // Returns the callback that the watch calls when it is interrupted. This object must outlive the watch.
  Watch::BreakFunction OnBreak();
  // Flushes the output, and ends the wait if the write fails. Call it after each line of output.
  void Flush();
  // Ends the wait with success.
  void Finish() { End(absl::OkStatus()); }

  // Waits until the watch ends, and returns why it did. Returns OK after Finish(), or once nobody reads the output.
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
