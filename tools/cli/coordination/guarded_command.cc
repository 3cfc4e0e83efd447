#include "tools/cli/coordination/guarded_command.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "platform/os/child_process.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

constexpr int kSignalStatusBase = 128;
constexpr int kNotStarted = 127;

// Executes the command in the child process. If that fails, writes errno to the descriptor `failure`. Only system calls
// are safe here, because this runs after fork() in a process with threads.
[[noreturn]] void BecomeCommand(pid_t parent, bool has_group, char* const* arguments, char* const* environment,
                                int failure) {
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  for (const int ignored : {SIGPIPE, SIGXFSZ}) signal(ignored, SIG_DFL);
  if (has_group) setpgid(0, 0);
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() == parent) execvpe(arguments[0], arguments, environment);
  const int why = errno;
  [[maybe_unused]] const ssize_t written = write(failure, &why, sizeof why);
  _exit(kNotStarted);
}

absl::StatusOr<pid_t> StartCommand(const std::vector<std::string>& arguments, const std::vector<std::string>& variables,
                                   bool has_group) {
  // `variables` override inherited variables of the same name, such as those of an outer lock.
  HENGE_CHECK(!arguments.empty());
  std::vector<std::string> environment = variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view name(*entry, std::strcspn(*entry, "=") + 1);
    const auto replaces = [name](const std::string& variable) { return variable.starts_with(name); };
    if (std::ranges::none_of(variables, replaces)) environment.emplace_back(*entry);
  }
  const std::vector<char*> argument_pointers = PointersTo(arguments);
  const std::vector<char*> environment_pointers = PointersTo(environment);
  int ends[2] = {-1, -1};
  const pid_t parent = getpid();
  const pid_t child = pipe2(ends, O_CLOEXEC) == 0 ? fork() : -1;
  if (child == 0) BecomeCommand(parent, has_group, argument_pointers.data(), environment_pointers.data(), ends[1]);
  int why = errno;
  const FileDescriptor failure(ends[0]);
  close(ends[1]);
  if (child > 0 && read(failure.get(), &why, sizeof why) == 0) return child;
  if (child > 0) waitpid(child, nullptr, 0);
  return absl::FailedPreconditionError(absl::StrCat("can't start '", Escape(arguments[0]), "': ", std::strerror(why)));
}

}  // namespace

GuardedCommand::GuardedCommand() : stop_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  sigset_t taken;
  sigemptyset(&taken);
  for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGQUIT}) {
    struct sigaction now {};
    sigaction(number, nullptr, &now);
    if (now.sa_handler != SIG_IGN) sigaddset(&taken, number);
  }
  // If our parent ignores SIGCHLD we inherit that, and could not collect the command's exit status.
  signal(SIGCHLD, SIG_DFL);
  sigaddset(&taken, SIGCHLD);
  pthread_sigmask(SIG_BLOCK, &taken, &earlier_);
  signals_ = FileDescriptor(signalfd(-1, &taken, SFD_CLOEXEC | SFD_NONBLOCK));
}

GuardedCommand::~GuardedCommand() { pthread_sigmask(SIG_SETMASK, &earlier_, nullptr); }

void GuardedCommand::Stop() { eventfd_write(stop_.get(), 1); }

void GuardedCommand::Poll(int timeout_ms) {
  pollfd sources[] = {{.fd = signals_.get(), .events = POLLIN}, {.fd = stop_.get(), .events = POLLIN}};
  poll(sources, std::size(sources), timeout_ms);
  eventfd_t stops = 0;
  stopped_ = eventfd_read(stop_.get(), &stops) == 0 || stopped_;
  for (signalfd_siginfo info{}; read(signals_.get(), &info, sizeof info) > 0;) {
    if (info.ssi_signo == SIGCHLD) continue;
    signal_ = static_cast<int>(info.ssi_signo);
    from_terminal_ = info.ssi_code == SI_KERNEL;
  }
}

int GuardedCommand::TakeSignal() {
  Poll(0);
  return std::exchange(signal_, 0);
}

absl::StatusOr<GuardedCommand::End> GuardedCommand::Run(const std::vector<std::string>& arguments,
                                                        const std::vector<std::string>& variables,
                                                        std::chrono::milliseconds grace) {
  if (!signals_.valid() || !stop_.valid()) return absl::ResourceExhaustedError("this process has no descriptors left");
  for (Poll(0); arguments.empty() && !stopped_ && signal_ == 0;) Poll(-1);
  if (stopped_ || signal_ != 0) return End{arguments.empty() ? 0 : kSignalStatusBase + signal_, stopped_};
  // The command gets its own process group only if the input is not a terminal. The kernel would stop a command that
  // reads the terminal from a background group.
  const bool has_group = isatty(STDIN_FILENO) == 0;
  const absl::StatusOr<pid_t> child = StartCommand(arguments, variables, has_group);
  if (!child.ok()) return child.status();
  return Await(*child, has_group, grace);
}

GuardedCommand::End GuardedCommand::Await(pid_t child, bool has_group, std::chrono::milliseconds grace) {
  using Clock = std::chrono::steady_clock;
  const pid_t target = has_group ? -child : child;
  std::optional<Clock::time_point> kill_at;
  siginfo_t ended{};
  // WNOWAIT keeps the child a zombie until the last kill(), so that no other process can get its id.
  while (waitid(P_PID, static_cast<id_t>(child), &ended, WEXITED | WNOHANG | WNOWAIT) == 0 && ended.si_pid == 0) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(kill_at.value_or(Clock::now()) - Clock::now());
    if (kill_at.has_value() && left.count() <= 0) kill(target, SIGKILL);
    Poll(left.count() > 0 ? static_cast<int>(std::min<int64_t>(left.count(), INT32_MAX)) : -1);
    if (const int number = std::exchange(signal_, 0); number != 0 && (has_group || !from_terminal_))
      kill(target, number);
    if (!stopped_ || kill_at.has_value()) continue;
    kill_at = Clock::now() + grace;
    kill(target, SIGTERM);
  }
  if (stopped_) kill(target, SIGKILL);
  waitpid(child, nullptr, 0);
  return {ended.si_code == CLD_EXITED ? ended.si_status : kSignalStatusBase + ended.si_status, stopped_};
}

}  // namespace henge::cli
