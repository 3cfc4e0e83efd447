#include "tools/chaos/cluster/sandbox.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <thread>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "platform/os/file_limit.h"

namespace henge::chaos {
namespace {

// The shell script that cleans up once the pipe on its input closes. $0 is the sandbox's directory.
constexpr char kJanitor[] = R"(trap '' HUP INT TERM; read -r _; sh "$0/at-end"; command -p rm -rf -- "$0")";
constexpr size_t kLogShownBytes = 2000;
constexpr std::chrono::seconds kChildEndTime{30};
constexpr std::chrono::milliseconds kChildPollInterval{5};

int AwaitChild(pid_t child) {
  int status = 0;
  while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  return status;
}

std::string TextOfFile(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
}

std::string HowEnded(int status) {
  if (WIFSIGNALED(status)) return absl::StrCat("was killed by signal ", WTERMSIG(status));
  return absl::StrCat("has ended with status ", WEXITSTATUS(status));
}

}  // namespace

absl::Status Sandbox::Open(const std::string& prefix) {
  RaiseFileLimit();  // The proxy between each pair of nodes takes several file descriptors.
  const std::lock_guard lock(mutex_);
  if (removed_) return absl::CancelledError("interrupted");
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return absl::ErrnoToStatus(errno, "can't make a pipe");
  const FileDescriptor input(ends[0]);
  lifeline_ = FileDescriptor(ends[1]);
  std::error_code error;
  std::filesystem::path parent = std::filesystem::temp_directory_path(error);
  if (!error) parent = std::filesystem::absolute(parent, error);
  directory_ = parent / (prefix + "XXXXXX");
  if (!error && mkdtemp(directory_.data()) == nullptr) error.assign(errno, std::generic_category());
  if (error) {
    return absl::FailedPreconditionError(
        absl::StrCat("can't make a temporary directory: ", error.message(), "; set TMPDIR to one that you may write"));
  }
  const absl::StatusOr<pid_t> janitor = StartChild({.arguments = {"/bin/sh", "-c", kJanitor, directory_},
                                                    .environment = EnvironmentWithout("HENGE_"),
                                                    .output = "/dev/null",
                                                    .input = input.get(),
                                                    .outlives = true});
  if (!janitor.ok()) rmdir(directory_.c_str());
  janitor_ = janitor.value_or(-1);
  return janitor.status();
}

absl::Status Sandbox::RunAtEnd(const std::string& script) { return WriteFile("at-end", script); }

void Sandbox::Remove() {
  const std::lock_guard lock(mutex_);
  if (std::exchange(removed_, true)) return;
  for (const auto& [name, child] : children_) kill(child.pid, SIGKILL);
  for (const pid_t task : tasks_) kill(task, SIGKILL);
  for (const auto& [name, child] : std::exchange(children_, {})) AwaitChild(child.pid);
  lifeline_ = {};
  if (janitor_ >= 0) AwaitChild(janitor_);
}

bool Sandbox::removed() const {
  const std::lock_guard lock(mutex_);
  return removed_;
}

absl::Status Sandbox::WriteFile(const std::string& name, const std::string& text) const {
  std::ofstream file(PathOf(name), std::ios::binary);
  if (file << text << std::flush) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      absl::StrCat("can't write ", PathOf(name), ": set TMPDIR to a disk with more room"));
}

absl::StatusOr<std::string> Sandbox::ReserveAddress() {
  HENGE_ASSIGN_OR_RETURN(BoundAddress bound, BindAddress("127.0.0.1:0"));
  return reserved_.emplace_back(std::move(bound)).address;
}

absl::StatusOr<pid_t> Sandbox::Launch(ChildOrder order) {
  if (removed_) return absl::CancelledError("interrupted");
  // The inherited variables go first, because the loader takes the last of two variables with the same name.
  const std::vector<std::string> inherited = EnvironmentWithout("HENGE_");
  order.environment.insert(order.environment.begin(), inherited.begin(), inherited.end());
  order.kept_fds.push_back(lifeline_.get());
  return StartChild(order);
}

