// shell: commands line by line, with history and completion. `henge` without arguments on a terminal is the same.
//
// Each command runs as a process of its own, so that Ctrl-C ends the command and not the shell.
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>
#include <CLI/App.hpp>

#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "platform/os/child_process.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/formats/text_lines.h"
#include "tools/cli/shell/line_editor.h"
#include "tools/cli/shell/words.h"

extern char** environ;

namespace henge::cli {
namespace {

// The prompt waits no longer for the names of the buckets.
constexpr std::chrono::milliseconds kBucketsTime{500};
// Nor for the id of the cluster, which it asks for until it has it.
constexpr std::chrono::milliseconds kClusterTime{2000};
constexpr int kSignalled = 128;
constexpr uint64_t kLineBytesMax = uint64_t{8} << 20;  // the system runs no command as long as this

// The commands find the same nodes as this one.
void HandDown(const CommonFlags& flags) {
  const std::pair<const char*, const std::string*> variables[] = {{"HENGE_ENDPOINTS", &flags.endpoints},
                                                                  {"HENGE_TLS_CA", &flags.tls.ca},
                                                                  {"HENGE_TLS_CERT", &flags.tls.certificate},
                                                                  {"HENGE_TLS_KEY", &flags.tls.key},
                                                                  {"HENGE_TOKEN_FILE", &flags.token_file}};
  for (const auto& [name, value] : variables) {
    if (!value->empty()) setenv(name, value->c_str(), /*overwrite=*/1);
  }
  unsetenv(kShellClusterVariable);  // of a shell around this one
}

// The shell stays with the first cluster that answers, since its addresses may lead to another one later.
void LearnCluster(Context& context) {
  if (context.cluster() != 0) return;
  CommonFlags flags = context.flags();
  flags.timeout = kClusterTime;
  Context brief(context.terminal(), std::move(flags));
  if (const auto ring = FetchRing(brief); ring.ok()) context.StayIn(ring->state().origin());
}

// Runs this program with `words`. Returns its exit status. Without `with_input` it can't read its standard input: an
// empty one would be an empty value for 'put KEY'.
absl::StatusOr<int> RunWords(std::vector<std::string> words, bool with_input, uint64_t cluster) {
  words.insert(words.begin(), OwnPath());
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  // Not by setenv(): threads of gRPC may read the environment meanwhile.
  std::string of_cluster = absl::StrCat(kShellClusterVariable, "=", cluster);
  std::vector<char*> variables = {of_cluster.data()};
  for (char** variable = environ; *variable != nullptr; ++variable) variables.push_back(*variable);
  variables.push_back(nullptr);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t usual;
  sigemptyset(&usual);
  for (int number : {SIGINT, SIGPIPE}) sigaddset(&usual, number);
  posix_spawnattr_setsigdefault(&attributes, &usual);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF);
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  if (!with_input) posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_WRONLY, 0);
  // Ctrl-C is for the command.
  const auto before = signal(SIGINT, SIG_IGN);
  pid_t child = 0;
  const int error = posix_spawn(&child, words[0].c_str(), &files, &attributes, arguments.data(), variables.data());
  int status = 0;
  while (error == 0 && waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  signal(SIGINT, before);
  posix_spawn_file_actions_destroy(&files);
  posix_spawnattr_destroy(&attributes);
  if (error != 0) return absl::InternalError(absl::StrCat("can't run ", words[0], ": ", std::strerror(error)));
  return WIFSIGNALED(status) ? kSignalled + WTERMSIG(status) : WEXITSTATUS(status);
}

// Runs lines until there are no more. Returns the exit status of the last command.
ExitCode RunLines(Context& context, const std::function<std::optional<std::string>()>& next_line) {
  int last = 0;
  LearnCluster(context);
  while (const std::optional<std::string> line = next_line()) {
    auto words = SplitWords(*line);
    if (!words.ok()) {
      last = static_cast<int>(context.UsageError(std::string(words.status().message())));
      continue;
    }
    if (!words->empty() && words->front() == "henge") words->erase(words->begin());  // as copied from a page
    if (words->empty()) continue;
    if (words->front() == "exit" || words->front() == "quit") break;
    if (words->front() == "help") {
      words->erase(words->begin());
      words->push_back("--help");
    }
    // Without a terminal, what follows on standard input are further lines, and no value.
    const auto status = RunWords(*std::move(words), context.terminal().in_is_terminal, context.cluster());
    if (!status.ok()) return context.Fail(status.status());
    last = *status;
    LearnCluster(context);
  }
  return static_cast<ExitCode>(last);
}

std::string HistoryFile(const Terminal& terminal) {
  const std::string home = terminal.environment("HOME");
  return home.empty() ? "" : home + "/.henge_history";
}

ExitCode Shell(Context& context, const CLI::App& app) {
  HandDown(context.flags());
  const Terminal& terminal = context.terminal();
  if (!terminal.in_is_terminal) {
    TextInput input(terminal.in);
    TextLines lines(input, kLineBytesMax);
    const ExitCode last = RunLines(context, [&lines]() -> std::optional<std::string> {
      std::string line;
      bool too_long = false;
      // A line that could not be read to its end is no command.
      return lines.Next(&line, &too_long) && lines.status().ok() ? std::optional(line) : std::nullopt;
    });
    return lines.status().ok() ? last : context.Fail(lines.status());
  }
  // The editor takes Ctrl-C as a key, but only while it reads. In between, the terminal sends a signal.
  signal(SIGINT, SIG_IGN);
  const auto buckets = [&] {
    AdminOptions options = context.ForAdmin();
    options.timeout = kBucketsTime;
    std::vector<std::string> names;
    if (const auto views = ListBuckets(context.flags().endpoints, options); views.ok()) {
      for (const BucketView& bucket : *views) names.push_back(bucket.name);
    }
    return names;
  };
  context.out() << "'help' lists the commands, Tab completes, Ctrl-D ends.\n" << std::flush;
  LineEditor editor("henge> ", HistoryFile(terminal), [&](const std::string& text, std::string* unfinished) {
    return Completions(app, text, buckets, unfinished);
  });
  return RunLines(context, [&editor] { return editor.Read(); });
}

}  // namespace

void DeclareShellCommand(CLI::App& app, Action& chosen) {
  CLI::App* command = app.add_subcommand("shell", "Run commands line by line; 'henge' alone does so on a terminal");
  command->footer(
      "Words are quoted as in a shell; there are no variables and no pipes. The history is in ~/.henge_history; a "
      "line\n"
      "that begins with a space is not saved.");
  command->callback([&app, &chosen] { chosen = [&app](Context& context) { return Shell(context, app); }; });
}

}  // namespace henge::cli
