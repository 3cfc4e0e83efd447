// What a path leads to that a user has named for output. That decides whether a command may replace it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace henge::cli {

struct OutputPlace {
  enum class Kind : uint8_t {
    kFile,        // a regular file, or nothing yet
    kDescriptor,  // of this process, as behind /dev/stdout or /dev/fd/3; it may well be open on a regular file
    kStream,      // a device, a pipe, a descriptor of another process, or anything else that must stay in its place
  };
  Kind kind = Kind::kFile;
  std::string path;     // behind all symbolic links but the one that stands for a descriptor
  int descriptor = -1;  // kDescriptor
};

// FAILED_PRECONDITION if the links have no end, or a directory on the way can't be searched.
absl::StatusOr<OutputPlace> FindOutputPlace(const std::string& path);

// Whether `path` leads to something that is written through, and never replaced or removed.
bool IsWrittenThrough(const std::string& path);
// Whether it leads to the standard output of this process. Nothing else may be printed there then.
bool IsStandardOutput(const std::string& path);

// FAILED_PRECONDITION: can't `what` `path`, with the reason in errno.
absl::Status FileError(std::string_view what, const std::string& path);

}  // namespace henge::cli
