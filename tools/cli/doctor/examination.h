// All that `henge doctor` finds out, also for the bundle of `henge debug`.
#pragma once

#include <vector>

#include "absl/status/status.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/doctor/finding.h"
#include "tools/cli/output/json.h"

namespace henge::cli {

struct Examination {
  absl::Status cluster;  // not OK: no node has answered the questions, and this is why
  int members = 0;
  int answering = 0;
  std::vector<Finding> findings;  // the critical ones first
};

Json ExaminationJson(const Examination& examination);

}  // namespace henge::cli
