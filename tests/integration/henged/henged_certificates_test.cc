// Real nodes whose certificates change or expire while connections are open.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "henge/admin.h"
#include "henge/client.h"
#include "platform/tls/authority.h"
#include "platform/tls/credentials.h"
#include "platform/tls/token.h"
#include "tests/integration/harness/henged_cluster.h"
#include "tests/support/short_certificate.h"

namespace henge::chaos {
namespace henged_certificates_test {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

// Long enough to connect on a busy machine.
constexpr long kShortLifeSeconds = 6;

class HengedCertificates : public ::testing::Test {
 protected:
  void Start(int members, std::vector<std::string> flags = {}) {
    cluster_ = std::make_unique<HengedCluster>(members, std::move(flags));
    cluster_->UseTls();
    ASSERT_TRUE(cluster_->StartAll());
  }
  std::string Path(const std::string& name) const { return cluster_->scratch() / name; }
  void Issue(const std::string& authority, const std::string& name, const std::vector<std::string>& hosts = {}) const {
    ASSERT_TRUE(IssueCertificate(Path(authority), Path(name), {name, hosts, 10}).ok());
  }
  TlsOptions As(const std::string& name) const {
    return {cluster_->tls().ca, Path(name + ".crt"), Path(name + ".key")};
  }
  RawClient Raw(const std::string& name) const {
    const TlsOptions tls = As(name);
    return RawClient(cluster_->client_address(0), *MakeChannelCredentials({tls.certificate, tls.key, tls.ca}));
  }
  absl::StatusOr<Client> Sdk(const std::string& name, Millis timeout) const {
    ClientOptions options;
    options.tls = As(name);
    options.timeout = options.connect_timeout = timeout;
    return Client::Connect(cluster_->client_address(0), options);
  }
  // Replaces the file in one step.
  void Trust(const std::string& file, const std::string& pem) const {
    std::ofstream(Path("next")) << pem;
    std::filesystem::rename(Path("next"), Path(file + ".crt"));
  }
  bool AwaitLapse(int member, const std::string& name) {
    return HengedCluster::AwaitTrue([&] {
      return ::testing::Value(cluster_->process(member).Stderr(),
                              ::testing::ContainsRegex("CertificateLapsed[^\n]*\"" + name + "\""));
    });
  }

