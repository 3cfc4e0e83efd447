// One connection to the link port of another site, and the words for its failures.
//
// Shared by its LinkRoute and the calls on it; only on the LinkThread. It is never dialled again: a new one has the
// present certificates, looks the name up, and has none of gRPC's backoff.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include <grpcpp/channel.h>
#include <grpcpp/security/credentials.h>

#include "core/runtime/site_links.h"
#include "henge/v1/sites.grpc.pb.h"
#include "platform/tls/tls_files.h"

namespace henge {

class LinkConnection {
 public:
  // `tls`: none without encryption. The first call dials.
  LinkConnection(const LinkTarget& to, std::optional<TlsTexts> tls);

  v1::Link::Stub& stub() { return *stub_; }
  bool IsUp() const { return channel_->GetState(/*try_to_connect=*/false) == GRPC_CHANNEL_READY; }

  // Why the first call has failed, and what to do. It completes "the link port at ADDRESS ...".
  std::string WhyNotConnected(const grpc::Status& failure) const;

 private:
  class Verdict;
  class Verifier;

  std::shared_ptr<grpc::ChannelCredentials> Credentials(const std::string& site) const;
  std::string WhyClosed() const;

  const std::optional<TlsTexts> tls_;
  const std::shared_ptr<Verdict> verdict_;
  const std::shared_ptr<grpc::Channel> channel_;
  const std::unique_ptr<v1::Link::Stub> stub_;
};

}  // namespace henge
