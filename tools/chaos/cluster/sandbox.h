// A temporary directory, ports and child processes, all of which go when this process does, even after SIGKILL.
//
// A shell waits on a pipe that this process and its children hold open, and cleans up when the last of them has ended.
// One thread uses it, and must outlive the children. Any thread may call Remove(), pid() and RunTask().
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

  // Makes the directory, whose name begins with `prefix`. Comes before all other calls.
  absl::Status Open(const std::string& prefix);
  // Shell commands that run at the end, after the last child.
  absl::Status RunAtEnd(const std::string& script);
  // Kills the children, and waits for the clean-up. Nothing starts after that.
  void Remove();
  bool removed() const;

  const std::string& directory() const { return directory_; }
  std::string PathOf(const std::string& name) const { return directory_ + "/" + name; }
  absl::Status WriteFile(const std::string& name, const std::string& text) const;
  // A loopback address that the system gives to nobody else, also while its server is down.
  absl::StatusOr<std::string> ReserveAddress();

  // Its output goes to NAME.log.
  absl::Status Start(const std::string& name, ChildOrder order);
  // -1 if it doesn't run.
  pid_t pid(const std::string& name) const;
  void Signal(const std::string& name, int signal);
  absl::Status AwaitEnd(const std::string& name) const;
  // The children that have ended since the last call, other than Signal() asked for: "n2 was killed by signal 9".
  std::vector<std::string> TakeEnded();
  std::string EndOfLog(const std::string& name) const;

  // Runs a program to its end, even if this process dies meanwhile. Returns its output, or an error with it.
  absl::StatusOr<std::string> Run(std::vector<std::string> arguments);
  // Runs a program, and kills it after `limit` or at the clean-up. Its output goes to NAME.log.
  absl::Status RunTask(const std::string& name, std::vector<std::string> arguments, std::chrono::seconds limit);

 private:
  // These need mutex_.
  absl::StatusOr<pid_t> Launch(ChildOrder order);
  void Reap() const;

  struct Child {
    pid_t pid = -1;
    int sent = 0;  // the signal that is to end it
  };

  std::string directory_;
  std::vector<BoundAddress> reserved_;
  mutable std::mutex mutex_;
  // Under mutex_:
  mutable std::map<std::string, Child> children_;
  mutable std::vector<std::string> ended_;
  std::vector<pid_t> tasks_;
  FileDescriptor lifeline_;
  pid_t janitor_ = -1;
  bool removed_ = false;
};

}  // namespace henge::chaos
