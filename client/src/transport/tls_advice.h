// The reasons why an encrypted connection, or one that should be, doesn't come up: in plain words, with what to do.
#pragma once

#include <string>

#include "henge/tls.h"

namespace henge::sdk {

// What FromGrpc() makes of such errors.
inline constexpr char kClosedAtOnce[] = "it closed the new connection at once";
inline constexpr char kNotTrusted[] = "this client doesn't trust its certificate";
inline constexpr char kNotEncrypted[] = "this client encrypts, and it doesn't";
inline constexpr char kTakesNoMore[] = "it takes no further connections now";
inline constexpr char kOtherHost[] = "its certificate is for other host names";

// Returns advice to append to `errors`. It is empty if they have none of these reasons. `tls` belongs to the client. A
// node closes connections without a reason, so the advice names only a likely one.
std::string AdviceOn(const std::string& errors, const TlsOptions& tls);

}  // namespace henge::sdk
