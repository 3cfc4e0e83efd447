#include <gmock/gmock.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>
#include <gtest/gtest.h>
#include <openssl/pem.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <cmath>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "henge/v1/client.grpc.pb.h"
#include "platform/tls/authorities.h"
#include "platform/tls/authority.h"
#include "platform/tls/credentials.h"
#include "platform/tls/openssl_ptr.h"
#include "platform/tls/tls_copy.h"
#include "platform/tls/tls_files.h"
#include "platform/tls/token.h"
#include "tests/support/short_certificate.h"

namespace henge {
namespace tls_test {

using testing::HasSubstr;

constexpr auto kConnectTime = std::chrono::seconds(10);
// A refused connection never comes up; this is how long the test looks.
constexpr auto kRefusedTime = std::chrono::milliseconds(700);

class TlsTest : public testing::Test {
 protected:
  TlsTest() : folder_(testing::TempDir() + "/tls_" + std::to_string(getpid())) {
    std::filesystem::create_directories(folder_);
    EXPECT_TRUE(MakeAuthority(Path("ca"), "test", 10).ok());
    EXPECT_TRUE(MakeAuthority(Path("other"), "other", 10).ok());
    EXPECT_TRUE(IssueCertificate(Path("ca"), Path("node"), {"n1", {"localhost", "127.0.0.1"}, 10}).ok());
    EXPECT_TRUE(IssueCertificate(Path("ca"), Path("alice"), {"alice", {}, 10}).ok());
    EXPECT_TRUE(IssueCertificate(Path("other"), Path("mallory"), {"mallory", {}, 10}).ok());
  }
  ~TlsTest() override { std::filesystem::remove_all(folder_); }

  std::string Path(const std::string& name) const { return folder_ + "/" + name; }
  TlsFiles Files(const std::string& name, const std::string& authority = "ca") const {
    return {name.empty() ? "" : Path(name + ".crt"), name.empty() ? "" : Path(name + ".key"),
            authority.empty() ? "" : Path(authority + ".crt")};
  }

  void Serve(const TlsFiles& files) {
    auto credentials = MakeServerCredentials(files);
    ASSERT_TRUE(credentials.ok()) << credentials.status();
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", *credentials, &port_);
    builder.RegisterService(&service_);
    server_ = builder.BuildAndStart();
    ASSERT_NE(server_, nullptr);
  }

  bool Connects(const TlsFiles& files, std::chrono::milliseconds time, const std::string& host = "127.0.0.1") {
    auto credentials = MakeChannelCredentials(files);
    EXPECT_TRUE(credentials.ok()) << credentials.status();
    grpc::ChannelArguments own;
    own.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    const auto channel = grpc::CreateCustomChannel(absl::StrCat(host, ":", port_), *credentials, own);
    return channel->WaitForConnected(std::chrono::system_clock::now() + time);
  }

