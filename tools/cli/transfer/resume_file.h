// A small file with the position of long work, so that a later run continues there.
//
// It says what the work belongs to, and a run for anything else refuses it. It is replaced as a whole, so that a crash
// leaves the old or the new position, and removed when the work is done.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

namespace henge::cli {

// All that decides what the work does, by name: the command, the cluster, the bucket, its options and files.
using ResumeScope = std::vector<std::pair<std::string, std::string>>;

struct ResumePosition {
  std::string at;           // what this means is the command's choice
  uint64_t file_bytes = 0;  // of the output file, up to there
};

class ResumeFile {
 public:
  // With an empty path nothing is read or written.
  ResumeFile(std::string path, ResumeScope scope) : path_(std::move(path)), scope_(std::move(scope)) {}

  bool enabled() const { return !path_.empty(); }
  // The last position written; absent if there is no such file. FAILED_PRECONDITION if the file belongs to other work,
  // or is no resume file.
  absl::StatusOr<std::optional<ResumePosition>> Read() const;
  absl::Status Write(const ResumePosition& position) const;
  absl::Status Remove() const;

 private:
  const std::string path_;
  const ResumeScope scope_;
};

}  // namespace henge::cli
