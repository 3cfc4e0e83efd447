#include "tools/cli/autoscale/scale_command.h"

#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstring>
#include <optional>
#include <thread>

#include "absl/strings/str_cat.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr milliseconds kExitPollInterval{20};
// Between the request to end and the kill.
constexpr milliseconds kLastMoments{2000};

// The status that waitpid gives; none if the process still runs at `limit`. If this program was started with SIGCHLD
// ignored, the system keeps no status, and the result is 0.
std::optional<int> AwaitProcess(pid_t process, Clock::time_point limit) {
  for (;;) {
    int status = 0;
    if (waitpid(process, &status, WNOHANG) != 0) return status;
    if (Clock::now() >= limit) return std::nullopt;
    std::this_thread::sleep_for(kExitPollInterval);
  }
}

// The children of the shell may clean up too, although it ends before them.
void EndGroup(pid_t group) {
  kill(-group, SIGTERM);
  for (const auto limit = Clock::now() + kLastMoments; Clock::now() < limit;) {
    while (waitpid(-group, nullptr, WNOHANG) > 0) continue;
    if (kill(-group, 0) != 0) return;  // nobody is left
    std::this_thread::sleep_for(kExitPollInterval);
  }
  kill(-group, SIGKILL);
  AwaitProcess(group, Clock::now() + kLastMoments);
}

// In a process group of its own, so that it can be killed with its children. Returns an error of errno, or 0.
int Spawn(const std::string& script, std::vector<std::string> arguments, pid_t* process) {
  std::vector<std::string> words = {"sh", "-c", script, "henge-scale"};
  words.insert(words.end(), arguments.begin(), arguments.end());
  std::vector<char*> argv;
  argv.reserve(words.size() + 1);
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_adddup2(&files, STDERR_FILENO, STDOUT_FILENO);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF);
  posix_spawnattr_setpgroup(&attributes, 0);
  sigset_t ignored;  // by this process, but not by others
  sigemptyset(&ignored);
  for (int number : {SIGPIPE, SIGXFSZ, SIGCHLD}) sigaddset(&ignored, number);
  posix_spawnattr_setsigdefault(&attributes, &ignored);
  const int error = posix_spawn(process, "/bin/sh", &files, &attributes, argv.data(), environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  return error;
}

}  // namespace

absl::Status RunScaleCommand(const std::string& command, const std::vector<std::string>& arguments,
                             milliseconds limit) {
  pid_t process = 0;
  const int error = Spawn(absl::StrCat(command, " \"$@\""), arguments, &process);
  if (error != 0) return absl::AbortedError(absl::StrCat("can't start a shell: ", std::strerror(error)));
  const std::optional<int> status = AwaitProcess(process, Clock::now() + limit);
  if (!status.has_value()) {
    EndGroup(process);
    const std::string time = HumanDuration(std::chrono::duration<double>(limit).count());
    return absl::DeadlineExceededError(absl::StrCat("it did not end within ", time, " and was killed"));
  }
  if (WIFSIGNALED(*status)) return absl::AbortedError(absl::StrCat("signal ", WTERMSIG(*status), " has ended it"));
  if (WEXITSTATUS(*status) == 0) return absl::OkStatus();
  return absl::AbortedError(absl::StrCat("it has ended with status ", WEXITSTATUS(*status)));
}

}  // namespace henge::cli
