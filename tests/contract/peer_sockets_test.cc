// The sockets between members: with and without TLS, with equal and unequal counts of shards, and with bad peers.
#include <poll.h>
#include <sys/socket.h>

#include <filesystem>
#include <tuple>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "node/peer/frame_socket.h"
#include "node/rpc/frame_codec.h"
#include "platform/net/outgoing_connection.h"
#include "platform/tls/authority.h"
#include "proto/codec/peer_codec.h"
#include "tests/contract/peer_calls.h"
#include "tests/contract/signal.h"

namespace henge::contract::peer_sockets_test {

using ::testing::HasSubstr;

class Certificates {
 public:
  Certificates() {
    std::filesystem::create_directories(directory_);
    for (const char* name : {"ca", "foreign"}) EXPECT_TRUE(MakeAuthority(directory_ + name, name, 10).ok());
  }
  ~Certificates() { std::filesystem::remove_all(directory_); }
  Certificates(const Certificates&) = delete;
  Certificates& operator=(const Certificates&) = delete;

  // Returns a TLS endpoint with a certificate for `name` from `signer`. The endpoint always trusts only "ca".
  const TlsServer* Naming(const std::string& name, const std::string& signer = "ca") {
    const std::string prefix = absl::StrCat(directory_, ends_.size());
    EXPECT_TRUE(IssueCertificate(directory_ + signer, prefix, {name, {name}, 10}).ok());
    TlsServer& end = ends_.emplace_back(ClientCertificate::kRequired);
    EXPECT_TRUE(end.Use(*ReadTlsFiles({prefix + ".crt", prefix + ".key", directory_ + "ca.crt"})).ok());
    return &end;
  }

 private:
  const std::string directory_ = absl::StrCat(::testing::TempDir(), "/peer_sockets_", getpid(), "/");
  std::deque<TlsServer> ends_;
};

// A caller that sends whatever a test gives it, without TLS.
class RawCaller {
 public:
  explicit RawCaller(const std::string& address) : socket_(BeginConnect(NumericAddressOf(address).front())) {}

  // Sends `bytes`. Returns false if the send fails, or the peer accepts no bytes for the time `patience`.
  bool Write(std::string_view bytes, Duration patience = kPatience) {
    while (!bytes.empty() && Await(POLLOUT, patience)) {
      const ssize_t sent = send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (sent < 0) return false;
      bytes.remove_prefix(static_cast<size_t>(sent));
    }
    return bytes.empty();
  }
  bool WriteFrame(std::string_view body, Duration patience = kPatience) {
    return Write(std::string(FrameHeader(body.size()).data(), kFrameHeaderBytes).append(body), patience);
  }

  // Reads until the socket closes. Returns the status in the last frame, or ABORTED if there is none.
  absl::Status ReadToEnd() {
    std::string received;
    std::array<char, 4096> buffer;
    for (ssize_t got = 0;
         Await(POLLIN, kPatience) && (got = recv(socket_.get(), buffer.data(), buffer.size(), 0)) > 0;) {
      received.append(buffer.data(), static_cast<size_t>(got));
    }
    if (!TakeSocketGreeting(&received).has_value()) return absl::AbortedError("no greeting");
    FrameReader reader;
    reader.Append(received);
    while (true) {
      const auto frame = reader.Next();
      if (!frame.ok()) return frame.status();
      if (!frame->has_value()) return absl::AbortedError("no last frame");
    }
  }

 private:
  bool Await(int16_t events, Duration patience) {
    pollfd wanted{socket_.get(), events, 0};
    return poll(&wanted, 1, static_cast<int>(patience / std::chrono::milliseconds(1))) > 0;
  }

  FileDescriptor socket_;
};

class PeerSocketsTest : public ::testing::Test {
 protected:
  void Start(SocketMember::Options of_caller = {}, SocketMember::Options of_callee = {}) {
    StartCallee(of_callee);
    of_caller.listens = false;
    caller_.emplace(ring_, "a", of_caller).Connect();
  }
  void StartCallee(SocketMember::Options options = {}) { callee_.emplace(ring_, "b", options).Serve(&handler_); }
  [[nodiscard]] bool AwaitConnection() {
    return Eventually([this] { return caller_->hub().IsConnected(callee_id_); });
  }
  [[nodiscard]] bool AwaitError(const std::string& text) {
    return Eventually([&] { return caller_->hub().Peers()[0].last_error.find(text) != std::string::npos; });
  }
  Reply Call(PeerRequest request, int shard = 0) { return CallFrom(*caller_, shard, callee_id_, std::move(request)); }
  // Returns the first bytes that the caller's process sends on a new socket: the greeting and the hello frame. They
  // name a shard that has no socket yet, so the new socket replaces none.
  std::string Opening() const {
    const std::string hello = HelloFragment(IdentityIn(*ring_, "a", 1), callee_id_);
    return SocketGreeting(7) + std::string(FrameHeader(hello.size()).data(), kFrameHeaderBytes) + hello;
  }
  void ExpectUnharmed() {
    EXPECT_EQ(TextOf(Call(ReadOfKey("k"))), "k");
    EXPECT_EQ(caller_->events().Count("PeerDisconnected"), 0);
  }

