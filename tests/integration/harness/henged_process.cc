#include "tests/integration/harness/henged_process.h"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <sstream>
#include <thread>

#include "core/base/check.h"
#include "platform/os/child_process.h"

namespace henge::chaos {
namespace {

constexpr auto kPatience = std::chrono::seconds(30);
constexpr auto kPollPause = std::chrono::milliseconds(5);

bool AwaitTrue(const std::function<bool()>& done) {
  const auto limit = std::chrono::steady_clock::now() + kPatience;
  while (!done()) {
    if (std::chrono::steady_clock::now() > limit) return false;
    std::this_thread::sleep_for(kPollPause);
  }
  return true;
}

std::string ReadAll(const std::string& path) {
  std::ifstream file(path);
  std::stringstream text;
  text << file.rdbuf();
  return text.str();
}

// The value of a field in a line of the log, of either format.
std::string FieldOf(const std::string& line, const std::string& name) {
  const size_t begin = line.find_first_not_of("\"=:", line.find(name) + name.size());
  return line.substr(begin, line.find_first_of("\" ,", begin) - begin);
}

}  // namespace

TempDir::TempDir() {
  std::string pattern = (std::filesystem::temp_directory_path() / "henge-test-XXXXXX").string();
  HENGE_CHECK(mkdtemp(pattern.data()) != nullptr);
  path_ = pattern;
}

TempDir::~TempDir() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
}

HengedProcess::HengedProcess(const TempDir& scratch, std::vector<std::string> args, uint64_t files_max,
                             const std::string& program) {
  static std::atomic<int> number = 0;
  const std::string name = "henged-" + std::to_string(++number);
  stderr_path_ = scratch / (name + ".stderr");
  ready_path_ = scratch / (name + ".ready");
  args.insert(args.begin(), program.empty() ? HENGED_BINARY : program);
  const std::string ready_flag = "--ready-file=";
  for (const std::string& arg : args) {
    if (arg.starts_with(ready_flag)) ready_path_ = arg.substr(ready_flag.size());
  }
  args.push_back(ready_flag + ready_path_);
  if (files_max > 0) {
    args.insert(args.begin(), {"/bin/sh", "-c", "ulimit -n \"$0\" && exec \"$@\"", std::to_string(files_max)});
  }
  // The settings in the environment of whoever runs the tests must not reach the node.
  const absl::StatusOr<pid_t> started =
      StartChild({.arguments = std::move(args), .environment = EnvironmentWithout("HENGE_"), .output = stderr_path_});
  HENGE_CHECK(started.ok());
  pid_ = *started;
}

HengedProcess::~HengedProcess() { Kill(); }

bool HengedProcess::AwaitReady() {
  const bool settled = AwaitTrue([this] { return std::filesystem::exists(ready_path_) || !running(); });
  if (!settled || !std::filesystem::exists(ready_path_)) return false;
  std::ifstream file(ready_path_);
  for (std::string line; std::getline(file, line);) {
    if (line.rfind("client=", 0) == 0) client_address_ = line.substr(7);
    if (line.rfind("peer=", 0) == 0) peer_address_ = line.substr(5);
  }
  return true;
}

bool HengedProcess::AwaitListening() {
  std::string line;
  const bool settled = AwaitTrue([this, &line] {
    const std::string log = Stderr();
    const size_t at = log.find("Listening");
    const size_t end = at == std::string::npos ? at : log.find('\n', at);
    if (end != std::string::npos) line = log.substr(at, end - at);
    return !line.empty() || !running();
  });
  if (!settled || line.empty()) return false;
  client_address_ = FieldOf(line, "client_address");
  peer_address_ = FieldOf(line, "peer_address");
  return true;
}

void HengedProcess::Signal(int number) {
  if (running()) kill(pid_, number);
}

bool HengedProcess::running() {
  if (exit_.has_value()) return false;
  int status = 0;
  if (waitpid(pid_, &status, WNOHANG) != pid_) return true;
  exit_ = ExitStatus{WIFEXITED(status) ? WEXITSTATUS(status) : -1, WIFSIGNALED(status) ? WTERMSIG(status) : 0};
  return false;
}

std::optional<ExitStatus> HengedProcess::AwaitExit() {
  if (!AwaitTrue([this] { return !running(); })) return std::nullopt;
  return exit_;
}

void HengedProcess::Kill() {
  Signal(SIGKILL);
  HENGE_CHECK(AwaitExit().has_value());
}

std::string HengedProcess::Stderr() const { return ReadAll(stderr_path_); }

bool HengedProcess::AwaitStderr(const std::string& text) {
  return AwaitTrue([this, &text] { return Stderr().find(text) != std::string::npos; });
}

}  // namespace henge::chaos
