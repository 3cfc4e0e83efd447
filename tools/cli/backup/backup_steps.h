// The longer actions of `henge backup`, and the check of the records. Internal to the command.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "tools/cli/backup/backup_list.h"
#include "tools/cli/backup/backup_nodes.h"
#include "tools/cli/common/context.h"

namespace henge::cli {

struct BackupFlags {
  std::string name;
  std::string base;                  // create
  std::vector<std::string> buckets;  // restore: FROM or FROM=TO
  bool merge = false;                // restore: into buckets with data
  bool undelete = false;             // restore: with `merge`, also keys that may have been deleted
  bool incomplete = false;           // restore: although copies are missing
  bool yes = false;                  // delete
  Retention retention;               // prune
  bool dry_run = false;              // prune
};

ExitCode CreateBackup(Context& context, const BackupFlags& flags);
ExitCode PruneBackups(Context& context, const BackupFlags& flags);
ExitCode RestoreBackup(Context& context, const BackupFlags& flags);

// Reads the records of a backup as a restore would. DATA_LOSS if some are damaged in every part that has them, or if
// too few parts can be read. Only nodes that see all parts can tell. If there is none, or one has an earlier release,
// the command says so, and the status is OK.
absl::Status VerifyRecords(Context& context, const BackupNodes& nodes, const std::vector<SeenPart>& parts,
                           const std::string& name);

}  // namespace henge::cli
