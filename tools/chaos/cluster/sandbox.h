// Holds a temporary directory, ports and child processes, and removes them when this process ends, even by SIGKILL.
//
// A shell waits on a pipe that this process and its children hold open, and cleans up when the last of them has ended.
// One thread uses the sandbox, and that thread must outlive the children. Any thread may call Remove(), pid() and
// RunTask().
#pragma once

#include <sys/types.h>

#include <chrono>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "platform/net/listen_address.h"
#include "platform/os/child_process.h"
#include "platform/os/file_descriptor.h"

namespace henge::chaos {

class Sandbox {
 public:
  Sandbox() = default;
  ~Sandbox() { Remove(); }
  Sandbox(const Sandbox&) = delete;
  Sandbox& operator=(const Sandbox&) = delete;

  // Creates the directory, whose name begins with `prefix`. Must precede all other calls.
  absl::Status Open(const std::string& prefix);
  // Sets the shell commands that run at the clean-up, after the last child has ended.
  absl::Status RunAtEnd(const std::string& script);
  // Kills the children and waits for the clean-up. No child can be started afterwards.
  void Remove();
  bool removed() const;

  const std::string& directory() const { return directory_; }
  std::string PathOf(const std::string& name) const { return directory_ + "/" + name; }
  absl::Status WriteFile(const std::string& name, const std::string& text) const;
  // Returns a loopback address with a port that the system gives to no other program, even while the server on that
  // port is down.
  absl::StatusOr<std::string> ReserveAddress();

  // Starts a child process called `name`. The child's output goes to NAME.log.
  absl::Status Start(const std::string& name, ChildOrder order);
  // Returns the process id of the child `name`, or -1 if the child doesn't run.
  pid_t pid(const std::string& name) const;
  void Signal(const std::string& name, int signal);
  absl::Status AwaitEnd(const std::string& name) const;
  // Describes the children that ended unexpectedly since the last call, as in "n2 was killed by signal 9". An end that
  // Signal() asked for is expected.
  std::vector<std::string> TakeEnded();
  std::string EndOfLog(const std::string& name) const;

  // Runs a program to its end, even if this process dies meanwhile. Returns the program's output, or an error that
  // quotes the output.
  absl::StatusOr<std::string> Run(std::vector<std::string> arguments);
  // Runs a program, and kills it after `limit` or at the clean-up. Its output goes to NAME.log.
  absl::Status RunTask(const std::string& name, std::vector<std::string> arguments, std::chrono::seconds limit);

 private:
  // Launch() and Reap() require mutex_ to be held.
  absl::StatusOr<pid_t> Launch(ChildOrder order);
  void Reap() const;

  struct Child {
    pid_t pid = -1;
    int sent = 0;  // The signal that was sent to end the child, or 0.
  };

  std::string directory_;
  std::vector<BoundAddress> reserved_;
  mutable std::mutex mutex_;
  // mutex_ guards the members below.
  mutable std::map<std::string, Child> children_;
  mutable std::vector<std::string> ended_;
  std::vector<pid_t> tasks_;
  FileDescriptor lifeline_;
  pid_t janitor_ = -1;
  bool removed_ = false;
};

}  // namespace henge::chaos
