// Keeps pages of other origins away from what this port tells. Pure.
//
// Without it, a page from anywhere could read the port through the browser of somebody who reaches it. The page would
// only have to lead the name of its own host to this node's address.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"

namespace henge {

// As a browser sends them; empty: none. Programs only send the first.
struct SenderHeaders {
  std::string host;
  std::string origin;
  std::string fetch_site;  // Sec-Fetch-Site
};

// OK for a program, and for a page of this node. PERMISSION_DENIED says what to do. `hosts`: the names by which others
// know this node. An address will always do, as well as a name without a dot, which nobody can register.
absl::Status CheckSender(const SenderHeaders& sender, const std::vector<std::string>& hosts);

}  // namespace henge
