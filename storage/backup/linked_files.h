// Lists the files of the node's stores that a backup has hard-linked into its scratch directory. Internal to storage;
// the calls block.
#pragma once

#include <deque>

#include "absl/status/statusor.h"
#include "storage/backup/backup_files.h"

namespace henge {

// Returns the files that are hard-linked into the scratch directory. If the earlier backup `base` already has a file,
// the result gives that file's hash and the name of the backup that holds its bytes. The other files have no hash yet.
// `base` is null for a full backup.
absl::StatusOr<std::deque<BackupFile>> ListLinkedFiles(const BackupPlace& place, const BackupManifest* base);
// Returns RESOURCE_EXHAUSTED if the data disk has too little free space. A running backup uses up space there, because
// its hard links keep the files that the store has since deleted.
absl::Status CheckDataDisk(const BackupPlace& place);

}  // namespace henge
