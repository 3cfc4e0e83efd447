// The gRPC channel to one node, with the settings that every stream and call of the SDK runs under.
#pragma once

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/security/credentials.h>

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "client/src/calls/steady_time.h"
#include "client/src/transport/tls_source.h"
#include "client/src/transport/token_source.h"
#include "henge/tls.h"

namespace henge::sdk {

// The credentials that one call or stream has shown to its node.
struct Proof {
  std::string token;
  ChannelCredentialsPtr tls;
};

inline bool IsDenial(const absl::Status& status) {
  return absl::IsUnauthenticated(status) || absl::IsPermissionDenied(status);
}

// By what a client knows the nodes, and they know the client. All channels of a client share it. Thread-safe.
struct Credentials {
  std::shared_ptr<TlsSource> tls_source;
  std::shared_ptr<TokenSource> token;  // null: none
  TlsOptions tls;                      // of `tls_source`

  // Shows the client's token in a call or a stream, and returns it.
  std::string Show(grpc::ClientContext* context) const;
  // As TokenSource::Explain.
  absl::Status Explain(absl::Status error) const;
};

// An error names the file that can't be used. If `is_lazy`, the function `token` may fail at first.
absl::StatusOr<Credentials> CredentialsOf(const TlsOptions& tls, const std::string& token_file,
                                          const TokenFunction& token = nullptr, bool is_lazy = false);

// The behaviour of a channel after it could not connect.
enum class AfterFailure : uint8_t {
  kDials,  // again and again, several times a second
  kWaits,  // for ChannelResetConnectionBackoff(); without that it dials every few seconds
};

// `target` is the result of a NameLookup of `address`.
// Doesn't connect yet. Two channels never share a connection, so that two clients of one process fail independently.
std::shared_ptr<grpc::Channel> MakeChannel(const std::string& address, const std::string& target,
                                           SteadyDuration connect_timeout, const ChannelCredentialsPtr& tls,
                                           AfterFailure then);

}  // namespace henge::sdk
