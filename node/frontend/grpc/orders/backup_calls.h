// The calls of henge.v1.Admin for backups.
//
// Any thread. `done` runs on the control loop, once `reply` is filled in.
#pragma once

#include "core/runtime/executor.h"
#include "henge/v1/admin.pb.h"

namespace henge {

class BackupService;

void OrderBackupOf(BackupService& backups, const v1::BackupRequest& request, v1::BackupReply* reply, Closure done);
void GetBackupsOf(BackupService& backups, const v1::BackupsRequest& request, v1::BackupsReply* reply, Closure done);

}  // namespace henge
