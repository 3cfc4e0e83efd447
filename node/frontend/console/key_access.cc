#include "node/frontend/console/key_access.h"

namespace henge {

KeyAccess KeyAccessOf(const ClientPortSecurity& port, const ConsoleCaller& caller) {
  using Kind = KeyAccess::Kind;
  if (port.encrypted && !port.has_rules) {
    return {
        Kind::kHidden,
        "This cluster knows its clients by certificates, which a browser can't show here. Use henge explain KEY, or "
        "give the nodes an access file and open this page with a token."};
  }
  if (!caller.IsOnThisMachine() && !port.exposed) {
    return {Kind::kHidden,
            "This port has no encryption, so it shows keys on the node's own machine only. Use henge explain KEY, or "
            "open this page through an SSH tunnel to that machine."};
  }
  return {port.has_rules ? Kind::kWithToken : Kind::kShown, ""};
}

}  // namespace henge
