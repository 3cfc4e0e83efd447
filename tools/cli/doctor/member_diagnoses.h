// Asks all members for their settings, their disks and the ends of their logs.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "henge/diagnosis.h"
#include "tools/cli/common/cluster_view.h"

namespace henge::cli {

using MemberDiagnoses = std::vector<absl::StatusOr<NodeDiagnosis>>;

// In the order of `answers`. All at once; whoever didn't answer for its status isn't asked again.
MemberDiagnoses DiagnoseMembers(const ClusterState& state, const std::vector<MemberAnswer>& answers,
                                const DiagnosisOptions& wanted, const AdminOptions& options);

}  // namespace henge::cli
