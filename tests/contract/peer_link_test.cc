// The end of a link while its loop lives on.
#include "node/peer/peer_link.h"

#include <atomic>
#include <condition_variable>
#include <cstring>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>
#include <gtest/gtest.h>

#include "platform/runtime/system_clock.h"
#include "tests/support/free_address.h"

namespace henge::contract {
namespace peer_link_test {

// Keeps posted closures and timers until the test runs them.
class ManualLoop final : public Executor {
 public:
  void Post(Closure closure) override {
    std::lock_guard lock(mutex_);
    posted_.push_back(std::move(closure));
    more_.notify_one();
  }
  TimerId RunAt(MonotonicTime, Closure closure) override {
    timers_.push_back(std::move(closure));
    return {};
  }
  void Cancel(TimerId) override {}
  void AtTurnEnd(TurnPhase, Closure) override {}

  // Waits for so many posted closures first.
  void RunPosted(size_t count) {
    std::unique_lock lock(mutex_);
    more_.wait(lock, [this, count] { return posted_.size() >= count; });
    for (Closure& closure : std::exchange(posted_, {})) closure();
  }
  void RunTimers() {
    for (Closure& timer : std::exchange(timers_, {})) timer();
  }

 private:
  std::mutex mutex_;
  std::condition_variable more_;
  std::vector<Closure> posted_;  // protected by mutex_
  std::vector<Closure> timers_;
};

class SilentTracer final : public Tracer {
 public:
  bool Enabled(Severity) const override { return false; }
  void Event(Severity, std::string_view, std::initializer_list<TraceField>) override {}
};

class NoEvents final : public PeerLinkEvents {
 public:
  void OnAnswers(int, v1::PeerFrame*) override {}
  void OnAnswersOfShard(int, v1::PeerFrame*) override {}
  void OnBroken(int, uint64_t, const absl::Status&) override {}
  void OnRefusedAsSecond(const std::string&) override {}
  void OnShutOut(MemberId, const absl::Status&) override { given_up = true; }
  bool IsLost() const override { return lost; }

  std::atomic<bool> lost = false;
  std::atomic<bool> given_up = false;
};

// A server that is not the peer: it ends each stream with `code` and `text`.
class WrongServer final : public grpc::CallbackGenericService {
 public:
  explicit WrongServer(grpc::StatusCode code, std::string text = "no peer") : code_(code), text_(std::move(text)) {
    grpc::ServerBuilder builder;
    builder.RegisterCallbackGenericService(this);
    builder.AddListeningPort(address, grpc::InsecureServerCredentials());
    server_ = builder.BuildAndStart();
  }
  grpc::ServerGenericBidiReactor* CreateReactor(grpc::GenericCallbackServerContext*) override {
    class Refusal final : public grpc::ServerGenericBidiReactor {
     public:
      Refusal(grpc::StatusCode code, const std::string& text) { Finish(grpc::Status(code, text)); }
      void OnDone() override { delete this; }
    };
    ++calls;
    return new Refusal(code_, text_);
  }

  const std::string address = FreeAddress();
  std::atomic<int> calls = 0;

 private:
  const grpc::StatusCode code_;
  const std::string text_;
  std::unique_ptr<grpc::Server> server_;
};

TEST(PeerLinkTest, TimersThatAreDueAfterTheLinksEndDoNothing) {
  // This server implements no method. It ends each stream at once, and the link then waits for its next attempt.
  grpc::CallbackGenericService no_methods;
  const std::string address = FreeAddress();
  grpc::ServerBuilder builder;
  builder.RegisterCallbackGenericService(&no_methods);
  builder.AddListeningPort(address, grpc::InsecureServerCredentials());
  const std::unique_ptr<grpc::Server> server = builder.BuildAndStart();
  ASSERT_NE(server, nullptr);
  SystemClock clock;
  SilentTracer tracer;
  NoEvents events;
  ManualLoop loop;
  alignas(PeerLink) std::byte memory[sizeof(PeerLink)];
  auto* link =
      new (memory) PeerLink(0, {.name = "peer", .address = address, .hello = "hello"}, events, loop, clock, tracer);
  link->Connect();
  loop.RunPosted(2);  // one looks later whether there is a connection, one dials again
  link->~PeerLink();
  std::memset(memory, 0, sizeof(memory));  // a timer that still uses the link crashes
  loop.RunTimers();
}

// A node that reaches a majority again looks for its peers only where the cluster state says.
TEST(PeerLinkTest, ALinkComesBackFromAnAddressWhereSomebodyElseAnswers) {
  WrongServer listed(grpc::StatusCode::FAILED_PRECONDITION);
  WrongServer other(grpc::StatusCode::UNIMPLEMENTED);
  SystemClock clock;
  SilentTracer tracer;
  NoEvents events;
  ManualLoop loop;
  PeerLink link(0, {.name = "peer", .address = listed.address, .other_addresses = {other.address}, .hello = "hello"},
                events, loop, clock, tracer);
  events.lost = true;
  link.Connect();
  loop.RunPosted(2);  // as above
  loop.RunTimers();
  loop.RunPosted(2);
  EXPECT_EQ(listed.calls.load(), 1);
  EXPECT_EQ(other.calls.load(), 1);
  events.lost = false;
  for (int dial = 0; dial < 2; ++dial) {
    loop.RunTimers();
    loop.RunPosted(2);
  }
  EXPECT_GT(listed.calls.load(), 1);
}

// gRPC crashes if one of its own threads releases the last channel of the process.
TEST(PeerLinkTest, NoChannelOutlivesItsLink) {
  WrongServer server(grpc::StatusCode::UNAVAILABLE);
  SystemClock clock;
  SilentTracer tracer;
  NoEvents events;
  ManualLoop loop;
  constexpr int kLinks = 300;  // each ends while gRPC still ends its stream
  int outlived = 0;
  for (int i = 0; i < kLinks; ++i) {
    std::weak_ptr<grpc::Channel> channel;
    {
      PeerLink link(0, {.name = "peer", .address = server.address, .hello = "hello"}, events, loop, clock, tracer);
      channel = link.channel();
      link.Connect();
      loop.RunPosted(2);  // as above
    }
    if (!channel.expired()) ++outlived;
  }
  EXPECT_EQ(outlived, 0);
}

// Whether a link reports that its node was given up, once a server has refused it with PERMISSION_DENIED and `text`.
bool CountsAsGivenUp(const std::string& text) {
  WrongServer server(grpc::StatusCode::PERMISSION_DENIED, text);
  SystemClock clock;
  SilentTracer tracer;
  NoEvents events;
  ManualLoop loop;
  PeerLink link(0, {.name = "peer", .address = server.address, .hello = "hello"}, events, loop, clock, tracer);
  link.Connect();
  loop.RunPosted(2);  // as above
  return events.given_up;
}

// A node that was given up serves no clients, so a proxy must not be able to say so.
TEST(PeerLinkTest, OnlyAPeerSaysThatThisNodeWasGivenUp) {
  EXPECT_TRUE(CountsAsGivenUp("member 3 was given up: an operator has recovered the cluster without it"));
  EXPECT_FALSE(CountsAsGivenUp("RBAC: access denied"));
  EXPECT_FALSE(CountsAsGivenUp("Received http2 header with status: 403"));
}

}  // namespace peer_link_test
}  // namespace henge::contract
