#include "node/server/listeners/listener.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "node/server/listeners/connection_limits.h"
#include "node/server/listeners/handshaker.h"
#include "platform/net/tcp_connections.h"
#include "platform/os/thread_name.h"
#include "platform/os/usable_cpu.h"

namespace henge {
namespace {

constexpr Duration kPauseAfterFailure = std::chrono::milliseconds(100);
// How often the thread looks after refused connections, or whether a pause is over.
constexpr int kTickMs = 10;
constexpr char kNodeIsFull[] =
    "this node has as many connections as its limit of open files allows: use another node, or close some";
constexpr char kHostIsFull[] =
    "this node has as many connections of your host as limits.connections_per_host allows: close some";
constexpr ProbationRules kProbationRules{.length = std::chrono::milliseconds(kProbationMs),
                                         .pause = std::chrono::milliseconds(kProbationPauseMs),
                                         .long_pause = std::chrono::milliseconds(kProbationLongPauseMs),
                                         .waiting_max = kProbationWaitingMax};

// As poll() takes it.
int MillisecondsUntil(std::optional<MonotonicTime> then, MonotonicTime now) {
  if (!then.has_value()) return -1;
  return static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(std::max(*then, now) - now).count());
}

}  // namespace

int HandshakesPerSecond(double cores) {
  const int shares = std::max(1, static_cast<int>(cores) / kCoresForHandshakes);
  return std::clamp(static_cast<int>(cores * kHandshakesPerCore), 1, shares * kHandshakesPerSecond);
}

ListenerLimits LimitsForClients(int descriptor_bound, int per_host, bool encrypted) {
  return {descriptor_bound, per_host, encrypted ? HandshakesPerSecond(UsableCores()) : 0, encrypted};
}

ListenerLimits LimitsForPeers(int descriptor_bound, bool encrypted) {
  return {.descriptor_bound = descriptor_bound, .encrypted = encrypted};
}

Listener::Listener(BoundAddress bound, const ListenerLimits& limits, const Clock& clock, Tracer& tracer,
                   std::function<void(absl::Status)> on_broken)
    : address_(std::move(bound.address)),
      descriptor_bound_(limits.descriptor_bound),
      clock_(clock),
      tracer_(tracer),
      on_broken_(std::move(on_broken)),
      sockets_(std::move(bound.sockets)),
      refused_(limits.encrypted),
      count_(limits.per_host),
      pace_(limits.per_second, kHandshakesAtOnce),
      probation_(kProbationRules) {}

absl::Status Listener::Start(std::unique_ptr<PortProtocol> protocol) {
  protocol_ = std::move(protocol);
  end_ = FileDescriptor(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!end_.valid()) return ListenFailure(address_, errno);
  for (const FileDescriptor& socket : sockets_) {
    if (listen(socket.get(), SOMAXCONN) != 0) return ListenFailure(address_, errno);
  }
  thread_ = std::thread([this] { Run(); });
  return absl::OkStatus();
}

void Listener::Stop() {
  if (thread_.joinable()) {
    eventfd_write(end_.get(), 1);
    thread_.join();
  }
  waiting_.clear();
  probation_ = Probation(kProbationRules);
  sockets_.clear();
}

void Listener::Run() {
  NameThisThread("henge-accept");
  std::vector<pollfd> waited = {{end_.get(), POLLIN, 0}};
  for (const FileDescriptor& socket : sockets_) waited.push_back({socket.get(), POLLIN, 0});
  while (true) {
    for (const Misuse& misuse : protocol_->FindMisuse()) Cut(misuse);
    const MonotonicTime now = clock_.Now();
    const bool accepts = refused_.count() < RefusedConnections::kCountMax && now >= accepts_from_;
    const bool rests = accepts && refused_.count() == 0 && waiting_.empty() && probation_.empty();
    const int wait_ms = rests ? MillisecondsUntil(protocol_->next_look(), now) : kTickMs;
    const int ready = poll(waited.data(), accepts ? waited.size() : 1, wait_ms);
    if (ready > 0 && waited[0].revents != 0) return;
    if (refused_.count() > 0) refused_.Serve(*protocol_, clock_.Now());
    for (size_t i = 1; accepts && ready > 0 && i < waited.size(); ++i) {
      if (waited[i].revents != 0 && !Accept(waited[i].fd)) return;
    }
    for (AcceptedConnection& released : probation_.Release(clock_.Now())) Queue(std::move(released));
    HandOver();
  }
}

