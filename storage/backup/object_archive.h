// An archive of backups in an object store. Its object keys equal the file paths in a directory of backups
// (backup_files.h), so any tool can copy backups between a store and a directory.
//
// An object store can't rename. So each member writes its part of a backup under the final keys, and keeps a marker
// object NAME/MEMBER~partial/store until the part has its manifest. The marker is written first and deleted last, so
// that the node's next backup finds whatever an interrupted backup has left.
#pragma once

#include <memory>

#include "core/runtime/object_store.h"
#include "storage/backup/backup_files.h"

namespace henge {

// Returns an archive in `store`. `place.dir` must be the URL of `store`.
std::unique_ptr<BackupArchive> MakeObjectArchive(BackupPlace place, std::unique_ptr<ObjectStore> store);

}  // namespace henge
