#include "tools/chaos/cluster/local_cluster.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "platform/net/listen_address.h"
#include "platform/os/child_process.h"
#include "tools/chaos/cluster/certificates.h"
#include "tools/chaos/cluster/site_orders.h"

namespace henge::chaos {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr std::chrono::seconds kStartTime{60};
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

absl::Status DiskStatus(const std::string& path, const std::error_code& error) {
  return error ? absl::UnavailableError(absl::StrCat(path, ": ", error.message())) : absl::OkStatus();
}

}  // namespace

std::string SiteName(int site) {
  static constexpr std::array<const char*, kLocalSitesMax> kNames = {"east", "west", "north"};
  return kNames.at(site);
}

absl::Status LocalCluster::FindPrograms() {
  if (options_.henged.empty()) {
    HENGE_ASSIGN_OR_RETURN(options_.henged,
                           FindProgram("henged", "install the package henge-server, or name the program by --henged"));
  }
  if (!IsProgram(options_.henged)) {
    return absl::InvalidArgumentError(options_.henged + " is not an executable program: name henged by --henged");
  }
  if (!options_.machine_faults) return absl::OkStatus();
  const auto library =
      std::filesystem::path(OwnPath()).parent_path().parent_path() / "lib/henge/preload/libhenge-faults.so";
  preload_ = FileDescriptor(open(library.c_str(), O_RDONLY | O_CLOEXEC));
  if (preload_.valid()) return absl::OkStatus();
  return absl::NotFoundError(absl::StrCat("this drill needs ", library.string(), ": install the package henge-cli"));
}

absl::Status LocalCluster::Start() {
  HENGE_RETURN_IF_ERROR(FindPrograms());
  HENGE_RETURN_IF_ERROR(sandbox_.Open(options_.prefix));
  if (options_.tls) {
    HENGE_ASSIGN_OR_RETURN(tls_, MakeAuthorities(sandbox_.directory()));
  }
  for (int number = 0; number < options_.sites * options_.nodes; ++number)
    HENGE_RETURN_IF_ERROR(AddNode(number / options_.nodes));
  HENGE_RETURN_IF_ERROR(OpenProxies());
  HENGE_RETURN_IF_ERROR(MendLinks());
  std::error_code error;
  if (options_.backups) std::filesystem::create_directory(sandbox_.PathOf("backups"), error);
  HENGE_RETURN_IF_ERROR(DiskStatus(sandbox_.PathOf("backups"), error));
  HENGE_RETURN_IF_ERROR(StartFirstNodes());
  return options_.sites > 1 ? JoinAsSites(*this) : absl::OkStatus();
}

Nodes LocalCluster::FirstMembersOf(int site) const {
  return Without(FirstNodes((site + 1) * options_.nodes), FirstNodes(site * options_.nodes));
}

absl::Status LocalCluster::OpenProxies() {
  const auto addresses = [this](int site, std::string LocalNode::*port) {
    std::vector<std::string> found;
    for (const int number : FirstMembersOf(site)) found.push_back(nodes_[number].*port);
    return found;
  };
  for (int site = 0; options_.proxies && site < options_.sites; ++site) {
    HENGE_ASSIGN_OR_RETURN(meshes_.emplace_back(), ProxyMesh::Open(addresses(site, &LocalNode::peer_address)));
  }
  if (options_.sites == 1) return absl::OkStatus();
  HENGE_ASSIGN_OR_RETURN(site_mesh_, ProxyMesh::Open(std::vector<std::string>(options_.sites)));
  for (const int from : FirstNodes(options_.sites)) {
    for (const int to : Without(FirstNodes(options_.sites), {from}))
      site_mesh_->link(from, to).SetTargets(addresses(to, &LocalNode::link_address));
  }
  MendSiteLinks();
  return absl::OkStatus();
}

absl::Status LocalCluster::MendLinks() {
  for (ProxyMesh& mesh : meshes_) mesh.Heal();
  const Nodes first = FirstNodes(options_.sites * options_.nodes);
  return options_.link_bytes_per_second == 0 ? absl::OkStatus() : SetLinks(first, first, {});
}

