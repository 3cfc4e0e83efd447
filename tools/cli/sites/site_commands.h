// Declares the site subcommands that have their own files, and the function by which all site commands report a change.
#pragma once

#include <string>

#include "tools/cli/common/command_tree.h"
#include "tools/cli/output/json.h"

namespace henge::cli {

// Adds the subcommand `add` to `group`, which is the command "site".
void DeclareSiteAddCommand(CLI::App& group, Action& chosen);
// Adds the subcommands `share` and `home` to `group`, which is the command "bucket".
void DeclareSharingCommands(CLI::App& group, Action& chosen);
CLI::Option* AddWritersOption(CLI::App& command, std::string& writers);

// Prints `text`, or `document` for JSON output. Waits briefly for the other sites, and adds to the document those that
// don't know of the change yet.
ExitCode ReportSiteChange(Context& context, const std::string& text, Json document);

}  // namespace henge::cli
