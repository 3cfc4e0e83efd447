// An archive of backups in an object store. Its keys equal the paths in a directory of backups (backup_files.h), so any
// tool can copy between the two.
//
// An object store can't rename. So a part is written under its final keys, and the marker object
// NAME/MEMBER~partial/store exists until the part has its manifest. The marker is written first and deleted last, so
// that the node's next backup finds any leftovers.
#pragma once

#include <memory>

#include "core/runtime/object_store.h"
#include "storage/backup/backup_files.h"

namespace henge {

// Returns an archive in `store`. `place.dir` must be the URL of `store`.
std::unique_ptr<BackupArchive> MakeObjectArchive(BackupPlace place, std::unique_ptr<ObjectStore> store);

}  // namespace henge