void LocalCluster::MendSiteLinks() {
  for (const int from : FirstNodes(options_.sites)) {
    for (const int to : Without(FirstNodes(options_.sites), {from}))
      SetSiteLink(from, to, {.cut = MembersOf(from).empty() || MembersOf(to).empty(), .delay = kSiteDelay});
  }
}

absl::Status LocalCluster::StartFirstNodes() {
  if (!options_.usual_resp_port || !BindAddress(kUsualRespAddress).ok()) return StartMissing();
  // Another demo may be about to take that port, too.
  const std::string reserved = std::exchange(nodes_.front().resp_address, kUsualRespAddress);
  absl::Status started = StartMissing();
  if (started.ok() || sandbox_.pid(NodeName(0)) >= 0 || BindAddress(kUsualRespAddress).ok()) return started;
  nodes_.front().resp_address = reserved;
  HENGE_RETURN_IF_ERROR(Strike(members_, Blow::kKill));
  sandbox_.TakeEnded();
  return StartMissing();
}

absl::Status LocalCluster::AddNode(int site) {
  const int number = static_cast<int>(nodes_.size());
  LocalNode node{.name = NodeName(number), .site = site};
  for (std::string* address : {&node.client_address, &node.peer_address, &node.resp_address, &node.admin_address}) {
    HENGE_ASSIGN_OR_RETURN(*address, sandbox_.ReserveAddress());
  }
  if (options_.all_resp_ports) {
    HENGE_ASSIGN_OR_RETURN(node.resp_cluster_address, sandbox_.ReserveAddress());
    HENGE_ASSIGN_OR_RETURN(node.resp_sentinel_address, sandbox_.ReserveAddress());
  }
  if (options_.tls) HENGE_RETURN_IF_ERROR(CertifyNode(sandbox_.directory(), node.name, "127.0.0.1"));
  if (options_.sites > 1) {
    HENGE_ASSIGN_OR_RETURN(node.link_address, sandbox_.ReserveAddress());
    if (options_.tls) HENGE_RETURN_IF_ERROR(CertifySiteNode(sandbox_.directory(), node.name, SiteName(site)));
  }
  if (options_.machine_faults) HENGE_RETURN_IF_ERROR(SetMachineFaults(number, {}));
  std::lock_guard lock(mutex_);
  nodes_.push_back(std::move(node));
  members_.push_back(number);
  return absl::OkStatus();
}

std::vector<std::string> LocalCluster::ArgumentsOf(int number, int ready_fd) const {
  const LocalNode& node = nodes_[number];
  std::vector<std::string> arguments = {options_.henged,
                                        absl::StrCat("--name=", node.name),
                                        absl::StrCat("--data-dir=", sandbox_.PathOf(node.name)),
                                        absl::StrCat("--client-listen=", node.client_address),
                                        absl::StrCat("--peer-listen=", node.peer_address),
                                        absl::StrCat("--resp-listen=", node.resp_address),
                                        absl::StrCat("--admin-listen=", node.admin_address),
                                        absl::StrCat("--ready-fd=", ready_fd),
                                        "--log-format=text"};
  if (options_.all_resp_ports) {
    arguments.push_back("--resp-cluster-listen=" + node.resp_cluster_address);
    arguments.push_back("--resp-sentinel-listen=" + node.resp_sentinel_address);
  }
  if (options_.backups) arguments.push_back("--backup-dir=" + sandbox_.PathOf("backups"));
  const auto list = [&arguments](const char* flag, const Nodes& nodes, auto entry) {
    arguments.push_back(flag + absl::StrJoin(nodes, ",", [&entry](std::string* out, int i) { *out += entry(i); }));
  };
  const Nodes first = FirstMembersOf(node.site);
  if (number >= options_.sites * options_.nodes) {
    list("--join=", first, [this](int i) { return nodes_[i].peer_address; });
  } else if (options_.nodes > 1) {
    list("--initial-cluster=", first, [this](int i) {
      return absl::StrCat(NodeName(i), "=", nodes_[i].client_address, "/", nodes_[i].peer_address);
    });
    const auto proxy = [&](int i) {
      return NodeName(i) + "=" + meshes_[node.site].address(number - first.front(), i - first.front());
    };
    if (!meshes_.empty()) list("--peer-dial=", Without(first, {number}), proxy);
  }
  if (options_.sites > 1) {
    arguments.push_back("--site-listen=" + node.link_address);
    list("--site-dial=", Without(FirstNodes(options_.sites), {node.site}),
         [&](int site) { return SiteName(site) + "=" + site_mesh_->address(node.site, site); });
  }
  if (options_.tls) {
    for (const std::string& flag : TlsFlagsOf(sandbox_.directory(), node.name)) arguments.push_back(flag);
  }
  if (options_.tls && options_.sites > 1) {
    for (const std::string& flag : SiteTlsFlagsOf(sandbox_.directory(), node.name)) arguments.push_back(flag);
  }
  arguments.insert(arguments.end(), options_.node_flags.begin(), options_.node_flags.end());
  return arguments;
}

