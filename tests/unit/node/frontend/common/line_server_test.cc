// A front end without gRPC gets the roles, TLS, limits and drain of the node, over real sockets.
#include "tests/unit/node/frontend/common/line_server.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <climits>
#include <csignal>
#include <filesystem>
#include <functional>

#include "node/server/listeners/listener.h"
#include "platform/net/host_port.h"
#include "platform/runtime/system_clock.h"
#include "platform/tls/authority.h"
#include "platform/tls/openssl_ptr.h"
#include "platform/tls/token.h"
#include "tests/unit/node/frontend/common/lone_node.h"

namespace henge::line_server_test {

using ::testing::HasSubstr;

constexpr auto kTimeout = std::chrono::seconds(20);
constexpr char kClosed[] = "(closed)";

// Talks to the server through OpenSSL's BIOs, with or without TLS. While it waits, it turns the server.
class LineClient {
 public:
  LineClient(const std::string& address, SSL_CTX* tls, std::function<void()> turn)
      : socket_(socket(AF_INET, SOCK_STREAM, 0)), turn_(std::move(turn)) {
    sockaddr_in to{.sin_family = AF_INET, .sin_port = htons(std::stoi(SplitHostPort(address).port))};
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    EXPECT_EQ(connect(socket_.get(), reinterpret_cast<const sockaddr*>(&to), sizeof(to)), 0);
    fcntl(socket_.get(), F_SETFL, O_NONBLOCK);
    BIO* const plain = BIO_new_socket(socket_.get(), BIO_NOCLOSE);
    stream_.reset(tls == nullptr ? plain : BIO_push(BIO_new_ssl(tls, /*client=*/1), plain));
  }

  bool Send(const std::string& text) {
    return Retry([&] { return BIO_write(stream_.get(), text.data(), static_cast<int>(text.size())); }) > 0;
  }
  // Ends in kClosed if the server closes the connection first.
  std::string Receive(std::ptrdiff_t lines) {
    std::string text;
    std::array<char, 1024> part{};
    while (std::count(text.begin(), text.end(), '\n') < lines) {
      const int got = Retry([&] { return BIO_read(stream_.get(), part.data(), part.size()); });
      if (got <= 0) return text + kClosed;
      text.append(part.data(), static_cast<size_t>(got));
    }
    return text;
  }
  std::string Ask(const std::string& lines) {
    return Send(lines) ? Receive(std::count(lines.begin(), lines.end(), '\n')) : kClosed;
  }

 private:
  int Retry(const std::function<int()>& attempt) {
    for (const auto until = std::chrono::steady_clock::now() + kTimeout; std::chrono::steady_clock::now() < until;) {
      ERR_clear_error();
      const int result = attempt();
      if (result > 0 || !BIO_should_retry(stream_.get())) return result;
      turn_();
      pollfd readable{socket_.get(), POLLIN, 0};
      poll(&readable, 1, 1);
    }
    ADD_FAILURE() << "the server neither answers nor closes";
    return 0;
  }

  const FileDescriptor socket_;
  const std::function<void()> turn_;
  BioPtr stream_;
};

class LineServerTest : public ::testing::Test {
 protected:
  LineServerTest() { std::signal(SIGPIPE, SIG_IGN); }

  void Listen(const ListenerLimits& limits = {.descriptor_bound = INT_MAX}, const TlsServer* tls = nullptr) {
    server_.emplace(*rig_.node, tls);
    listener_.emplace(*BindAddress("127.0.0.1:0"), limits, clock_, listener_log_,
                      [](const absl::Status& why) { ADD_FAILURE() << why; });
    ASSERT_TRUE(listener_->Start(server_->Protocol()).ok());
  }
  void Turn() {
    server_->Turn();
    rig_.loop.Run();
  }
  LineClient Connect(SSL_CTX* tls = nullptr) {
    return {listener_->address(), tls, [this] { Turn(); }};
  }

