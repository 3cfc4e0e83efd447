// Whether a node would start with its settings: for `henged --check-config`, and for a running node (restart_check.h).
//
// The checks follow RunNode() step by step, and change nothing. They can't foresee what the cluster answers to a node
// that joins. They block on the disk, the resolver and the seeds.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/runtime/tracer.h"
#include "node/config/node_config.h"
#include "node/shards/trial_notes.h"
#include "platform/os/stop_event.h"

namespace henge {

// Whether the node that is to start again listens on the port of `address` now.
using HoldsPort = std::function<bool(const std::string& address)>;

// The refusals for files, addresses and limits; all that needs no look into the store. A host name that the start would
// wait for counts too. `log` gets the warnings of a start.
std::vector<absl::Status> CheckSurroundings(const NodeConfig& config, const HoldsPort& holds_port, Tracer& log);

// The refusal for a store with these `notes` that doesn't fit the settings. With `asks_seeds` also that for seeds of
// another cluster; `stop` ends the wait for them.
absl::Status CheckFitsStore(const NodeConfig& config, StoreNotes notes, bool asks_seeds, StopEvent& stop, Tracer& log);

// The errors with which RunNode() would end. A node may be running on the data directory; ports that are in use then
// count as its own. Warnings go to standard error.
std::vector<absl::Status> CheckStart(const NodeConfig& config);

}  // namespace henge
