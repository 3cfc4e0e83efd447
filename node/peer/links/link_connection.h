// One connection to the link port of another site. It also explains to the operator why a dial failed.
//
// Its LinkRoute and the calls in flight share it, on the LinkThread only. A broken connection is replaced and never
// redialled. The new one uses the current certificates, resolves the name again and avoids gRPC's backoff.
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
  // `target` is the result of a NameLookup. `tls` is nullopt for a link without encryption. The first call dials.
  LinkConnection(const std::string& site, const std::string& target, std::optional<TlsTexts> tls);

  v1::Link::Stub& stub() { return *stub_; }
  bool IsUp() const { return channel_->GetState(/*try_to_connect=*/false) == GRPC_CHANNEL_READY; }

  // Explains why the first call failed, and what to do. The text completes the sentence "the link port at ADDRESS ...".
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
