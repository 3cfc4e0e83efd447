// Partitions of which no owner had a whole copy. Members report them, in the gauge henge_partitions_lost, until an
// operator acknowledges the loss.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "henge/admin.h"

namespace henge {
inline namespace v0 {

struct AcknowledgedLoss {
  struct OfMember {
    std::string name;
    absl::Status status;      // why the member has not confirmed; it may still report lost partitions
    uint32_t partitions = 0;  // that it reported until now
  };
  std::vector<OfMember> members;
  std::vector<uint32_t> partitions;  // that any member reported until now, ascending
};

// Has all members end their reports. No data changes. Needs the role of an administrator where the cluster has an
// access file. Blocks, as all of henge/admin.h. UNIMPLEMENTED: the node runs an earlier version.
absl::StatusOr<AcknowledgedLoss> AcknowledgeLoss(std::string_view endpoints, const AdminOptions& options);

}  // namespace v0
}  // namespace henge
