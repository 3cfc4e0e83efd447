// Real nodes that encrypt: who is let in, by either port.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <openssl/ssl.h>
#include <signal.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>

#include "henge/admin.h"
#include "henge/client.h"
#include "platform/os/file_descriptor.h"
#include "platform/os/file_limit.h"
#include "platform/tls/authority.h"
#include "platform/tls/token.h"
#include "tests/integration/harness/henge_command.h"
#include "tests/integration/harness/henged_cluster.h"
#include "tests/integration/harness/henged_process.h"
#include "tests/integration/harness/idle_crowd.h"
#include "tests/support/free_address.h"

namespace henge::chaos {
namespace henged_tls_test {

using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

class HengedTls : public ::testing::Test {
 protected:
  HengedTls() {
    for (const char* authority : {"clients", "peers"}) {
      EXPECT_TRUE(MakeAuthority(Path(authority), authority, 10).ok());
      Trust(authority, {authority});
    }
    Issue("clients", "alice", {});
    for (const std::string name : {"n1", "n2", "n3"}) {
      Issue("clients", name, {"127.0.0.1"}, /*any_loopback=*/true);
      Issue("peers", name + "-peer", {name});
    }
  }

  std::string Path(const std::string& name) const { return scratch_ / name; }

  // Tests listen on addresses of their own in 127.0.0.0/8.
  void Issue(const std::string& authority, const std::string& name, std::vector<std::string> hosts,
             bool any_loopback = false) {
    if (any_loopback) {
      addresses_.push_back(FreeAddress());
      hosts.push_back(HostOf(addresses_.size() - 1));
    }
    EXPECT_TRUE(IssueCertificate(Path(authority), Path(name), {name, hosts, 10}).ok());
  }

  // Lets the nodes and clients of one port trust `authorities`. Replaces the file in one step.
  void Trust(const std::string& port, const std::vector<std::string>& authorities) const {
    std::ofstream bundle(Path("next"));
    for (const std::string& authority : authorities) bundle << std::ifstream(Path(authority + ".crt")).rdbuf();
    bundle.close();
    std::filesystem::rename(Path("next"), Path(port + "-trust.crt"));
  }

  std::string HostOf(size_t i) const { return addresses_[i].substr(0, addresses_[i].rfind(':')); }

  std::vector<std::string> Flags(size_t i, const std::string& peer_certificate = "") {
    if (list_.empty()) {
      for (size_t m = 0; m < addresses_.size(); ++m) {
        list_ += (m > 0 ? ",n" : "n") + std::to_string(m + 1) + "=" + addresses_[m] + "/" + FreeAddress();
      }
    }
    const std::string name = "n" + std::to_string(i + 1);
    std::vector<std::string> flags = TlsFlags(name, peer_certificate.empty() ? name + "-peer" : peer_certificate);
    flags.push_back("--name=" + name);
    flags.push_back("--initial-cluster=" + list_);
    flags.push_back("--data-dir=" + Path(name + ".data"));
    return flags;
  }

  std::vector<std::string> TlsFlags(const std::string& name, const std::string& peer) const {
    return {"--tls-cert=" + Path(name + ".crt"),     "--tls-key=" + Path(name + ".key"),
            "--tls-ca=" + Path("clients-trust.crt"), "--tls-peer-cert=" + Path(peer + ".crt"),
            "--tls-peer-key=" + Path(peer + ".key"), "--tls-peer-ca=" + Path("peers-trust.crt")};
  }

  // Both the start and the check of the settings must say `why`.
  void ExpectRefusedStart(const std::vector<std::string>& settings, const std::string& why) const {
    for (const char* more : {"--log-level=info", "--check-config"}) {
      std::vector<std::string> flags = settings;
      flags.emplace_back(more);
      HengedProcess node(scratch_, flags);
      const auto exit = node.AwaitExit();
      EXPECT_EQ(exit.has_value() ? exit->code : -1, 1) << more;
      EXPECT_THAT(node.Stderr(), HasSubstr(why)) << more;
    }
  }

