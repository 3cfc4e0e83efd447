// Where a node begins: with the settings of its first start, with what its store knows, or in a cluster that it joins.
//
// Start-up only: blocks on the store, and on the network until a cluster has listed a new node.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"
#include "core/runtime/meta_store.h"
#include "core/runtime/tracer.h"
#include "node/config/node_config.h"
#include "node/server/startup/service_notice.h"
#include "node/shards/first_start.h"
#include "node/shards/open_stores.h"
#include "platform/os/stop_event.h"

namespace henge {

struct StartPoint {
  ClusterState state;
  MemberId self;
  std::string token;                  // of the cluster
  std::optional<FirstStart> founded;  // of a first member: to be kept in the store once that is claimed

  const Member& member() const { return *state.FindMember(self); }
};

// The addresses that others use for this node, once `config` names the bound ports.
struct OwnAddresses {
  std::string client;
  std::string peer;
};
OwnAddresses AddressesOf(const NodeConfig& config);
// Where the settings say that `member` may be, if not where the cluster state does. After a move of all members only an
// operator, or a name, knows the new addresses.
std::vector<std::string> OtherAddresses(const NodeConfig& config, const Member& member);

// Opens both stores, once the disk has space for them. CANCELLED because of `stop`, which is set if a store fails
// later. One that found the disk full is whole, so that the node then starts again in this process. `notice` tells what
// the node waits for.
absl::StatusOr<NodeStores> OpenStoresUnless(StopEvent& stop, const StoreOptions& options, WorkerFactory& workers,
                                            ServiceNotice& notice, Tracer& tracer);

// Whether the store belongs to a member that has left in order and is told to join again. It gives nothing back: it
// begins anew, as an empty member. Only its own cluster can say that, because until all know of the leave, its vote and
// its hints are needed. FAILED_PRECONDITION if it is to join another cluster; CANCELLED because of `stop`.
absl::StatusOr<bool> MayBeginAnew(const NodeConfig& config, MetaStore& engine, StopEvent& stop, Tracer& tracer);
// Deletes the databases in `data_dir`, which are closed.
absl::Status EmptyStores(const std::string& data_dir);
// Ends what a crash has interrupted in EmptyStores. To be called at each start.
absl::Status DeleteAside(const std::string& data_dir);

// The part of FindStartPoint() that asks nobody. None: the node has to join.
absl::StatusOr<std::optional<StartPoint>> StoredStartPoint(const NodeConfig& config, MetaStore& engine);
// As CheckSeeds(), for a node that starts from its store.
absl::Status CheckSeedsOf(const NodeConfig& config, const StartPoint& start, StopEvent& stop);
// Logs if the setting `zone` is not the zone of the member. It counts only when a node joins.
void WarnOfIgnoredZone(const NodeConfig& config, const Member& self, Tracer& tracer);

// FAILED_PRECONDITION for a store that belongs to another cluster or member; CANCELLED because of `stop`; a refusal of
// JoinCluster() or CheckSeeds().
absl::StatusOr<StartPoint> FindStartPoint(const NodeConfig& config, MetaStore& engine, StopEvent& stop, Tracer& tracer);

}  // namespace henge
