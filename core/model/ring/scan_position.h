// Computes the place of a record in the order in which scans list records.
#pragma once

#include <string>
#include <string_view>

#include "core/base/ids.h"

namespace henge {

// Returns the key's position in scan order. Positions compare as bytes. A position is also a cursor, from which any
// replica continues a scan after that key, whether or not the key exists.
std::string ScanPositionOf(BucketId bucket, std::string_view key);

}  // namespace henge