  ClientOptions As(const std::string& name) const {
    ClientOptions options;
    if (!name.empty()) options.tls = {Path("clients-trust.crt"), Path(name + ".crt"), Path(name + ".key")};
    options.connect_timeout = Millis(name == "alice" ? 20'000 : 500);
    options.timeout = Millis(20'000);
    return options;
  }

  std::string Read(const std::string& name) const {
    std::stringstream text;
    text << std::ifstream(Path(name)).rdbuf();
    return text.str();
  }

  // Whether the port of `host` at `address` lets a client in that shows the certificate `name`. Unlike the SDK, this
  // client shows one that has expired, too.
  bool LetsIn(const std::string& address, const std::string& host, const std::string& port, const std::string& name,
              std::chrono::milliseconds patience = std::chrono::seconds(10)) const {
    grpc::SslCredentialsOptions files;
    files.pem_root_certs = Read(port + "-trust.crt");
    files.pem_private_key = Read(name + ".key");
    files.pem_cert_chain = Read(name + ".crt");
    grpc::ChannelArguments arguments;
    arguments.SetSslTargetNameOverride(host);
    arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    const auto channel = grpc::CreateCustomChannel(address, grpc::SslCredentials(files), arguments);
    return channel->WaitForConnected(std::chrono::system_clock::now() + patience);
  }

  TempDir scratch_;
  std::vector<std::string> addresses_;
  std::string list_;
};

// A refused connection never comes up; this is how long a test looks.
constexpr auto kRefusedTime = std::chrono::seconds(1);

TEST_F(HengedTls, AClusterServesClientsWithACertificateAndNoOthers) {
  std::vector<std::unique_ptr<HengedProcess>> nodes;
  for (size_t i = 0; i < 3; ++i) nodes.push_back(std::make_unique<HengedProcess>(scratch_, Flags(i)));
  for (const auto& node : nodes) ASSERT_TRUE(node->AwaitReady()) << node->Stderr();
  auto alice = Client::Connect(addresses_[0], As("alice"));
  ASSERT_TRUE(alice.ok()) << alice.status();
  EXPECT_TRUE(alice->Put("k", "v").ok());
  EXPECT_EQ(alice->Get("k")->values, std::vector<std::string>{"v"});
  const ClientOptions options = As("alice");
  EXPECT_TRUE(FetchNodeStatus(addresses_[1], {Millis(5000), options.tls}).ok());
  EXPECT_TRUE(CreateBucket(addresses_[2], {.name = "carts"}, {Millis(5000), options.tls}).ok());
  EXPECT_TRUE(nodes[2]->AwaitStderr("\"principal\":\"alice\"")) << "the audit log names who changes the cluster";
  EXPECT_FALSE(Client::Connect(addresses_[0], As("")).ok()) << "without encryption";
  // A certificate between members is none for clients.
  EXPECT_FALSE(Client::Connect(addresses_[0], As("n1-peer")).ok());
}

TEST_F(HengedTls, ARefusedClientLearnsWhichOptionToLookAt) {
  HengedProcess node(scratch_, Flags(0));
  ASSERT_TRUE(node.AwaitListening()) << node.Stderr();
  const std::string ca = "--tls-ca=" + Path("clients-trust.crt");
  const auto as = [this](const std::string& name) {
    return std::vector<std::string>{"--tls-cert=" + Path(name + ".crt"), "--tls-key=" + Path(name + ".key")};
  };
  const std::pair<std::vector<std::string>, std::string> refusals[] = {
      {{}, "Perhaps it expects encryption (TLS)"},
      {{ca}, "Perhaps it asks clients for a certificate"},
      {{ca, as("n1-peer")[0], as("n1-peer")[1]}, "Perhaps it doesn't trust the certificate of this client"},
      {{"--tls-ca=" + Path("peers-trust.crt"), as("alice")[0], as("alice")[1]}, "Name the authorities"}};
  for (const auto& [options, advice] : refusals) {
    for (const char* command : {"scan", "status"}) {
      std::vector<std::string> arguments = options;
      arguments.insert(arguments.end(), {"--timeout=1s", command});
      const HengeResult said = Henge(node.client_address(), arguments);
      EXPECT_EQ(said.code, cli::ExitCode::kUnavailable);
      EXPECT_THAT(said.err, HasSubstr(advice)) << command;
    }
  }
}

// gRPC has a log of its own, which only the program may silence.
TEST_F(HengedTls, TheCommandWritesNoLinesOfALibrary) {
  HengedProcess node(scratch_, Flags(0));
  ASSERT_TRUE(node.AwaitListening()) << node.Stderr();
  const auto said = [&](const std::string& environment) {
    const std::string file = Path("said");
    const std::string command = environment + " " + HENGE_BINARY + " -t 1s -e " + node.client_address() + " --tls-ca " +
                                Path("peers-trust.crt") + " scan 2>" + file;
    EXPECT_NE(std::system(command.c_str()), 0);
    return Read("said");
  };
  EXPECT_THAT(said(""), AllOf(StartsWith("henge: UNAVAILABLE"), Not(HasSubstr("ssl_transport_security"))));
  EXPECT_THAT(said("GRPC_VERBOSITY=INFO"), HasSubstr("ssl_transport_security"));
}

// Says what the start says.
TEST_F(HengedTls, ACheckOfTheSettingsFindsFilesThatAStartRefuses) {
  std::filesystem::permissions(Path("n1.key"), std::filesystem::perms::others_read, std::filesystem::perm_options::add);
  ExpectRefusedStart(Flags(0), "other users can read or change " + Path("n1.key"));
}

// Whether a client that knows nothing newer than `version` gets a connection.
bool Encrypts(const std::string& address, int version) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  EXPECT_EQ(SSL_CTX_set_max_proto_version(context.get(), version), 1);
  const std::unique_ptr<BIO, decltype(&BIO_free_all)> connection(BIO_new_ssl_connect(context.get()), BIO_free_all);
  BIO_set_conn_hostname(connection.get(), address.c_str());
  return BIO_do_handshake(connection.get()) == 1;
}

TEST_F(HengedTls, BothPortsNeedTls13) {
  HengedProcess node(scratch_, Flags(0));
  ASSERT_TRUE(node.AwaitListening()) << node.Stderr();
  for (const std::string& address : {node.client_address(), node.peer_address()}) {
    EXPECT_TRUE(Encrypts(address, TLS1_3_VERSION)) << address;
    EXPECT_FALSE(Encrypts(address, TLS1_2_VERSION)) << address;
  }
}

// The node would need several seconds to let all of them in first.
TEST_F(HengedTls, ACommandIsLetInBeforeTheCrowdThatWaits) {
  constexpr int kCrowd = 1200;
  ASSERT_GT(RaiseFileLimit(), 2 * kCrowd) << "this test needs more open files itself";
  HengedProcess node(scratch_, Flags(0));
  ASSERT_TRUE(node.AwaitListening()) << node.Stderr();
  const std::vector<FileDescriptor> crowd = OpenIdle(node.client_address(), kCrowd);
  const auto status = FetchNodeStatus(node.client_address(), {Millis(3000), As("alice").tls});
  EXPECT_TRUE(status.ok()) << status.status();
}

// scripts/measure/overload relies on these clients.
TEST_F(HengedTls, IdleClientsComeBackAfterARestart) {
  constexpr int kClients = 5;
  const auto crowd = IdleCrowd::Make(addresses_[0], kClients, As("alice").tls);
  ASSERT_TRUE(crowd.ok()) << crowd.status();
  const auto await_connected = [&](size_t count) {
    return HengedCluster::AwaitTrue([&] {
      (*crowd)->Run(std::chrono::milliseconds(10));
      return (*crowd)->connected() == count;
    });
  };
  for (int round = 0; round < 2; ++round) {
    HengedProcess node(scratch_, Flags(0));
    ASSERT_TRUE(node.AwaitListening()) << node.Stderr();
    EXPECT_TRUE(await_connected(kClients)) << (*crowd)->last_error();
    node.Kill();
    EXPECT_TRUE(await_connected(0));
  }
}

TEST_F(HengedTls, AMemberDoesNotStartWithTheCertificateOfAnotherOne) {
  ExpectRefusedStart(Flags(1, "n3-peer"), Path("n3-peer.crt") + " does not name n2");
}

// A node without a name in its settings doesn't check its own certificate. The others do.
TEST_F(HengedTls, MembersLetANodeInOnlyByTheCertificateThatNamesIt) {
  const std::string ports[] = {FreeAddress(), FreeAddress()};
  const auto flags = [&](size_t i, const std::string& certificate, std::vector<std::string> all) {
    const std::string name = "n" + std::to_string(i + 1);
    for (const std::string& flag : TlsFlags(name, certificate)) all.push_back(flag);
    all.insert(all.end(),
               {"--client-listen=" + addresses_[i], "--peer-listen=" + ports[i], "--data-dir=" + Path(name + ".data")});
    return all;
  };
  const std::string join = "--join=" + ports[0];
  HengedProcess first(scratch_, flags(0, "n1-peer", {"--name=n1"}));
  ASSERT_TRUE(first.AwaitReady()) << first.Stderr();
  HengedProcess stranger(scratch_, flags(1, "n3-peer", {join}));
  const auto exit = stranger.AwaitExit();
  ASSERT_TRUE(exit.has_value());
  EXPECT_NE(exit->code, 0);
  EXPECT_THAT(stranger.Stderr(), HasSubstr("does not name it"));

  HengedProcess second(scratch_, flags(1, "n2-peer", {join, "--name=n2"}));
  EXPECT_TRUE(second.AwaitStderr("Joined")) << second.Stderr();
  ASSERT_TRUE(second.AwaitReady()) << second.Stderr();
  second.Kill();

  HengedProcess liar(scratch_, flags(1, "n3-peer", {join}));
  ASSERT_TRUE(liar.AwaitListening()) << liar.Stderr();
  EXPECT_TRUE(first.AwaitStderr("certificate does not name n2")) << first.Stderr();
  EXPECT_TRUE(liar.AwaitStderr("PeerRefused")) << liar.Stderr();
  EXPECT_THAT(liar.Stderr(), Not(HasSubstr("GivenUp"))) << "it is still a member, and its data counts";
}

TEST_F(HengedTls, AClientsCertificateDoesNotOpenThePeerPort) {
  HengedProcess node(scratch_, Flags(0));
  ASSERT_TRUE(node.AwaitListening()) << node.Stderr();
  EXPECT_TRUE(LetsIn(node.peer_address(), "n1", "peers", "n2-peer"));
  EXPECT_FALSE(LetsIn(node.peer_address(), "n1", "peers", "alice", kRefusedTime));
}

TEST_F(HengedTls, AnExpiredCertificateOpensNoPortAndTheLogSaysSo) {
  EXPECT_TRUE(IssueCertificate(Path("clients"), Path("late"), {"late", {}, -1}).ok());
  EXPECT_TRUE(IssueCertificate(Path("peers"), Path("late-peer"), {"n3", {"n3"}, -1}).ok());
  // The log says it once a minute, so each port gets a node of its own.
  HengedProcess first(scratch_, Flags(0));
  HengedProcess second(scratch_, Flags(1));
  ASSERT_TRUE(first.AwaitListening()) << first.Stderr();
  ASSERT_TRUE(second.AwaitListening()) << second.Stderr();
  EXPECT_TRUE(LetsIn(first.client_address(), "127.0.0.1", "clients", "alice"));
  EXPECT_TRUE(LetsIn(second.peer_address(), "n2", "peers", "n3-peer"));
  EXPECT_THAT(first.Stderr() + second.Stderr(), Not(HasSubstr("CertificateRefused")));
  EXPECT_FALSE(LetsIn(first.client_address(), "127.0.0.1", "clients", "late", kRefusedTime));
  EXPECT_TRUE(first.AwaitStderr("a certificate that has expired")) << first.Stderr();
  EXPECT_FALSE(LetsIn(second.peer_address(), "n2", "peers", "late-peer", kRefusedTime));
  EXPECT_TRUE(second.AwaitStderr("a certificate that has expired")) << second.Stderr();
}

TEST_F(HengedTls, AnAccessFileKnowsClientsByCertificateOrToken) {
  const std::string token = *MakeToken();
  ASSERT_TRUE(WriteTokenFile(Path("app.token"), token).ok());
  std::ofstream(Path("access.toml")) << "[alice]\nbuckets = { default = \"write\" }\n[app]\ntokens = [\""
                                     << HashToken(token) << "\"]\nbuckets = { default = \"read\" }\n";
  std::vector<std::string> flags = TlsFlags("n1", "n1-peer");
  for (const std::string& more : {"--client-listen=" + addresses_[0], "--peer-listen=" + FreeAddress(),
                                  "--data-dir=" + Path("data"), "--access-file=" + Path("access.toml")}) {
    flags.push_back(more);
  }
  HengedProcess node(scratch_, flags);
  ASSERT_TRUE(node.AwaitReady()) << node.Stderr();
  auto alice = Client::Connect(addresses_[0], As("alice"));
  ASSERT_TRUE(alice.ok()) << alice.status();
  EXPECT_TRUE(alice->Put("k", "v").ok());
  ClientOptions by_token = As("alice");
  by_token.tls.certificate = by_token.tls.key = "";
  EXPECT_EQ(Client::Connect(addresses_[0], by_token).status().code(), absl::StatusCode::kUnauthenticated);
  by_token.token_file = Path("app.token");
  auto app = Client::Connect(addresses_[0], by_token);
  ASSERT_TRUE(app.ok()) << app.status();
  EXPECT_EQ(app->Get("k")->values, std::vector<std::string>{"v"});
  EXPECT_EQ(app->Put("k", "w").status.code(), absl::StatusCode::kPermissionDenied);
  EXPECT_FALSE(Client::Connect(addresses_[0], As("n1-peer")).ok()) << "a certificate of another authority";
}

// A cluster whose operator replaces files while a client writes.
class HengedTlsRotation : public HengedTls {
 protected:
  void StartAll() {
    for (size_t i = 0; i < 3; ++i) nodes_.push_back(std::make_unique<HengedProcess>(scratch_, Flags(i)));
    for (const auto& node : nodes_) ASSERT_TRUE(node->AwaitReady()) << node->Stderr();
  }

