// henged: a node of a Henge cluster.
#include <signal.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "node/config/config_texts.h"
#include "node/frontend/resp/port_command.h"
#include "node/guide/error_guide.h"
#include "node/guide/event_guide.h"
#include "node/server/process/run_node.h"
#include "node/server/startup/start_check.h"
#include "platform/os/read_text_file.h"
#include "platform/os/standard_streams.h"
#include "platform/os/usable_cpu.h"
#include "platform/os/usable_memory.h"
#include "platform/runtime/error_output.h"

extern char** environ;

// jemalloc's: a node at rest has no calls of its own by which unused pages would find their way back to the system.
extern "C" const char* malloc_conf;
const char* malloc_conf = "background_thread:true,dirty_decay_ms:5000,muzzy_decay_ms:0";

namespace henge {
namespace {

constexpr int kFailure = 1;
constexpr int kUsageError = 2;
constexpr size_t kConfigFileBytesMax = size_t{1} << 20;

// Until RunNode takes the signals over there is nothing to drain: a process that is asked to end just does.
void BeforeAll(int, char**, char**) {
  ReserveStandardStreams();
  for (int number : {SIGTERM, SIGINT}) signal(number, [](int) { _exit(0); });
  for (int number : {SIGHUP, SIGUSR1, SIGUSR2}) signal(number, SIG_IGN);
  // A file above the limit of its size (ulimit -f) is then an error of the store, which the log tells.
  signal(SIGXFSZ, SIG_IGN);
}

// Runs before the initialisers of all libraries, which take several milliseconds.
[[gnu::section(".preinit_array"), gnu::used]] void (*const kBeforeAll)(int, char**, char**) = BeforeAll;

ConfigInput InputOf(int argc, char** argv) {
  ConfigInput input;
  input.args.assign(argv + 1, argv + argc);
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string text = *entry;
    const size_t equals = text.find('=');
    if (equals != std::string::npos) input.environment[text.substr(0, equals)] = text.substr(equals + 1);
  }
  // A running node reads its settings again, which a pipe doesn't allow.
  auto piped = std::make_shared<std::map<std::string, std::string>>();
  input.read_file = [piped](const std::string& path) -> absl::StatusOr<std::string> {
    if (piped->contains(path)) return piped->at(path);
    absl::StatusOr<std::string> text = ReadTextFile(path, kConfigFileBytesMax);
    std::error_code ignored;
    if (text.ok() && std::filesystem::is_fifo(path, ignored)) piped->emplace(path, *text);
    return text;
  };
  return input;
}

int Print(const std::string& text) {
  return std::fputs(text.c_str(), stdout) < 0 || std::fflush(stdout) != 0 ? kFailure : 0;
}

absl::StatusOr<Settings> SettingsOf(const ConfigInput& input) {
  absl::StatusOr<Command> command = ParseCommand(input);
  if (!command.ok()) return command.status();
  return std::move(command->settings);
}

int RunWith(const Settings& settings, const ConfigInput& input) {
  const std::string& name = settings.at("name").value;
  const LogFormat format = ErrorFormat(settings.at("log.format").value);
  ReadyFile ready(settings.at("ready_file").value);
  if (absl::Status stale = ready.RemoveStale(); !stale.ok()) {
    PrintRefusal(format, name, stale);
    return kUsageError;
  }
  const absl::StatusOr<NodeConfig> config = MakeNodeConfig(settings, UsableMemoryBytes(), UsableCores());
  if (config.ok()) return RunNode(*config, ready, [&input] { return SettingsOf(input); });
  PrintRefusal(format, name, config.status());
  return kUsageError;
}

// Says what a start would, with its exit status. The settings are printed in any case.
int CheckConfig(const Settings& settings) {
  const absl::StatusOr<NodeConfig> config = MakeNodeConfig(settings, UsableMemoryBytes(), UsableCores());
  if (config.ok() && Print(DescribeSettings(settings, *config)) != 0) return kFailure;
  const absl::Status ready = ReadyFile(settings.at("ready_file").value).CheckKind();
  const absl::Status usable = ready.ok() ? config.status() : ready;
  const std::vector<absl::Status> refusals = usable.ok() ? CheckStart(*config) : std::vector{usable};
  if (refusals.empty()) return 0;
  for (const absl::Status& refusal : refusals) PrintRefusal(LogFormat::kText, "", refusal);
  return usable.ok() ? kFailure : kUsageError;
}

int Main(int argc, char** argv) {
  const ConfigInput input = InputOf(argc, argv);
  const absl::StatusOr<Command> command = ParseCommand(input);
  if (!command.ok()) {
    PrintRefusal(ErrorFormat(FormatOfErrors(input)), "", command.status());
    return kUsageError;
  }
  if (command->action == CommandAction::kRun) return RunWith(command->settings, input);
  for (int number : {SIGTERM, SIGINT}) signal(number, SIG_DFL);
  if (command->action == CommandAction::kHelp) return Print(HelpText());
  if (command->action == CommandAction::kVersion) return Print(VersionText());
  if (command->action == CommandAction::kPrintConfig) return Print(SampleConfig());
  if (command->action == CommandAction::kPrintReference) return Print(ReferencePage());
  if (command->action == CommandAction::kPrintEvents) return Print(EventPage());
  if (command->action == CommandAction::kPrintErrors) return Print(ErrorPage());
  if (command->action == CommandAction::kPrintCommands) return Print(RedisCommandsPage());
  if (command->action == CommandAction::kPrintMan) return Print(HengedManualPage());
  return CheckConfig(command->settings);
}

}  // namespace
}  // namespace henge

int main(int argc, char** argv) {
  // Abseil as it is packaged looks for deadlocks at each of gRPC's locks.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  // No exit handler runs, since OpenSSL's would free what threads of gRPC may still use. SkipOpensslCleanupAtExit()
  // would come too late here: cpp-httplib starts OpenSSL before main(). Main() flushes all that it writes.
  _exit(henge::Main(argc, argv));
}
