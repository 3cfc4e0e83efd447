// Judges a cluster by what its members say of themselves. Pure.
#pragma once

#include <chrono>
#include <vector>

#include "core/model/ring/ring.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/doctor/examination.h"
#include "tools/cli/doctor/finding.h"
#include "tools/cli/doctor/member_diagnoses.h"

namespace henge::cli {

struct ExaminedCluster {
  const Ring& ring;
  const std::vector<MemberAnswer>& answers;
  const MemberDiagnoses& diagnoses;  // in the same order
  std::chrono::system_clock::time_point now;
};

// The critical ones first. Members that have left don't count.
std::vector<Finding> CheckCluster(const ExaminedCluster& all);

// The same findings, with the number of members and of those that answered.
Examination Examine(const ExaminedCluster& all);

}  // namespace henge::cli
