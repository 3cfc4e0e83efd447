// A node that encrypts resumes no sessions.
#include <gtest/gtest.h>

#include <openssl/ssl.h>

#include <memory>
#include <string>

#include "platform/tls/authority.h"
#include "tests/integration/harness/henged_process.h"
#include "tests/support/free_address.h"

namespace henge::chaos {
namespace henged_ticket_test {

TEST(HengedTicket, ANodeGivesOutNone) {
  constexpr unsigned char kHttp2[] = {2, 'h', '2'};
  TempDir scratch;
  ASSERT_TRUE(MakeAuthority(scratch / "ca", "ca", 1).ok());
  ASSERT_TRUE(IssueCertificate(scratch / "ca", scratch / "n1", {"n1", {"n1"}, 1}).ok());
  const std::string certificate = scratch / "n1.crt";
  const std::string key = scratch / "n1.key";
  HengedProcess node(scratch, {"--name=n1", "--data-dir=" + (scratch / "data"), "--client-listen=" + FreeAddress(),
                               "--peer-listen=" + FreeAddress(), "--tls-cert=" + certificate, "--tls-key=" + key,
                               "--tls-ca=" + (scratch / "ca.crt")});
  ASSERT_TRUE(node.AwaitListening()) << node.Stderr();

  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  ASSERT_EQ(SSL_CTX_use_certificate_chain_file(context.get(), certificate.c_str()), 1);
  ASSERT_EQ(SSL_CTX_use_PrivateKey_file(context.get(), key.c_str(), SSL_FILETYPE_PEM), 1);
  ASSERT_EQ(SSL_CTX_set_alpn_protos(context.get(), kHttp2, sizeof(kHttp2)), 0);
  const std::unique_ptr<BIO, decltype(&BIO_free_all)> connection(BIO_new_ssl_connect(context.get()), BIO_free_all);
  BIO_set_conn_hostname(connection.get(), node.client_address().c_str());
  // Tickets would come before the node's first frame.
  char first = 0;
  ASSERT_EQ(BIO_read(connection.get(), &first, 1), 1);
  SSL* ssl = nullptr;
  BIO_get_ssl(connection.get(), &ssl);
  EXPECT_EQ(SSL_SESSION_has_ticket(SSL_get_session(ssl)), 0);
}

}  // namespace henged_ticket_test
}  // namespace henge::chaos
