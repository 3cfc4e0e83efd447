// Backups in an object store. The keys are the paths that a directory of backups has (backup_files.h), so that any tool
// can copy between the two.
//
// A store can't rename. So a part is written in its place, and NAME/MEMBER~partial/store marks it until it has its
// manifest. The mark comes before all else and goes last, so that the node's next backup finds all that is left.
#pragma once

#include <memory>

#include "core/runtime/object_store.h"
#include "storage/backup/backup_files.h"

namespace henge {

// `place.dir` is the URL of `store`.
std::unique_ptr<BackupArchive> MakeObjectArchive(BackupPlace place, std::unique_ptr<ObjectStore> store);

}  // namespace henge
