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

// Each may be empty.
struct VerdictFiles {
  std::string history;
  std::string report;
  std::string edn;
};

void AddVerdictOptions(CLI::App& command, VerdictFiles& files);
// Fails before the work if one file would replace another, or can't be written.
absl::Status CheckVerdictFiles(const VerdictFiles& files, bool writes_history);
// Does nothing if `path` is empty.
absl::Status WriteIfWanted(const std::string& path, const std::function<void(OutputFile&)>& fill);

// Checks the history, prints the verdict, and writes the report and the EDN.
ExitCode PrintVerdict(Context& context, const chaos::History& history, const VerdictFiles& files);
// As Context::Fail, but never with the status of a violation.
ExitCode FailWithoutVerdict(Context& context, const absl::Status& status);

}  // namespace henge::cli
