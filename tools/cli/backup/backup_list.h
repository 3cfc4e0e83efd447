// Groups a list of backup parts into backups, and decides which backups a retention policy keeps. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tools/cli/backup/backup_nodes.h"

namespace henge::cli {

struct ListedBackup {
  uint64_t begun_ms = 0;  // The median start time of the parts, so that one wrong clock among three does no harm.
  size_t parts = 0;
  uint64_t bytes = 0;
  uint64_t bytes_here = 0;
  std::set<std::string> needs;
  std::set<std::string> missing;  // The members that have no usable part.
  std::string problem;            // Why a part can't be used. Empty if all parts are usable.
  uint64_t sequence = 0;          // Orders the backups by age. 0 if the backup has no sequence number.

  bool whole() const { return problem.empty() && missing.empty(); }
};

using ListedBackups = std::map<std::string, ListedBackup>;  // by name

ListedBackups SumUp(const std::vector<SeenPart>& parts);

// A retention policy. It keeps the `last` newest whole backups, and the newest backup of each of the last `daily` days
// and `weekly` weeks that have a backup. Days are UTC days, and a week begins on Monday.
struct Retention {
  int last = 0;
  int daily = 0;
  int weekly = 0;
};
// Maps the name of each backup that stays to the reason. Backups that are not listed may be deleted.
using KeptBackups = std::map<std::string, std::string>;
// Returns the backups that `retention` keeps, and all of `spared` with their reasons. A backup without a sequence
// number is ordered by its time. If that time lies after `now_ms` or after the newest numbered backup, its age is
// unknown and it stays.
KeptBackups FindKept(const ListedBackups& backups, const Retention& retention, KeptBackups spared,
                     uint64_t now_ms = UINT64_MAX);

}  // namespace henge::cli
