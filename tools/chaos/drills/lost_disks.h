// Two nodes of a cluster lose their disks, one after the other. The first one goes back to an old copy of its data
// directory, and the second one begins with an empty one. Some keys are live in the old copy, and deleted and erased
// everywhere since. They must not come back.
//
// Owned by the run. Other clients may read and write other keys meanwhile.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "henge/admin.h"
#include "tools/chaos/cluster/local_cluster.h"

namespace henge::chaos {

// Writes some keys to the bucket `default`, runs `between`, deletes them, and waits until they are erased.
absl::Status WriteAndEraseKeys(const std::vector<std::string>& client_addresses, const TlsOptions& tls,
                               const std::function<absl::Status()>& between);

class LostDisks {
 public:
  // `old` and `wiped`: the nodes. The cluster outlives it.
  LostDisks(LocalCluster& cluster, int old, int wiped);

  // Writes the keys, copies the directory of `old`, deletes the keys and waits until they are erased.
  absl::Status Prepare();
  // `old` is down. Starts it with the old copy. Once all nodes hold all that was written before, `wiped` loses its
  // disk.
  absl::Status Replace();

  // Partitions whose old copy `old` has discarded (P24).
  uint64_t discarded() const;
  // Records that all nodes have erased since their last start.
  uint64_t erased() const;
  // Reads the keys through each node. DATA_LOSS if one has a value (I7).
  absl::Status Judge() const;

 private:
  absl::Status Restart();
  AdminOptions Asking() const;

  LocalCluster& cluster_;
  const int old_;
  const int wiped_;
  std::vector<std::string> clients_;
};

}  // namespace henge::chaos
