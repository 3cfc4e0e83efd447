#include "node/server/process/backup_archive.h"

#include "platform/s3/s3_store.h"
#include "storage/backup/object_archive.h"

namespace henge {

std::unique_ptr<BackupArchive> MakeArchive(const NodeConfig& config) {
  if (!config.s3_place.has_value()) return MakeFolderArchive(config.backups);
  return MakeObjectArchive(config.backups, MakeS3Store(*config.s3_place, ReadProcessVariable));
}

}  // namespace henge