bool Listener::Accept(int socket) {
  sockaddr_storage client{};
  socklen_t size = sizeof(client);
  FileDescriptor connection(accept4(socket, reinterpret_cast<sockaddr*>(&client), &size, SOCK_CLOEXEC | SOCK_NONBLOCK));
  if (!connection.valid()) return AcceptFailed(errno);
  const MonotonicTime now = clock_.Now();
  if (connection.get() >= descriptor_bound_) {
    refused_.Add(*protocol_, std::move(connection), kNodeIsFull, now);
    NoteRefusal(
        "clients have too many connections open: close some, or raise the hard limit of open files (ulimit -Hn, "
        "LimitNOFILE) and start the node again",
        now);
    return true;
  }
  const std::string host = ClientHost(client);
  if (!count_.Add(connection.get(), host, now)) {
    // While all places are taken the port rests. One host must not bring that about for the others.
    if (refused_.count() < RefusedConnections::kCountMax / 2)
      refused_.Add(*protocol_, std::move(connection), kHostIsFull, now);
    NoteRefusal(absl::StrCat(host, " has too many connections open: close some, or raise limits.connections_per_host"),
                now);
    return true;
  }
  if (probation_.Has(host)) {
    probation_.Hold(host, {std::move(connection), socket});
  } else {
    Queue({std::move(connection), socket});
  }
  return true;
}

void Listener::Queue(AcceptedConnection accepted) {
  if (waiting_.size() >= kHandshakesWaitingMax) waiting_.pop_front();
  waiting_.push_back(std::move(accepted));
}

// The newest goes first, since its client has the most patience left. In the order of their arrival, each would get its
// turn just before its client gives up, once there are too many. Hardly any handshake would then succeed.
void Listener::HandOver() {
  const auto has_left = [this](const AcceptedConnection& one) {
    return !protocol_->ServesHalfClosed() && one.HasLeft();
  };
  while (!waiting_.empty() && has_left(waiting_.front())) waiting_.pop_front();
  while (!waiting_.empty() && pace_.Admits(clock_.Now())) {
    AcceptedConnection next = std::move(waiting_.back());
    waiting_.pop_back();
    if (has_left(next)) continue;
    pace_.Take(clock_.Now());
    ConfigureConnection(next.connection.get());
    descriptor_max_ = std::max(descriptor_max_, next.connection.get());
    protocol_->Take(std::move(next));
  }
}

void Listener::NoteRefusal(const std::string& why, MonotonicTime now) {
  ++figures_.refused;
  if (!said_.MaySay(why, now)) return;
  tracer_.Event(Severity::kWarning, "ConnectionsRefused",
                {{"address", address_},
                 {"refused", uint64_t{figures_.refused}},
                 {"descriptors", static_cast<uint64_t>(descriptor_bound_)},
                 {"why", why}});
}

void Listener::Cut(const Misuse& misuse) {
  for (const std::string& host : CutConnections(misuse.connections, descriptor_max_)) {
    const MonotonicTime now = clock_.Now();
    probation_.NoteMisuse(host, misuse.begins, now);
    ++figures_.cut;
    const std::string why = absl::StrCat("a client at ", host, " ", misuse.what);
    if (said_.MaySay(why, now))
      tracer_.Event(Severity::kWarning, "ConnectionCut", {{"address", address_}, {"why", why}});
  }
}

bool Listener::AcceptFailed(int error) {
  switch (error) {
    case EBADF:
    case EINVAL:
    case ENOTSOCK:
    case EOPNOTSUPP:
      on_broken_(
          absl::InternalError(absl::StrCat("can't accept connections on ", address_, ": ", std::strerror(error))));
      return false;
    case EMFILE:
    case ENFILE:
    case ENOBUFS:
    case ENOMEM:
      if (said_.MaySay(absl::StrCat("failed/", error), clock_.Now())) {
        tracer_.Event(Severity::kError, "AcceptFailed",
                      {{"address", address_}, {"why", std::string(std::strerror(error))}});
      }
      accepts_from_ = clock_.Now() + kPauseAfterFailure;
      return true;
    default:
      return true;  // the connection has ended already, or a signal came
  }
}

}  // namespace henge
