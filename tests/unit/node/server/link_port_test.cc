// The links between sites, on real sockets but without a node: messages, outages, certificates, garbage and shutdown.
#include "node/peer/links/link_port.h"

#include <gmock/gmock.h>
#include <grpcpp/create_channel.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <future>
#include <random>
#include <vector>

#include "absl/strings/str_cat.h"
#include "platform/runtime/system_clock.h"
#include "platform/tls/authority.h"
#include "platform/tls/tls_copy.h"
#include "tests/support/free_address.h"
#include "tests/support/short_certificate.h"
#include "tools/chaos/network/tcp_proxy.h"

namespace henge {
namespace link_port_test {

using chaos::LinkWay;
using chaos::TcpProxy;
using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::AllOf;
using ::testing::HasSubstr;
using Reply = absl::StatusOr<std::string>;

std::string Noise(size_t bytes) {
  std::mt19937_64 random(bytes);
  std::vector<uint64_t> words(bytes / sizeof(uint64_t) + 1);
  for (uint64_t& word : words) word = random();
  return {reinterpret_cast<const char*>(words.data()), bytes};
}

TEST(LinkCodecTest, CompressesWhatShrinksAndLeavesTheRest) {
  LinkCodec codec;
  for (const std::string& plain : {std::string(), std::string("beat"), Noise(5000), std::string(100'000, 'x')}) {
    const v1::LinkMessage message = codec.Pack(plain).value();
    EXPECT_EQ(message.plain_bytes(), plain.starts_with("xxx") ? plain.size() : 0);
    EXPECT_LE(message.body().size(), std::min<size_t>(plain.size(), 5000));
    EXPECT_EQ(codec.Unpack(message).value(), plain);
  }
}

TEST(LinkCodecTest, RefusesFalseAndExcessiveSizes) {
  LinkCodec codec;
  EXPECT_TRUE(codec.Pack(std::string(kLinkMessageBytesMax, 'x')).ok());
  EXPECT_TRUE(absl::IsInvalidArgument(codec.Pack(std::string(kLinkMessageBytesMax + 1, 'x')).status()));
  v1::LinkMessage message = codec.Pack(std::string(100'000, 'x')).value();
  for (const uint32_t claim : {99'999U, 100'001U}) {
    message.set_plain_bytes(claim);
    EXPECT_THAT(codec.Unpack(message).status().ToString(), HasSubstr("doesn't hold")) << claim;
  }
  message.set_plain_bytes(kLinkMessageBytesMax + 1);
  EXPECT_THAT(codec.Unpack(message).status().ToString(), HasSubstr("longer than a link's limit"));
}

class NoLog : public Tracer {
 public:
  bool Enabled(Severity) const override { return false; }
  void Event(Severity, std::string_view, std::initializer_list<TraceField>) override {}
};

// A link port whose handler echoes most requests. It refuses "garbage", delays its reply to "hold...", answers "who"
// with the caller's name, and answers "count..." with the request's size.
class Site {
 public:
  explicit Site(LinkPortOptions options = {}) {
    if (options.bytes_max == 0) options.bytes_max = size_t{128} << 20;
    listener_ = std::make_unique<Listener>(BindAddress(FreeAddress()).value(), ListenerLimits{1000}, clock_, log_,
                                           [](const absl::Status& why) { ADD_FAILURE() << why; });
    port_ = std::make_unique<LinkPort>(std::move(options), clock_);
    EXPECT_TRUE(port_->Serve(*listener_, std::bind_front(&Site::Handle, this)).ok());
    loop_.Start();
  }
  ~Site() { port_->Stop(); }

  const std::string& address() const { return listener_->address(); }
  LinkPort& port() { return *port_; }
  SiteLinks::Callback AwaitHeld() { return held_.get_future().get(); }

  std::future<Reply> Begin(const std::string& address, std::string request, Duration time = seconds(30)) {
    std::promise<Reply> reply;
    std::future<Reply> future = reply.get_future();
    port_->links().Call({"west", address}, std::move(request), clock_.Now() + time, loop_,
                        [this, reply = std::move(reply)](Reply result) mutable {
                          EXPECT_TRUE(loop_.OnLoop());
                          reply.set_value(std::move(result));
                        });
    return future;
  }
  // Makes a call. Returns the reply, or the error as text.
  std::string Ask(const std::string& address, std::string request, Duration time = seconds(30)) {
    const Reply reply = Begin(address, std::move(request), time).get();
    return reply.ok() ? *reply : reply.status().ToString();
  }

 private:
  void Handle(const std::optional<std::string>& caller, const std::string& request, SiteLinks::Callback reply) {
    if (request == "garbage") return reply(absl::InvalidArgumentError("no message of a link"));
    if (request.starts_with("hold")) return held_.set_value(std::move(reply));
    if (request == "who") return reply(caller.value_or("nobody"));
    reply(request.starts_with("count") ? absl::StrCat(request.size()) : request);
  }

  SystemClock clock_;
  NoLog log_;
  LoopExecutor loop_{clock_, {}};
  std::promise<SiteLinks::Callback> held_;
  std::unique_ptr<Listener> listener_;
  std::unique_ptr<LinkPort> port_;
};

milliseconds Since(std::chrono::steady_clock::time_point begun) {
  return std::chrono::duration_cast<milliseconds>(std::chrono::steady_clock::now() - begun);
}

TEST(LinkPortTest, MessagesOfEachSizeCrossInBothDirections) {
  Site east, west;
  EXPECT_EQ(east.Ask(west.address(), "who"), "nobody");
  for (const std::string& bytes : {std::string(), std::string(1 << 20, 'x'), Noise(kLinkMessageBytesMax)}) {
    EXPECT_TRUE(east.Ask(west.address(), bytes) == bytes) << bytes.size();
  }
}

TEST(LinkPortTest, SiteDialCountsInThePlaceOfTheAddress) {
  Site west;
  Site east({.dial = {{"west", west.address()}}});
  EXPECT_EQ(east.Ask(FreeAddress(), "hello"), "hello");
}

TEST(LinkPortTest, FailuresOfTheWaySayWhatToCheck) {
  Site east, west;
  EXPECT_THAT(east.Ask(FreeAddress(), "hello"), AllOf(HasSubstr("UNAVAILABLE"), HasSubstr("refuses connections")));
  const auto proxy = TcpProxy::Open(FreeAddress(), west.address()).value();
  proxy->Cut();
  EXPECT_THAT(east.Ask(proxy->address(), "hello", milliseconds(100)), HasSubstr("DEADLINE_EXCEEDED"));
  EXPECT_THAT(east.Ask(west.address(), "hold", milliseconds(300)), HasSubstr("has not answered in time"));
}

// Connections from before the end of the outage stay silent, like real connections whose TCP has backed off.
TEST(LinkPortTest, ANewConnectionTakesOverSoonAfterASilentCut) {
  Site east, west;
  const auto void_behind = TcpProxy::Open(FreeAddress(), west.address()).value();
  const auto way = TcpProxy::Open(FreeAddress(), void_behind->address()).value();
  ASSERT_EQ(east.Ask(way->address(), "before"), "before");
  void_behind->Cut();
  std::future<Reply> lost = east.Begin(way->address(), "lost");
  ASSERT_EQ(lost.wait_for(seconds(3)), std::future_status::timeout) << "silence alone ends no call";
  way->SetTarget(west.address());
  const auto healed = std::chrono::steady_clock::now();
  EXPECT_THAT(lost.get().status().ToString(), HasSubstr("was cut off"));
  EXPECT_EQ(east.Ask(way->address(), "after"), "after");
  EXPECT_LT(Since(healed), seconds(3));
}

TEST(LinkPortTest, ALargeMessageOnANarrowLinkIsNotTakenForACut) {
  Site east, west;
  const auto way = TcpProxy::Open(FreeAddress(), west.address()).value();
  way->SetRule(LinkWay::kForward, {.bytes_per_second = 100'000});
  EXPECT_EQ(east.Ask(way->address(), "count" + Noise(300'000)), "300005");
}

// The transfer takes about one second. With the fixed flow-control window that the node's other ports use, it would
// take nine seconds.
TEST(LinkPortTest, TheWindowGrowsToFillALongLink) {
  Site east, west;
  const auto way = TcpProxy::Open(FreeAddress(), west.address()).value();
  for (const LinkWay one : {LinkWay::kForward, LinkWay::kBackward}) way->SetRule(one, {.delay = milliseconds(80)});
  const std::string request = "count" + Noise(8 << 10);
  std::vector<std::future<Reply>> replies;
  replies.reserve(1000);
  for (int i = 0; i < 1000; ++i) replies.push_back(east.Begin(way->address(), request, seconds(6)));
  for (std::future<Reply>& reply : replies) ASSERT_EQ(reply.get().status(), absl::OkStatus());
}

TEST(LinkPortTest, GarbageEndsItsConnectionAlone) {
  Site east, west;
  std::future<Reply> open = east.Begin(west.address(), "hold");
  SiteLinks::Callback answer = west.AwaitHeld();
  v1::LinkMessage broken, refused, reply;
  broken.set_body(Noise(100));
  broken.set_plain_bytes(1000);
  refused.set_body("garbage");
  for (const v1::LinkMessage& message : {broken, refused}) {
    const auto channel = grpc::CreateChannel(west.address(), grpc::InsecureChannelCredentials());
    grpc::ClientContext context;
    EXPECT_FALSE(v1::Link::NewStub(channel)->Exchange(&context, message, &reply).ok());
    EXPECT_TRUE(channel->WaitForStateChange(GRPC_CHANNEL_READY, std::chrono::system_clock::now() + seconds(10)));
  }
  answer(std::string("still here"));
  EXPECT_EQ(open.get().value(), "still here");
}

TEST(LinkPortTest, CallsBeyondTheMemoryAreRefusedUntilThereIsRoom) {
  Site east;
  Site west({.bytes_max = size_t{16} << 20});
  const std::string large(size_t{10} << 20, 'x');
  std::future<Reply> first = east.Begin(west.address(), "hold" + large);
  SiteLinks::Callback answer = west.AwaitHeld();
  EXPECT_THAT(east.Ask(west.address(), "count" + large), AllOf(HasSubstr("UNAVAILABLE"), HasSubstr("network_memory")));
  EXPECT_EQ(east.Ask(west.address(), "small"), "small");
  answer(std::string());
  ASSERT_TRUE(first.get().ok());
  // A call counts against the server's limit until gRPC has released the call, so the next large call may be refused at
  // first.
  const auto begun = std::chrono::steady_clock::now();
  while (!east.Begin(west.address(), "count" + large).get().ok()) ASSERT_LT(Since(begun), seconds(10));
}

TEST(LinkPortTest, StopEndsTheCallsOfBothDirectionsAndWaitsForNoReply) {
  Site east, west;
  const auto cut = TcpProxy::Open(FreeAddress(), east.address()).value();
  cut->Cut();
  std::future<Reply> served = east.Begin(west.address(), "hold");
  std::future<Reply> sent = west.Begin(east.address(), "hold");
  std::future<Reply> waiting = west.Begin(cut->address(), "hello");
  SiteLinks::Callback late = west.AwaitHeld(), never = east.AwaitHeld();
  west.port().Stop();
  late(std::string("too late"));
  EXPECT_TRUE(absl::IsUnavailable(served.get().status()));
  EXPECT_THAT(sent.get().status().ToString(), HasSubstr("shutting down"));
  EXPECT_THAT(waiting.get().status().ToString(), HasSubstr("shutting down"));
  EXPECT_THAT(west.Ask(east.address(), "hello"), HasSubstr("shutting down"));
}

class LinkTlsTest : public ::testing::Test {
 protected:
  LinkTlsTest() {
    std::filesystem::create_directories(folder_);
    for (const char* authority : {"ours", "foreign"})
      EXPECT_TRUE(MakeAuthority(folder_ + authority, authority, 9).ok());
  }
  ~LinkTlsTest() override { std::filesystem::remove_all(folder_); }

  // Starts a site whose port trusts the authority "ours". With `expired`, the port goes on showing a certificate that
  // has expired since its start.
  std::unique_ptr<Site> Start(const std::string& name, const std::string& authority = "ours", bool expired = false) {
    const std::string prefix = absl::StrCat(folder_, name, copies_.size());
    EXPECT_TRUE(IssueCertificate(folder_ + authority, prefix, {name, {name}, 9}).ok());
    TlsTexts texts = ReadTlsFiles({prefix + ".crt", prefix + ".key", folder_ + "ours.crt"}).value();
    if (expired) SignAnew(prefix, folder_ + authority, -1);
    copies_.push_back(TlsCopy::Of(texts).value());
    texts.certificate = PemOf(prefix);
    auto site = std::make_unique<Site>(LinkPortOptions{{copies_.back()->files(), [texts] { return texts; }, nullptr}});
    EXPECT_TRUE(copies_.back()->Take(texts).ok());
    return site;
  }

  const std::string folder_ = absl::StrCat(::testing::TempDir(), "henge_links_", getpid(), "/");
  std::vector<std::unique_ptr<TlsCopy>> copies_;
};

TEST_F(LinkTlsTest, TheHandlerGetsTheNameInTheCallersCertificate) {
  EXPECT_EQ(Start("east")->Ask(Start("west")->address(), "who"), "east");
}

TEST_F(LinkTlsTest, ACallOutlastsHandshakesThatGetNoAnswer) {
  const auto east = Start("east"), west = Start("west");
  const auto way = TcpProxy::Open(FreeAddress(), west->address()).value();
  way->Cut();
  std::future<Reply> reply = east->Begin(way->address(), "who");
  ASSERT_EQ(reply.wait_for(seconds(3)), std::future_status::timeout) << reply.get().status();
  way->Heal();
  EXPECT_EQ(reply.get().value_or(""), "east");
}

TEST_F(LinkTlsTest, ACallerSaysWhatIsWrongWithTheCertificateOfThePort) {
  const auto east = Start("east");
  EXPECT_THAT(east->Ask(Start("west", "foreign")->address(), "who"),
              AllOf(HasSubstr("no trusted authority has signed it"), HasSubstr("henge pki issue --site west")));
  EXPECT_THAT(east->Ask(Start("north")->address(), "who"), HasSubstr("names \"north\", not \"west\""));
  const auto lapsed = Start("west", "ours", /*expired=*/true);
  // gRPC reloads the certificate's files within seconds, so the test polls.
  const auto begun = std::chrono::steady_clock::now();
  std::string answer;
  do {
    answer = Start("east")->Ask(lapsed->address(), "who");
  } while (answer == "east" && Since(begun) < seconds(20));
  EXPECT_THAT(answer, HasSubstr("shows a certificate that is refused, because it has expired"));
}

TEST_F(LinkTlsTest, ACallerSaysWhyThePortRefusesItsOwnCertificate) {
  const auto west = Start("west");
  EXPECT_THAT(Start("east", "foreign")->Ask(west->address(), "who"),
              HasSubstr("refuses this node's certificate, because no trusted authority"));
  EXPECT_THAT(Start("east", "ours", /*expired=*/true)->Ask(west->address(), "who"),
              AllOf(HasSubstr("because it has expired"), HasSubstr("henge pki issue --site east")));
}

TEST_F(LinkTlsTest, SitesWithAndWithoutEncryptionSaySo) {
  Site plain;
  const auto west = Start("west");
  EXPECT_THAT(plain.Ask(west->address(), "who"), HasSubstr("if it encrypts, give this node tls.site_cert"));
  EXPECT_THAT(west->Ask(plain.address(), "who"), HasSubstr("tls.site_cert"));
}

}  // namespace link_port_test
}  // namespace henge
