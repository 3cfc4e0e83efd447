// Scans the keys that a script or transaction sees.
//
// A cursor is a position that follows from a key's name. So it stays valid while keys come and go, and on any node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "redis/command_call.h"

namespace henge {

// As in Redis, a small collection is one page.
inline constexpr size_t kNamesOfOnePage = 128;

struct KeyPage {
  uint64_t cursor = 0;
  std::vector<std::string> names = {};  // ascending
};

// Nothing after an abort. With a count of INT64_MAX there is only one page.
std::optional<KeyPage> ScanKeys(CommandCall& call, const ScanArguments& scan);

// The elements follow.
void BeginScanReply(uint64_t cursor, size_t elements, ReplyWriter& reply);

}  // namespace henge
