// The subcommands of `henge chaos`, and what they share.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "tools/chaos/history/history.h"
#include "tools/cli/common/command_tree.h"
#include "tools/cli/output/output_file.h"

namespace henge::cli {

void DeclareDrillCommands(CLI::App& group, Action& chosen);  // list, run
void DeclareCheckCommand(CLI::App& group, Action& chosen);

// The paths of the files that a chaos command writes with its verdict. An empty path means that the file is not wanted.
struct VerdictFiles {
  std::string history;
  std::string report;
  std::string edn;
};

void AddVerdictOptions(CLI::App& command, VerdictFiles& files);
// Returns an error if one file would replace another or can't be written. Call it before the work begins.
absl::Status CheckVerdictFiles(const VerdictFiles& files, bool writes_history);
// Writes the file at `path` by calling `fill`. Does nothing if `path` is empty.
absl::Status WriteIfWanted(const std::string& path, const std::function<void(OutputFile&)>& fill);

// Checks the history and prints the verdict. Writes the HTML report and the history in Jepsen's EDN format, if `files`
// asks for them.
ExitCode PrintVerdict(Context& context, const chaos::History& history, const VerdictFiles& files);
// Reports `status` like Context::Fail, but never returns the exit code that tells scripts that the cluster has violated
// a guarantee.
ExitCode FailWithoutVerdict(Context& context, const absl::Status& status);

}  // namespace henge::cli
