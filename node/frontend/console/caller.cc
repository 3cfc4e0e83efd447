#include "node/frontend/console/caller.h"

namespace henge {

bool ConsoleCaller::IsOnThisMachine() const {
  if (!address.empty() && address == node_address) return true;
  return address == "::1" || address.starts_with("127.") || address.starts_with("::ffff:127.");
}

absl::Status CheckOnThisMachine(const ConsoleCaller& caller) {
  if (caller.IsOnThisMachine()) return absl::OkStatus();
  return absl::PermissionDeniedError(
      "other machines see only /metrics, /livez and /readyz, because this node has certificates or an access file and "
      "this port can check neither: open the console through an SSH tunnel to the node's machine, or set open_console "
      "to yes");
}

}  // namespace henge
