#include "tools/cli/run_cli.h"

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/base/nearest_name.h"
#include "core/base/quick_build.h"
#include "core/base/status_macros.h"
#include "platform/os/path_advice.h"
#include "tools/cli/accepted_options.h"
#include "tools/cli/common/command_tree.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/context.h"
#include "tools/cli/manual/command_manual.h"
#include "tools/cli/output/encoding.h"

#ifndef HENGE_VERSION
#error "the build defines HENGE_VERSION"
#endif

namespace henge::cli {
namespace {

constexpr char kDefaultEndpoint[] = "127.0.0.1:7400";
constexpr char kPrintMan[] = "--print-man";
constexpr char kFooter[] =
    "These options belong to several commands, and 'henge COMMAND --help' names those that it takes. Data goes to\n"
    "standard output, messages to standard error. With -o json a command prints one document, also if it fails.\n"
    "Exit status: 0 ok, 1 error, 2 usage, 3 not found, 4 no quorum or no node, 5 conflict, 6 lock lost, 7 undecided.\n"
    "Environment: HENGE_ENDPOINTS (or HENGE_ENDPOINT) for --endpoint, HENGE_TLS_CA, HENGE_TLS_CERT, HENGE_TLS_KEY,\n"
    "HENGE_TOKEN_FILE, NO_COLOR.";

// The options that several commands take, before they are parsed.
struct CommonText {
  std::string endpoints;
  std::string output = "auto";
  std::string consistency = "quorum";
  std::string timeout = "5s";
  bool timeout_given = false;
  std::string bucket = "default";
  bool bucket_given = false;
  bool direct = false;
  bool escaped = false;
  TlsOptions tls;
  std::string token_file;
};

void AddCommonOptions(CLI::App& app, CommonText& text) {
  app.add_option("-e,--endpoint,--endpoints", text.endpoints, "Nodes to ask, HOST:PORT, several separated by commas")
      ->type_name("HOST:PORT");
  app.add_option("-o,--output", text.output, "Output format; by default one that suits the terminal or the pipe")
      ->check(CLI::IsMember({"table", "json", "raw"}));
  app.add_option("-c,--consistency", text.consistency,
                 "Replicas that must take part: a level or a number; ',strict' after it counts owners only")
      ->type_name("LEVEL:{one,quorum,all}");
  app.add_option("-t,--timeout", text.timeout, "Give up after this long, such as 500ms or 5s")
      ->type_name("DURATION")
      ->each([&text](const std::string&) { text.timeout_given = true; });
  app.add_option("-b,--bucket", text.bucket, "The namespace of the key")->each([&text](const std::string&) {
    text.bucket_given = true;
  });
  app.add_flag("--direct", text.direct, "Ask only the nodes of --endpoint; they forward requests for others' keys");
  app.add_option("--tls-ca", text.tls.ca, "Encrypt, and trust nodes with certificates of these authorities")
      ->type_name("FILE");
  app.add_option("--tls-cert", text.tls.certificate, "Your own certificate, if the nodes ask for one")
      ->type_name("FILE");
  app.add_option("--tls-key", text.tls.key, "The key of your certificate")->type_name("FILE");
  app.add_option("--token-file", text.token_file, "Your token, if the nodes know you by one")->type_name("FILE");
  app.add_flag("--escaped", text.escaped,
               "Read \\n, \\t, \\xHH and \\\\ in all arguments, as 'scan' prints them: for keys of any bytes");
}

// For errors that come before the options are known.
bool WantsJson(const std::vector<std::string>& arguments) {
  for (size_t i = 0; i < arguments.size() && arguments[i] != "--"; ++i) {
    const std::string& word = arguments[i];
    if (word == "-ojson" || word == "--output=json") return true;
    if ((word == "-o" || word == "--output") && i + 1 < arguments.size() && arguments[i + 1] == "json") return true;
  }
  return false;
}

// With --escaped the arguments may stand for bytes that a command line can't hold.
absl::StatusOr<std::vector<std::string>> ReadEscapes(std::vector<std::string> arguments) {
  const auto end = std::find(arguments.begin(), arguments.end(), "--");
  if (std::find(arguments.begin(), end, "--escaped") == end) return arguments;
  for (std::string& argument : arguments) {
    absl::StatusOr<std::string> bytes = Unescape(argument);
    if (!bytes.ok()) return absl::InvalidArgumentError(absl::StrCat("'", argument, "': ", bytes.status().message()));
    argument = *std::move(bytes);
  }
  return arguments;
}

// Whether some command has an option of this name with a value.
bool TakesValue(const CLI::App& app, const std::string& name) {
  if (!name.starts_with('-')) return false;
  const CLI::Option* option = app.get_option_no_throw(name);
  if (option != nullptr) return option->get_items_expected_max() > 0;
  const std::vector<const CLI::App*> commands = app.get_subcommands(nullptr);
  return std::any_of(commands.begin(), commands.end(),
                     [&name](const CLI::App* command) { return TakesValue(*command, name); });
}

// Scripts may give the options of a subcommand before its name, as in 'cluster --force commit 7'.
void PutSubcommandFirst(const CLI::App& app, std::vector<std::string>* words) {
  const auto next_name = [&](auto word, const CLI::App& within) {
    for (; word != words->end() && word->starts_with('-'); ++word) {
      const CLI::Option* option = within.get_option_no_throw(*word);
      if (option == nullptr) option = app.get_option_no_throw(*word);
      if (option != nullptr && option->get_items_expected_max() > 0 && word + 1 != words->end()) ++word;
    }
    return word;
  };
  const auto first = next_name(words->begin(), app);
  const CLI::App* group = first == words->end() ? nullptr : FindSubcommand(app, *first);
  if (group == nullptr) return;
  const auto second = next_name(first + 1, *group);
  if (second != words->end() && FindSubcommand(*group, *second) != nullptr) std::rotate(first + 1, second, second + 1);
}

// The arguments as the parser must get them. By itself it drops '++', and takes the word after '--name=' for the value.
absl::StatusOr<std::vector<std::string>> ReadWords(const CLI::App& app, const std::vector<std::string>& arguments) {
  HENGE_ASSIGN_OR_RETURN(const std::vector<std::string> read, ReadEscapes(arguments));
  std::vector<std::string> words;
  const auto end = std::find(read.begin(), read.end(), "--");
  bool is_value = false;  // of the option before it
  for (auto word = read.begin(); word != end; ++word) {
    is_value = !is_value && !words.empty() && TakesValue(app, words.back());
    const std::string name = word->substr(0, word->find('='));
    if (!is_value && *word == "++") {
      return absl::InvalidArgumentError("a key or value '++' goes after '--', such as in: henge get -- ++");
    }
    if (!is_value && *word == name + "=" && TakesValue(app, name)) {
      words.push_back(name);
      words.emplace_back();
    } else {
      words.push_back(*word);
    }
  }
  words.insert(words.end(), end, read.end());
  PutSubcommandFirst(app, &words);
  return words;
}

// A shell leaves ~ alone after '--flag=', and neither quotes nor 'henge shell' replace anything.
std::string ReadPath(const std::string& path, Context& context) {
  const std::optional<ShellNotation> notation = FindShellNotation(path);
  if (!notation.has_value()) return path;
  const std::string home = context.terminal().environment("HOME");
  if (notation->part == "~" && !notation->exists && !home.empty()) return home + path.substr(1);
  context.Say(absl::StrCat("no shell has replaced ", Escape(notation->part), ", so the path ", Escape(path),
                           " is taken literally"));
  return path;
}

void ReadAllPaths(CLI::App& app, Context& context) {
  for (CLI::Option* option : app.get_options()) {
    if (option->get_type_name() != "FILE" && option->get_type_name() != "DIR") continue;
    option->transform([&context](const std::string& path) { return ReadPath(path, context); });
  }
  for (CLI::App* command : app.get_subcommands(nullptr)) ReadAllPaths(*command, context);
}

absl::StatusOr<CommonFlags> ToFlags(const CommonText& text, Context& context) {
  const Terminal& terminal = context.terminal();
  CommonFlags flags;
  flags.endpoints = text.endpoints;
  for (const char* name : {"HENGE_ENDPOINTS", "HENGE_ENDPOINT"}) {
    if (flags.endpoints.empty()) flags.endpoints = terminal.environment(name);
  }
  flags.endpoints_given = !flags.endpoints.empty();
  if (flags.endpoints.empty()) flags.endpoints = kDefaultEndpoint;
  if (text.output == "table") flags.output = Output::kTable;
  if (text.output == "json") flags.output = Output::kJson;
  if (text.output == "raw") flags.output = Output::kRaw;
  HENGE_ASSIGN_OR_RETURN(flags.consistency, ParseConsistency(text.consistency));
  HENGE_ASSIGN_OR_RETURN(flags.timeout, ParseDuration(text.timeout));
  flags.timeout_given = text.timeout_given;
  flags.bucket = text.bucket;
  flags.bucket_given = text.bucket_given;
  flags.direct = text.direct;
  flags.tls = text.tls;
  flags.token_file = text.token_file;
  const std::pair<const char*, std::string*> files[] = {{"HENGE_TLS_CA", &flags.tls.ca},
                                                        {"HENGE_TLS_CERT", &flags.tls.certificate},
                                                        {"HENGE_TLS_KEY", &flags.tls.key},
                                                        {"HENGE_TOKEN_FILE", &flags.token_file}};
  for (const auto& [name, file] : files) {
    if (file->empty()) *file = ReadPath(terminal.environment(name), context);
  }
  return flags;
}

// The help shows the defaults of the options. One that says "none" in the option's own terms would only confuse.
void HideEmptyDefaults(CLI::App& app) {
  for (CLI::Option* option : app.get_options()) {
    const std::string value = option->get_default_str();
    if (value == "0" || value == "false" || value == "[]" || value == "{}") option->default_str("");
  }
  for (CLI::App* command : app.get_subcommands(nullptr)) HideEmptyDefaults(*command);
}

std::vector<std::string> OptionNames(const CLI::App& app) {
  std::vector<std::string> names;
  for (const CLI::Option* option : ShownOptions(app)) {
    for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
  }
  return names;
}

// For a command or an option that doesn't exist: the one that was probably meant.
std::string Suggestion(const CLI::App& app) {
  const CLI::App& command = ParsedCommand(app);
  std::vector<std::string> commands;
  for (const CLI::App* sub : SubcommandsOf(command)) commands.push_back(sub->get_name());
  std::vector<std::string> options = OptionNames(app);
  for (const std::string& name : OptionNames(command)) options.push_back(name);
  const std::string group = &command == &app ? "" : PathOfCommand(command) + " ";
  for (const std::string& word : app.remaining(/*recurse=*/true)) {
    bool is_option = word.size() > 1 && word[0] == '-';
    if (!is_option && commands.empty()) continue;
    std::string near = NearestName(word.substr(0, word.find('=')), is_option ? options : commands);
    std::string known = near.empty() ? "" : absl::StrCat("; did you mean ", near, "?");
    if (!is_option) return absl::StrCat("there is no command '", group, word, "'", known);
    return absl::StrCat("there is no option '", word, "'", known,
                        " (a key or value that starts with '-' goes after '--')");
  }
  if (group.empty() || commands.empty()) return "";
  return absl::StrCat("'", PathOfCommand(command), "' needs one of these commands: ", absl::StrJoin(commands, ", "));
}

// The exit status, once all data are written.
ExitCode EndOutput(Context& context, ExitCode code) {
  std::ostream& out = context.terminal().out;
  out.flush();
  if (out) return code;
  if (context.terminal().out_is_unwanted()) return ExitCode::kNoReader;
  context.Say("standard output can't be written: is the disk full, or has the reader of the pipe ended?");
  return ExitCode::kError;
}

// The parser only says which number it "could not convert".
std::string TextOfParseError(const CLI::ParseError& error) {
  absl::string_view text = error.what();
  return absl::ConsumePrefix(&text, "Could not convert: ") ? absl::StrCat(text, " is too large, or no number")
                                                           : std::string(text);
}

ExitCode ReportParseError(const CLI::App& app, const CLI::ParseError& error, Context& context) {
  std::string suggestion = Suggestion(app);
  const ExitCode code = context.UsageError(suggestion.empty() ? TextOfParseError(error) : suggestion);
  const CLI::App& command = ParsedCommand(app);
  const std::string path = PathOfCommand(command);
  if (suggestion.empty() && path != command.get_name() && !path.empty()) {
    context.Say(absl::StrCat(UsageOfCommand(command), ": ", command.get_description()));
  }
  context.Say(absl::StrCat("try 'henge ", path, path.empty() ? "" : " ", "--help'"));
  return code;
}

// The exit status, if the arguments name nothing to run. Without a command, people on a terminal get the shell, also
// with the options that say where the nodes are.
std::optional<ExitCode> Parse(CLI::App& app, std::vector<std::string> arguments, bool for_people, Context& context) {
  try {
    // The library takes the arguments in reverse order.
    app.parse(std::vector<std::string>(arguments.rbegin(), arguments.rend()));
    return std::nullopt;
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == 0) {
      app.exit(error, context.terminal().out, context.terminal().err);
      return EndOutput(context, ExitCode::kOk);
    }
    const bool lacks_command = error.get_exit_code() == static_cast<int>(CLI::ExitCodes::RequiredError) &&
                               app.get_subcommands().empty() && app.remaining().empty();
    if (!for_people || !lacks_command) return ReportParseError(app, error, context);
  }
  arguments.emplace_back("shell");
  return Parse(app, std::move(arguments), /*for_people=*/false, context);
}

}  // namespace

