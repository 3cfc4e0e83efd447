// How clients come back to a node that was away: the pauses, and who dials.
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <atomic>
#include <random>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "client/src/calls/reconnect_pause.h"
#include "client/src/transport/channel.h"
#include "client/src/transport/connection.h"
#include "platform/os/file_descriptor.h"

namespace henge::sdk {
namespace reconnect_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr uint64_t kMostRandom = ~uint64_t{0};

TEST(ReconnectPauseTest, TheFirstPausesAreShortAndAllAreBounded) {
  EXPECT_LE(ReconnectPause(1, kMostRandom), milliseconds(40));
  for (int failures = 1; failures < 100; ++failures) {
    EXPECT_GE(ReconnectPause(failures, 0), milliseconds(10));
    EXPECT_LE(ReconnectPause(failures, kMostRandom), kReconnectPauseMax);
    EXPECT_LE(ReconnectPause(failures, 0), ReconnectPause(failures + 1, 0));
  }
}

// Each client dials until the node is back. Returns how many come back in each second after that.
std::vector<int> ReturnsBySecond(int clients, SteadyDuration away) {
  std::mt19937_64 random(1);
  std::vector<int> returns(static_cast<size_t>(kReconnectPauseMax / seconds(1)) + 1);
  for (int i = 0; i < clients; ++i) {
    SteadyDuration at{0};
    for (int failures = 1; at < away; ++failures) at += ReconnectPause(failures, random());
    ++returns.at(static_cast<size_t>((at - away) / seconds(1)));
  }
  return returns;
}

TEST(ReconnectPauseTest, TheClientsOfARestartedNodeComeBackSpread) {
  constexpr int kClients = 2000;
  for (const seconds away : {seconds(5), seconds(30), seconds(600)}) {
    const std::vector<int> returns = ReturnsBySecond(kClients, away);
    EXPECT_LT(*std::max_element(returns.begin(), returns.end()), kClients * 45 / 100) << away.count() << " s away";
  }
}

// Takes each connection and ends it at once, as a node that is going does.
class ClosingPort {
 public:
  ClosingPort() : socket_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(at);
    EXPECT_EQ(bind(socket_.get(), reinterpret_cast<sockaddr*>(&at), size), 0);
    EXPECT_EQ(listen(socket_.get(), 16), 0);
    EXPECT_EQ(getsockname(socket_.get(), reinterpret_cast<sockaddr*>(&at), &size), 0);
    address_ = absl::StrCat("127.0.0.1:", ntohs(at.sin_port));
    thread_ = std::thread([this] { Run(); });
  }
  ~ClosingPort() {
    shutdown(socket_.get(), SHUT_RDWR);
    thread_.join();
  }

  const std::string& address() const { return address_; }
  int dials() const { return dials_.load(); }

 private:
  void Run() {
    while (true) {
      const FileDescriptor connection(accept4(socket_.get(), nullptr, nullptr, SOCK_CLOEXEC));
      if (!connection.valid()) return;
      ++dials_;
    }
  }

  const FileDescriptor socket_;
  std::string address_;
  std::atomic<int> dials_ = 0;
  std::thread thread_;
};

// Of a client that has another node.
class Sink final : public CallSink {
 public:
  void OnReply(CallPtr, Connection&, v1::Reply&) override {}
  void OnLost(CallPtr, Connection&, const absl::Status&) override {}
  void OnExpired(CallPtr, Connection&) override {}
  void OnUnsent(CallPtr, Connection&) override {}
  void OnLate(CallPtr, Connection&) override {}
  void OnStateVersion(uint64_t) override {}
  void OnReadiness() override { ++attempts_; }
  bool HasOther(const Connection&) override { return true; }

  int attempts() const { return attempts_.load(); }

 private:
  std::atomic<int> attempts_ = 0;
};

// Lets gRPC work on the channel for a moment.
void Poll(grpc::Channel& channel) {
  channel.WaitForStateChange(channel.GetState(/*try_to_connect=*/true),
                             ToGprTime(SteadyClock::now() + milliseconds(5)));
}

// Otherwise all clients of a node would come back at gRPC's pace, whatever the pauses are.
TEST(ReconnectTest, AChannelThatFailedWaitsUntilItIsTold) {
  ClosingPort eager_port, patient_port;
  const Credentials credentials = *CredentialsOf({}, "");
  const auto eager = MakeChannel(eager_port.address(), "ipv4:" + eager_port.address(), seconds(3),
                                 credentials.tls_source->Get(), AfterFailure::kDials);
  const auto patient = MakeChannel(patient_port.address(), "ipv4:" + patient_port.address(), seconds(3),
                                   credentials.tls_source->Get(), AfterFailure::kWaits);
  while (eager_port.dials() < 3 || patient_port.dials() < 1) {
    Poll(*eager);
    Poll(*patient);
  }
  EXPECT_EQ(patient_port.dials(), 1);
  grpc::experimental::ChannelResetConnectionBackoff(patient.get());
  const SteadyTime begun = SteadyClock::now();
  while (patient_port.dials() < 2) Poll(*patient);
  EXPECT_LT(SteadyClock::now() - begun, seconds(3)) << "by itself it waits for four seconds at least";
}

TEST(ReconnectTest, EachAttemptOfAConnectionDials) {
  ClosingPort port;
  Sink sink;
  RandomIds random;
  IoLoop loop;
  loop.Start(nullptr);
  const Credentials credentials = *CredentialsOf({}, "");
  const auto connection =
      std::make_shared<Connection>(loop, sink, random, port.address(), ClientOptions(), credentials);
  connection->Start(ClusterId(1));
  while (port.dials() < 3) std::this_thread::yield();
  EXPECT_LE(sink.attempts(), 7) << "each, but for one that finds the last dial under way";
  connection->Close();
  loop.Stop();
  loop.Join();
}

}  // namespace reconnect_test
}  // namespace henge::sdk
