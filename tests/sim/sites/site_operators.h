// Simulates operators who take backups and convert a bucket at one site, while the sites exchange records.
//
// The world owns the operators, and outlives their scheduler events. The backup folders must outlive the scenes.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "node/backup/backup_order.h"
#include "tests/sim/cluster/sim_archive.h"
#include "tests/sim/sites/site_wholeness.h"

namespace henge::sim {

// Takes a backup at all running nodes. `done` is told whether the backup is complete enough that `henge backup create`
// would have kept it.
void TakeSiteBackup(Scene& scene, SimBackupFolder& folder, uint64_t number, std::function<void(bool)> done);
// Restores the jobs bucket from backup `number` into a new bucket, and returns its name. Advances virtual time.
absl::StatusOr<std::string> RestoreJobs(SiteScenes& sites, int site, uint64_t number);

class SiteOperators {
 public:
  // All arguments must outlive this object. `folders` is indexed by site.
  SiteOperators(SiteScenes& sites, std::deque<SimBackupFolder>& folders, WholenessClients& bank, SiteLedger& ledger)
      : sites_(sites), folders_(folders), bank_(bank), ledger_(ledger) {}

  // Begins `count` backups, one after the other.
  void TakeBackups(int site, int count);
  // Creates an unshared bucket in the same partition as the jobs bucket, and begins to convert it to a placement over
  // all partitions. Advances virtual time.
  void BeginConversion(int site);
  // Checks that no backup holds half a transfer between the bank's accounts (I51), and that the bucket's conversion
  // ends without losing a key (I47). Advances virtual time.
  void Judge(int site);

 private:
  SiteScenes& sites_;
  std::deque<SimBackupFolder>& folders_;
  WholenessClients& bank_;
  SiteLedger& ledger_;
  std::vector<uint64_t> taken_;
  bool converts_ = false;
};

}  // namespace henge::sim