  // Changes files, and waits until each node has taken them for both ports.
  void Change(const std::function<void()>& change) {
    std::vector<size_t> logged;
    logged.reserve(nodes_.size());
    for (const auto& node : nodes_) logged.push_back(node->Stderr().size());
    change();
    for (const auto& node : nodes_) node->Signal(SIGHUP);
    for (size_t i = 0; i < nodes_.size(); ++i) {
      EXPECT_TRUE(HengedCluster::AwaitTrue([&] {
        const std::string news = nodes_[i]->Stderr().substr(logged[i]);
        const size_t first = news.find("FilesTaken");
        return first != std::string::npos && news.find("FilesTaken", first + 1) != std::string::npos;
      })) << nodes_[i]->Stderr();
    }
  }

  void IssueAll(const std::string& clients, const std::string& peers) {
    Issue(clients, "alice", {});
    for (size_t i = 0; i < 3; ++i) {
      const std::string name = "n" + std::to_string(i + 1);
      Issue(clients, name, {HostOf(i)});
      Issue(peers, name + "-peer", {name});
    }
  }

  // How many nodes let a new client in that has this certificate, and trusts only `authority`.
  long Serving(const std::string& name, const std::string& authority) {
    ClientOptions options = As(name);
    options.tls.ca = Path(authority + ".crt");
    options.connect_timeout = Millis(1000);
    options.endpoints_only = true;
    return std::count_if(addresses_.begin(), addresses_.end(),
                         [&](const std::string& address) { return Client::Connect(address, options).ok(); });
  }

