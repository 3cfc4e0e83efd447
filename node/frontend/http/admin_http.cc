#include "node/frontend/http/admin_http.h"

#include <httplib.h>
#include <sys/socket.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <thread>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "node/frontend/console/browser_check.h"
#include "node/frontend/console/console.h"
#include "node/frontend/http/guarded_server.h"
#include "platform/net/host_port.h"
#include "platform/net/listen_address.h"
#include "platform/os/process_usage.h"

namespace henge {
namespace {

constexpr int kConnectionsMax = 16;
// One for each connection: a browser opens several at once, and leaves some idle.
constexpr int kThreads = kConnectionsMax;
// The other threads are free for clients that are not slow.
constexpr size_t kSlowMax = kConnectionsMax / 2;
constexpr size_t kBodyBytesMax = 1024;  // these pages take no body
constexpr auto kBindAgain = std::chrono::milliseconds(100);
// A loop that takes longer for one turn counts as stuck.
constexpr auto kCollectTime = std::chrono::seconds(5);
constexpr char kStuck[] = "a loop of this node has not answered for 5 s";
constexpr char kStopping[] = "stopping";
constexpr char kText[] = "text/plain; charset=utf-8";
constexpr char kMetricsType[] = "text/plain; version=0.0.4; charset=utf-8";
constexpr int kOk = 200;
constexpr int kForbidden = 403;
constexpr int kNotFound = 404;
constexpr int kUnavailable = 503;
constexpr char kLivePath[] = "/livez";
constexpr char kReadyPath[] = "/readyz";
constexpr char kMetricsPath[] = "/metrics";
// The page runs no script and shows no picture that is not a file of this port, and writes texts only as texts.
constexpr char kPolicy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; "
    "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

// An answer that the loops give later, or never.
struct PendingFigures {
  std::mutex mutex;
  std::condition_variable changed;
  std::optional<NodeFigures> figures;
  bool ended = false;  // no loop has the question any more
};

// The loops' side. Loops that end drop the question, and the end of this object tells so.
class Question {
 public:
  explicit Question(std::shared_ptr<PendingFigures> pending) : pending_(std::move(pending)) {}
  Question(Question&&) = default;
  ~Question() {
    if (pending_ == nullptr) return;
    std::lock_guard lock(pending_->mutex);
    pending_->ended = true;
    pending_->changed.notify_one();
  }

  void Answer(NodeFigures figures) {
    std::lock_guard lock(pending_->mutex);
    pending_->figures = std::move(figures);
    pending_->changed.notify_one();
  }

 private:
  std::shared_ptr<PendingFigures> pending_;
};

// The threads that answer. A connection that waits for one holds a file descriptor, and the store needs those: what is
// beyond the limit waits in the system's queue.
class FewConnections final : public httplib::TaskQueue {
 public:
  // void, or in later versions of the library whether the connection was taken.
  using Taken = decltype(std::declval<httplib::TaskQueue>().enqueue({}));

  Taken enqueue(std::function<void()> serve) override {
    {
      std::unique_lock lock(mutex_);
      closed_.wait(lock, [this] { return open_ < kConnectionsMax; });
      ++open_;
    }
    return threads_.enqueue([this, serve = std::move(serve)] {
      serve();
      std::lock_guard lock(mutex_);
      --open_;
      closed_.notify_one();
    });
  }
  void shutdown() override { threads_.shutdown(); }

 private:
  httplib::ThreadPool threads_{kThreads};
  std::mutex mutex_;
  std::condition_variable closed_;
  int open_ = 0;  // protected by mutex_
};

// One line of a verbose answer.
std::string CheckLine(const char* subject, const absl::Status& outcome, const char* if_ok) {
  return absl::StrCat(outcome.ok() ? "[+] " : "[-] ", subject, ": ", outcome.ok() ? if_ok : outcome.message(), "\n");
}

// Without SO_REUSEPORT, which would let two processes share one port.
void ReuseOnlyClosedPorts(socket_t socket) {
  const int yes = 1;
  setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes));
}

}  // namespace