absl::Status Sandbox::Start(const std::string& name, ChildOrder order) {
  order.output = PathOf(name + ".log");
  const std::lock_guard lock(mutex_);
  HENGE_ASSIGN_OR_RETURN(const pid_t pid, Launch(std::move(order)));
  children_[name] = {.pid = pid};
  return absl::OkStatus();
}

void Sandbox::Reap() const {
  std::erase_if(children_, [this](const auto& entry) {
    const auto& [name, child] = entry;
    int status = 0;
    if (waitpid(child.pid, &status, WNOHANG) != child.pid) return false;
    if (child.sent != SIGKILL && (child.sent == 0 || status != 0)) ended_.push_back(name + " " + HowEnded(status));
    return true;
  });
}

pid_t Sandbox::pid(const std::string& name) const {
  const std::lock_guard lock(mutex_);
  Reap();
  const auto child = children_.find(name);
  return child == children_.end() ? -1 : child->second.pid;
}

void Sandbox::Signal(const std::string& name, int signal) {
  const std::lock_guard lock(mutex_);
  Reap();
  const auto child = children_.find(name);
  if (child == children_.end()) return;
  if (signal == SIGKILL || signal == SIGTERM) child->second.sent = signal;
  kill(child->second.pid, signal);
}

absl::Status Sandbox::AwaitEnd(const std::string& name) const {
  const auto limit = std::chrono::steady_clock::now() + kChildEndTime;
  for (; pid(name) >= 0; std::this_thread::sleep_for(kChildPollInterval)) {
    if (std::chrono::steady_clock::now() < limit) continue;
    return absl::DeadlineExceededError(absl::StrCat(name, " does not end. The end of its log:\n", EndOfLog(name)));
  }
  return absl::OkStatus();
}

std::vector<std::string> Sandbox::TakeEnded() {
  const std::lock_guard lock(mutex_);
  Reap();
  return std::exchange(ended_, {});
}

std::string Sandbox::EndOfLog(const std::string& name) const {
  const std::string text = TextOfFile(PathOf(name + ".log"));
  return text.substr(text.size() - std::min(text.size(), kLogShownBytes));
}

absl::Status Sandbox::RunTask(const std::string& name, std::vector<std::string> arguments, std::chrono::seconds limit) {
  const auto until = std::chrono::steady_clock::now() + limit;
  std::unique_lock lock(mutex_);
  HENGE_ASSIGN_OR_RETURN(const pid_t pid, Launch({.arguments = std::move(arguments), .output = PathOf(name + ".log")}));
  tasks_.push_back(pid);
  int status = 0;
  while (waitpid(pid, &status, WNOHANG) == 0) {
    if (std::chrono::steady_clock::now() >= until) kill(pid, SIGKILL);
    lock.unlock();
    std::this_thread::sleep_for(kChildPollInterval);
    lock.lock();
  }
  std::erase(tasks_, pid);
  lock.unlock();
  if (status == 0) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("the ", name, " ", HowEnded(status), ": ", EndOfLog(name)));
}

absl::StatusOr<std::string> Sandbox::Run(std::vector<std::string> arguments) {
  HENGE_CHECK(arguments.size() >= 2);
  const std::string command = absl::StrCat(arguments[0], " ", arguments[1]);
  std::unique_lock lock(mutex_);
  HENGE_RETURN_IF_ERROR(WriteFile("output", ""));
  HENGE_ASSIGN_OR_RETURN(const pid_t pid,
                         Launch({.arguments = std::move(arguments), .output = PathOf("output"), .outlives = true}));
  lock.unlock();
  const int status = AwaitChild(pid);
  std::string output = TextOfFile(PathOf("output"));
  absl::StripAsciiWhitespace(&output);
  if (status == 0) return output;
  return absl::UnavailableError(absl::StrCat(command, " ", HowEnded(status), ": ", output));
}

}  // namespace henge::chaos
