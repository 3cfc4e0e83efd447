#include "node/frontend/grpc/client_identity.h"

#include <utility>
#include <vector>

#include <grpc/grpc_security_constants.h>
#include <grpcpp/security/auth_context.h>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "core/base/text.h"
#include "node/rpc/certificate_watch.h"
#include "node/rpc/status_convert.h"
#include "platform/tls/token.h"

namespace henge {
namespace {

constexpr char kTokenHeader[] = "authorization";
constexpr std::string_view kTokenScheme = "Bearer ";

// RFC 9110: the scheme may be in any case, and several spaces may follow. Another scheme counts as a token that nobody
// knows.
std::string HashOfToken(std::string_view authorization) {
  if (absl::StartsWithIgnoreCase(AbslText(authorization), AbslText(kTokenScheme))) {
    authorization.remove_prefix(kTokenScheme.size());
  }
  return HashToken(StdText(absl::StripAsciiWhitespace(AbslText(authorization))));
}

std::string HashOfToken(const grpc::CallbackServerContext& context) {
  const auto& metadata = context.client_metadata();
  const auto found = metadata.find(kTokenHeader);
  return found == metadata.end() ? "" : HashOfToken(std::string_view(found->second.data(), found->second.size()));
}

std::string NameInCertificate(const grpc::CallbackServerContext& context) {
  const std::shared_ptr<const grpc::AuthContext> about = context.auth_context();
  if (about == nullptr || !about->IsPeerAuthenticated()) return "";
  const std::vector<grpc::string_ref> names = about->FindPropertyValues(GRPC_X509_CN_PROPERTY_NAME);
  return names.empty() ? "" : std::string(names[0].data(), names[0].size());
}

}  // namespace

ClientIdentity::ClientIdentity(const grpc::CallbackServerContext& context, std::string_view protocol)
    : address_(context.peer()),
      name_(NameInCertificate(context)),
      token_hash_(HashOfToken(context)),
      chain_(ChainOf(context.auth_context().get())) {
  caller_ = {protocol, address_, name_};
}

ClientIdentity::ClientIdentity(std::string address, std::string_view protocol, std::string_view authorization)
    : address_(std::move(address)), token_hash_(authorization.empty() ? "" : HashOfToken(authorization)) {
  caller_ = {protocol, address_};
}

const Caller& ClientIdentity::By(const Door& door) {
  // Once is enough for a stream: from then on its connection is watched.
  if (chain_.has_value()) {
    lapsed_ = std::string(door.CheckCertificate(address_, *chain_).message());
    caller_.lapsed = lapsed_;
    chain_.reset();
  }
  AccessRulesPtr rules = door.rules();
  if (rules == rules_) return caller_;
  rules_ = std::move(rules);
  if (token_hash_.empty()) {
    caller_.name = name_;
    caller_.principal = rules_->Named(name_);
  } else {
    caller_.principal = rules_->WithToken(token_hash_);
    caller_.name = caller_.principal == nullptr ? "" : std::string_view(caller_.principal->name);
  }
  return caller_;
}

grpc::ServerUnaryReactor* RefuseCall(const Door& door, grpc::CallbackServerContext* context, const Need& need) {
  ClientIdentity client(*context, "unary");
  const absl::Status right = door.CheckRight(client.By(door), need);
  if (right.ok()) return nullptr;
  grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
  reactor->Finish(ToGrpc(right));
  return reactor;
}

}  // namespace henge
