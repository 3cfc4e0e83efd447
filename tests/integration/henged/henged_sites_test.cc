// Real clusters as sites: their link ports, certificates and roles, and the waits of clients for another site.
#include <gmock/gmock.h>
#include <grpcpp/generic/generic_stub.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <future>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/ring/cluster_state.h"
#include "henge/client.h"
#include "henge/diagnosis.h"
#include "henge/sites.h"
#include "henge/v1/sites.grpc.pb.h"
#include "platform/tls/authority.h"
#include "platform/tls/credentials.h"
#include "platform/tls/token.h"
#include "tests/integration/harness/henge_command.h"
#include "tests/integration/harness/henged_cluster.h"
#include "tests/support/free_address.h"
#include "tests/support/short_certificate.h"
#include "tools/resp/resp_connection.h"

namespace henge::chaos {
namespace henged_sites_test {

using std::chrono::seconds;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;
using Order = SitesOrder::Action;

constexpr seconds kAdmin(10);  // the timeout of an operator's call

// A cluster of one node.
struct Site {
  std::string clients = FreeAddress();
  std::string peers = FreeAddress();
  std::string redis = FreeAddress();
  std::string link = FreeAddress();
  TempDir scratch = {};
  std::unique_ptr<HengedProcess> node = {};

  absl::StatusOr<SitesView> Take(const SitesOrder& order) const { return OrderSites(clients, order, kAdmin); }

  // Returns this site's view of the other site.
  SitesView::OfSite Other() const {
    const SitesView view = Take({}).value_or(SitesView());
    const auto other = std::ranges::find(view.sites, false, &SitesView::OfSite::is_self);
    return other == view.sites.end() ? SitesView::OfSite() : *other;
  }
  bool Serves(size_t shared_buckets) const {
    const SitesView view = Take({}).value_or(SitesView());
    return view.buckets.size() == shared_buckets &&
           std::ranges::count(view.buckets, true, &SitesView::OfBucket::loading) == 0;
  }
  RespConnection Redis() const { return RespConnection::Open({redis}, seconds(10)).value(); }
};

// Runs a Redis command. Returns the text of a string or an error, or the digits of an integer.
std::string Ask(RespConnection& redis, const std::vector<std::string>& words) {
  const absl::StatusOr<RespValue> reply = redis.Call(words, seconds(20));
  if (!reply.ok()) return "no reply";
  return reply->kind == RespValue::Kind::kInteger ? std::to_string(reply->integer) : reply->text;
}

grpc::StatusCode CodeOfReflection(const std::shared_ptr<grpc::Channel>& channel) {
  grpc::ClientContext context;
  v1::LinkProbe request, reply;
  std::promise<grpc::StatusCode> code;
  grpc::TemplatedGenericStub<v1::LinkProbe, v1::LinkProbe>(channel).UnaryCall(
      &context, "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", {}, &request, &reply,
      [&code](const grpc::Status& status) { code.set_value(status.error_code()); });
  return code.get_future().get();
}

class HengedSites : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(Henge("", {"pki", "init", "--dir", pki_.path()}).code, cli::ExitCode::kOk);
    for (const char* name : {"east", "west"}) Issue(name);
  }

  void Issue(const std::string& name) const {
    ASSERT_EQ(Henge("", {"pki", "issue", "--site", name, "--dir", pki_.path()}).code, cli::ExitCode::kOk);
  }
  std::vector<std::string> Flags(const Site& site, const std::string& certificate, const std::string& trusted) const {
    return {"--data-dir=" + (site.scratch / "data"),
            "--shards=2",
            "--client-listen=" + site.clients,
            "--peer-listen=" + site.peers,
            "--resp-listen=" + site.redis,
            "--site-listen=" + site.link,
            "--tls-site-cert=" + (pki_ / (certificate + ".crt")),
            "--tls-site-key=" + (pki_ / (certificate + ".key")),
            "--tls-site-ca=" + (pki_ / (trusted + ".crt"))};
  }
  void Start(Site& site, const std::string& certificate, const std::string& trusted = "sites-ca") const {
    site.node.reset();
    site.node = std::make_unique<HengedProcess>(site.scratch, Flags(site, certificate, trusted));
    ASSERT_TRUE(site.node->AwaitReady()) << site.node->Stderr();
  }

