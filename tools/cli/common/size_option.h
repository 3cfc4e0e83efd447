// Options whose value is a size as people write it (core/base/quantity.h): 64KiB, 1.5MB, or a number of bytes.
#pragma once

#include <cstdint>
#include <string>

#include "tools/bench/command_line.h"

namespace henge::cli {

struct SizeBounds {
  uint32_t bytes_min = 0;
  uint32_t bytes_max = 0;
  uint32_t kib_max = 0;  // a number without a unit means KiB up to this one
};

// The present value of `bytes` is the default, and the help shows it. Another size than the bounds allow is a usage
// error.
void AddSizeOption(CLI::App& command, const std::string& name, uint32_t& bytes, SizeBounds bounds,
                   const std::string& description);

}  // namespace henge::cli