class AdminHttp::Impl {
 public:
  Impl(std::vector<std::string> hosts, CallerCheck check) : hosts_(std::move(hosts)), check_(std::move(check)) {}
  absl::Status Start(const std::string& address);
  ~Impl();

  const std::string& address() const { return address_; }
  void Set(std::optional<NodeView> view, std::string phase);
  NodeCondition Condition();

 private:
  // The state of the node at one moment.
  struct Look {
    std::string phase;  // empty: there is a node
    MemberId self;
    RingPtr ring;
    absl::Status serving;
    absl::Status ready;
    std::optional<NodeFigures> figures;  // none: a loop is stuck
    CertificateExpiries certificates;
  };

  void Listen(int port);
  // Whether the sender may read the page; if not, `out` has the answer.
  bool Admit(const httplib::Request& in, httplib::Response& out);
  // As Console::Lender.
  std::string LendConsole(const std::function<void(ConsoleSource&)>& use);
  Look LookAt(bool with_figures);
  void ShowLive(const httplib::Request& request, httplib::Response& response);
  void Ready(const httplib::Request& request, httplib::Response& response);
  void Metrics(httplib::Response& response);

  Console console_{[this](const auto& use) { return LendConsole(use); }};
  GuardedServer server_{kSlowMax};
  const std::vector<std::string> hosts_;
  const CallerCheck check_;
  std::string host_;
  std::string address_;
  std::thread listener_;
  std::atomic<bool> ending_ = false;  // set by the destructor
  std::atomic<bool> ended_ = false;   // the listener has returned
  std::shared_mutex mutex_;
  // Protected by mutex_.
  std::optional<NodeView> view_;
  std::string phase_ = "starting";
};

absl::Status AdminHttp::Impl::Start(const std::string& address) {
  const HostPort at = SplitHostPort(address);
  int port = 0;
  if (!absl::SimpleAtoi(at.port, &port)) {
    return absl::InvalidArgumentError(absl::StrCat("admin_listen is not HOST:PORT: ", address));
  }
  server_.new_task_queue = [] { return new FewConnections; };
  server_.set_socket_options(ReuseOnlyClosedPorts);
  server_.set_payload_max_length(kBodyBytesMax);
  server_.set_pre_routing_handler([this](const httplib::Request& in, httplib::Response& out) {
    return Admit(in, out) ? httplib::Server::HandlerResponse::Unhandled : httplib::Server::HandlerResponse::Handled;
  });
  server_.set_error_handler([](const httplib::Request&, httplib::Response& out) {
    if (out.body.empty()) {
      out.set_content(
          out.status == kNotFound ? "there is nothing here to get: / has the console\n" : "cannot parse the request\n",
          kText);
    }
  });
  server_.Get(kLivePath, [this](const httplib::Request& in, httplib::Response& out) { ShowLive(in, out); });
  server_.Get(kReadyPath, [this](const httplib::Request& in, httplib::Response& out) { Ready(in, out); });
  server_.Get(kMetricsPath, [this](const httplib::Request&, httplib::Response& out) { Metrics(out); });
  console_.Register(&server_);
  if (port == 0) {
    port = server_.bind_to_any_port(at.host);
  } else if (!server_.bind_to_port(at.host, port)) {
    port = -1;
  }
  if (port <= 0) {
    // The library doesn't say why.
    const absl::Status why = BindAddress(address).status();
    return absl::Status(why.ok() ? absl::StatusCode::kUnavailable : why.code(),
                        absl::StrCat(why.ok() ? absl::StrCat("can't listen on ", address) : std::string(why.message()),
                                     ". This is admin_listen, the address for metrics and health"));
  }
  host_ = at.host;
  address_ = JoinHostPort(at.host, absl::StrCat(port));
  listener_ = std::thread([this, port] { Listen(port); });
  return absl::OkStatus();
}

