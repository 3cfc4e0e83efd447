// Whether a start could use the paths of its settings. These checks create no file and change none, so they hold for
// the user of this process. Each error says what to do.
//
// They block on the disk. Any thread.
#pragma once

#include <string>

#include "absl/status/status.h"

namespace henge {

// Both are OK for an empty path.
absl::Status CheckLogFile(const std::string& path);
absl::Status CheckReadyFile(const std::string& path);

// The directory of the database in a store's directory (docs/internals/FORMAT.md).
inline std::string DatabasePathOf(const std::string& store) { return store + "/data"; }

// Whether the node may write the directory and its stores.
absl::Status CheckDataDirRights(const std::string& path);
// Also whether it has the space to open them.
absl::Status CheckDataDir(const std::string& path);
// Whether another process holds the lock of the data directory. Never for the directory of a node of this process,
// which would lose its lock.
bool IsDataDirInUse(const std::string& path);

}  // namespace henge