  AccessRulesPtr rules_ =
      *AccessRules::Make({{.name = "alice", .tokens = {HashToken("writes")}, .buckets = {{"default", Role::kWrite}}},
                          {.name = "bob", .tokens = {HashToken("reads")}, .buckets = {{"default", Role::kRead}}}});
  std::vector<std::string> denied_;
  frontend_test::LoneNode rig_{{.rules = [this] { return rules_; },
                                .audit =
                                    [this](const Caller& caller, const Need& need, const absl::Status&) {
                                      denied_.push_back(std::string(caller.name) + " " + std::string(need.request));
                                    }}};
  SystemClock clock_;
  coordinator_test::RecordingTracer listener_log_;
  std::optional<frontend_test::LineServer> server_;
  std::optional<Listener> listener_;
};

TEST_F(LineServerTest, EachRequestOfAPipelineHasTheRoleOfItsMoment) {
  Listen();
  LineClient client = Connect();
  EXPECT_EQ(client.Ask("GET k\nAUTH writes\nPUT k v\nAUTH reads\nPUT k w\nAUTH wrong\nGET k\n"),
            "UNAUTHENTICATED\nOK\nOK\nOK\nPERMISSION_DENIED\nOK\nUNAUTHENTICATED\n");
  EXPECT_EQ(client.Ask("AUTH reads\nGET k\n"), "OK\nv\n");
  EXPECT_THAT(denied_, ::testing::ElementsAre(" get", "bob put", " get"));
  rules_ = *AccessRules::Make({{.name = "alice"}});
  EXPECT_EQ(client.Ask("GET k\n"), "UNAUTHENTICATED\n") << "the token was withdrawn";
}

TEST_F(LineServerTest, AConnectionBeyondTheLimitIsToldInItsOwnProtocol) {
  Listen({.descriptor_bound = INT_MAX, .per_host = 1});
  LineClient first = Connect();
  EXPECT_EQ(first.Ask("AUTH reads\n"), "OK\n");
  LineClient second = Connect();
  EXPECT_THAT(second.Receive(2), ::testing::MatchesRegex("REFUSED .*connections_per_host.*\n.closed."));
  EXPECT_EQ(first.Ask("GET k\n"), "NOT_FOUND\n");
}

TEST_F(LineServerTest, ADrainAnswersWhatWasAdmittedAndThenCloses) {
  Listen();
  LineClient client = Connect();
  rig_.engine.hold_commits = true;
  ASSERT_TRUE(client.Send("AUTH writes\nPUT k v\n"));
  ASSERT_EQ(client.Receive(1), "OK\n");
  bool drained = false;
  rig_.node->Drain([&drained] { drained = true; });
  ASSERT_TRUE(client.Send("PUT late v\n"));
  Turn();
  EXPECT_FALSE(drained);
  rig_.engine.ReleaseCommits();
  EXPECT_EQ(client.Receive(2), "OK\nUNAVAILABLE\n");
  EXPECT_TRUE(drained);
  server_->Close();
  EXPECT_EQ(client.Receive(1), kClosed);
  EXPECT_EQ(Connect().Receive(1), kClosed);
}

class EncryptedLineServerTest : public LineServerTest {
 protected:
  using ContextPtr = std::unique_ptr<SSL_CTX, OpensslDelete<SSL_CTX_free>>;

  EncryptedLineServerTest() {
    std::filesystem::create_directories(directory_);
    for (const auto& [authority, client] : {std::pair{"ca", "alice"}, {"other", "bob"}}) {
      EXPECT_TRUE(MakeAuthority(Path(authority), authority, 10).ok());
      EXPECT_TRUE(IssueCertificate(Path(authority), Path(client), {client, {}, 10}).ok());
    }
    EXPECT_TRUE(IssueCertificate(Path("ca"), Path("node"), {"n1", {"127.0.0.1"}, 10}).ok());
  }
  ~EncryptedLineServerTest() override {
    listener_.reset();
    std::filesystem::remove_all(directory_);
  }

  std::string Path(const std::string& name) const { return directory_ + "/" + name; }
  TlsTexts Trusting(const std::string& authority) const {
    return *ReadTlsFiles({Path("node.crt"), Path("node.key"), Path(authority + ".crt")});
  }
  void ListenEncrypted(ClientCertificate certificate) {
    tls_.emplace(certificate);
    ASSERT_TRUE(tls_->Use(Trusting("ca")).ok());
    Listen({.descriptor_bound = INT_MAX, .encrypted = true}, &*tls_);
  }
  // `name` is that of the certificate; empty: none.
  LineClient ConnectAs(const std::string& name, int version = TLS1_3_VERSION) {
    const ContextPtr context(SSL_CTX_new(TLS_client_method()));
    SSL_CTX_set_max_proto_version(context.get(), version);
    SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
    EXPECT_EQ(SSL_CTX_load_verify_file(context.get(), Path("ca.crt").c_str()), 1);
    if (!name.empty()) {
      EXPECT_EQ(SSL_CTX_use_certificate_chain_file(context.get(), Path(name + ".crt").c_str()), 1);
      EXPECT_EQ(SSL_CTX_use_PrivateKey_file(context.get(), Path(name + ".key").c_str(), SSL_FILETYPE_PEM), 1);
    }
    return Connect(context.get());
  }

