// Takes the signals that are sent to this process.
//
//   SIGTERM, SIGINT    set the StopEvent: the node drains and ends
//   SIGHUP             calls `on_hangup`
//   SIGUSR1, SIGUSR2   have no effect
//
// Repeated signals don't cut the drain short. Only a SIGINT a second or more after the first one ends the process at
// once: a person at a terminal wants that.
#pragma once

#include <chrono>
#include <functional>
#include <thread>

#include "platform/os/file_descriptor.h"
#include "platform/os/stop_event.h"

namespace henge {

// Holds these signals back until there is a StopSignals. To be called before any thread starts: later threads inherit
// the mask, so only the thread of StopSignals gets the signals.
void HoldSignals();

// Owned by the main thread.
class StopSignals {
 public:
  // `on_hangup` runs on this object's thread.
  StopSignals(StopEvent& event, std::function<void()> on_hangup);
  ~StopSignals();
  StopSignals(const StopSignals&) = delete;
  StopSignals& operator=(const StopSignals&) = delete;

 private:
  void Run();
  void Take(int signal);

  StopEvent& event_;
  const std::function<void()> on_hangup_;
  const FileDescriptor signals_;
  const FileDescriptor end_;                             // readable once the thread has to end
  std::chrono::steady_clock::time_point interrupted_{};  // the first SIGINT; the thread's
  std::thread thread_;
};

}  // namespace henge
