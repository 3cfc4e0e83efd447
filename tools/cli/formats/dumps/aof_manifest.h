// Finds the files of an appendonlydir, in which Redis 7 and later keep a base and the commands since. The calls block.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace henge::cli {

// The paths of the files in the order of their replay. There are none unless `path` is such a directory or its
// manifest. FAILED_PRECONDITION if the manifest is damaged or missing, or there are several.
absl::StatusOr<std::vector<std::string>> FilesOfAofDirectory(const std::string& path);

// Whether Redis gives such a name to a base or an increment.
bool IsNameOfAofPart(const std::string& path);

}  // namespace henge::cli