// The library closes the port for good if the system has no file or no memory left for a connection.
void AdminHttp::Impl::Listen(int port) {
  while (!ending_) {
    server_.listen_after_bind();
    // After a failure, later versions of the library bind no port until stop().
    for (server_.stop(); !ending_ && !server_.bind_to_port(host_, port); server_.stop()) {
      std::this_thread::sleep_for(kBindAgain);
    }
  }
  ended_ = true;
}

AdminHttp::Impl::~Impl() {
  if (!listener_.joinable()) return;
  ending_ = true;
  server_.EndWaits();
  // stop() does nothing while the listener is not running.
  while (!server_.is_running() && !ended_) std::this_thread::yield();
  server_.stop();
  listener_.join();
}

bool AdminHttp::Impl::Admit(const httplib::Request& in, httplib::Response& out) {
  out.set_header("Content-Security-Policy", kPolicy);
  out.set_header("X-Content-Type-Options", "nosniff");
  out.set_header("Referrer-Policy", "no-referrer");
  out.set_header("Cross-Origin-Resource-Policy", "same-origin");
  out.set_header("Cross-Origin-Opener-Policy", "same-origin");
  out.set_header("Cache-Control", "no-store");
  const Look look = LookAt(false);
  std::vector<std::string> hosts = hosts_;
  const Member* self = look.ring == nullptr ? nullptr : look.ring->state().FindMember(look.self);
  if (self != nullptr) {
    for (const std::string& address : {self->client_address, self->peer_address}) {
      hosts.push_back(SplitHostPort(address).host);
    }
  }
  // Other sites may link to what people open, and get nothing by it.
  const bool is_part = in.path.starts_with("/api/") || in.path.starts_with("/console/");
  const absl::Status sender = CheckSender({.host = in.get_header_value("Host"),
                                           .origin = in.get_header_value("Origin"),
                                           .fetch_site = is_part ? in.get_header_value("Sec-Fetch-Site") : ""},
                                          hosts);
  const bool is_health = in.path == kLivePath || in.path == kReadyPath;
  if (sender.ok()) {
    if (check_ == nullptr || is_health || in.path == kMetricsPath) return true;
    const absl::Status caller = check_({in.remote_addr, in.local_addr});
    if (caller.ok()) return true;
    out.status = kForbidden;
    out.set_content(absl::StrCat(std::string(caller.message()), "\n"), kText);
    return false;
  }
  // A supervisor may use any name, and must not take a node for dead because of it.
  if (is_health) {
    if (in.path == kLivePath) {
      ShowLive(in, out);
    } else {
      Ready(in, out);
    }
    out.set_content(out.status == kOk ? "ok\n" : "no; ask for the node's address to learn why\n", kText);
    return false;
  }
  // Without a node, its names are unknown.
  out.status = look.phase.empty() ? kForbidden : kUnavailable;
  out.set_content(look.phase.empty() ? absl::StrCat(std::string(sender.message()), "\n")
                                     : absl::StrCat("the node is ", look.phase, ", and answers to its address only\n"),
                  kText);
  return false;
}

void AdminHttp::Impl::Set(std::optional<NodeView> view, std::string phase) {
  std::unique_lock lock(mutex_);
  view_ = std::move(view);
  phase_ = std::move(phase);
}

std::string AdminHttp::Impl::LendConsole(const std::function<void(ConsoleSource&)>& use) {
  std::shared_lock lock(mutex_);
  if (!view_.has_value()) return phase_;
  if (view_->console == nullptr) return "without a console";
  use(*view_->console);
  return "";
}

AdminHttp::Impl::Look AdminHttp::Impl::LookAt(bool with_figures) {
  Look look;
  auto pending = std::make_shared<PendingFigures>();
  {
    std::shared_lock lock(mutex_);
    look.phase = phase_;
    if (!view_.has_value()) return look;
    look.self = view_->self;
    look.ring = view_->ring();
    look.serving = view_->serving();
    look.ready = view_->ready();
    if (!with_figures) return look;
    look.certificates = view_->certificates();
    view_->collect(
        [question = Question(pending)](NodeFigures figures) mutable { question.Answer(std::move(figures)); });
  }
  std::unique_lock lock(pending->mutex);
  pending->changed.wait_for(lock, kCollectTime, [&pending] { return pending->figures.has_value() || pending->ended; });
  look.figures = std::move(pending->figures);
  if (!look.figures.has_value() && pending->ended) look.phase = kStopping;
  return look;
}

