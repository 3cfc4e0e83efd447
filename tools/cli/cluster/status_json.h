// A node's status as a document, for `henge status` and the bundle of `henge debug`.
#pragma once

#include "henge/admin.h"
#include "tools/cli/output/json.h"

namespace henge::cli {

Json StatusJson(const NodeStatus& status);

}  // namespace henge::cli