  std::unique_ptr<HengedCluster> cluster_;
};

TEST_F(HengedCertificates, AnOpenConnectionEndsWithItsCertificateAndARenewedOneGoesOn) {
  ASSERT_NO_FATAL_FAILURE(Start(1));
  ASSERT_TRUE(MakeAuthority(Path("middle"), "middle", 10).ok());
  Issue("middle", "below");
  for (const char* name : {"stream", "single", "idle", "renewed"}) Issue("clients-ca", name);
  for (const char* name : {"stream", "single", "idle", "renewed", "middle"}) {
    SignAnew(Path(name), Path("clients-ca"), kShortLifeSeconds);
  }
  std::ofstream(Path("below.crt"), std::ios::app) << PemOf(Path("middle"));
  auto stream = Sdk("stream", Millis(1000)), renewed = Sdk("renewed", Millis(20'000));
  ASSERT_TRUE(stream.ok() && renewed.ok());
  RawClient single = Raw("single"), below = Raw("below"), idle = Raw("idle");
  ASSERT_TRUE(stream->Put("k", "v").ok() && single.Put("a", "v").ok() && below.Put("b", "v").ok());
  ASSERT_TRUE(idle.channel()->WaitForConnected(std::chrono::system_clock::now() + std::chrono::seconds(10)));
  ASSERT_TRUE(renewed->Put("r", "v").ok());
  Issue("clients-ca", "renewed");

  for (const char* name : {"stream", "single", "below", "renewed"}) ASSERT_TRUE(AwaitLapse(0, name)) << name;
  EXPECT_THAT(cluster_->process(0).Stderr(), HasSubstr("an authority above it has expired"));
  EXPECT_FALSE(below.Put("b", "w").ok());
  EXPECT_FALSE(stream->Put("k", "w").ok());
  EXPECT_FALSE(single.Put("a", "w").ok());
  grpc::ClientContext context;
  v1::ClusterStateReply state;
  EXPECT_FALSE(single.admin().GetClusterState(&context, {}, &state).ok());
  const grpc::Status first_call = idle.Put("i", "v").status;
  EXPECT_EQ(first_call.error_code(), grpc::StatusCode::UNAVAILABLE);
  EXPECT_THAT(first_call.error_message(), HasSubstr("it has expired"));
  EXPECT_TRUE(renewed->Put("r", "w").ok());
}

TEST_F(HengedCertificates, AnAuthorityThatIsTakenAwayTakesItsConnectionsAlong) {
  ASSERT_NO_FATAL_FAILURE(Start(1));
  ASSERT_TRUE(MakeAuthority(Path("guests"), "guests", 10).ok());
  Issue("guests", "guest");
  const std::string own = PemOf(Path("clients-ca"));
  Trust("clients-ca", own + PemOf(Path("guests")));
  ASSERT_TRUE(cluster_->Start(0));
  RawClient guest = Raw("guest");
  ASSERT_TRUE(HengedCluster::AwaitTrue([&] { return guest.Put("k", "v").ok(); }));
  Trust("clients-ca", own);
  cluster_->process(0).Signal(SIGHUP);
  ASSERT_TRUE(AwaitLapse(0, "guest"));
  EXPECT_FALSE(guest.Get("k").ok());
  EXPECT_TRUE(HengedCluster::AwaitTrue([&] { return cluster_->client(0).Get("k").ok(); }));
}

TEST_F(HengedCertificates, AMemberWhoseCertificateExpiresIsCutOffUntilItHasANewOne) {
  ASSERT_NO_FATAL_FAILURE(Start(2));
  SignAnew(Path("n2-peer"), Path("peers-ca"), kShortLifeSeconds);
  ASSERT_TRUE(cluster_->Start(1));
  ASSERT_TRUE(cluster_->AwaitPeers(0, 1) && cluster_->AwaitPeers(1, 1));
  ASSERT_TRUE(AwaitLapse(0, "n2"));
  EXPECT_TRUE(cluster_->AwaitPeers(0, 0) && cluster_->AwaitPeers(1, 0)) << "in both directions";
  Issue("peers-ca", "n2-peer", {"n2"});
  EXPECT_TRUE(cluster_->AwaitPeers(0, 1) && cluster_->AwaitPeers(1, 1));
}

TEST_F(HengedCertificates, AReloadKeepsTheFilesWithWhichAMemberReachesTheOthers) {
  ASSERT_NO_FATAL_FAILURE(Start(2));
  HengedProcess& node = cluster_->process(0);
  const auto expect_refused = [&](const std::string& why) {
    node.Signal(SIGHUP);
    EXPECT_TRUE(node.AwaitStderr(why)) << node.Stderr();
  };
  ASSERT_TRUE(MakeAuthority(Path("foreign"), "foreign", 10).ok());
  Issue("foreign", "n1-peer", {"n1"});
  expect_refused("no trusted authority has signed it");
  Issue("peers-ca", "n1-peer");
  expect_refused("may not be used for a server");
  // The two nodes of this test share their file of authorities, so the second one must not see this.
  std::vector<std::string> flags = cluster_->Flags(1);
  std::filesystem::copy_file(Path("peers-ca.crt"), Path("kept.crt"));
  flags.push_back("--tls-peer-ca=" + Path("kept.crt"));
  cluster_->process(1).Kill();
  HengedProcess second(cluster_->scratch(), flags);
  ASSERT_TRUE(second.AwaitReady()) << second.Stderr();
  Trust("peers-ca", PemOf(Path("foreign")));
  Issue("foreign", "n1-peer", {"n1"});
  expect_refused("this node can't connect to n2");
  EXPECT_THAT(node.Stderr(), Not(HasSubstr("FilesTaken")));
  EXPECT_TRUE(cluster_->AwaitPeers(0, 1));

  // Nor does it take them while nobody can be asked.
  second.Signal(SIGSTOP);
  expect_refused("no other member answers");
  second.Signal(SIGCONT);

  // Both get the new authority and its certificates in one step.
  const std::string both = PemOf(Path("kept")) + PemOf(Path("foreign"));
  Issue("foreign", "n2-peer", {"n2"});
  Trust("peers-ca", both);
  Trust("kept", both);
  EXPECT_TRUE(node.AwaitStderr("FilesTaken") && second.AwaitStderr("FilesTaken"));
}

TEST_F(HengedCertificates, AFullPortAnswersInTlsAndTheAdviceNamesTheLimit) {
  cluster_ = std::make_unique<HengedCluster>(1, std::vector<std::string>{"--limits-connections-per-host=3"});
  cluster_->UseTls();
  ASSERT_TRUE(cluster_->Start(0));
  std::vector<RawClient> open;
  for (const char* name : {"a", "b", "c"}) {
    Issue("clients-ca", name);
    open.push_back(Raw(name));
    ASSERT_EQ(open.back().Status().name(), "n1");
  }
  const absl::Status refused = FetchNodeStatus(cluster_->client_address(0), {Millis(2000), cluster_->tls()}).status();
  EXPECT_THAT(std::string(refused.message()), AllOf(HasSubstr("too many connections"), Not(HasSubstr("encrypt"))));
}

TEST(HengedTokens, TheSchemeMayBeInAnyCase) {
  TempDir scratch;
  const std::string token = *MakeToken();
  std::ofstream(scratch / "access.toml") << "[app]\ntokens = [\"" << HashToken(token) << "\"]\nbuckets = {}\n";
  HengedCluster cluster(1, {"--access-file=" + scratch / "access.toml"});
  ASSERT_TRUE(cluster.Start(0));
  for (const std::string scheme : {"Bearer ", "bearer ", "BEARER  ", "Basic "}) {
    grpc::ClientContext context;
    context.AddMetadata("authorization", scheme + token);
    v1::ClusterStateReply reply;
    EXPECT_EQ(cluster.client(0).admin().GetClusterState(&context, {}, &reply).ok(), scheme != "Basic ") << scheme;
  }
}

}  // namespace henged_certificates_test
}  // namespace henge::chaos
