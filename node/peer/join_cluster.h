// How a node with an empty store gets into a cluster: it asks the members that it was given until one of them lists it.
//
// Start-up only: blocks.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/runtime/tracer.h"
#include "membership/state/state_keeper.h"
#include "platform/os/stop_event.h"
#include "platform/tls/tls_files.h"

namespace henge {

// How a member begins its answer to a store of another cluster. Nodes of other releases compare this text.
inline constexpr char kOfAnotherCluster[] = "its data directory belongs to a member that has left another cluster";

// Asks the members at `seeds`, HOST:PEER_PORT each, one after the other and for ever. Names are resolved anew each
// time. An error is a refusal that asking again can't change, or CANCELLED because of `stop`.
absl::StatusOr<Newcomer> JoinCluster(const std::vector<std::string>& seeds, const JoinOrder& order, const TlsFiles& tls,
                                     StopEvent& stop, Tracer& tracer);

// Asks in the same way, and the other members of `state` as well, whether the cluster of `state` still lists `leaver`.
// FAILED_PRECONDITION if a member of another cluster answers.
absl::StatusOr<bool> IsStillListed(std::vector<std::string> seeds, const ClusterState& state, MemberId leaver,
                                   const TlsFiles& tls, StopEvent& stop, Tracer& tracer);

// For `self`, which is a member in `state` already. FAILED_PRECONDITION if all `seeds` answer as members of another
// cluster; CANCELLED because of `stop`. A member must start without its seeds, so a silent one ends the check after two
// seconds. It also starts if another cluster answers at the address of a member: the seed may have lost its disk.
absl::Status CheckSeeds(const std::vector<std::string>& seeds, const ClusterState& state, MemberId self,
                        const TlsFiles& tls, StopEvent& stop);

}  // namespace henge
