// The backups that a list of parts makes up, and which of them a policy keeps. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tools/cli/backup/backup_nodes.h"

namespace henge::cli {

struct ListedBackup {
  uint64_t begun_ms = 0;  // the median of its parts, so that one wrong clock among three does no harm
  size_t parts = 0;
  uint64_t bytes = 0;
  uint64_t bytes_here = 0;
  std::set<std::string> needs;
  std::set<std::string> missing;  // members without a part
  std::string problem;            // of a part that can't be used
  uint64_t sequence = 0;          // orders it among the others; 0 if it has none

  bool whole() const { return problem.empty() && missing.empty(); }
};

using ListedBackups = std::map<std::string, ListedBackup>;  // by name

ListedBackups SumUp(const std::vector<SeenPart>& parts);

// The newest whole backups, and the newest one of each of the last days and weeks that have one. Days are those of
// UTC, and a week begins on Monday.
struct Retention {
  int last = 0;
  int daily = 0;
  int weekly = 0;
};
// Why each backup stays. Those that it doesn't name may go. `spared` stay in any case, with their reasons.
using KeptBackups = std::map<std::string, std::string>;
// A backup without a sequence number goes by its time. It stays if that lies after `now_ms`, or after the time of the
// newest one with a number, since nobody can tell its age then.
KeptBackups FindKept(const ListedBackups& backups, const Retention& retention, KeptBackups spared,
                     uint64_t now_ms = UINT64_MAX);

}  // namespace henge::cli
