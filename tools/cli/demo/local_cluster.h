// A cluster on this machine for trying things out: a process for each node, its data in a temporary folder.
//
// Thread-safe: an interrupt may call Remove() on another thread at any time. If this process is killed, the system
// kills the nodes with it, and only their folder stays.
#pragma once

#include <sys/types.h>

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "platform/os/file_descriptor.h"

namespace henge::cli {

struct LocalNode {
  std::string name;
  std::string client_address;
  std::string peer_address;
  std::string resp_address;
  std::string log;  // path
  pid_t pid = -1;   // -1: it doesn't run
};

class LocalCluster {
 public:
  // `program` is henged. Makes the folder, and starts nothing yet.
  static absl::StatusOr<std::unique_ptr<LocalCluster>> Create(std::string program, int nodes);
  ~LocalCluster() { Remove(); }
  LocalCluster(const LocalCluster&) = delete;
  LocalCluster& operator=(const LocalCluster&) = delete;

  // Starts the nodes that don't run, and waits until each serves clients. CANCELLED after Remove(). Else an error holds
  // the end of the log of a node that didn't come up.
  absl::Status Start();
  // The nodes that have ended since the last call, each with the reason: "n2 was killed by signal 9".
  std::vector<std::string> TakeEnded();
  // Kills all nodes and deletes their data. Nothing starts after that.
  void Remove();

  bool removed() const {
    std::lock_guard lock(mutex_);
    return removed_;
  }
  std::vector<LocalNode> nodes() const;
  std::string endpoints() const;
  const std::string& folder() const { return folder_; }

 private:
  LocalCluster(std::string program, std::string folder) : program_(std::move(program)), folder_(std::move(folder)) {}

  absl::Status ChoosePorts(int nodes);
  std::vector<std::string> ArgumentsOf(const LocalNode& node, int ready_fd) const;
  // Returns a pipe that says when the node serves. Needs mutex_.
  absl::StatusOr<FileDescriptor> Launch(LocalNode& node);

  const std::string program_;
  const std::string folder_;
  mutable std::mutex mutex_;
  // Protected by mutex_:
  std::vector<LocalNode> nodes_;
  bool removed_ = false;
};

}  // namespace henge::cli
