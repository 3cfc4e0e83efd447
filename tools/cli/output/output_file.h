// A file that a command writes for people. It appears whole or not at all, and only its owner may read it.
//
// The bytes go to PATH.partial. Publish syncs that file and gives it its name, so that until then an older file of this
// name stays as it is. Symbolic links stay too: PATH is the file behind them. Descriptors, devices and pipes are
// written directly, and keep what they hold. A file that is a mount point can't be replaced, so Publish copies into it.
// If its directory is read-only, it is written directly as well, from its start.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "tools/cli/output/output_place.h"

namespace henge::cli {

class OutputFile {
 public:
  // Keeps the first `keep` bytes that an earlier run left in PATH.partial, and drops the rest. FAILED_PRECONDITION if
  // the file can't be written, if it has fewer bytes, or if another process writes it.
  static absl::StatusOr<OutputFile> Open(const std::string& path, uint64_t keep = 0);
  OutputFile(OutputFile&& other) noexcept;
  OutputFile& operator=(OutputFile&&) = delete;
  // Leaves PATH.partial there, for a later run.
  ~OutputFile();

  // Errors show in error(), Sync and Publish.
  void Append(std::string_view bytes);
  // Why bytes could not be written; OK if all could so far. A long run need not go on then.
  const absl::Status& error() const { return status_; }
  // All bytes so far are on the disk.
  absl::Status Sync();
  absl::Status Publish();
  // Removes PATH.partial: no later run goes on with it.
  void Discard();

  uint64_t bytes() const { return bytes_; }
  // False if the file system lets others read it, whatever its owner wants.
  bool is_private() const { return private_; }
  // Whether there may be an older file that stays until Publish.
  bool replaces() const { return !direct_; }

 private:
  OutputFile(std::string path, int fd, bool direct, uint64_t bytes)
      : path_(std::move(path)), fd_(fd), direct_(direct), bytes_(bytes) {}
  static absl::StatusOr<OutputFile> OpenPartial(const std::string& path, uint64_t keep);
  void Flush();
  absl::Status CopyIntoPlace();

  std::string path_;  // its final one
  int fd_;
  bool direct_;
  bool private_ = true;
  uint64_t bytes_;
  std::string buffer_;
  absl::Status status_;
};

// Replaces the file at `path` as a whole, in the same way.
absl::Status WriteWholeFile(const std::string& path, std::string_view text);

// Removes the regular file that `path` leads to, if there is one. A mount point is emptied instead.
absl::Status RemoveFile(const std::string& path);

// Whether a write of `path` would destroy `other`, which is the same file or its PATH.partial.
bool WouldDestroy(const std::string& path, const std::string& other);

}  // namespace henge::cli