  bool AllConnected(const AdminOptions& options) const {
    return std::all_of(addresses_.begin(), addresses_.end(), [&](const std::string& address) {
      const auto status = FetchNodeStatus(address, options);
      return status.ok() && std::all_of(status->peers.begin(), status->peers.end(),
                                        [](const PeerView& peer) { return peer.connected; });
    });
  }

  std::vector<std::unique_ptr<HengedProcess>> nodes_;
};

TEST_F(HengedTlsRotation, AuthoritiesAreReplacedWithoutARefusedRequest) {
  StartAll();
  auto alice = Client::Connect(addresses_[0], As("alice"));
  ASSERT_TRUE(alice.ok()) << alice.status();
  std::atomic<bool> stop = false;
  std::string first_error;
  std::thread load([&] {
    for (int i = 0; !stop && first_error.empty(); ++i) {
      const WriteResult result = alice->Put("k" + std::to_string(i % 100), "v");
      if (!result.ok()) first_error = result.status.ToString();
      std::this_thread::sleep_for(std::chrono::milliseconds(1));  // the load, not a wait
    }
  });
  ASSERT_TRUE(MakeAuthority(Path("clients2"), "clients2", 10).ok());
  ASSERT_TRUE(MakeAuthority(Path("peers2"), "peers2", 10).ok());
  Issue("clients", "old", {});
  Issue("clients2", "new", {});
  Change([this] {
    Trust("clients", {"clients", "clients2"});
    Trust("peers", {"peers", "peers2"});
  });
  EXPECT_TRUE(HengedCluster::AwaitTrue([this] { return Serving("new", "clients") == 3; })) << "both are trusted";
  Change([this] { IssueAll("clients2", "peers2"); });
  EXPECT_TRUE(HengedCluster::AwaitTrue([this] { return Serving("old", "clients2") == 3; }))
      << "new certificates are shown";
  Change([this] {
    Trust("clients", {"clients2"});
    Trust("peers", {"peers2"});
  });
  EXPECT_TRUE(HengedCluster::AwaitTrue([this] { return Serving("old", "clients2") == 0; })) << "the old one has gone";
  // The connections between members outlived all that. New ones need what each side has read since.
  const AdminOptions admin(Millis(5000), As("alice").tls);
  for (size_t i = 0; i < nodes_.size(); ++i) {
    nodes_[i]->Kill();
    nodes_[i] = std::make_unique<HengedProcess>(scratch_, Flags(i));
    ASSERT_TRUE(nodes_[i]->AwaitReady()) << nodes_[i]->Stderr();
    EXPECT_TRUE(HengedCluster::AwaitTrue([&] { return AllConnected(admin); })) << i;
  }
  stop = true;
  load.join();
  EXPECT_EQ(first_error, "");
}

TEST_F(HengedTlsRotation, AKeyWithoutItsCertificateClosesNoPort) {
  StartAll();
  std::filesystem::copy_file(Path("alice.key"), Path("n1.key"), std::filesystem::copy_options::overwrite_existing);
  nodes_[0]->Signal(SIGHUP);
  ASSERT_TRUE(nodes_[0]->AwaitStderr("FilesRefused"));
  // For longer than gRPC takes to read files again.
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(3);
  while (std::chrono::steady_clock::now() < until) ASSERT_EQ(Serving("alice", "clients"), 3);
}

TEST_F(HengedTls, WithoutEncryptionANodeListensOnItsOwnMachineOnly) {
  HengedProcess open(scratch_, {"--data-dir=" + Path("open"), "--client-listen=0.0.0.0:0"});
  const auto exit = open.AwaitExit();
  ASSERT_TRUE(exit.has_value());
  EXPECT_NE(exit->code, 0);
  EXPECT_THAT(open.Stderr(), HasSubstr("insecure_any_address"));
}

TEST_F(HengedTls, OneAuthorityForClientsAndMembersIsAWarning) {
  std::vector<std::string> flags = Flags(0);
  HengedProcess apart(scratch_, flags);
  ASSERT_TRUE(apart.AwaitListening()) << apart.Stderr();
  EXPECT_THAT(apart.Stderr(), Not(HasSubstr("AuthoritiesShared")));
  apart.Kill();
  flags.push_back("--tls-ca=" + Path("peers-trust.crt"));  // the last one counts
  HengedProcess shared(scratch_, flags);
  EXPECT_TRUE(shared.AwaitStderr("AuthoritiesShared")) << shared.Stderr();
}

TEST_F(HengedTls, AnEncryptedPortThatAsksClientsForNothingIsNotForOthers) {
  const std::vector<std::string> flags = {"--data-dir=" + Path("open"), "--client-listen=0.0.0.0:0",
                                          "--peer-listen=" + FreeAddress(), "--tls-cert=" + Path("n1.crt"),
                                          "--tls-key=" + Path("n1.key")};
  HengedProcess open(scratch_, flags);
  const auto exit = open.AwaitExit();
  ASSERT_TRUE(exit.has_value());
  EXPECT_NE(exit->code, 0);
  EXPECT_THAT(open.Stderr(), HasSubstr("give tls.ca or access_file"));
  std::vector<std::string> allowed = flags;
  allowed.push_back("--insecure-any-address=yes");
  HengedProcess told(scratch_, allowed);
  ASSERT_TRUE(told.AwaitListening()) << told.Stderr();
  EXPECT_THAT(told.Stderr(), HasSubstr("ListensToEverybody"));
}

}  // namespace henged_tls_test
}  // namespace henge::chaos