NodeCondition AdminHttp::Impl::Condition() {
  const Look look = LookAt(true);
  if (!look.phase.empty()) return {absl::OkStatus(), absl::StrCat("the node is ", look.phase)};
  if (!look.figures.has_value()) return {absl::UnavailableError(kStuck), kStuck};
  std::string text = look.serving.ok() ? "serving clients" : std::string(look.serving.message());
  if (look.figures->recovering > 0) {
    absl::StrAppend(&text, "; recovers its data: ", look.figures->owned_partitions - look.figures->recovering, " of ",
                    look.figures->owned_partitions, " partitions are done");
  }
  return {absl::OkStatus(), std::move(text)};
}

void AdminHttp::Impl::ShowLive(const httplib::Request& request, httplib::Response& response) {
  const absl::Status live = Condition().live;
  response.status = live.ok() ? kOk : kUnavailable;
  const char* verbose = request.has_param("verbose") ? "[+] loops: answer, or the store is still closed\n" : "";
  response.set_content(live.ok() ? absl::StrCat(verbose, "ok\n") : absl::StrCat(std::string(live.message()), "\n"),
                       kText);
}

void AdminHttp::Impl::Ready(const httplib::Request& request, httplib::Response& response) {
  const Look look = LookAt(false);
  const bool started = look.phase.empty();
  const absl::Status verdict = !started ? absl::UnavailableError(absl::StrCat("the node is ", look.phase))
                               : request.has_param("serving") ? look.serving
                                                              : look.ready;
  response.status = verdict.ok() ? kOk : kUnavailable;
  if (!request.has_param("verbose")) {
    response.set_content(verdict.ok() ? "ok\n" : absl::StrCat(verdict.message(), "\n"), kText);
    return;
  }
  const std::string checks = started ? absl::StrCat("[+] store: open\n", CheckLine("clients", look.serving, "let in"),
                                                    CheckLine("next node", look.ready, "need not wait for this one"))
                                     : absl::StrCat(CheckLine("store", verdict, ""), "[-] clients: not let in\n");
  response.set_content(absl::StrCat(checks, verdict.ok() ? "ok\n" : "not ready\n"), kText);
}

void AdminHttp::Impl::Metrics(httplib::Response& response) {
  const Look look = LookAt(true);
  if (!look.figures.has_value()) {
    response.status = kUnavailable;
    response.set_content(absl::StrCat(look.phase.empty() ? kStuck : absl::StrCat("the node is ", look.phase), "\n"),
                         kText);
    return;
  }
  const std::chrono::duration<double> now = std::chrono::system_clock::now().time_since_epoch();
  response.set_content(MetricsPage({*look.figures, look.ring->state(), look.self, look.serving.ok(), ReadProcessUsage(),
                                    look.certificates, now.count()}),
                       kMetricsType);
}

AdminHttp::AdminHttp(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
AdminHttp::~AdminHttp() = default;

absl::StatusOr<std::unique_ptr<AdminHttp>> AdminHttp::Start(const std::string& address, std::vector<std::string> hosts,
                                                            CallerCheck check) {
  auto impl = std::make_unique<Impl>(std::move(hosts), std::move(check));
  HENGE_RETURN_IF_ERROR(impl->Start(address));
  return std::unique_ptr<AdminHttp>(new AdminHttp(std::move(impl)));
}

const std::string& AdminHttp::address() const { return impl_->address(); }
NodeCondition AdminHttp::Condition() { return impl_->Condition(); }
void AdminHttp::Attach(NodeView view) { impl_->Set(std::move(view), ""); }
void AdminHttp::Detach(std::string phase) { impl_->Set(std::nullopt, std::move(phase)); }

}  // namespace henge
