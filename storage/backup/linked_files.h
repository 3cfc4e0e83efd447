// The files of the node's stores that a backup has linked in its scratch directory. Internal to storage; calls block.
#pragma once

#include <deque>

#include "absl/status/statusor.h"
#include "storage/backup/backup_files.h"

namespace henge {

// Those that `base` has, if it isn't null, name the backup with their bytes. The others have no hash yet.
absl::StatusOr<std::deque<BackupFile>> ListLinkedFiles(const BackupPlace& place, const BackupManifest* base);
// RESOURCE_EXHAUSTED if the links leave the node too little space.
absl::Status CheckDataDisk(const BackupPlace& place);

}  // namespace henge
