// The place of a record in the order in which scans list them. Pure.
#pragma once

#include <string>
#include <string_view>

#include "core/base/ids.h"

namespace henge {

// Positions compare as bytes. One is also the cursor with which any replica continues a scan behind that key, whether
// the key is there or not.
std::string ScanPositionOf(BucketId bucket, std::string_view key);

}  // namespace henge
