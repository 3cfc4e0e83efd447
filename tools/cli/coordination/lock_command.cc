// `henge lock` and `henge elect`: run a command while this process holds a lock, or is the elected leader.
#include <unistd.h>

#include <CLI/App.hpp>
#include <array>
#include <climits>
#include <memory>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "henge/lock.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/coordination/guarded_command.h"
#include "tools/cli/coordination/stream_end.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"

namespace henge::cli {
namespace {

constexpr int kEndedBySignal = 128;
constexpr int kCommandNotStarted = 127;

struct LockFlags {
  std::string name;
  std::vector<std::string> command;
  std::string ttl = "10s";
  std::string wait;
  bool no_wait = false;
  std::string value;
  std::string grace = "1s";
  bool observe = false;
};

std::string NameOfThisProcess() {
  std::array<char, HOST_NAME_MAX + 1> host{};
  gethostname(host.data(), host.size() - 1);
  return absl::StrCat(host.data(), ":", getpid());
}

absl::StatusOr<Millis> ParseLockTime(const char* option, const std::string& text) {
  absl::StatusOr<Millis> time = ParseDuration(text);
  return time.ok() ? time : absl::InvalidArgumentError(absl::StrCat(option, ": ", time.status().message()));
}

absl::StatusOr<LockOptions> LockOptionsOf(const Context& context, const LockFlags& flags) {
  LockOptions options{.bucket = context.flags().bucket,
                      .value = flags.value.empty() ? NameOfThisProcess() : flags.value};
  HENGE_ASSIGN_OR_RETURN(options.ttl, ParseLockTime("--ttl", flags.ttl));
  if (flags.no_wait) options.wait = Millis(0);
  if (flags.wait.empty()) return options;
  HENGE_ASSIGN_OR_RETURN(options.wait, ParseLockTime("--wait", flags.wait));
  return options;
}

// Prints the fencing token, which is the output when no command is given.
void PrintGrant(Context& context, const LockFlags& flags, uint64_t token) {
  Json json;
  SetBytes(json, "name", flags.name);
  json["token"] = token;
  context.out() << (context.output() == Output::kJson ? OneLineJson(json) : absl::StrCat(token)) << '\n' << std::flush;
}

ExitCode RunUnderLock(Context& context, const LockFlags& flags) {
  absl::StatusOr<LockOptions> options = LockOptionsOf(context, flags);
  const absl::StatusOr<Millis> grace = options.ok() ? ParseLockTime("--grace", flags.grace) : options.status();
  if (!grace.ok()) return context.Fail(grace.status());
  GuardedCommand command;
  const absl::StatusOr<Client> client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  int signal = 0;
  absl::StatusCode told = absl::StatusCode::kOk;
  options->cancelled = [&] { return signal != 0 || (signal = command.TakeSignal()) != 0; };
  options->on_lost = [&command](const absl::Status&) { command.Stop(); };
  options->on_wait = [&](const absl::Status& why) {
    // Ordinary waiting for the lock is reported only at a terminal, so that a job's log stays empty.
    const bool matters = context.terminal().err_is_terminal || !absl::IsAborted(why);
    if (std::exchange(told, why.code()) != why.code() && matters) context.Say(absl::StrCat("waiting: ", why.message()));
  };
  absl::StatusOr<Lock> lock = Lock::Acquire(*client, flags.name, *std::move(options));
  if (signal != 0) return static_cast<ExitCode>(kEndedBySignal + signal);
  if (!lock.ok()) return context.Fail(lock.status());
  if (flags.command.empty()) PrintGrant(context, flags, lock->token());
  const absl::StatusOr<GuardedCommand::End> end =
      command.Run(flags.command, {absl::StrCat("HENGE_FENCING_TOKEN=", lock->token())}, *grace);
  const absl::Status released = lock->Release();
  if (!end.ok()) {
    context.Fail(end.status());
    return static_cast<ExitCode>(kCommandNotStarted);
  }
  if (absl::IsFailedPrecondition(released)) {
    context.Say(
        absl::StrCat(released.message(), end->stopped && !flags.command.empty() ? ". The command was ended" : ""));
    return ExitCode::kLockLost;
  }
  if (!released.ok())
    context.Say(absl::StrCat("the lock ends with its TTL, because its release failed: ", released.message()));
  return static_cast<ExitCode>(end->status);
}

ExitCode ObserveLeaders(Context& context, const LockFlags& flags) {
  const absl::StatusOr<Client> client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  Election election(*client, flags.name, {.bucket = context.flags().bucket});
  if (const auto readable = election.CurrentLeader(); !readable.ok()) return context.Fail(readable.status());
  StreamEnd end(context);
  const auto print = [&](const std::optional<Leader>& leader) {
    Json json = {{"elected", leader.has_value()}};
    if (leader.has_value()) SetBytes(json, "leader", leader->value);
    if (leader.has_value()) json["token"] = leader->token;
    const std::string line =
        leader.has_value() ? absl::StrCat("leader\t", Escape(leader->value), "\t", leader->token) : "none";
    context.out() << (context.output() == Output::kJson ? OneLineJson(json) : line) << '\n';
    end.Flush();
  };
  absl::Status status;
  {
    const Watch watch = election.Observe(print, end.OnBreak());
    status = end.Await();
  }
  return status.ok() ? ExitCode::kOk : context.Fail(status);
}

CLI::App* AddLockCommand(CLI::App& app, Action& chosen, const std::shared_ptr<LockFlags>& flags, const char* name,
                         const char* description) {
  CLI::App* command = app.add_subcommand(name, description);
  command->add_option("NAME", flags->name, "The key, in a linearizable bucket")->required();
  command->add_option("COMMAND", flags->command,
                      "After --. It gets HENGE_FENCING_TOKEN. Without one, print the token and hold on until Ctrl-C");
  command->add_option("--ttl", flags->ttl, "How long the others wait if this process dies or is cut off")
      ->type_name("DURATION");
  CLI::Option* wait =
      command->add_option("--wait", flags->wait, "Give up after this long, with status 5; by default never")
          ->type_name("DURATION");
  command->add_flag("--no-wait", flags->no_wait, "Give up at once if another client holds it")->excludes(wait);
  command->add_option("--value", flags->value, "What 'get' and 'watch' show of the key; by default HOST:PID");
  command->add_option("--grace", flags->grace, "After a loss the command gets SIGTERM, and this much later SIGKILL")
      ->type_name("DURATION");
  command->callback([&chosen, flags] {
    chosen = [flags](Context& context) {
      return flags->observe ? ObserveLeaders(context, *flags) : RunUnderLock(context, *flags);
    };
  });
  return command;
}

}  // namespace

void DeclareLockCommands(CLI::App& app, Action& chosen) {
  const auto flags = std::make_shared<LockFlags>();
  AddLockCommand(app, chosen, flags, "lock",
                 "Run a command under a lock, and pass its status on; end it if the lock is lost");
  CLI::App* elect =
      AddLockCommand(app, chosen, flags, "elect", "Campaign, and run a command while leading; or observe who leads");
  CLI::Option* observe =
      elect->add_flag("--observe", flags->observe, "Don't campaign: print the leader, and then each change");
  for (const char* other : {"COMMAND", "--ttl", "--wait", "--no-wait", "--value", "--grace"}) {
    observe->excludes(elect->get_option(other));
  }
}

}  // namespace henge::cli