  const RingPtr ring_ = RingOfTwo();
  const MemberId callee_id_ = ring_->state().FindMemberByName("b")->id;
  const std::string address_ = ring_->state().FindMember(callee_id_)->peer_address;
  Certificates certificates_;
  EchoHandler handler_;
  std::optional<SocketMember> callee_;
  std::optional<SocketMember> caller_;
};

// The parameters are the caller's shard count, the callee's shard count, and whether the sockets use TLS.
class PeerSocketsShapeTest : public PeerSocketsTest, public ::testing::WithParamInterface<std::tuple<int, int, bool>> {
 protected:
  void SetUp() override {
    const auto [caller_shards, callee_shards, encrypted] = GetParam();
    shards_ = caller_shards;
    of_callee_ = {.shards = callee_shards, .tls = encrypted ? certificates_.Naming("b") : nullptr};
    of_caller_ = {.shards = caller_shards, .tls = encrypted ? certificates_.Naming("a") : nullptr, .listens = false};
    Start(of_caller_, of_callee_);
    ASSERT_TRUE(AwaitConnection());
  }

  int shards_ = 0;
  SocketMember::Options of_caller_;
  SocketMember::Options of_callee_;
};

TEST_P(PeerSocketsShapeTest, EachShardGetsTheAnswersToItsOwnCalls) {
  constexpr int kCalls = 2000;
  std::vector<Reply> replies;
  std::vector<Reply> merges;
  for (int i = 0; i < kCalls; ++i) {
    replies.push_back(Call(ReadOfKey(absl::StrCat("k", i)), i % shards_));
    if (i % 200 != 0) continue;
    const RecordKey key = ReadOfKey(absl::StrCat("m", i)).key;
    merges.push_back(Call(MergeRequest{key, LayoutEpoch(1), std::string(900'000, 'v'), std::nullopt}, i % shards_));
  }
  for (int i = 0; i < kCalls; ++i) ASSERT_EQ(TextOf(std::move(replies[i])), absl::StrCat("k", i));
  for (Reply& merge : merges) EXPECT_TRUE(merge.get().ok());
  EXPECT_EQ(CountConnectionsTo(address_), static_cast<uint64_t>(shards_));
}

TEST_P(PeerSocketsShapeTest, EachCallEndsWhileConnectionsBreakAndThePeerRestarts) {
  for (int round = 0; round < 4; ++round) {
    std::vector<Reply> replies;
    for (int i = 0; i < 400; ++i) {
      replies.push_back(Call(ReadOfKey(absl::StrCat("k", i)), i % shards_));
      if (i == 200 && round % 2 == 0) caller_->hub().Drop();
      if (i == 200 && round % 2 == 1) StartCallee(of_callee_);
    }
    for (size_t i = 0; i < replies.size(); ++i) {
      ASSERT_THAT(TextOf(std::move(replies[i])), ::testing::AnyOf(absl::StrCat("k", i), HasSubstr("UNAVAILABLE")));
    }
    ASSERT_TRUE(Eventually([&] { return caller_->events().Count("PeerConnected") == round + 2; }));
  }
  EXPECT_EQ(TextOf(Call(ReadOfKey("k"), shards_ - 1)), "k");
  EXPECT_EQ(callee_->events().Count("SecondProcessRefused"), 0);
}

TEST_P(PeerSocketsShapeTest, P7ASecondProcessIsRefusedUntilTheFirstHasEnded) {
  of_caller_.process = 2;
  SocketMember second(ring_, "a", of_caller_);
  second.Connect();
  ASSERT_TRUE(Eventually([&] { return !second.hub().CheckOnlyProcess().ok(); }));
  EXPECT_FALSE(second.hub().IsConnected(callee_id_));
  EXPECT_THAT(callee_->server().SecondProcesses(), ::testing::ElementsAre("a"));
  ExpectUnharmed();
  EXPECT_TRUE(caller_->hub().CheckOnlyProcess().ok());
  caller_.reset();
  ASSERT_TRUE(Eventually([&] { return second.hub().IsConnected(callee_id_); }));
  EXPECT_EQ(TextOf(CallFrom(second, shards_ - 1, callee_id_, ReadOfKey("k"))), "k");
}

INSTANTIATE_TEST_SUITE_P(Shapes, PeerSocketsShapeTest,
                         ::testing::Values(std::tuple(1, 1, false), std::tuple(1, 1, true), std::tuple(4, 4, false),
                                           std::tuple(4, 3, true), std::tuple(1, 4, false)),
                         [](const auto& test) {
                           return absl::StrCat(std::get<0>(test.param), "To", std::get<1>(test.param),
                                               std::get<2>(test.param) ? "Tls" : "Plain");
                         });

TEST_F(PeerSocketsTest, APeerThatComesLateIsFoundWithoutAWarning) {
  caller_.emplace(ring_, "a", SocketMember::Options{.listens = false}).Connect();
  EXPECT_THAT(TextOf(Call(ReadOfKey("k"))), HasSubstr("UNAVAILABLE"));
  StartCallee();
  ASSERT_TRUE(AwaitConnection());
  ExpectUnharmed();
}

TEST_F(PeerSocketsTest, P39AStalledPeerFillsABoundedQueueAndGetsTheRestLater) {
  constexpr size_t kQueueBytes = size_t{2} << 20;
  constexpr int kCalls = 100;
  Start({.waiting_bytes_max = kQueueBytes});
  ASSERT_TRUE(AwaitConnection());
  Signal go_on;
  callee_->loop(0).Post([&] { go_on.Await(); });
  std::vector<Reply> replies;
  replies.reserve(kCalls);
  for (int i = 0; i < kCalls; ++i) {
    replies.push_back(Call(MergeRequest{ReadOfKey("k").key, LayoutEpoch(1), std::string(500'000, 'v'), std::nullopt}));
  }
  EXPECT_EQ(replies.back().get().status().code(), absl::StatusCode::kResourceExhausted);
  replies.pop_back();
  go_on.Set();
  int sent = 0;
  for (Reply& reply : replies) {
    const absl::Status status = reply.get().status();
    EXPECT_TRUE(status.ok() || absl::IsResourceExhausted(status)) << status;
    sent += status.ok() ? 1 : 0;
  }
  EXPECT_GE(sent, 4);
  EXPECT_EQ(handler_.calls, sent) << "a refused call is not sent";
  ExpectUnharmed();
}

TEST_F(PeerSocketsTest, ABadFrameEndsItsSocketAlone) {
  Start();
  ASSERT_TRUE(AwaitConnection());
  const auto header = [](size_t size) { return std::string(FrameHeader(size).data(), kFrameHeaderBytes); };
  std::string no_hello;
  AppendVarintField(v1::PeerFrame::kTimeUsFieldNumber, 1, &no_hello);
  const std::pair<std::string, const char*> cases[] = {
      {SocketGreeting(0) + header(3) + "\xff\xff\xff", "cannot parse"},
      {SocketGreeting(0) + header(no_hello.size()) + no_hello, "must say who it is"},
      {SocketGreeting(0) + header(kHelloBytesMax + 1), "the limit is 4096"},
      {Opening() + header(3) + "\xff\xff\xff", "cannot parse"},
      {Opening() + header(kSocketFrameBytesMax + 1), "the limit is 268435456"},
  };
  for (const auto& [bytes, why] : cases) {
    const uint64_t refused = callee_->server().figures().calls;
    RawCaller raw(address_);
    // The bytes go one at a time, because TCP may divide them anywhere.
    for (const char byte : bytes) ASSERT_TRUE(raw.Write({&byte, 1}));
    const absl::Status end = raw.ReadToEnd();
    EXPECT_EQ(end.code(), absl::StatusCode::kInvalidArgument);
    EXPECT_THAT(std::string(end.message()), HasSubstr(why));
    EXPECT_EQ(callee_->server().figures().calls, refused + 1);
    ExpectUnharmed();
  }
}

TEST_F(PeerSocketsTest, OtherBytesGoToTheOtherProtocolAndSilenceHoldsNobodyUp) {
  StartCallee();
  RawCaller silent(address_);
  RawCaller halfway(address_);
  ASSERT_TRUE(halfway.Write("hen"));
  RawCaller other(address_);
  ASSERT_TRUE(other.Write("PRI * HTTP/2.0"));
  ASSERT_TRUE(Eventually([this] { return callee_->other_connections() == 1; }));
  ASSERT_TRUE(halfway.Write("house"));
  ASSERT_TRUE(Eventually([this] { return callee_->other_connections() == 2; }));
  caller_.emplace(ring_, "a", SocketMember::Options{.listens = false}).Connect();
  ASSERT_TRUE(AwaitConnection());
  ExpectUnharmed();
}

TEST_F(PeerSocketsTest, ACallerThatReadsNoAnswersIsNoLongerRead) {
  constexpr int kFramesMax = 500;
  Start();
  ASSERT_TRUE(AwaitConnection());
  v1::PeerCall call;
  PeerRequestToProto(ReadOfKey(std::string(4000, 'k')), std::chrono::seconds(5), &call);
  std::string frame;
  for (int i = 0; i < 100; ++i) AppendField(v1::PeerFrame::kCallsFieldNumber, call, &frame);
  RawCaller raw(address_);
  ASSERT_TRUE(raw.Write(Opening()));
  int frames = 0;
  while (frames < kFramesMax && raw.WriteFrame(frame, std::chrono::milliseconds(500))) ++frames;
  EXPECT_LT(frames, kFramesMax / 2) << "200 MB of answers must not pile up";
  ExpectUnharmed();
}

TEST_F(PeerSocketsTest, TheCallersCertificateMustNameIt) {
  Start({.tls = certificates_.Naming("c")}, {.tls = certificates_.Naming("b")});
  EXPECT_TRUE(AwaitError("UNAUTHENTICATED: the caller's certificate does not name a"));
}

TEST_F(PeerSocketsTest, TheCalleesCertificateMustNameIt) {
  Start({.tls = certificates_.Naming("a")}, {.tls = certificates_.Naming("c")});
  EXPECT_TRUE(AwaitError("hostname mismatch"));
}

TEST_F(PeerSocketsTest, ACallerOfAForeignAuthorityIsRefused) {
  Start({.tls = certificates_.Naming("a", "foreign")}, {.tls = certificates_.Naming("b")});
  EXPECT_TRUE(AwaitError("unknown ca"));
  EXPECT_FALSE(callee_->server().IsConnected(caller_->id()));
}

TEST_F(PeerSocketsTest, ACalleeOfAForeignAuthorityIsRefused) {
  Start({.tls = certificates_.Naming("a")}, {.tls = certificates_.Naming("b", "foreign")});
  EXPECT_TRUE(AwaitError("certificate verify failed"));
}

TEST_F(PeerSocketsTest, ACertificateThatHasLapsedSinceItsHandshakeIsRefused) {
  StartCallee({.tls = certificates_.Naming("b")});
  callee_->server().OnCertificate([](const std::string& remote, const std::string& chain) {
    EXPECT_THAT(remote, ::testing::StartsWith("ipv4:127."));
    EXPECT_THAT(chain, HasSubstr("BEGIN CERTIFICATE"));
    return absl::UnavailableError("it has lapsed");
  });
  caller_.emplace(ring_, "a", SocketMember::Options{.tls = certificates_.Naming("a"), .listens = false}).Connect();
  EXPECT_TRUE(AwaitError("it has lapsed"));
}

TEST_F(PeerSocketsTest, APortWithTlsServesNoSocketWithout) {
  Start({}, {.tls = certificates_.Naming("b")});
  ASSERT_TRUE(Eventually([this] { return callee_->other_connections() > 0; }));
  EXPECT_FALSE(callee_->server().IsConnected(caller_->id()));
}

class Ending final : public FrameSocket::User {
 public:
  absl::Status OnFrame(std::string_view /*frame*/) override { return absl::InternalError("no frame was sent"); }
  void OnProgress() override {}
  void OnClosed(const absl::Status& end) override {
    why = end;
    closed.Set();
  }

  absl::Status why;
  Signal closed;
};

TEST(FrameSocketTest, IdleSidesKeepEachOtherAndASilentOneIsGivenUp) {
  constexpr Duration kInterval = std::chrono::milliseconds(5);
  SystemClock clock;
  LoopExecutor loop(clock, {});
  const std::array ends = {std::make_shared<Ending>(), std::make_shared<Ending>(), std::make_shared<Ending>()};
  std::array<int, 4> sockets{};
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, sockets.data()), 0);
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, sockets.data() + 2), 0);
  const FileDescriptor silent(sockets[3]);
  for (size_t i = 0; i < ends.size(); ++i) {
    // The socket with the silent peer has a longer timeout. When it expires, the two other sockets have long been idle.
    FrameSocket::Open(loop, clock, {FileDescriptor(sockets[i])}, ends[i], i == 2 ? 5 * kInterval : kInterval);
  }
  loop.Start();
  ASSERT_TRUE(ends[2]->closed.Await());
  EXPECT_THAT(ends[2]->why.ToString(), HasSubstr("UNAVAILABLE: the peer has sent nothing"));
  EXPECT_FALSE(ends[0]->closed.IsSet());
  EXPECT_FALSE(ends[1]->closed.IsSet());
  loop.Stop();
  loop.Join();
  EXPECT_TRUE(ends[0]->closed.IsSet()) << "a socket ends with its loop";
}

}  // namespace henge::contract::peer_sockets_test
