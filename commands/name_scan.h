// Scans names that are all in memory: the keys that a script or transaction sees.
//
// The cursor is 53 bits of a fixed hash of a name. So it stays valid while names come and go, and on any node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "commands/command_call.h"

namespace henge {

// As in Redis, a small collection is one page.
inline constexpr size_t kNamesOfOnePage = 128;

struct NamePage {
  uint64_t cursor = 0;
  std::vector<size_t> matches = {};  // places among the names, ascending
};

// Nothing after an abort.
std::optional<NamePage> ScanNames(CommandCall& call, std::span<const std::string_view> names,
                                  const ScanArguments& scan);

// The elements follow.
void BeginScanReply(uint64_t cursor, size_t elements, ReplyWriter& reply);

}  // namespace henge
