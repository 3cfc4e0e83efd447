#include "platform/tls/tls_server.h"

#include <gtest/gtest.h>
#include <openssl/ssl.h>
#include <unistd.h>

#include <filesystem>

#include "platform/tls/authority.h"
#include "platform/tls/openssl_ptr.h"

namespace henge::tls_server_test {

class TlsServerTest : public ::testing::Test {
 protected:
  using ContextPtr = std::unique_ptr<SSL_CTX, OpensslDelete<SSL_CTX_free>>;

  TlsServerTest() {
    std::filesystem::create_directories(directory_);
    EXPECT_TRUE(MakeAuthority(Path("ca"), "ca", 10).ok());
    EXPECT_TRUE(IssueCertificate(Path("ca"), Path("alice"), {"alice", {}, 10}).ok());
    EXPECT_TRUE(IssueCertificate(Path("ca"), Path("node"), {"n1", {"127.0.0.1"}, 10}).ok());
  }
  ~TlsServerTest() override { std::filesystem::remove_all(directory_); }

  std::string Path(const std::string& name) const { return directory_ + "/" + name; }
  TlsTexts Trusting(const std::string& authority) const {
    return *ReadTlsFiles({Path("node.crt"), Path("node.key"), Path(authority + ".crt")});
  }

  const std::string directory_ = ::testing::TempDir() + "/tls_server_" + std::to_string(getpid());
};

// The CertificateWatch needs the session's certificate to decide whether an open connection may stay.
TEST_F(TlsServerTest, ASessionGivesTheCertificateOfItsClient) {
  TlsServer server(ClientCertificate::kRequired);
  EXPECT_EQ(server.Accept().status().code(), absl::StatusCode::kFailedPrecondition);
  ASSERT_TRUE(server.Use(Trusting("ca")).ok());
  TlsTexts broken = Trusting("ca");
  broken.key = ReadTlsFiles({Path("alice.crt"), Path("alice.key"), ""})->key;
  EXPECT_FALSE(server.Use(broken).ok()) << "the former files stay in use";
  TlsSession session = *server.Accept();
  EXPECT_EQ(session.ClientChain(), "");
  EXPECT_EQ(session.Send("early").code(), absl::StatusCode::kFailedPrecondition);

  const ContextPtr context(SSL_CTX_new(TLS_client_method()));
  ASSERT_EQ(SSL_CTX_use_certificate_chain_file(context.get(), Path("alice.crt").c_str()), 1);
  ASSERT_EQ(SSL_CTX_use_PrivateKey_file(context.get(), Path("alice.key").c_str(), SSL_FILETYPE_PEM), 1);
  const std::unique_ptr<SSL, OpensslDelete<SSL_free>> client(SSL_new(context.get()));
  SSL_set_bio(client.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  std::string plain;
  // Delivers the client's bytes one at a time, because TCP may divide them anywhere.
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

}  // namespace henge::tls_server_test
