// The versions of TLS that this process speaks.
#pragma once

#include "absl/status/status.h"

namespace henge {

// From now on every connection of this process needs TLS 1.3, as a client and as a server. Its servers give out no
// tickets to resume a session with. gRPC has no call for either, so this sets OpenSSL's default for new contexts. Other
// defaults of the system, such as the groups, stay. Call it before the first credentials are made, and while the
// process has one thread. Only a TlsServer can be told to admit TLS 1.2 all the same.
absl::Status RequireTls13();

}  // namespace henge
