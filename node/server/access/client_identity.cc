#include "node/server/access/client_identity.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "core/base/text.h"
#include "platform/tls/token.h"

namespace henge {
namespace {

constexpr std::string_view kTokenScheme = "Bearer ";

// RFC 9110: the scheme may be in any case, and several spaces may follow. Another scheme counts as a token that nobody
// knows.
std::string HashOfToken(std::string_view authorization) {
  if (absl::StartsWithIgnoreCase(AbslText(authorization), AbslText(kTokenScheme))) {
    authorization.remove_prefix(kTokenScheme.size());
  }
  return HashToken(StdText(absl::StripAsciiWhitespace(AbslText(authorization))));
}

}  // namespace

ClientIdentity::ClientIdentity(ClientProof proof, std::string_view protocol)
    : address_(std::move(proof.address)),
      name_(std::move(proof.name)),
      token_hash_(proof.authorization.has_value() ? HashOfToken(*proof.authorization) : std::move(proof.token_hash)),
      chain_(std::move(proof.chain)) {
  caller_ = {protocol, address_, name_};
}

void ClientIdentity::ShowToken(std::string_view token) {
  token_hash_ = HashToken(token);
  // By() looks the client up anew.
  caller_.name = name_;
  caller_.principal = nullptr;
  rules_ = nullptr;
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

}  // namespace henge
