// cluster upgrade: how far a cluster is on its way to the next release, and who decides when it gets there.
#pragma once

#include <string>

#include "henge/admin.h"
#include "tools/cli/common/context.h"
#include "tools/cli/output/json.h"

namespace henge::cli {

// `step`: empty to look, or hold, resume or finish.
ExitCode RunUpgrade(Context& context, const std::string& step);

// Some sentences.
std::string UpgradeText(const UpgradeView& upgrade);
Json UpgradeJson(const UpgradeView& upgrade);

}  // namespace henge::cli
