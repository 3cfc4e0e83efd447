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

// Takes a backup at all running nodes. `done` learns whether `henge backup create` would have kept it.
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
  // Creates a local bucket in the partition of the jobs, and begins to spread it. Advances virtual time.
  void BeginConversion(int site);
  // Checks that each backup has a whole bank (I51), and that the conversion ends with all its keys (I47). Advances
  // virtual time.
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
