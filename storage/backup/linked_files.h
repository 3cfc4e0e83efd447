// Lists the files of the node's stores that a backup has hard-linked into its scratch directory. Internal to storage;
// the calls block.
#pragma once

#include <deque>

#include "absl/status/statusor.h"
#include "storage/backup/backup_files.h"

namespace henge {

// Returns the linked files. A file that `base` already has gets its hash and the name of the backup that holds its
// bytes. The other files have no hash yet. `base` may be null.
absl::StatusOr<std::deque<BackupFile>> ListLinkedFiles(const BackupPlace& place, const BackupManifest* base);
// Returns RESOURCE_EXHAUSTED if the data disk, on which the links pin old files, has too little free space.
absl::Status CheckDataDisk(const BackupPlace& place);

}  // namespace henge