void DeclareCommands(CLI::App& app, Action& chosen) {
  DeclareKeyCommands(app, chosen);
  DeclareManyKeysCommands(app, chosen);
  DeclareIncrCommand(app, chosen);
  DeclareTransactCommand(app, chosen);
  DeclareRedisCommand(app, chosen);
  DeclareScanCommand(app, chosen);
  DeclareRangeCommand(app, chosen);
  DeclareWatchCommand(app, chosen);
  DeclareLockCommands(app, chosen);
  DeclareImportCommand(app, chosen);
  DeclareExportCommand(app, chosen);
  DeclareVerifyCommand(app, chosen);
  DeclareStatusCommand(app, chosen);
  DeclareTopCommand(app, chosen);
  DeclareDoctorCommand(app, chosen);
  DeclareHealthCommand(app, chosen);
  DeclareRingCommand(app, chosen);
  DeclareBucketCommand(app, chosen);
  DeclareBackupCommand(app, chosen);
  DeclareClusterCommand(app, chosen);
  DeclareSiteCommand(app, chosen);
  DeclareExplainCommand(app, chosen);
  DeclareEntropyCommands(app, chosen);
  DeclareDebugCommand(app, chosen);
  DeclareBenchCommand(app, chosen);
  DeclareDemoCommand(app, chosen);
  DeclareChaosCommand(app, chosen);
  DeclarePkiCommand(app, chosen);
  DeclareAccessCommand(app, chosen);
  DeclareShellCommand(app, chosen);
  DeclareCompletionCommand(app, chosen);
}