  const std::string directory_ = ::testing::TempDir() + "/lines_" + std::to_string(getpid());
  std::optional<TlsServer> tls_;
};

TEST_F(EncryptedLineServerTest, ACertificateNamesItsClientAndAllElseIsRefused) {
  ListenEncrypted(ClientCertificate::kRequired);
  EXPECT_EQ(ConnectAs("alice").Ask("PUT k v\n"), "OK\n");
  EXPECT_EQ(ConnectAs("bob").Ask("GET k\n"), kClosed) << "of another authority";
  EXPECT_EQ(ConnectAs("").Ask("AUTH reads\n"), kClosed);
  EXPECT_EQ(ConnectAs("alice", TLS1_2_VERSION).Ask("GET k\n"), kClosed);
  EXPECT_THAT(Connect().Ask("AUTH reads\n"), ::testing::EndsWith(kClosed)) << "without TLS";
}

TEST_F(EncryptedLineServerTest, WhereTokensCountAClientNeedsNoCertificate) {
  ListenEncrypted(ClientCertificate::kOptional);
  EXPECT_EQ(ConnectAs("").Ask("GET k\nAUTH reads\nGET k\n"), "UNAUTHENTICATED\nOK\nNOT_FOUND\n");
  EXPECT_EQ(ConnectAs("bob").Ask("GET k\n"), kClosed) << "one that it shows is checked";
}

TEST_F(EncryptedLineServerTest, NewFilesCountForNewConnectionsAndBrokenOnesForNone) {
  ListenEncrypted(ClientCertificate::kRequired);
  LineClient open = ConnectAs("alice");
  EXPECT_EQ(open.Ask("PUT k v\n"), "OK\n");
  TlsTexts broken = Trusting("other");
  broken.key = ReadTlsFiles({Path("bob.crt"), Path("bob.key"), ""})->key;
  EXPECT_THAT(std::string(tls_->Use(broken).message()), HasSubstr("can't use the key"));
  EXPECT_EQ(ConnectAs("alice").Ask("GET k\n"), "v\n");
  ASSERT_TRUE(tls_->Use(Trusting("other")).ok());
  EXPECT_EQ(ConnectAs("bob").Ask("GET k\n"), "v\n");
  EXPECT_EQ(ConnectAs("alice").Ask("GET k\n"), kClosed);
  EXPECT_EQ(open.Ask("GET k\n"), "v\n");
}

// The watch of certificates judges open connections by this text.
TEST_F(EncryptedLineServerTest, ASessionGivesTheCertificateOfItsClient) {
  TlsServer server(ClientCertificate::kRequired);
  EXPECT_EQ(server.Accept().status().code(), absl::StatusCode::kFailedPrecondition);
  ASSERT_TRUE(server.Use(Trusting("ca")).ok());
  TlsSession session = *server.Accept();
  EXPECT_EQ(session.ClientChain(), "");
  EXPECT_EQ(session.Send("early").code(), absl::StatusCode::kFailedPrecondition);

  const ContextPtr context(SSL_CTX_new(TLS_client_method()));
  ASSERT_EQ(SSL_CTX_use_certificate_chain_file(context.get(), Path("alice.crt").c_str()), 1);
  ASSERT_EQ(SSL_CTX_use_PrivateKey_file(context.get(), Path("alice.key").c_str(), SSL_FILETYPE_PEM), 1);
  const std::unique_ptr<SSL, OpensslDelete<SSL_free>> client(SSL_new(context.get()));
  SSL_set_bio(client.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  std::string plain;
  // A byte at a time, as TCP may bring them.
  const auto deliver = [&] {
    absl::Status status;
    for (char byte = 0; status.ok() && BIO_read(SSL_get_wbio(client.get()), &byte, 1) == 1;) {
      status = session.Receive({&byte, 1}, &plain);
    }
    const std::string answer = session.TakeOutput();
    BIO_write(SSL_get_rbio(client.get()), answer.data(), static_cast<int>(answer.size()));
    return status;
  };
  for (int flight = 0; flight < 3; ++flight) {
    SSL_connect(client.get());
    ASSERT_TRUE(deliver().ok());
  }
  EXPECT_EQ(session.ClientName(), "alice");
  EXPECT_EQ(session.ClientChain(), ReadTlsFiles({Path("alice.crt"), Path("alice.key"), ""})->certificate);
  session.Close();
  char byte = 0;
  ASSERT_TRUE(deliver().ok());
  EXPECT_EQ(SSL_get_error(client.get(), SSL_read(client.get(), &byte, 1)), SSL_ERROR_ZERO_RETURN);
  SSL_shutdown(client.get());
  EXPECT_EQ(deliver().code(), absl::StatusCode::kCancelled);
}

}  // namespace henge::line_server_test
