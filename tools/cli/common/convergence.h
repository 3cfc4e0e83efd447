// Whether the replicas of a cluster are equal, from what its members say about each other. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "henge/admin.h"
#include "tools/cli/common/cluster_view.h"

namespace henge::cli {

// Null if there is none.
const MemberAnswer* AnswerOf(const std::vector<MemberAnswer>& answers, uint32_t member);

// Whether both nodes hold equal records now, in the partitions that both own.
bool EqualNow(const std::vector<MemberAnswer>& answers, const MemberAnswer& answer, const EntropyPeerView& peer);

// Why not all replicas are equal, or empty. With `waited`, they may differ in writes that are younger.
std::string FindDifference(const ClusterState& state, const std::vector<MemberAnswer>& answers,
                           const std::optional<std::chrono::milliseconds>& waited = std::nullopt);

// As FindDifference, and also names a member that is not ready. Operators stop the next member once this is empty.
std::string FindObstacle(const ClusterState& state, const std::vector<MemberAnswer>& answers,
                         std::chrono::milliseconds waited);

}  // namespace henge::cli