ExitCode RunCli(const std::vector<std::string>& arguments, Terminal& terminal) {
  CLI::App app("Reads, writes and administers a Henge cluster.", "henge");
  CommonText text;
  Action chosen;
  app.option_defaults()->always_capture_default();
  app.set_version_flag("--version", "henge " HENGE_VERSION + QuickBuildLine(), "Print the version");
  app.add_flag(kPrintMan)->description("Print the manual page");
  AddCommonOptions(app, text);
  app.fallthrough();
  app.require_subcommand(1);
  DeclareCommands(app, chosen);
  HideEmptyDefaults(app);
  AddOptionsOfSubcommands(app);
  NameCommonOptions(app);
  app.footer(kFooter);  // only now: a command begins with a copy of it

  CommonFlags no_flags;
  if (WantsJson(arguments)) no_flags.output = Output::kJson;
  Context before_flags(terminal, no_flags);
  if (arguments == std::vector<std::string>{kPrintMan}) {
    terminal.out << CommandManual(app, HENGE_VERSION);
    return EndOutput(before_flags, ExitCode::kOk);
  }
  const bool for_people = terminal.in_is_terminal && terminal.out_is_terminal;
  if (arguments.empty() && !for_people) {
    terminal.err << app.help();
    return ExitCode::kUsage;
  }
  ReadAllPaths(app, before_flags);
  const auto words = ReadWords(app, arguments);
  if (!words.ok()) return before_flags.Fail(words.status());
  if (const auto ended = Parse(app, *words, for_people, before_flags); ended.has_value()) return *ended;
  if (std::string misused = MisusedOption(app, text.output); !misused.empty()) return before_flags.UsageError(misused);
  for (const std::string& note : IgnoredOptions(app, text.output)) before_flags.Say(note);
  auto flags = ToFlags(text, before_flags);
  if (!flags.ok()) return before_flags.Fail(flags.status());
  Context context(terminal, *std::move(flags));
  return EndOutput(context, chosen(context));
}

}  // namespace henge::cli