absl::StatusOr<FileDescriptor> LocalCluster::Launch(int number) {
  std::array<int, 2> ends;
  if (pipe2(ends.data(), O_CLOEXEC) != 0) {
    return absl::ResourceExhaustedError(absl::StrCat("can't make a pipe: ", std::strerror(errno)));
  }
  FileDescriptor reads(ends[0]);
  const FileDescriptor writes(ends[1]);
  ChildOrder order{.arguments = ArgumentsOf(number, writes.get()), .kept_fds = {writes.get()}};
  if (preload_.valid()) {
    // By its descriptor: the loader would split a path at spaces and colons.
    order.kept_fds.push_back(preload_.get());
    order.environment = {absl::StrCat("LD_PRELOAD=/proc/self/fd/", preload_.get()),
                         absl::StrCat(kFaultsVariable, "=", sandbox_.PathOf(NodeName(number) + ".faults"))};
  }
  HENGE_RETURN_IF_ERROR(sandbox_.Start(NodeName(number), std::move(order)));
  return reads;
}

absl::Status LocalCluster::Revive(const Nodes& nodes) {
  std::vector<std::pair<std::string, FileDescriptor>> started;
  for (const int number : nodes) {
    if (sandbox_.pid(NodeName(number)) >= 0) continue;
    HENGE_ASSIGN_OR_RETURN(FileDescriptor ready, Launch(number));
    started.emplace_back(NodeName(number), std::move(ready));
  }
  const auto until = steady_clock::now() + kStartTime;
  for (const auto& [name, ready] : started) {
    if (AwaitServing(ready, until)) continue;
    if (steady_clock::now() < until) HENGE_RETURN_IF_ERROR(sandbox_.AwaitEnd(name));
    if (sandbox_.removed()) return absl::CancelledError("interrupted");
    return absl::UnavailableError(
        absl::StrCat(name, " serves no clients. The end of its log:\n", sandbox_.EndOfLog(name)));
  }
  return absl::OkStatus();
}

absl::Status LocalCluster::Strike(const Nodes& nodes, Blow blow) {
  std::vector<std::string> names;
  for (const int number : nodes) names.push_back(NodeName(number));
  return StrikeChildren(names, blow);
}

absl::Status LocalCluster::SetLinks(const Nodes& from, const Nodes& to, const LinkRule& rule) {
  if (meshes_.empty()) return absl::FailedPreconditionError("this cluster has no proxies between its nodes");
  LinkRule limited = rule;
  if (rule.bytes_per_second == 0) limited.bytes_per_second = options_.link_bytes_per_second;
  for (const int sender : from) {
    const int site = nodes_[sender].site;
    for (const int receiver : Without(to, {sender})) {
      if (nodes_[receiver].site == site)
        meshes_[site].SetRule(sender % options_.nodes, receiver % options_.nodes, limited);
    }
  }
  return absl::OkStatus();
}

