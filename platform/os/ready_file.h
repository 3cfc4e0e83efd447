// The file that tells scripts that this node serves. It is there exactly while the node serves.
//
// The process holds a lock (flock) on it. If the process is killed, the file stays and the lock ends. The next start
// can thus tell that the file belongs to no live process.
//
// Owned by the main thread.
#pragma once

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "platform/os/file_descriptor.h"

namespace henge {

class ReadyFile {
 public:
  explicit ReadyFile(std::string path) : path_(std::move(path)) {}  // an empty path: no file
  ~ReadyFile() { Remove(); }
  ReadyFile(const ReadyFile&) = delete;
  ReadyFile& operator=(const ReadyFile&) = delete;

  // The part of RemoveStale() that changes nothing: whether the path can be that of a ready file.
  absl::Status CheckKind() const;
  // Removes what an earlier process left. FAILED_PRECONDITION if a live process holds the file, or if it is no regular
  // file.
  absl::Status RemoveStale();
  // The file appears whole or not at all, readable by everybody.
  absl::Status Write(const std::string& text);
  // Does nothing to a file that another process has put in its place.
  void Remove();

 private:
  const std::string path_;
  FileDescriptor file_;  // of the file that Write() made
};

}  // namespace henge
