// UpgradeView from its message.
#pragma once

#include "henge/admin.h"
#include "henge/v1/admin.pb.h"

namespace henge::sdk {

UpgradeView UpgradeOf(const v1::UpgradeProgress& progress);

}  // namespace henge::sdk
