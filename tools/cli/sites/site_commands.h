// The subcommands on sites that have files of their own, and how all of them report a change.
#pragma once

#include <string>

#include "tools/cli/common/command_tree.h"
#include "tools/cli/output/json.h"

namespace henge::cli {

// `group` is the command "site".
void DeclareSiteAddCommand(CLI::App& group, Action& chosen);
// `group` is the command "bucket".
void DeclareSharingCommands(CLI::App& group, Action& chosen);  // share, home
CLI::Option* AddWritersOption(CLI::App& command, std::string& writers);

// Prints `text`, or the document. That gains the sites which don't know of the change after a moment.
ExitCode ReportSiteChange(Context& context, const std::string& text, Json document);

}  // namespace henge::cli
