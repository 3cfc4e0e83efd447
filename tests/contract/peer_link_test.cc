// The end of a link while its loop lives on.
#include "node/peer/peer_link.h"

#include <sys/socket.h>

#include <atomic>
#include <climits>
#include <condition_variable>
#include <cstring>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "core/base/check.h"
#include "node/server/listeners/connection_limits.h"
#include "node/server/listeners/listener.h"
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
  void OnAnswersOfShard(int, v1::PeerFrame*) override {}
  void OnBroken(int, uint64_t, const absl::Status&) override {}
  void OnRefusedAsSecond(const std::string&) override {}
  void OnShutOut(MemberId, const absl::Status&) override { given_up = true; }
  bool IsLost() const override { return lost; }

  std::atomic<bool> lost = false;
  std::atomic<bool> given_up = false;
};

// A server that is not the peer: it ends each socket with `why`.
class WrongServer {
 public:
  explicit WrongServer(const absl::Status& why) {
    absl::StatusOr<BoundAddress> bound = BindAddress(address);
    HENGE_CHECK(bound.ok());
    listener_ = std::make_unique<Listener>(*std::move(bound), LimitsForPeers(INT_MAX, false), clock_, tracer_, nullptr);
    EXPECT_TRUE(listener_->Start(std::make_unique<Refuser>(SocketGreeting(0) + LastFrame(why), calls)).ok());
  }
  ~WrongServer() { listener_->Stop(); }

  const std::string address = FreeAddress();
  std::atomic<int> calls = 0;

 private:
  class Refuser final : public PortProtocol {
   public:
    Refuser(std::string bytes, std::atomic<int>& calls) : bytes_(std::move(bytes)), calls_(calls) {}
    void Take(AcceptedConnection accepted) override {
      ++calls_;
      EXPECT_EQ(send(accepted.connection.get(), bytes_.data(), bytes_.size(), MSG_NOSIGNAL), std::ssize(bytes_));
      open_.push_back(std::move(accepted));
    }
    std::optional<std::string> Refusal(std::string_view, std::string_view, bool) const override { return ""; }

   private:
    const std::string bytes_;
    std::atomic<int>& calls_;
    std::vector<AcceptedConnection> open_;  // closing one with unread input would reset it
  };

  SystemClock clock_;
  SilentTracer tracer_;
  std::unique_ptr<Listener> listener_;
};

// The sockets run on real threads. The link's timers run when the test says so.
class PeerLinkTest : public ::testing::Test {
 protected:
  PeerLinkTest() { shard_.Start(); }
  ~PeerLinkTest() override {
    handshaker_.Stop();
    shard_.Stop();
    shard_.Join();
  }

  PeerLinkOptions To(const std::string& address, std::vector<std::string> others = {}) {
    return {.name = "peer",
            .address = address,
            .other_addresses = std::move(others),
            .threads = {{&shard_}, &handshaker_},
            .hello = "hello"};
  }

  // Whether a link reports that its node was given up, once a server has refused it with PERMISSION_DENIED and `text`.
  bool CountsAsGivenUp(const std::string& text) {
    WrongServer server(absl::PermissionDeniedError(text));
    NoEvents events;
    ManualLoop loop;
    PeerLink link(0, To(server.address), events, loop, clock_, tracer_);
    link.Connect();
    loop.RunPosted(2);  // one looks later whether there is a connection, one dials again
    return events.given_up;
  }

  SystemClock clock_;
  SilentTracer tracer_;
  Handshaker handshaker_{clock_};
  LoopExecutor shard_{clock_, LoopOptions()};
};

TEST_F(PeerLinkTest, TimersThatAreDueAfterTheLinksEndDoNothing) {
  WrongServer server(absl::UnavailableError("no peer"));
  NoEvents events;
  ManualLoop loop;
  alignas(PeerLink) std::byte memory[sizeof(PeerLink)];
  auto* link = new (memory) PeerLink(0, To(server.address), events, loop, clock_, tracer_);
  link->Connect();
  loop.RunPosted(2);  // as above
  link->~PeerLink();
  std::memset(memory, 0, sizeof(memory));  // a timer that still uses the link crashes
  loop.RunTimers();
}

// A node that reaches a majority again looks for its peers only where the cluster state says.
TEST_F(PeerLinkTest, ALinkComesBackFromAnAddressWhereSomebodyElseAnswers) {
  WrongServer listed(absl::FailedPreconditionError("no peer"));
  WrongServer other(absl::UnimplementedError("no peer"));
  NoEvents events;
  ManualLoop loop;
  PeerLink link(0, To(listed.address, {other.address}), events, loop, clock_, tracer_);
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

// A node that was given up serves no clients, so no other refusal may count as that.
TEST_F(PeerLinkTest, OnlyAPeerSaysThatThisNodeWasGivenUp) {
  EXPECT_TRUE(CountsAsGivenUp("member 3 was given up: an operator has recovered the cluster without it"));
  EXPECT_FALSE(CountsAsGivenUp("RBAC: access denied"));
}

}  // namespace peer_link_test
}  // namespace henge::contract
