// What the commands that write keys share: the option --sites, and the words for how far a write has come.
#pragma once

#include <cstdint>
#include <string>

#include "henge/client.h"
#include "tools/bench/command_line.h"
#include "tools/cli/common/context.h"

namespace henge::cli {

void AddSitesFlag(CLI::App& command, uint32_t& sites);

// Such as "2 durable copies, and at 1 other site". `sites` is the value of --sites.
std::string CopiesOfWrite(const Facts& facts, uint32_t sites);

// Returns the exit status of a write that has succeeded, and says if it has reached fewer than `sites` other sites.
ExitCode CheckSitesOfWrite(Context& context, const Facts& facts, uint32_t sites);

}  // namespace henge::cli
