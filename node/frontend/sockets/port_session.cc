#include "node/frontend/sockets/port_session.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "node/frontend/sockets/held_input.h"

namespace henge {

PortSession::PortSession(std::string_view protocol, const Door& door, SessionHost& host, ConnectionFacts facts,
                         Counter& evicted)
    : host_(host),
      facts_(std::move(facts)),
      protocol_(protocol),
      door_(door),
      evicted_(evicted),
      client_(std::make_shared<ClientPresence>([socket = facts_.descriptor] { return HasClosedForGood(socket); })),
      proof_{absl::StrCat(facts_.remote.starts_with('[') ? "ipv6:" : "ipv4:", facts_.remote)} {
  Identify();
}

void PortSession::Evict() {
  if (phase_ != Phase::kAborted) ++evicted_;
  Abort();
}

void PortSession::Identify() {
  ForgetToken();
  stranger_ = !IsAuthenticated();
}

void PortSession::ShowCertificate(std::string name, std::string chain) {
  proof_.name = std::move(name);
  proof_.chain = std::move(chain);
  Identify();
}

bool PortSession::IsAuthenticated() {
  const Caller& client = caller();
  return client.lapsed.empty() && (client.principal != nullptr || door_.rules() == nullptr);
}

bool PortSession::Authenticate(std::string_view user, std::string_view token) {
  if (door_.rules() == nullptr) return user == "default";
  ClientIdentity claimed({proof_.address}, protocol_);
  claimed.ShowToken(token);
  const Caller& holder = claimed.By(door_);
  const Caller nobody{protocol_, proof_.address};
  if (!door_.CheckRight(user == "default" || user == holder.name ? holder : nobody, {"auth"}).ok()) return false;
  identity_->ShowToken(token);
  stranger_ = false;
  return true;
}

}  // namespace henge
