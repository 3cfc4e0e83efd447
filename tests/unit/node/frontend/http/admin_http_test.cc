#include "node/frontend/http/admin_http.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <httplib.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <string>
#include <thread>
#include <vector>

#include "build_choices.h"
#include "core/model/ring/ring.h"
#include "platform/net/host_port.h"
#include "platform/os/file_descriptor.h"
#include "platform/os/file_limit.h"

namespace henge {
namespace admin_http_test {

using testing::HasSubstr;

constexpr char kAnyPort[] = "127.0.0.1:0";

std::unique_ptr<AdminHttp> StartOrDie(const std::string& address = kAnyPort) {
  absl::StatusOr<std::unique_ptr<AdminHttp>> http = AdminHttp::Start(address);
  EXPECT_TRUE(http.ok()) << http.status();
  return *std::move(http);
}

struct Answer {
  int status = 0;
  std::string body;
};

Answer Get(const AdminHttp& http, const std::string& path, const httplib::Headers& headers = {}) {
  httplib::Client client("http://" + http.address());
  client.set_read_timeout(std::chrono::seconds(30));
  const httplib::Result result = client.Get(path.c_str(), headers);
  return result ? Answer{result->status, result->body} : Answer{0, httplib::to_string(result.error())};
}

NodeView ViewOf(absl::Status serving, std::optional<absl::Status> ready = std::nullopt) {
  const ClusterState state = *MakeInitialState("token", 1, {{.name = "n1", .client_address = "n1.example.org:7400"}});
  return {.self = MemberId(1),
          .ring = [ring = std::make_shared<const Ring>(state)] { return ring; },
          .serving = [serving] { return serving; },
          .ready = [ready = ready.value_or(serving)] { return ready; },
          .collect =
              [](absl::AnyInvocable<void(NodeFigures)> done) {
                NodeFigures figures;
                figures.liveness = std::make_shared<LivenessSnapshot>();
                done(std::move(figures));
              }};
}

TEST(AdminHttpTest, ReadinessAndServiceAreTwoAnswers) {
  const std::unique_ptr<AdminHttp> http = StartOrDie();
  http->Attach(ViewOf(absl::OkStatus(), absl::UnavailableError("rebuilding")));
  EXPECT_EQ(Get(*http, "/readyz").status, 503);
  EXPECT_EQ(Get(*http, "/readyz?verbose").body,
            "[+] store: open\n[+] clients: let in\n[-] next node: rebuilding\nnot ready\n");
  EXPECT_EQ(Get(*http, "/readyz?serving").status, 200);
  http->Attach(ViewOf(absl::UnavailableError("no quorum"), absl::OkStatus()));
  EXPECT_EQ(Get(*http, "/readyz").status, 200);
  EXPECT_EQ(Get(*http, "/readyz?serving").body, "no quorum\n");
}

TEST(AdminHttpTest, ANodeThatStartsIsAliveAndNotReady) {
  const std::unique_ptr<AdminHttp> http = StartOrDie();
  EXPECT_EQ(Get(*http, "/livez").status, 200);
  const Answer ready = Get(*http, "/readyz");
  EXPECT_EQ(ready.status, 503);
  EXPECT_EQ(ready.body, "the node is starting\n");
  EXPECT_EQ(Get(*http, "/metrics").status, 503);
}

TEST(AdminHttpTest, ReadinessFollowsTheDoor) {
  const std::unique_ptr<AdminHttp> http = StartOrDie();
  http->Attach(ViewOf(absl::OkStatus()));
  EXPECT_EQ(Get(*http, "/readyz").status, 200);
  EXPECT_THAT(Get(*http, "/metrics").body, HasSubstr("henge_serving 1\n"));
  http->Attach(ViewOf(absl::UnavailableError("this node is shutting down")));
  const Answer ready = Get(*http, "/readyz?verbose");
  EXPECT_EQ(ready.status, 503);
  EXPECT_THAT(ready.body, HasSubstr("[-] clients: this node is shutting down\n"));
  EXPECT_EQ(Get(*http, "/livez").status, 200);
  EXPECT_THAT(Get(*http, "/metrics").body, HasSubstr("henge_serving 0\n"));
}

TEST(AdminHttpTest, ADetachedNodeIsNoLongerAsked) {
  const std::unique_ptr<AdminHttp> http = StartOrDie();
  http->Attach(ViewOf(absl::OkStatus()));
  http->Detach("stopping");
  EXPECT_EQ(Get(*http, "/readyz").body, "the node is stopping\n");
}

// A page of another origin can lead its own name to this node, and would then read as this node's page.
TEST(AdminHttpTest, RequestsForAnUnknownNameLearnNothing) {
  const std::unique_ptr<AdminHttp> http = *AdminHttp::Start(kAnyPort, {"metrics.example.net"});
  const httplib::Headers foreign = {{"Host", "evil.example.com"}};
  EXPECT_EQ(Get(*http, "/livez", foreign).status, 200) << "a supervisor may use any name";
  http->Attach(ViewOf(absl::UnavailableError("n2 and n3 are missing")));
  for (const httplib::Headers& headers : {foreign, httplib::Headers{{"Origin", "http://evil.example.com"}}}) {
    EXPECT_EQ(Get(*http, "/metrics", headers).status, 403);
    const Answer ready = Get(*http, "/readyz?verbose", headers);
    EXPECT_EQ(ready.status, 503);
    EXPECT_THAT(ready.body, testing::Not(HasSubstr("n2")));
    EXPECT_EQ(Get(*http, "/livez", headers).status, 200);
  }
  for (const char* host : {"n1.example.org:7402", "metrics.example.net", "10.0.0.1:7402", "n1", "[::1]:7402"}) {
    EXPECT_EQ(Get(*http, "/metrics", {{"Host", host}}).status, 200) << host;
  }
}

// Prometheus and kubelet have no certificate. Others without one get nothing more than they.
TEST(AdminHttpTest, StrangersGetMetricsAndHealthOnly) {
  const std::unique_ptr<AdminHttp> http = *AdminHttp::Start(kAnyPort, {}, [](const ConsoleCaller& caller) {
    return absl::PermissionDeniedError("not for " + caller.address + " at " + caller.node_address);
  });
  http->Attach(ViewOf(absl::OkStatus()));
  for (const char* path : {"/metrics", "/livez", "/readyz", "/readyz?verbose"}) {
    EXPECT_EQ(Get(*http, path).status, 200) << path;
  }
  for (const char* path : {"/", "/console/main.js", "/api/v1/cluster", "/api/v1/ring", "/api/v1/key?key=k", "/none",
                           "/metrics/", "/x/../metrics"}) {
    const Answer answer = Get(*http, path);
    EXPECT_EQ(answer.status, 403) << path;
    EXPECT_EQ(answer.body, "not for 127.0.0.1 at 127.0.0.1\n") << path;
  }
}

TEST(AdminHttpTest, AStuckLoopIsNotAlive) {
  absl::AnyInvocable<void(NodeFigures)> kept;  // outlives the server's threads
  const std::unique_ptr<AdminHttp> http = StartOrDie();
  NodeView view = ViewOf(absl::OkStatus());
  view.collect = [&kept](absl::AnyInvocable<void(NodeFigures)> done) { kept = std::move(done); };
  http->Attach(std::move(view));
  EXPECT_EQ(Get(*http, "/livez").status, 503);
}

// Else a scrape would hold up the end of the process.
TEST(AdminHttpTest, LoopsThatEndKeepNobodyWaiting) {
  const std::unique_ptr<AdminHttp> http = StartOrDie();
  NodeView view = ViewOf(absl::OkStatus());
  view.collect = [](absl::AnyInvocable<void(NodeFigures)>) {};
  http->Attach(std::move(view));
  EXPECT_EQ(Get(*http, "/metrics").body, "the node is stopping\n");
  EXPECT_EQ(Get(*http, "/livez").status, 200);
}

sockaddr_in AddressOf(const AdminHttp& http) {
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(static_cast<uint16_t>(std::stoi(SplitHostPort(http.address()).port)));
  to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return to;
}

FileDescriptor ConnectTo(const AdminHttp& http) {
  const sockaddr_in to = AddressOf(http);
  FileDescriptor connection(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  EXPECT_EQ(connect(connection.get(), reinterpret_cast<const sockaddr*>(&to), sizeof(to)), 0);
  return connection;
}

TEST(AdminHttpTest, SlowClientsKeepNobodyOut) {
  if (!HENGE_GUARDED_HTTP) GTEST_SKIP() << "this build leaves that to the library (cmake/HengeInternals.cmake)";
  constexpr int kSlow = 16;
  const std::unique_ptr<AdminHttp> http = StartOrDie();
  std::vector<FileDescriptor> slow;
  for (int i = 0; i < kSlow; ++i) slow.push_back(ConnectTo(*http));
  std::atomic<bool> ended = false;
  // Each request goes on and on.
  std::thread sender([&slow, &ended] {
    while (!ended) {
      for (const FileDescriptor& one : slow) send(one.get(), "G", 1, MSG_NOSIGNAL);
      std::this_thread::sleep_for(std::chrono::milliseconds(50));
    }
  });
  EXPECT_EQ(Get(*http, "/livez").status, 200);
  ended = true;
  sender.join();
}

TEST(AdminHttpTest, AnEndlessRequestIsCutOff) {
  constexpr size_t kSentMax = size_t{256} << 20;  // far more than the system keeps for a connection
  const std::unique_ptr<AdminHttp> http = StartOrDie();
  const FileDescriptor connection = ConnectTo(*http);
  const std::string part(size_t{1} << 20, 'a');
  size_t sent = 0;
  while (sent < kSentMax) {
    const ssize_t now = send(connection.get(), part.data(), part.size(), MSG_NOSIGNAL);
    if (now <= 0) break;
    sent += static_cast<size_t>(now);
  }
  EXPECT_LT(sent, kSentMax);
}

// Thousands of ranges would make as many copies of the page, and a packed body can unpack to gigabytes.
TEST(AdminHttpTest, AShortRequestTakesLittleMemory) {
  const std::unique_ptr<AdminHttp> http = StartOrDie();
  httplib::Client client("http://" + http->address());
  const httplib::Result ranges = client.Get("/livez", httplib::Headers{{"Range", "bytes=0-,0-,0-"}});
  ASSERT_TRUE(ranges);
  EXPECT_EQ(ranges->body, "ok\n");
  const std::string not_packed = "plain text";
  const httplib::Result body =
      client.Post("/", httplib::Headers{{"Content-Encoding", "gzip"}}, not_packed, "text/plain");
  ASSERT_TRUE(body);
  EXPECT_EQ(body->status, 404) << "somebody has tried to unpack the body";
}

// Clients of the port could otherwise take the files that the store needs.
TEST(AdminHttpTest, IdleConnectionsTakeFewFiles) {
  constexpr int kIdle = 100;
  const std::unique_ptr<AdminHttp> http = StartOrDie();
  const sockaddr_in to = AddressOf(*http);
  const uint64_t before = CountOpenFiles();
  uint64_t most = 0;
  std::vector<FileDescriptor> idle;
  for (int i = 0; i < 2 * kIdle; ++i) {
    if (i < kIdle) {
      idle.emplace_back(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
      connect(idle.back().get(), reinterpret_cast<const sockaddr*>(&to), sizeof(to));  // goes on by itself
    }
    // Slow enough for a port without a limit to accept them all.
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
    most = std::max(most, CountOpenFiles());
  }
  EXPECT_LT(most, before + kIdle + kIdle / 2);
  idle.clear();
  EXPECT_EQ(Get(*http, "/livez").status, 200);
}

// Makes accept() fail on the socket of this process that listens at `port`.
void BreakListener(uint16_t port) {
  constexpr int kDescriptorsMax = 1000;
  for (int socket = 3; socket < kDescriptorsMax; ++socket) {
    int listens = 0;
    socklen_t size = sizeof(listens);
    if (getsockopt(socket, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size) != 0 || listens == 0) continue;
    sockaddr_in at{};
    size = sizeof(at);
    getsockname(socket, reinterpret_cast<sockaddr*>(&at), &size);
    if (ntohs(at.sin_port) == port) shutdown(socket, SHUT_RDWR);
  }
}

// As if the whole machine had no file left for a moment.
TEST(AdminHttpTest, ThePortComesBackAfterItCouldNotAccept) {
  const std::unique_ptr<AdminHttp> http = StartOrDie();
  ASSERT_EQ(Get(*http, "/livez").status, 200);
  BreakListener(static_cast<uint16_t>(std::stoi(SplitHostPort(http->address()).port)));
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  while (Get(*http, "/livez").status != 200 && std::chrono::steady_clock::now() < until) std::this_thread::yield();
  EXPECT_EQ(Get(*http, "/livez").status, 200);
}

TEST(AdminHttpTest, ATakenPortIsSaid) {
  const std::unique_ptr<AdminHttp> first = StartOrDie();
  const absl::StatusOr<std::unique_ptr<AdminHttp>> second = AdminHttp::Start(first->address());
  ASSERT_FALSE(second.ok());
  EXPECT_THAT(std::string(second.status().message()), HasSubstr("admin_listen"));
}

}  // namespace admin_http_test
}  // namespace henge
