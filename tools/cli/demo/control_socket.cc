#include "tools/cli/demo/control_socket.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"

namespace henge::cli {
namespace {

constexpr size_t kOrderBytesMax = size_t{64} << 10;
constexpr timeval kOrderTime{.tv_sec = 2};
// The timeout for a reply. It is long, because `henge chaos heal` waits for nodes to start.
constexpr timeval kOrderReplyTime{.tv_sec = 90};

// Returns a socket on which `call`, which is bind or connect, has succeeded. The socket's address goes through a
// descriptor of the directory, because the directory's path may be too long for an address.
FileDescriptor ControlSocketIn(const std::string& directory, int (*call)(int, const sockaddr*, socklen_t)) {
  const FileDescriptor parent(open(directory.c_str(), O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  struct stat about {};
  if (fstat(parent.get(), &about) != 0 || about.st_uid != geteuid()) return {};
  sockaddr_un address{.sun_family = AF_UNIX};
  absl::StrCat("/proc/self/fd/", parent.get(), "/control").copy(address.sun_path, sizeof(address.sun_path) - 1);
  FileDescriptor made(socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
  return call(made.get(), reinterpret_cast<sockaddr*>(&address), sizeof(address)) == 0 ? std::move(made)
                                                                                       : FileDescriptor();
}

// Sends `document`. A failure is ignored here, because the other side's receive fails too.
void SendDocument(const FileDescriptor& connection, const Json& document) {
  const std::string text = OneLineJson(document);
  send(connection.get(), text.data(), text.size(), MSG_NOSIGNAL);
}

Json ReceiveDocument(const FileDescriptor& connection, timeval time) {
  setsockopt(connection.get(), SOL_SOCKET, SO_RCVTIMEO, &time, sizeof(time));
  std::string text(kOrderBytesMax, '\0');
  text.resize(std::max<ssize_t>(0, recv(connection.get(), text.data(), text.size(), 0)));
  return Json::parse(text, nullptr, /*allow_exceptions=*/false);
}

std::set<std::string> AddressesIn(const std::string& endpoints) {
  const std::string plain = absl::StrReplaceAll(endpoints, {{" ", ""}, {"localhost:", "127.0.0.1:"}});
  return absl::StrSplit(plain, ',', absl::SkipEmpty());
}

absl::StatusOr<FileDescriptor> ConnectToDemo(const std::string& endpoints) {
  std::map<std::string, FileDescriptor> demos;  // by their endpoints
  std::error_code error;
  const std::filesystem::path parent = std::filesystem::temp_directory_path(error);
  for (std::filesystem::directory_iterator entry(parent, error), end; !error && entry != end; entry.increment(error)) {
    if (!entry->path().filename().string().starts_with(kDemoPrefix)) continue;
    FileDescriptor connection = ControlSocketIn(entry->path(), connect);
    std::string own;
    if (!connection.valid() || !(std::ifstream(entry->path() / "endpoints") >> own)) continue;
    if (std::ranges::includes(AddressesIn(own), AddressesIn(endpoints))) demos[own] = std::move(connection);
  }
  if (demos.size() == 1) return std::move(demos.begin()->second);
  if (!demos.empty()) {
    std::string choices;
    for (const auto& [own, connection] : demos)
      absl::StrAppend(&choices, choices.empty() ? "" : " or ", own.substr(0, own.find(',')));
    return absl::InvalidArgumentError(absl::StrCat(demos.size(), " demos run: name one by --endpoint ", choices));
  }
  return absl::UnavailableError(absl::StrCat(
      "no demo runs", endpoints.empty() ? "" : " at ", endpoints,
      ", and faults strike no other cluster: start 'henge demo --nodes 5' as this user, with the same TMPDIR"));
}

}  // namespace

absl::StatusOr<FileDescriptor> ListenForOrders(const chaos::Sandbox& demo, const std::string& endpoints) {
  HENGE_RETURN_IF_ERROR(demo.WriteFile("endpoints", endpoints));
  FileDescriptor listener = ControlSocketIn(demo.directory(), bind);
  if (listener.valid() && listen(listener.get(), SOMAXCONN) == 0) return listener;
  return absl::FailedPreconditionError(
      absl::StrCat("can't make a socket in ", demo.directory(), ": set TMPDIR to a local disk, or give --no-chaos"));
}

void ServeOrder(const FileDescriptor& listener, const std::function<absl::StatusOr<Json>(const Json&)>& obey) {
  const FileDescriptor connection(accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
  const Json order = ReceiveDocument(connection, kOrderTime);
  if (!order.is_object()) return;
  const absl::StatusOr<Json> reply = obey(order);
  SendDocument(connection, reply.ok() ? *reply
                                      : Json{{"code", reply.status().raw_code()},
                                             {"message", std::string(reply.status().message())}});
}

absl::StatusOr<Json> SendOrder(const std::string& endpoints, const Json& order) {
  HENGE_ASSIGN_OR_RETURN(const FileDescriptor connection, ConnectToDemo(endpoints));
  SendDocument(connection, order);
  Json reply = ReceiveDocument(connection, kOrderReplyTime);
  if (!reply.is_object()) return absl::UnavailableError("the demo does not answer: has it ended, or is it stopped?");
  if (!reply.contains("code")) return reply;
  return absl::Status(static_cast<absl::StatusCode>(reply.value("code", 0)), reply.value("message", ""));
}

}  // namespace henge::cli
