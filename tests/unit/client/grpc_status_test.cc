#include "client/src/transport/grpc_status.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/src/transport/tls_advice.h"

namespace henge::sdk {
namespace grpc_status_test {

using ::testing::AllOf;
using ::testing::HasSubstr;

std::string TextOf(const std::string& message) {
  return std::string(FromGrpc(grpc::Status(grpc::StatusCode::UNAVAILABLE, message)).message());
}

// gRPC's texts for each way in which TLS may fail.
TEST(GrpcStatusTest, AConnectionThatFailsBecauseOfEncryptionNamesTheOptionToLookAt) {
  const std::string failed = "failed to connect to all addresses; last error: UNKNOWN: ipv4:127.0.0.1:7400: ";
  const auto advice = [&failed](const std::string& why, const TlsOptions& tls) {
    const std::string error = TextOf(failed + why);
    EXPECT_EQ(error.find(failed), std::string::npos) << error;
    return AdviceOn("127.0.0.1:7400: " + error, tls);
  };
  const TlsOptions known = {"ca", "cert", "key"};
  EXPECT_THAT(advice("Socket closed", {}), AllOf(HasSubstr("Perhaps"), HasSubstr("--tls-ca")));
  EXPECT_THAT(advice("Socket closed", {.ca = "ca"}),
              AllOf(HasSubstr("Perhaps"), HasSubstr("--tls-cert and --tls-key")));
  EXPECT_THAT(advice("recvmsg: Connection reset by peer", known), HasSubstr("CertificateRefused"));
  constexpr char kHandshake[] = "Tls handshake failed: SSL_ERROR_SSL: error:0A000086:SSL routines::";
  EXPECT_THAT(advice(std::string(kHandshake) + "certificate verify failed", known), HasSubstr("--tls-ca"));
  EXPECT_THAT(advice(std::string(kHandshake) + "wrong version number", known), HasSubstr("without encryption"));
  EXPECT_THAT(advice("Hostname Verification Check failed.", known), HasSubstr("host name"));
}

TEST(GrpcStatusTest, AConnectionThatWasOfUseBeforeSaysNothingOfEncryption) {
  EXPECT_EQ(TextOf("Socket closed"), "Socket closed");
  EXPECT_EQ(AdviceOn("127.0.0.1:7400: Socket closed", {}), "");
}

}  // namespace grpc_status_test
}  // namespace henge::sdk
