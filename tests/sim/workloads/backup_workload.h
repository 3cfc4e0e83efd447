// The operators of a simulated run who take backups and restore them, by the steps of `henge backup`.
//
// They do both while clients write and faults go on, and nodes lose power in the middle. After the heal each backup is
// restored over the live data. The checkers of the run judge what comes of that: no acknowledged write is lost, and
// nothing comes back that was replaced or deleted (H55). The backups themselves are judged here:
//
// I25 A set of parts without a thin range has all that was acknowledged before the backup began, and no value that was
// deleted before. Some parts get lost, so that the sets are not only whole ones.
//
// At the end one backup is also restored into a new bucket, which must then hold exactly the values of the backup.
//
// Owned by the world; acts in events of the scheduler.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/backup/backup_order.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/checkers/monitor.h"
#include "tests/sim/cluster/planted_bug.h"
#include "tests/sim/cluster/sim_archive.h"
#include "tests/sim/cluster/sim_node.h"
#include "tests/sim/seams/sim_random.h"
#include "tests/sim/seams/sim_tracer.h"

namespace henge::sim {

struct BackupPlan {
  int backups = 0;  // that operators take during the faults
  int crashes = 0;  // nodes that lose power in the middle, at most
  PlantedBug bug = PlantedBug::kNone;
};

struct BackupFigures {
  uint64_t taken = 0;     // without a thin range
  uint64_t judged = 0;    // sets of parts that were compared with the history
  uint64_t thin = 0;      // of these: with thin ranges
  uint64_t restored = 0;  // times that a backup was restored to its end
  uint64_t refused = 0;   // records of these whose partitions had erased deleted records since
  uint64_t aside = 0;     // backups that were restored into a new bucket
};

class BackupWorkload {
 public:
  struct Place {
    SimScheduler& scheduler;
    std::vector<std::unique_ptr<SimNode>>& nodes;
    SimBackupFolder& folder;
    const History& history;
    const Monitor& monitor;
    std::vector<SeriousEvent>& serious;
    std::function<std::vector<RecordKey>()> keys;  // that clients use, in buckets that keep siblings
    std::function<void(size_t)> restart_later;
    std::function<void(const std::string&)> show;
  };
  BackupWorkload(BackupPlan plan, uint64_t seed, Duration duration, Place place);

  void Start();
  // From now on no backup begins, and no node loses power.
  void Heal() { healed_ = true; }
  // After the heal: restores each backup that was not restored by this call before. Lets time pass.
  void RestoreAll();
  // After all other checks, since they know keys by their names only: restores the last backup into a new bucket, and
  // compares the two. Lets time pass.
  void RestoreAside(Violations* violations);

  const Violations& violations() const { return violations_; }
  const BackupFigures& figures() const { return figures_; }

 private:
  struct Attempt;
  using AttemptPtr = std::shared_ptr<Attempt>;
  struct Restore;
  using RestorePtr = std::shared_ptr<Restore>;

  SimNode* RunningNode();
  // Sometimes one of the nodes loses power while the present step or the next one is under way.
  void CrashOneSoon();

  void Begin();
  // Gives all nodes of the attempt its order. `then` runs with those that have done it, unless one refuses.
  void Order(const AttemptPtr& attempt, std::function<void()> then);
  void AwaitAnswers(const AttemptPtr& attempt, std::function<void()> then);
  // Begins another backup after a while.
  void GiveUp(const Attempt& attempt);
  void AwaitParts(const AttemptPtr& attempt, SimTime until);
  void End(const Attempt& attempt);
  void Judge(const Attempt& attempt, const std::vector<BackupManifest>& parts);
  // The history as a backup without `missing` parts must show it. An acknowledged write that it may lack has an unknown
  // outcome there.
  History Promised(const Attempt& attempt, size_t missing) const;

  // Has a running node merge the backup into the cluster; null if none runs. With `aside`, only that bucket.
  RestorePtr BeginRestore(const std::string& name, const std::optional<BucketRoute>& aside = std::nullopt);
  BackupOrder OrderToRestore(const std::string& name, const ClusterState& now) const;
  // Restores until one attempt has ended well, or many have failed.
  absl::Status RestoreWhole(const std::string& name, const std::optional<BucketRoute>& aside = std::nullopt);
  absl::Status MakeBucket(const std::string& name);
  // The merged record of `key` in the bucket `name`, over all nodes.
  Object HeldAside(const RecordKey& key, const std::string& name);
  // Looks at the restore until it has ended. The node would stop work that nobody looks at.
  void Follow(const RestorePtr& restore);
  void Note(const Restore& restore);

  const BackupPlan plan_;
  const Duration duration_;
  const Place place_;
  SimRandom random_;
  SimTracer tracer_;
  bool healed_ = false;
  int crashes_left_;
  uint64_t begun_ = 0;
  std::vector<std::string> taken_;  // that RestoreAll has yet to restore
  std::string newest_;              // the last complete backup; empty = none
  BackupFigures figures_;
  Violations violations_;
};

}  // namespace henge::sim
