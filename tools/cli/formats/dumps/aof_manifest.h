// Finds the files of an appendonlydir, where Redis 7 and later keep a base file and the commands that followed. The
// calls block.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace henge::cli {

// Returns the paths of the log's files in replay order, or an empty list if `path` is neither an appendonlydir nor its
// manifest. Returns FAILED_PRECONDITION if the manifest is damaged or missing, or if there are several.
absl::StatusOr<std::vector<std::string>> FilesOfAofDirectory(const std::string& path);

// Returns whether `path` has the name that Redis gives to a base file or an incremental file.
bool IsNameOfAofPart(const std::string& path);

}  // namespace henge::cli
