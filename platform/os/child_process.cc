#include "platform/os/child_process.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "platform/os/file_descriptor.h"

extern char** environ;

namespace henge {
namespace {

constexpr int kExecFailed = 127;

// Runs after fork() in a process with threads: only system calls are safe here.
[[noreturn]] void BecomeProgram(pid_t parent, char** arguments, char** environment, int input, int output,
                                const ChildOrder& order) {
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  signal(SIGPIPE, SIG_DFL);
  setpgid(0, 0);
  if (!order.outlives) prctl(PR_SET_PDEATHSIG, SIGKILL);
  const bool orphan = !order.outlives && getppid() != parent;
  const auto keep = [](int fd) { return fcntl(fd, F_SETFD, 0) == 0; };
  if (!orphan && dup2(input, STDIN_FILENO) >= 0 && dup2(output, STDOUT_FILENO) >= 0 &&
      dup2(output, STDERR_FILENO) >= 0 && std::ranges::all_of(order.kept_fds, keep)) {
    execve(arguments[0], arguments, environment);
  }
  _exit(kExecFailed);
}

}  // namespace

std::vector<char*> PointersTo(const std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  pointers.reserve(texts.size() + 1);
  for (const std::string& text : texts) pointers.push_back(const_cast<char*>(text.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

absl::StatusOr<pid_t> StartChild(const ChildOrder& order) {
  const FileDescriptor input(open("/dev/null", O_RDONLY | O_CLOEXEC));
  const FileDescriptor output(open(order.output.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, S_IRUSR | S_IWUSR));
  if (!input.valid() || !output.valid()) {
    return absl::FailedPreconditionError(absl::StrCat("can't write ", order.output, ": ", std::strerror(errno)));
  }
  const std::vector<char*> arguments = PointersTo(order.arguments);
  const std::vector<char*> environment = PointersTo(order.environment);
  const pid_t parent = getpid();
  const pid_t child = fork();
  if (child == 0) {
    BecomeProgram(parent, const_cast<char**>(arguments.data()), const_cast<char**>(environment.data()),
                  order.input < 0 ? input.get() : order.input, output.get(), order);
  }
  if (child > 0) return child;
  return absl::ResourceExhaustedError(absl::StrCat("can't start another process: ", std::strerror(errno)));
}

std::vector<std::string> EnvironmentWithout(const std::string& prefix) {
  std::vector<std::string> kept;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string text = *entry;
    if (!text.starts_with(prefix)) kept.push_back(text);
  }
  return kept;
}

std::string OwnPath() {
  std::error_code error;
  const std::filesystem::path path = std::filesystem::read_symlink("/proc/self/exe", error);
  return error ? "henge" : path.string();
}

absl::StatusOr<std::string> FindProgram(const std::string& name, const std::string& advice) {
  const std::filesystem::path beside = std::filesystem::path(OwnPath()).parent_path() / name;
  if (IsProgram(beside)) return beside.string();
  const char* folders = std::getenv("PATH");
  for (const std::string& folder : std::vector<std::string>(absl::StrSplit(folders == nullptr ? "" : folders, ':'))) {
    const std::filesystem::path path = std::filesystem::path(folder.empty() ? "." : folder) / name;
    if (IsProgram(path)) return path.string();
  }
  return absl::NotFoundError(absl::StrCat("there is no ", name, " beside this program or in PATH: ", advice));
}

bool IsProgram(const std::filesystem::path& path) {
  std::error_code unused;
  return std::filesystem::is_regular_file(path, unused) && access(path.c_str(), X_OK) == 0;
}

}  // namespace henge
