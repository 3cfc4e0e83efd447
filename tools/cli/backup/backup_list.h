// Groups backup parts, which are the files of one member each, into backups. Decides which backups a retention policy
// keeps. The functions do no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tools/cli/backup/backup_nodes.h"

namespace henge::cli {

struct ListedBackup {
  // The median of the times at which the members began, so that one wrong clock among three doesn't misdate the backup.
  uint64_t begun_ms = 0;
  size_t parts = 0;
  uint64_t bytes = 0;
  uint64_t bytes_here = 0;
  std::set<std::string> needs;
  std::set<std::string> missing;  // The members whose part of this backup is absent or unusable.
  std::string problem;            // Why some member's part of this backup can't be used. Empty if all parts are usable.
  uint64_t sequence = 0;          // Orders the backups by age. 0 if the backup has no sequence number.

  bool whole() const { return problem.empty() && missing.empty(); }
};

using ListedBackups = std::map<std::string, ListedBackup>;  // by name

ListedBackups SumUp(const std::vector<SeenPart>& parts);

// A retention policy. It keeps the `last` newest complete backups. It also keeps the newest backup of each of the last
// `daily` days, and of each of the last `weekly` weeks, counting only days and weeks that have a backup. Days are UTC
// days, and a week begins on Monday.
struct Retention {
  int last = 0;
  int daily = 0;
  int weekly = 0;
};
// Maps the name of each backup that is kept to the reason for keeping it. Backups that are not listed may be deleted.
using KeptBackups = std::map<std::string, std::string>;
// Returns the backups that `retention` keeps, and all of `spared` with their reasons. A backup without a sequence
// number is ordered by its start time. If that time lies after `now_ms`, or after the start of the newest backup with a
// number, the backup's age is unknown and it is kept.
KeptBackups FindKept(const ListedBackups& backups, const Retention& retention, KeptBackups spared,
                     uint64_t now_ms = UINT64_MAX);

}  // namespace henge::cli
