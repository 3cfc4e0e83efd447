// Gathers the settings: flag > environment > file > default. An unknown name in any of them is refused, with the
// nearest known one.
//
// Pure: the caller passes argv, the environment and a reader of files.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace henge {

struct Setting {
  std::string value;
  std::string origin;  // "default", "file henge.toml", "environment HENGE_NAME", "flag --name"
};
using Settings = std::map<std::string, Setting>;  // by the schema's names; has all of them

enum class CommandAction : uint8_t {
  kRun,
  kHelp,
  kVersion,
  kPrintConfig,
  kPrintReference,
  kPrintEvents,
  kPrintErrors,
  kPrintMan,
  kCheckConfig,
  kPrintCommands,
};

// A flag that makes henged print something and end. The parser, --help and the manual page read this list.
struct ActionFlag {
  std::string_view flag;
  CommandAction action;
  std::string_view doc;
};
inline constexpr ActionFlag kActionFlags[] = {
    {"--check-config", CommandAction::kCheckConfig,
     "Prints the settings with where each is from. If a node would not start with them, it says why, and the exit "
     "status is that of the start."},
    {"--print-config", CommandAction::kPrintConfig, "Prints a sample file with every setting."},
    {"--print-reference", CommandAction::kPrintReference, "Prints the page about all settings in Markdown."},
    {"--print-events", CommandAction::kPrintEvents,
     "Prints what the events of the log mean, and what to do about them."},
    {"--print-errors", CommandAction::kPrintErrors, "Prints what the codes of errors mean, and what to do about them."},
    {"--print-commands", CommandAction::kPrintCommands, "Prints the page about the Redis commands in Markdown."},
    {"--print-man", CommandAction::kPrintMan, "Prints the manual page."},
    {"--version", CommandAction::kVersion, "Prints the version."},
    {"--help", CommandAction::kHelp, "Prints the options and the settings."},
    {"-h", CommandAction::kHelp, "The same as --help."}};

struct Command {
  CommandAction action = CommandAction::kRun;
  Settings settings;
};

struct ConfigInput {
  std::vector<std::string> args;                   // without the program's name
  std::map<std::string, std::string> environment;  // all of it
  std::function<absl::StatusOr<std::string>(const std::string& path)> read_file;
};

// INVALID_ARGUMENT or the reader's error, saying where the mistake is and what was expected.
absl::StatusOr<Command> ParseCommand(const ConfigInput& input);

// The log format for errors of ParseCommand(): what flags or environment say of log.format, or else "auto". It is
// always "text" for a command that only prints something.
std::string FormatOfErrors(const ConfigInput& input);

}  // namespace henge
