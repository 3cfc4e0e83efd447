// Runs a user's command for as long as a lock lasts.
//
// The object blocks the signals that end a process, so that the lock can be released first. Threads inherit the signal
// mask, so create the object before any other thread. Only Stop() may be called from another thread.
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
    int status = 0;        // The exit status as a shell shows it. A signal gives 128 plus its number.
    bool stopped = false;  // True if Stop() was called.
  };

  GuardedCommand();
  ~GuardedCommand();
  GuardedCommand(const GuardedCommand&) = delete;
  GuardedCommand& operator=(const GuardedCommand&) = delete;

  // Returns and forgets the last signal received. Returns 0 if there is none.
  int TakeSignal();

  // Starts the command with `variables` added to its environment, forwards signals to it, and waits until it ends.
  // After Stop() the command gets SIGTERM, and SIGKILL `grace` later. The kernel kills the command if this process
  // dies. Unless standard input is a terminal, the command has its own process group, and the whole group gets the
  // signals.
  //
  // If `arguments` is empty, only waits for a signal or for Stop().
  absl::StatusOr<End> Run(const std::vector<std::string>& arguments, const std::vector<std::string>& variables,
                          std::chrono::milliseconds grace);
  void Stop();

 private:
  // Waits up to `timeout_ms` for a signal or for Stop(). A timeout of -1 means no limit.
  void Poll(int timeout_ms);
  End Await(pid_t child, bool has_group, std::chrono::milliseconds grace);

  sigset_t earlier_{};
  FileDescriptor signals_;
  FileDescriptor stop_;
  bool stopped_ = false;
  int signal_ = 0;
  bool from_terminal_ = false;  // True if the kernel sent signal_, which then reached the whole process group.
};

}  // namespace henge::cli
