#include "tools/cli/demo/local_cluster.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "platform/net/listen_address.h"
#include "tools/cli/demo/child_process.h"

namespace henge::cli {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr std::chrono::seconds kStartTime{60};
constexpr size_t kLogShownBytes = 2000;
// Below the ports that the system gives to outgoing connections.
constexpr int kPortFirst = 20000;
constexpr int kPorts = 10000;
// Where Redis clients look by default.
constexpr char kUsualRespAddress[] = "127.0.0.1:6379";

// Waits until the node writes its addresses to the pipe. False if it closes the pipe before, because it has ended.
bool AwaitServing(const FileDescriptor& pipe, steady_clock::time_point until) {
  std::array<char, 256> addresses;
  for (;;) {
    const auto left = std::chrono::ceil<milliseconds>(until - steady_clock::now());
    pollfd wanted{.fd = pipe.get(), .events = POLLIN, .revents = 0};
    const int ready = left.count() <= 0 ? 0 : poll(&wanted, 1, static_cast<int>(left.count()));
    if (ready < 0 && errno == EINTR) continue;
    return ready > 0 && read(pipe.get(), addresses.data(), addresses.size()) > 0;
  }
}

std::string EndOfFile(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  const std::string text{std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
  return text.substr(text.size() - std::min(text.size(), kLogShownBytes));
}

std::string HowEnded(int status) {
  if (WIFSIGNALED(status)) return absl::StrCat("was killed by signal ", WTERMSIG(status));
  return absl::StrCat("has ended with status ", WEXITSTATUS(status));
}

}  // namespace

absl::StatusOr<std::unique_ptr<LocalCluster>> LocalCluster::Create(std::string program, int nodes) {
  std::error_code error;
  std::string folder = (std::filesystem::temp_directory_path(error) / "henge-demo-XXXXXX").string();
  if (!error && mkdtemp(folder.data()) == nullptr) error.assign(errno, std::generic_category());
  if (error) {
    return absl::FailedPreconditionError(
        absl::StrCat("can't make a temporary directory: ", error.message(), "; set TMPDIR to one that you may write"));
  }
  std::unique_ptr<LocalCluster> cluster(new LocalCluster(std::move(program), std::move(folder)));
  HENGE_RETURN_IF_ERROR(cluster->ChoosePorts(nodes));
  return cluster;
}

absl::Status LocalCluster::ChoosePorts(int nodes) {
  std::vector<BoundAddress> held;       // until all are chosen
  const int first = getpid() % kPorts;  // two demos that start at once look at different ports
  const size_t wanted = 3 * static_cast<size_t>(nodes);
  for (int i = 0; i < kPorts && held.size() < wanted; ++i) {
    auto address = BindAddress(absl::StrCat("127.0.0.1:", kPortFirst + (first + i) % kPorts));
    if (address.ok()) held.push_back(*std::move(address));
  }
  if (held.size() < wanted) {
    return absl::ResourceExhaustedError(
        absl::StrCat("no ports are free from ", kPortFirst, " to ", kPortFirst + kPorts - 1, ": end other programs"));
  }
  for (size_t i = 0; i < wanted; i += 3) {
    const std::string name = absl::StrCat("n", i / 3 + 1);
    nodes_.push_back({.name = name,
                      .client_address = held[i].address,
                      .peer_address = held[i + 1].address,
                      .resp_address = held[i + 2].address,
                      .log = absl::StrCat(folder_, "/", name, ".log")});
  }
  if (BindAddress(kUsualRespAddress).ok()) nodes_.front().resp_address = kUsualRespAddress;
  return absl::OkStatus();
}

std::vector<std::string> LocalCluster::ArgumentsOf(const LocalNode& node, int ready_fd) const {
  std::vector<std::string> arguments = {program_,
                                        absl::StrCat("--name=", node.name),
                                        absl::StrCat("--data-dir=", folder_, "/", node.name),
                                        absl::StrCat("--client-listen=", node.client_address),
                                        absl::StrCat("--peer-listen=", node.peer_address),
                                        absl::StrCat("--resp-listen=", node.resp_address),
                                        absl::StrCat("--ready-fd=", ready_fd),
                                        "--log-format=text"};
  if (nodes_.size() > 1) {
    arguments.push_back(
        absl::StrCat("--initial-cluster=", absl::StrJoin(nodes_, ",", [](std::string* out, const LocalNode& member) {
                       absl::StrAppend(out, member.name, "=", member.client_address, "/", member.peer_address);
                     })));
  }
  return arguments;
}

absl::StatusOr<FileDescriptor> LocalCluster::Launch(LocalNode& node) {
  std::array<int, 2> ends;
  if (pipe2(ends.data(), O_CLOEXEC) != 0) {
    return absl::ResourceExhaustedError(absl::StrCat("can't make a pipe: ", std::strerror(errno)));
  }
  FileDescriptor reads(ends[0]);
  const FileDescriptor writes(ends[1]);
  HENGE_ASSIGN_OR_RETURN(node.pid, StartChild({.arguments = ArgumentsOf(node, writes.get()),
                                               .environment = EnvironmentWithout("HENGE_"),
                                               .output = node.log,
                                               .kept_fd = writes.get()}));
  return reads;
}

absl::Status LocalCluster::Start() {
  std::vector<std::pair<LocalNode, FileDescriptor>> started;
  {
    std::lock_guard lock(mutex_);
    if (removed_) return absl::CancelledError("the demo has ended");
    for (LocalNode& node : nodes_) {
      if (node.pid >= 0) continue;
      HENGE_ASSIGN_OR_RETURN(FileDescriptor ready, Launch(node));
      started.emplace_back(node, std::move(ready));
    }
  }
  const auto until = steady_clock::now() + kStartTime;
  for (const auto& [node, ready] : started) {
    if (AwaitServing(ready, until)) continue;
    std::lock_guard lock(mutex_);
    if (removed_) return absl::CancelledError("the demo has ended");
    return absl::UnavailableError(
        absl::StrCat(node.name, " serves no clients. The end of its log:\n", EndOfFile(node.log)));
  }
  return absl::OkStatus();
}

std::vector<std::string> LocalCluster::TakeEnded() {
  std::lock_guard lock(mutex_);
  std::vector<std::string> ended;
  for (LocalNode& node : nodes_) {
    int status = 0;
    if (node.pid < 0 || waitpid(node.pid, &status, WNOHANG) != node.pid) continue;
    node.pid = -1;
    ended.push_back(absl::StrCat(node.name, " ", HowEnded(status)));
  }
  return ended;
}

void LocalCluster::Remove() {
  std::lock_guard lock(mutex_);
  if (std::exchange(removed_, true)) return;
  for (const LocalNode& node : nodes_) {
    if (node.pid >= 0) kill(node.pid, SIGKILL);
  }
  for (LocalNode& node : nodes_) {
    while (node.pid >= 0 && waitpid(node.pid, nullptr, 0) < 0 && errno == EINTR) {
    }
    node.pid = -1;
  }
  std::error_code unused;
  std::filesystem::remove_all(folder_, unused);
}

std::vector<LocalNode> LocalCluster::nodes() const {
  std::lock_guard lock(mutex_);
  return nodes_;
}

std::string LocalCluster::endpoints() const {
  return absl::StrJoin(nodes(), ",", [](std::string* out, const LocalNode& node) { out->append(node.client_address); });
}

}  // namespace henge::cli