  // Runs all but the last step by which the site west joins the site east. Returns the ticket that the last step needs.
  absl::StatusOr<std::string> Admit(const std::string& address) const {
    HENGE_ASSIGN_OR_RETURN(const SitesView invited, east_.Take({Order::kInvite}));
    HENGE_ASSIGN_OR_RETURN(const SitesView applied, west_.Take({Order::kApply, "west", {}, invited.ticket}));
    HENGE_ASSIGN_OR_RETURN(const SitesView added, east_.Take({Order::kAdd, "west", {address}, applied.ticket}));
    return added.ticket;
  }
  void Join() {
    ASSERT_NO_FATAL_FAILURE(Start(east_, "east-site"));
    ASSERT_NO_FATAL_FAILURE(Start(west_, "west-site"));
    ASSERT_EQ(east_.Take({Order::kInit, "east", {east_.link}}).status(), absl::OkStatus());
    const absl::StatusOr<std::string> ticket = Admit(west_.link);
    ASSERT_EQ(ticket.status(), absl::OkStatus());
    ASSERT_EQ(west_.Take({Order::kJoin, "west", {}, *ticket}).status(), absl::OkStatus());
    ASSERT_TRUE(AwaitLink());
  }
  bool AwaitLink() const {
    return HengedCluster::AwaitTrue([this] { return east_.Other().connected && west_.Other().connected; });
  }
  void Share(BucketOptions bucket) {
    bucket.shared = true;
    ASSERT_EQ(CreateBucket(east_.clients, bucket, kAdmin).status(), absl::OkStatus());
    ++shared_;
    ASSERT_TRUE(HengedCluster::AwaitTrue([this] { return east_.Serves(shared_) && west_.Serves(shared_); }));
  }
  static void ExpectLinkError(const Site& site, const std::string& text) {
    EXPECT_TRUE(HengedCluster::AwaitTrue([&] { return absl::StrContains(site.Other().link_error, text); }))
        << "\"" << text << "\" is not in: " << site.Other().link_error;
  }

  TempDir pki_;
  Site east_;
  Site west_;
  size_t shared_ = 0;
};

