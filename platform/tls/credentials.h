// gRPC's credentials from files. gRPC reads the files again every few seconds, so that new certificates take effect
// without a restart. gRPC leaves connections that are up alone.
#pragma once

#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "platform/tls/tls_files.h"

namespace grpc {
class ChannelCredentials;
class ServerCredentials;
}  // namespace grpc

namespace henge {

// Whether a client must show a certificate where there are authorities for it. One that it shows is checked in any
// case.
enum class ClientCertificate : uint8_t { kRequired, kOptional };

// Without files: no encryption. An error is that of CheckTlsFiles().
absl::StatusOr<std::shared_ptr<grpc::ServerCredentials>> MakeServerCredentials(
    const TlsFiles& files, ClientCertificate certificate = ClientCertificate::kRequired);

enum class ServerName : uint8_t {
  kOfChannel,  // the certificate must be valid for the host that the channel names
  kAny,        // for a first contact, where the authorities sign nothing but what may answer there
};
// Without files: no encryption. The server's certificate must be signed by one of the authorities.
absl::StatusOr<std::shared_ptr<grpc::ChannelCredentials>> MakeChannelCredentials(
    const TlsFiles& files, ServerName name = ServerName::kOfChannel);
// The same with texts that have been checked, and never change.
std::shared_ptr<grpc::ChannelCredentials> MakeFixedChannelCredentials(const TlsTexts& texts);

}  // namespace henge
