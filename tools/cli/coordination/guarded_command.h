// Runs a user's command for as long as a lock lasts.
//
// This object blocks the signals that end a process, so that the lock is released first. Later threads inherit that,
// so make it before any other thread. Only Stop() may be called from another one.
#pragma once

#include <csignal>

#include <chrono>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "platform/os/file_descriptor.h"

namespace henge::cli {

class GuardedCommand {
 public:
  struct End {
    int status = 0;        // as a shell shows it: 128 and the number of a signal
    bool stopped = false;  // by Stop()
  };

  GuardedCommand();
  ~GuardedCommand();
  GuardedCommand(const GuardedCommand&) = delete;
  GuardedCommand& operator=(const GuardedCommand&) = delete;

  // The signal that has come, or 0.
  int TakeSignal();

  // Starts the command with `variables` added to the environment, passes signals on to it, and waits for its end. After
  // Stop() it gets SIGTERM, and SIGKILL after `grace`. The system kills it if this process dies. Unless standard input
  // is a terminal, it has a process group of its own, and all of that gets the signals.
  // Without arguments, this waits for a signal or for Stop().
  absl::StatusOr<End> Run(const std::vector<std::string>& arguments, const std::vector<std::string>& variables,
                          std::chrono::milliseconds grace);
  void Stop();

 private:
  // Waits for a signal or for Stop(), at most for `timeout_ms`; -1 = without limit.
  void Poll(int timeout_ms);
  End Await(pid_t child, bool has_group, std::chrono::milliseconds grace);

  sigset_t earlier_{};
  FileDescriptor signals_;
  FileDescriptor stop_;
  bool stopped_ = false;
  int signal_ = 0;
  bool from_terminal_ = false;  // the kernel has sent signal_, to the whole process group
};

}  // namespace henge::cli
