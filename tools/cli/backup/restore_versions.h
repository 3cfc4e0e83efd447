// What a restore needs of a cluster whose upgrade is not finalized.
#pragma once

#include <map>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/release_level.h"
#include "core/model/ring/cluster_state.h"
#include "tools/cli/backup/backup_nodes.h"
#include "tools/cli/backup/restored_settings.h"

namespace henge::cli {

struct RestoreWish {
  const ClusterState& then;  // of the backup
  const ClusterState& now;
  const std::vector<WantedBucket>& buckets;
  bool undeletes = false;
};

// FAILED_PRECONDITION if the restore needs a later cluster version than `level`, or later `releases` of the members.
absl::Status CheckRestoreVersions(const RestoreWish& wish, ReleaseLevel level,
                                  const std::map<MemberId, ReleaseLevel>& releases);

// Fails as CheckRestoreVersions does. Otherwise returns those of the nodes `able` that run the latest release among
// them. Nodes of one release all take an order or all refuse it, so none begins its share while another one refuses.
absl::StatusOr<std::vector<size_t>> FitToUpgrade(Context& context, const BackupNodes& nodes, std::vector<size_t> able,
                                                 const RestoreWish& wish);

}  // namespace henge::cli
