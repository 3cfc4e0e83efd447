// Scans the keys that a script or transaction sees.
//
// A cursor is a position derived from a key's name. So it stays valid while keys come and go, and on any node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "redis/command_call.h"

namespace henge {

// As in Redis, a scan returns a collection of up to this many names in one page.
inline constexpr size_t kNamesOfOnePage = 128;

struct KeyPage {
  uint64_t cursor = 0;
  std::vector<std::string> names = {};  // In ascending order.
};

// Returns one page of keys, or nullopt if the command has been aborted. With a count of INT64_MAX, that page has all
// keys.
std::optional<KeyPage> ScanKeys(CommandCall& call, const ScanArguments& scan);

// Writes the cursor and the array header of a scan's reply. The caller then writes the elements.
void BeginScanReply(uint64_t cursor, size_t elements, ReplyWriter& reply);

}  // namespace henge
