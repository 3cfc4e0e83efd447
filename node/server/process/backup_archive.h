// Creates the storage for a node's backups. The node's settings select either a directory or a bucket in S3.
#pragma once

#include <memory>

#include "node/config/node_config.h"
#include "storage/backup/backup_files.h"

namespace henge {

std::unique_ptr<BackupArchive> MakeArchive(const NodeConfig& config);

}  // namespace henge