absl::Status LocalCluster::Heal() {
  HENGE_RETURN_IF_ERROR(MendLinks());
  MendSiteLinks();
  for (const int number : members_) {
    if (options_.machine_faults) HENGE_RETURN_IF_ERROR(SetMachineFaults(number, {}));
    sandbox_.Signal(NodeName(number), SIGCONT);
  }
  return StartMissing();
}

absl::Status LocalCluster::AwaitRest(std::chrono::seconds time) {
  if (options_.sites > 1) HENGE_RETURN_IF_ERROR(AwaitShipped(*this, time));
  return Cluster::AwaitRest(time);
}

absl::Status LocalCluster::LoseSite(int site) {
  for (const int other : Without(FirstNodes(options_.sites), {site})) site_mesh_->Part({site}, {other});
  const Nodes lost = MembersOf(site);
  HENGE_RETURN_IF_ERROR(Strike(lost, Blow::kKill));
  const std::lock_guard lock(mutex_);
  members_ = Without(members_, lost);
  return absl::OkStatus();
}

absl::Status LocalCluster::SetMachineFaults(int node, MachineFaults faults) {
  // In place, since the node has the file mapped.
  const std::string path = sandbox_.PathOf(NodeName(node) + ".faults");
  const FileDescriptor file(open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR));
  const bool written = file.valid() && write(file.get(), &faults, sizeof(faults)) == sizeof(faults);
  return written ? absl::OkStatus() : absl::ErrnoToStatus(errno, "can't write " + path);
}

absl::Status LocalCluster::CopyDisk(int node) {
  HENGE_RETURN_IF_ERROR(Strike({node}, Blow::kKill));
  const std::string disk = sandbox_.PathOf(NodeName(node));
  return sandbox_.Run({"/bin/cp", "-a", disk, disk + ".old"}).status();
}

absl::Status LocalCluster::RestoreDisk(int node) {
  HENGE_RETURN_IF_ERROR(WipeDisk(node));
  const std::string disk = sandbox_.PathOf(NodeName(node));
  std::error_code error;
  std::filesystem::rename(disk + ".old", disk, error);
  return DiskStatus(disk, error);
}

absl::Status LocalCluster::WipeDisk(int node) {
  HENGE_RETURN_IF_ERROR(Strike({node}, Blow::kKill));
  const std::string disk = sandbox_.PathOf(NodeName(node));
  std::error_code error;
  std::filesystem::remove_all(disk, error);
  return DiskStatus(disk, error);
}

absl::Status LocalCluster::Join() {
  HENGE_RETURN_IF_ERROR(AddNode(/*site=*/0));
  return Revive({members_.back()});
}

absl::Status LocalCluster::Retire(int node) {
  {
    std::lock_guard lock(mutex_);
    std::erase(members_, node);
  }
  return Strike({node}, Blow::kKill);
}

Nodes LocalCluster::members() const {
  std::lock_guard lock(mutex_);
  return members_;
}

Nodes LocalCluster::MembersOf(int site) const {
  const std::lock_guard lock(mutex_);
  Nodes nodes = members_;
  std::erase_if(nodes, [&](int number) { return nodes_[number].site != site; });
  return nodes;
}

std::vector<Nodes> LocalCluster::sites() const {
  std::vector<Nodes> living;
  for (const int site : FirstNodes(options_.sites)) living.push_back(MembersOf(site));
  std::erase(living, Nodes());
  return living;
}

LocalNode LocalCluster::node(int number) const {
  std::lock_guard lock(mutex_);
  return nodes_[number];
}

Settings LocalCluster::settings() const {
  Settings settings = {{"cluster", absl::StrCat(options_.sites * options_.nodes, " nodes of Henge on this machine",
                                                options_.tls ? ", with TLS" : "")},
                       {"node flags", absl::StrJoin(options_.node_flags, " ")}};
  if (options_.sites == 1) return settings;
  std::string sites;
  for (const int site : FirstNodes(options_.sites))
    absl::StrAppend(&sites, SiteName(site), " ", NodeNames(FirstMembersOf(site)), "; ");
  settings.emplace_back("sites", absl::StrCat(sites, kSiteDelay.count(), " ms each way"));
  return settings;
}

}  // namespace henge::chaos
