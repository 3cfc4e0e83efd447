// The files in a bundle of `henge debug`: all that helps to understand a cluster, without its keys, values and secrets.
#pragma once

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "core/model/ring/ring.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/doctor/member_diagnoses.h"

namespace henge::cli {

using BundleFile = std::pair<std::string, std::string>;  // name and text

// Pure. `diagnoses` are in the order of `answers`.
std::vector<BundleFile> MakeBundle(const Ring& ring, const std::vector<MemberAnswer>& answers,
                                   const MemberDiagnoses& diagnoses, std::chrono::system_clock::time_point now);

}  // namespace henge::cli
