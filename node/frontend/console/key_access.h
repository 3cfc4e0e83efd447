// Whether this port may show keys and values. Pure.
//
// It has no encryption and asks for no certificate. So it shows keys only to those who could also read them at the
// client port. It takes a token only where nobody can read it on its way.
#pragma once

#include <cstdint>
#include <string>

#include "node/frontend/console/caller.h"

namespace henge {

// How the client port of a node knows its clients.
struct ClientPortSecurity {
  bool encrypted = false;  // each client has a certificate, or a token
  bool exposed = false;    // other machines reach it, and it is not encrypted
  bool has_rules = false;  // an access file says who may read what
};

struct KeyAccess {
  enum class Kind : uint8_t { kHidden, kShown, kWithToken };
  Kind kind = Kind::kHidden;
  std::string why;  // kHidden, for people
};

KeyAccess KeyAccessOf(const ClientPortSecurity& port, const ConsoleCaller& caller);

}  // namespace henge