  const std::string folder_;
  v1::Kv::Service service_;
  int port_ = 0;
  std::unique_ptr<grpc::Server> server_;
};

TEST_F(TlsTest, TheExpiryOfACertificateIsKnown) {
  const auto expiry = ExpiryOf(Files("node"));
  ASSERT_TRUE(expiry.ok()) << expiry.status();
  const int64_t in_ten_days = std::time(nullptr) + 10 * 24 * 3600;
  EXPECT_NEAR(static_cast<double>(*expiry), static_cast<double>(in_ten_days), 60);
  EXPECT_FALSE(ExpiryOf(Files("none")).ok());
}

TEST_F(TlsTest, ACertificateEndsWithTheLastOfItsAuthorities) {
  ASSERT_TRUE(MakeAuthority(Path("short"), "short", 2).ok());
  const auto days_with = [this](const std::string& authority) {
    return std::lround(static_cast<double>(*ExpiryOf(Files("node", authority)) - std::time(nullptr)) / 86'400);
  };
  EXPECT_EQ(days_with("short"), 2);
  std::ofstream(Path("both.crt")) << std::ifstream(Path("short.crt")).rdbuf() << std::ifstream(Path("ca.crt")).rdbuf();
  EXPECT_EQ(days_with("both"), 10);
}

TEST_F(TlsTest, OnlyClientsOfTheAuthorityAreServed) {
  Serve(Files("node"));
  EXPECT_TRUE(Connects(Files("alice"), kConnectTime));
  EXPECT_FALSE(Connects(Files(""), kRefusedTime)) << "a client without a certificate";
  EXPECT_FALSE(Connects(Files("mallory"), kRefusedTime)) << "a client of another authority";
  EXPECT_FALSE(Connects({}, kRefusedTime)) << "a client without encryption";
}

TEST_F(TlsTest, AClientAcceptsOnlyANodeOfItsAuthorityUnderTheRightName) {
  Serve(Files("node", ""));
  EXPECT_TRUE(Connects(Files(""), kConnectTime));
  EXPECT_TRUE(Connects(Files(""), kConnectTime, "localhost"));
  EXPECT_FALSE(Connects(Files("", "other"), kRefusedTime));
  ASSERT_TRUE(IssueCertificate(Path("ca"), Path("elsewhere"), {"n2", {"elsewhere"}, 10}).ok());
  server_->Shutdown();
  Serve(Files("elsewhere", ""));
  EXPECT_FALSE(Connects(Files(""), kRefusedTime));
}

TEST_F(TlsTest, ACertificateNamesItsHosts) {
  const FilePtr file(std::fopen(Path("node.crt").c_str(), "re"));
  ASSERT_NE(file, nullptr);
  const X509Ptr certificate(PEM_read_X509(file.get(), nullptr, nullptr, nullptr));
  ASSERT_NE(certificate, nullptr);
  const int place = X509_get_ext_by_NID(certificate.get(), NID_subject_alt_name, -1);
  const BioPtr hosts(BIO_new(BIO_s_mem()));
  ASSERT_EQ(X509V3_EXT_print(hosts.get(), X509_get_ext(certificate.get(), place), 0, 0), 1);
  char* text = nullptr;
  const long size = BIO_get_mem_data(hosts.get(), &text);
  EXPECT_EQ(std::string(text, static_cast<size_t>(size)), "DNS:localhost, IP Address:127.0.0.1");
  char name[64] = "";
  X509_NAME_get_text_by_NID(X509_get_subject_name(certificate.get()), NID_commonName, name, sizeof(name));
  EXPECT_STREQ(name, "n1");
  int days = 0;
  int seconds = 0;
  ASSERT_EQ(ASN1_TIME_diff(&days, &seconds, nullptr, X509_get0_notAfter(certificate.get())), 1);
  EXPECT_NEAR(days * 86'400 + seconds, 10 * 86'400, 60);
}

TEST_F(TlsTest, FilesThatCannotWorkAreRefusedWithTheReason) {
  TlsFiles mixed = Files("node");
  mixed.key = Path("alice.key");
  EXPECT_THAT(std::string(CheckTlsFiles(mixed).message()), HasSubstr("does not belong to the certificate"));
  EXPECT_THAT(std::string(CheckTlsFiles(Files("nobody")).message()), HasSubstr("can't read"));
  chmod(Path("node.key").c_str(), 0644);
  EXPECT_THAT(std::string(CheckTlsFiles(Files("node")).message()), HasSubstr("chmod 600"));
  ASSERT_TRUE(IssueCertificate(Path("ca"), Path("old"), {"n1", {}, -1}).ok());
  EXPECT_THAT(std::string(CheckTlsFiles(Files("old")).message()), HasSubstr("has expired"));
  EXPECT_EQ(IssueCertificate(Path("ca"), Path("bad"), {"n1", {"a,DNS:evil"}, 1}).code(),
            absl::StatusCode::kInvalidArgument);
}

TEST_F(TlsTest, AKeyWithAPassphraseIsRefusedAndNobodyIsAskedForIt) {
  const KeyPtr key(EVP_EC_gen("P-256"));
  const BioPtr file(BIO_new_file(Path("node.key").c_str(), "w"));
  ASSERT_TRUE(key != nullptr && file != nullptr);
  const EVP_CIPHER* const cipher = EVP_aes_256_cbc();
  ASSERT_EQ(PEM_write_bio_PKCS8PrivateKey(file.get(), key.get(), cipher, "secret", 6, nullptr, nullptr), 1);
  ASSERT_EQ(BIO_flush(file.get()), 1);
  EXPECT_THAT(std::string(CheckTlsFiles(Files("node")).message()), HasSubstr("has a passphrase"));
  std::ofstream(Path("node.key")) << "-----BEGIN EC PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n";
  EXPECT_THAT(std::string(CheckTlsFiles(Files("node")).message()), HasSubstr("has a passphrase"));
}

TEST_F(TlsTest, AKeyOfAnotherUserIsRefusedWithWhatToDo) {
  constexpr uid_t kNobody = 65534;
  const bool is_root = geteuid() == 0;  // who can read everything
  chmod(Path("node.key").c_str(), is_root ? 0600 : 0);
  if (is_root) {
    ASSERT_EQ(seteuid(kNobody), 0);
  }
  const absl::Status refused = CheckTlsFiles(Files("node"));
  const std::string advice = absl::StrCat("(chown ", geteuid(), ")");
  if (is_root) {
    ASSERT_EQ(seteuid(0), 0);
  }
  EXPECT_THAT(std::string(refused.message()), HasSubstr(advice));
}

TEST_F(TlsTest, ACertificateForLaterIsRefusedUntilThen) {
  const FilePtr certificate_file(std::fopen(Path("node.crt").c_str(), "re"));
  const FilePtr key_file(std::fopen(Path("ca.key").c_str(), "re"));
  ASSERT_TRUE(certificate_file != nullptr && key_file != nullptr);
  const X509Ptr certificate(PEM_read_X509(certificate_file.get(), nullptr, nullptr, nullptr));
  const KeyPtr key(PEM_read_PrivateKey(key_file.get(), nullptr, nullptr, nullptr));
  ASSERT_TRUE(certificate != nullptr && key != nullptr);
  X509_gmtime_adj(X509_getm_notBefore(certificate.get()), 3600);
  ASSERT_NE(X509_sign(certificate.get(), key.get(), EVP_sha256()), 0);
  {
    const FilePtr later(std::fopen(Path("node.crt").c_str(), "we"));
    ASSERT_TRUE(later != nullptr && PEM_write_X509(later.get(), certificate.get()) == 1);
  }
  EXPECT_THAT(std::string(CheckTlsFiles(Files("node")).message()), HasSubstr("is not valid yet"));
}

TEST_F(TlsTest, ACopyKeepsItsContentUntilItIsGivenAnother) {
  auto copy = TlsCopy::Of(*ReadTlsFiles(Files("node")));
  ASSERT_TRUE(copy.ok()) << copy.status();
  ASSERT_TRUE(IssueCertificate(Path("ca"), Path("node"), {"n1", {"localhost", "127.0.0.1"}, 5}).ok());
  EXPECT_NEAR(static_cast<double>(*ExpiryOf((*copy)->files()) - std::time(nullptr)), 10 * 86'400, 60);
  ASSERT_TRUE((*copy)->Take(*ReadTlsFiles(Files("node"))).ok());
  EXPECT_NEAR(static_cast<double>(*ExpiryOf((*copy)->files()) - std::time(nullptr)), 5 * 86'400, 60);
  std::filesystem::remove(Path("ca.crt"));
  Serve((*copy)->files());
}

TEST_F(TlsTest, AMembersCertificateMustNameIt) {
  const auto names = [this](const std::string& name, const std::string& member) {
    EXPECT_TRUE(IssueCertificate(Path("ca"), Path("node"), {"n1.zone.example", {name}, 10}).ok());
    return CheckNamesMember(*ReadTlsFiles(Files("node")), Files("node"), member);
  };
  for (const char* other : {"n2.zone.example", "*.zone.example", "10.0.0.1"}) {
    EXPECT_THAT(std::string(names(other, "n1.zone.example").message()),
                HasSubstr("node.crt does not name n1.zone.example"))
        << other;
  }
  EXPECT_TRUE(names("10.0.0.1", "10.0.0.1").ok());
  EXPECT_TRUE(names("n_1", "n_1").ok());
  EXPECT_FALSE(names("n_2", "n_1").ok());
}

TEST_F(TlsTest, FilesWithWhichAMemberWouldReachNobodyAreRefused) {
  const auto refusal = [](const TlsFiles& files) {
    return std::string(CheckMemberTexts(*ReadTlsFiles(files), files).message());
  };
  EXPECT_EQ(refusal(Files("node")), "");
  EXPECT_THAT(refusal(Files("node", "other")), HasSubstr("no trusted authority has signed it"));
  EXPECT_THAT(refusal(Files("alice")), HasSubstr("may not be used for a server"));
  EXPECT_THAT(refusal(Files("")), HasSubstr("needs a certificate and a key of its own"));
  ASSERT_TRUE(MakeAuthority(Path("old"), "old", -1).ok());
  EXPECT_THAT(refusal(Files("node", "old")), HasSubstr("old.crt have expired"));
}

TEST_F(TlsTest, ACertificateEndsWithItsIntermediate) {
  ASSERT_TRUE(MakeAuthority(Path("middle"), "middle", 10).ok());
  ASSERT_TRUE(IssueCertificate(Path("middle"), Path("leaf"), {"n1", {"n1"}, 10}).ok());
  const std::string leaf = PemOf(Path("leaf"));
  const Authorities trusted(PemOf(Path("ca")));
  const auto chain_for = [&](long seconds) {
    SignAnew(Path("middle"), Path("ca"), seconds);
    std::ofstream(Path("leaf.crt")) << leaf << PemOf(Path("middle"));
    return PemOf(Path("leaf"));
  };
  EXPECT_NEAR(static_cast<double>(trusted.ValidUntil(chain_for(3600)).value_or(0) - std::time(nullptr)), 3600, 60);
  EXPECT_NEAR(static_cast<double>(*ExpiryOf(Files("leaf", "")) - std::time(nullptr)), 3600, 60);
  EXPECT_TRUE(Authorities(PemOf(Path("middle"))).ValidUntil(leaf).ok()) << "the intermediate may be the only authority";
  EXPECT_EQ(trusted.ValidUntil(chain_for(-60)).status().message(), "an authority above it has expired");
  EXPECT_THAT(std::string(CheckServerTexts(*ReadTlsFiles(Files("leaf")), Files("leaf")).message()),
              HasSubstr("the intermediate authority"));
}

TEST_F(TlsTest, ABundleThatIsCutOffIsRefused) {
  const auto append = [this](const std::string& name) {
    std::ofstream(Path("bundle.crt"), std::ios::app) << std::ifstream(Path(name + ".crt")).rdbuf();
  };
  append("ca");
  append("other");
  TlsFiles files = Files("node");
  files.authorities = Path("bundle.crt");
  EXPECT_TRUE(CheckTlsFiles(files).ok());
  std::filesystem::resize_file(files.authorities, std::filesystem::file_size(files.authorities) - 100);
  EXPECT_THAT(std::string(CheckTlsFiles(files).message()), HasSubstr("truncated"));
}

TEST_F(TlsTest, ATokenFileIsForItsOwnerOnly) {
  const std::string token = *MakeToken();
  EXPECT_NE(token, *MakeToken());
  ASSERT_TRUE(WriteTokenFile(Path("t"), token).ok());
  EXPECT_EQ(*ReadTokenFile(Path("t")), token);
  EXPECT_EQ(WriteTokenFile(Path("t"), token).code(), absl::StatusCode::kAlreadyExists);
  chmod(Path("t").c_str(), 0644);
  const absl::Status open = ReadTokenFile(Path("t")).status();
  EXPECT_THAT(std::string(open.message()), HasSubstr("chmod 600"));
  EXPECT_THAT(std::string(open.message()), ::testing::Not(HasSubstr(token)));
  EXPECT_EQ(HashToken("abc"), "sha256:ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
}

TEST_F(TlsTest, ASecretInThePlaceOfItsFileIsNotRepeated) {
  const std::string token = *MakeToken();
  const std::string no_token_file(ReadTokenFile(token).status().message());
  EXPECT_THAT(no_token_file, HasSubstr("where its file belongs"));
  EXPECT_THAT(no_token_file, ::testing::Not(HasSubstr(token)));
  TlsFiles files = Files("node");
  files.key = "-----BEGIN PRIVATE KEY-----\nMIGHAgEA\n-----END PRIVATE KEY-----\n";
  const std::string no_key_file(CheckTlsFiles(files).message());
  EXPECT_THAT(no_key_file, HasSubstr("where its file belongs"));
  EXPECT_THAT(no_key_file, ::testing::Not(HasSubstr("MIGHAgEA")));
  for (std::string TlsFiles::*const file : {&TlsFiles::certificate, &TlsFiles::key, &TlsFiles::authorities}) {
    TlsFiles with_token = Files("node");
    with_token.*file = Path(token);
    EXPECT_THAT(std::string(CheckTlsFiles(with_token).message()),
                AllOf(HasSubstr("a token is given where its file belongs"), ::testing::Not(HasSubstr(token))));
  }
}

TEST_F(TlsTest, AnAuthorityIsNotReplaced) {
  EXPECT_EQ(MakeAuthority(Path("ca"), "again", 10).code(), absl::StatusCode::kAlreadyExists);
  EXPECT_EQ(IssueCertificate(Path("none"), Path("x"), {"x", {}, 1}).code(), absl::StatusCode::kNotFound);
  struct stat about {};
  ASSERT_EQ(stat(Path("ca.key").c_str(), &about), 0);
  EXPECT_EQ(about.st_mode & 0777, 0600u);
}

}  // namespace tls_test
}  // namespace henge
