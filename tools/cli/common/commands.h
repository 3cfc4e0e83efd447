// The commands of `henge`. Each function adds its subcommands to `app`; parsing the command line sets `chosen` to the
// action of the one that was named.
#pragma once

#include "tools/bench/command_line.h"
#include "tools/cli/common/context.h"

namespace henge::cli {

void DeclareKeyCommands(CLI::App& app, Action& chosen);       // put, get, delete
void DeclareManyKeysCommands(CLI::App& app, Action& chosen);  // mget, mdelete
void DeclareIncrCommand(CLI::App& app, Action& chosen);
void DeclareTransactCommand(CLI::App& app, Action& chosen);
void DeclareRedisCommand(CLI::App& app, Action& chosen);
void DeclareLockCommands(CLI::App& app, Action& chosen);  // lock, elect
void DeclareWatchCommand(CLI::App& app, Action& chosen);
void DeclareScanCommand(CLI::App& app, Action& chosen);
void DeclareRangeCommand(CLI::App& app, Action& chosen);  // range, delete-range
void DeclareImportCommand(CLI::App& app, Action& chosen);
void DeclareExportCommand(CLI::App& app, Action& chosen);
void DeclareVerifyCommand(CLI::App& app, Action& chosen);
void DeclareStatusCommand(CLI::App& app, Action& chosen);
void DeclareHealthCommand(CLI::App& app, Action& chosen);
void DeclareRingCommand(CLI::App& app, Action& chosen);
void DeclareBucketCommand(CLI::App& app, Action& chosen);
void DeclareBackupCommand(CLI::App& app, Action& chosen);
void DeclareClusterCommand(CLI::App& app, Action& chosen);
void DeclareSiteCommand(CLI::App& app, Action& chosen);
void DeclareExplainCommand(CLI::App& app, Action& chosen);
void DeclareEntropyCommands(CLI::App& app, Action& chosen);  // entropy, wait-converged
void DeclareBenchCommand(CLI::App& app, Action& chosen);
void DeclareDoctorCommand(CLI::App& app, Action& chosen);
void DeclareTopCommand(CLI::App& app, Action& chosen);
void DeclareDebugCommand(CLI::App& app, Action& chosen);
void DeclareDemoCommand(CLI::App& app, Action& chosen);
void DeclareChaosCommand(CLI::App& app, Action& chosen);
void DeclarePkiCommand(CLI::App& app, Action& chosen);
void DeclareAccessCommand(CLI::App& app, Action& chosen);
// Completes the commands and options that `app` has when the shell runs.
void DeclareShellCommand(CLI::App& app, Action& chosen);
// The script covers all commands that `app` has when this one runs.
void DeclareCompletionCommand(CLI::App& app, Action& chosen);

// All of them.
void DeclareCommands(CLI::App& app, Action& chosen);

}  // namespace henge::cli