TEST_F(HengedSites, AWriteThatNamesSitesIsAtTheOtherOneOrSaysThatItIsNot) {
  ASSERT_NO_FATAL_FAILURE(Join());
  ASSERT_NO_FATAL_FAILURE(Share({.name = "carts"}));
  Client east = Client::Connect(east_.clients).value(), west = Client::Connect(west_.clients).value();
  const WriteResult put = east.Put("k", std::string(10'000, 'v'), {}, {.bucket = "carts", .sites = 1});
  ASSERT_EQ(put.status, absl::OkStatus());
  EXPECT_EQ(put.facts.sites, 1U);
  EXPECT_EQ(west.Get("k", {.bucket = "carts"})->values, std::vector{std::string(10'000, 'v')});
  EXPECT_THAT(Henge(west_.clients, {"delete", "k", "--bucket=carts", "--sites=1"}).out, HasSubstr("at 1 other site"));
  EXPECT_FALSE(east.Get("k", {.bucket = "carts"})->found());

  const ClusterState seen = ClusterState::Decode(FetchClusterState(east_.clients, kAdmin)->state).value();
  EXPECT_FALSE(seen.FindBucket("carts")->shared()) << "clients of earlier releases must be able to read the state";

  west_.node->Signal(SIGTERM);
  EXPECT_EQ(west_.node->AwaitExit().value_or(ExitStatus()).code, 0) << west_.node->Stderr();
  const HengeResult alone = Henge(east_.clients, {"put", "k", "w", "--bucket=carts", "--sites=1", "--timeout=1s"});
  EXPECT_EQ(alone.code, cli::ExitCode::kUnavailable);
  EXPECT_THAT(alone.err, HasSubstr("has reached 0 of the 1 other site"));
  EXPECT_EQ(east.Get("k", {.bucket = "carts"})->values, std::vector<std::string>{"w"});
}

TEST_F(HengedSites, RedisClientsWaitForSitesAndHearWhereToWrite) {
  ASSERT_NO_FATAL_FAILURE(Join());
  ASSERT_NO_FATAL_FAILURE(Share({.name = "jobs", .kind = "typed", .redis_db = 0, .writers = "home"}));
  RespConnection east = east_.Redis(), west = west_.Redis();
  EXPECT_EQ(Ask(east, {"SET", "k", "v"}), "OK");
  EXPECT_EQ(Ask(east, {"WAITSITES", "1", "0"}), "1");
  EXPECT_EQ(Ask(west, {"GET", "k"}), "v");
  EXPECT_THAT(Ask(west, {"SET", "k", "w"}), StartsWith("READONLY "));
  EXPECT_THAT(Ask(east, {"WAITSITES", "1", "-1"}), HasSubstr("timeout is negative"));
  EXPECT_THAT(Ask(east, {"EVAL", "return redis.call('WAITSITES', 1, 0)", "0"}), HasSubstr("not allowed from script"));
  EXPECT_THAT(Ask(east, {"INFO", "sites"}), AllOf(HasSubstr("site_name:east"), HasSubstr("site0:name=west,"),
                                                  HasSubstr("shared_db0:home=east,writers=home")));

  west_.node->Signal(SIGSTOP);
  EXPECT_EQ(Ask(east, {"SET", "k", "later"}), "OK");
  EXPECT_EQ(Ask(east, {"WAITSITES", "1", "100"}), "0");
  EXPECT_EQ(Ask(east, {"MULTI"}), "OK");
  EXPECT_EQ(Ask(east, {"WAITSITES", "1", "0"}), "QUEUED");
  EXPECT_EQ(east.Call({"EXEC"}, seconds(20))->elements.at(0).integer, 0);
  RespConnection local = east_.Redis();
  EXPECT_EQ(Ask(local, {"SELECT", "1"}), "OK");
  EXPECT_EQ(Ask(local, {"WAITSITES", "1", "0"}), "0");

  EXPECT_FALSE(east_.Redis().Call({"WAITSITES", "1", "0"}, seconds(1)).ok()) << "this client leaves while it waits";
  EXPECT_TRUE(HengedCluster::AwaitTrue([&] {
    return absl::StrContains(Ask(local, {"INFO", "clients"}), "connected_clients:2\r");
  }));
  std::future<std::string> patient = std::async(std::launch::async, [&] { return Ask(east, {"WAITSITES", "1", "0"}); });
  EXPECT_EQ(patient.wait_for(Millis(1500)), std::future_status::timeout);
  west_.node->Signal(SIGCONT);
  EXPECT_EQ(patient.get(), "1");
  EXPECT_EQ(Ask(west, {"GET", "k"}), "later");

  west_.node->Kill();
  EXPECT_EQ(Ask(east, {"SET", "k", "last"}), "OK");
  patient = std::async(std::launch::async, [&] { return Ask(east, {"WAITSITES", "1", "0"}); });
  EXPECT_EQ(patient.wait_for(Millis(100)), std::future_status::timeout);
  east_.node->Signal(SIGTERM);
  EXPECT_EQ(patient.get(), "no reply");
  EXPECT_EQ(east_.node->AwaitExit().value_or(ExitStatus()).code, 0);
  EXPECT_THAT(east_.node->Stderr(), Not(HasSubstr("TimedOut"))) << "the wait holds up no drain";
}

TEST_F(HengedSites, ACopyThatIsNotCompleteAnswersLoading) {
  ASSERT_NO_FATAL_FAILURE(Start(east_, "east-site"));
  ASSERT_NO_FATAL_FAILURE(Start(west_, "west-site"));
  ASSERT_EQ(east_.Take({Order::kInit, "east", {east_.link}}).status(), absl::OkStatus());
  ASSERT_TRUE(
      CreateBucket(east_.clients, {.name = "web", .kind = "typed", .redis_db = 0, .shared = true}, kAdmin).ok());
  RespConnection east = east_.Redis(), west = west_.Redis();
  EXPECT_EQ(Ask(east, {"SET", "k", "v"}), "OK");
  const auto way = TcpProxy::Open(FreeAddress(), west_.link).value();
  const absl::StatusOr<std::string> ticket = Admit(way->address());
  ASSERT_EQ(ticket.status(), absl::OkStatus());
  way->Cut();
  ASSERT_EQ(west_.Take({Order::kJoin, "west", {}, *ticket}).status(), absl::OkStatus());
  EXPECT_THAT(Ask(west, {"GET", "k"}), StartsWith("LOADING "));
  way->Heal();
  EXPECT_TRUE(HengedCluster::AwaitTrue([&] { return Ask(west, {"GET", "k"}) == "v"; }));
}

TEST_F(HengedSites, AForeignOrWronglyNamedCertificateIsNamedInTheStatus) {
  ASSERT_NO_FATAL_FAILURE(Join());
  ASSERT_TRUE(MakeAuthority(pki_ / "foreign-ca", "foreign", 9).ok());
  ASSERT_TRUE(IssueCertificate(pki_ / "foreign-ca", pki_ / "foreign", {"west", {"west"}, 9}).ok());
  std::ofstream(pki_ / "both.crt") << PemOf(pki_ / "sites-ca") << PemOf(pki_ / "foreign-ca");
  ASSERT_NO_FATAL_FAILURE(Start(west_, "foreign", "both"));
  ExpectLinkError(east_, "no trusted authority has signed it");
  ExpectLinkError(west_, "add the authority to its tls.site_ca");
  EXPECT_TRUE(east_.node->AwaitStderr("CertificateRefused"));

  Issue("north");
  ASSERT_NO_FATAL_FAILURE(Start(west_, "north-site"));
  ExpectLinkError(east_, "names \"north\", not \"west\"");
  ExpectLinkError(west_, "north");
}

TEST_F(HengedSites, ALinkEndsWithItsCertificateAndARenewedOneNeedsNoRestart) {
  ASSERT_NO_FATAL_FAILURE(Join());
  SignAnew(pki_ / "west-site", pki_ / "sites-ca", 4);
  ASSERT_NO_FATAL_FAILURE(Start(west_, "west-site"));
  const absl::StatusOr<NodeDiagnosis> diagnosis = DiagnoseNode(west_.clients, {}, kAdmin);
  ASSERT_EQ(diagnosis.status(), absl::OkStatus());
  ASSERT_EQ(diagnosis->certificates.size(), 1U);
  EXPECT_EQ(diagnosis->certificates[0].port, "site");
  ExpectLinkError(east_, "shows a certificate that is refused, because it has expired");
  ExpectLinkError(west_, "refuses this node's certificate, because it has expired");
  Issue("west");
  west_.node->Signal(SIGHUP);
  EXPECT_TRUE(AwaitLink());
}

TEST_F(HengedSites, TheLinkPortServesNothingElseAndOutlivesGarbage) {
  ASSERT_NO_FATAL_FAILURE(Join());
  ASSERT_NO_FATAL_FAILURE(Share({.name = "carts"}));
  EXPECT_TRUE(SendBytes(east_.link, std::string(4096, '\x17')));
  EXPECT_TRUE(SendBytes(east_.link, "GET / HTTP/1.1\r\n\r\n"));
  const TlsFiles files{pki_ / "west-site.crt", pki_ / "west-site.key", pki_ / "sites-ca.crt"};
  RawClient other_site(east_.link, MakeChannelCredentials(files, ServerName::kAny).value());
  EXPECT_EQ(other_site.Get("k").status.error_code(), grpc::UNIMPLEMENTED);
  EXPECT_THAT(other_site.Health(""), Not(HasSubstr("SERVING")));
  EXPECT_EQ(CodeOfReflection(other_site.channel()), grpc::UNIMPLEMENTED);
  EXPECT_NE(CodeOfReflection(RawClient(east_.clients).channel()), grpc::UNIMPLEMENTED);
  v1::LinkMessage noise, reply;
  noise.set_body(std::string(64, '\xfe'));
  grpc::ClientContext context;
  EXPECT_FALSE(v1::Link::NewStub(other_site.channel())->Exchange(&context, noise, &reply).ok());
  EXPECT_TRUE(
      other_site.channel()->WaitForStateChange(GRPC_CHANNEL_READY, std::chrono::system_clock::now() + seconds(10)));
  EXPECT_EQ(Henge(west_.clients, {"put", "k", "v", "--bucket=carts", "--sites=1"}).code, cli::ExitCode::kOk);
}

TEST_F(HengedSites, OnlyAnAdministratorOfAllBucketsChangesSites) {
  std::string rules;
  for (const auto& [name, bucket] : {std::pair("owner", "carts"), std::pair("operator", "*")}) {
    const std::string token = MakeToken().value();
    ASSERT_TRUE(WriteTokenFile(pki_ / name, token).ok());
    absl::StrAppend(&rules, "[", name, "]\ntokens = [\"", HashToken(token), "\"]\nbuckets = { \"", bucket,
                    "\" = \"admin\" }\n");
  }
  std::ofstream(pki_ / "access.toml") << rules;
  std::vector<std::string> flags = Flags(east_, "east-site", "sites-ca");
  flags.push_back("--access-file=" + (pki_ / "access.toml"));
  HengedProcess node(east_.scratch, flags);
  ASSERT_TRUE(node.AwaitReady()) << node.Stderr();
  const AdminOptions owner(seconds(10), {}, pki_ / "owner"), operates(seconds(10), {}, pki_ / "operator");
  const SitesOrder init{Order::kInit, "east", {east_.link}};
  EXPECT_TRUE(absl::IsUnauthenticated(east_.Take({}).status()));
  EXPECT_EQ(OrderSites(east_.clients, {}, owner)->link_address, east_.link);
  EXPECT_TRUE(absl::IsPermissionDenied(OrderSites(east_.clients, init, owner).status()));
  EXPECT_EQ(OrderSites(east_.clients, init, operates).status(), absl::OkStatus());
  EXPECT_TRUE(node.AwaitStderr("SITE_ACTION_INIT east " + east_.link)) << "in the audit log";
  EXPECT_TRUE(absl::IsPermissionDenied(CreateBucket(east_.clients, {.name = "carts", .shared = true}, owner).status()));
  for (const BucketOptions& wrong : {BucketOptions{.name = "carts", .shared = true, .writers = "some"},
                                     BucketOptions{.name = "carts", .writers = "home"}}) {
    EXPECT_TRUE(absl::IsInvalidArgument(CreateBucket(east_.clients, wrong, operates).status())) << wrong.writers;
  }
  EXPECT_EQ(ListBuckets(east_.clients, operates)->size(), 1U);
  ASSERT_EQ(CreateBucket(east_.clients, {.name = "carts", .shared = true}, operates).status(), absl::OkStatus());
  EXPECT_TRUE(absl::IsPermissionDenied(DropBucket(east_.clients, "carts", owner).status()));
}

TEST_F(HengedSites, ANodeRefusesALinkPortThatOthersCouldMisuse) {
  const auto refusal = [this](std::vector<std::string> flags) {
    flags.emplace_back("--check-config");
    HengedProcess node(east_.scratch, std::move(flags));
    EXPECT_NE(node.AwaitExit().value_or(ExitStatus{0}).code, 0);
    return node.Stderr();
  };
  EXPECT_THAT(refusal({"--data-dir=" + (east_.scratch / "data"), "--site-listen=0.0.0.0:0"}),
              HasSubstr("give tls.site_cert, tls.site_key and tls.site_ca"));
  EXPECT_THAT(refusal(Flags(east_, "east-site", "peers-ca")), HasSubstr("would refuse the certificate"));
  ASSERT_TRUE(IssueCertificate(pki_ / "sites-ca", pki_ / "odd", {"east", {"east.example"}, 9}).ok());
  EXPECT_THAT(refusal(Flags(east_, "odd", "sites-ca")), HasSubstr("as an alternative name"));
  std::vector<std::string> one_authority = Flags(east_, "east-site", "sites-ca");
  one_authority.insert(one_authority.end(),
                       {"--tls-ca=" + (pki_ / "sites-ca.crt"), "--tls-cert=" + (pki_ / "east-site.crt"),
                        "--tls-key=" + (pki_ / "east-site.key")});
  EXPECT_THAT(refusal(one_authority), HasSubstr("tls.site_ca has the same authorities as tls.ca"));
}

}  // namespace henged_sites_test
}  // namespace henge::chaos
