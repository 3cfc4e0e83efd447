// SiteAgent does the node-wide work of the links between sites: heartbeats, the site map, barriers, the calls of other
// sites, and the orders of operators (docs/internals/design/0090-sites.md). SiteShard does the work of each shard.
//
// Owned by the node; control loop only. It does nothing in a cluster that is not a site.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/figures.h"
#include "core/model/ring/ring.h"
#include "core/runtime/control_plane.h"
#include "core/runtime/environment.h"
#include "core/runtime/meta_store.h"
#include "core/runtime/site_links.h"
#include "replica/model/eras.h"
#include "sites/model/site_order.h"
#include "sites/site_options.h"

namespace henge {

class SiteShard;
struct FloorOfPartition;

struct RecordCount {
  uint64_t keys = 0;
  uint64_t records = 0;  // Includes deleted and expired keys.
};

// The agent's dependencies within the node. They outlive the agent, and answer on the control loop.
struct SiteAgentParts {
  using Change = std::function<absl::StatusOr<ClusterState>(const ClusterState&)>;

  MemberId self;
  ShardEnvironment env;
  SiteOptions options;
  SiteLinks* links = nullptr;
  MetaStore& store;
  int shards = 1;
  std::function<void(int, absl::AnyInvocable<void(SiteShard&)>)> on_shard;
  std::function<RingPtr()> ring;
  std::function<bool(MemberId)> is_alive;
  std::function<bool(MemberId)> is_dead;  // A suspected member is neither alive nor dead.
  // Returns the newest version of the cluster state for which this node has no request left that began under an earlier
  // version (P25).
  std::function<StateVersion()> settled;
  std::function<const PartitionEras&(PartitionId)> eras;
  // Sends a request to a member, which may be this node.
  std::function<void(MemberId, PeerRequest, MonotonicTime, Transport::Callback)> call_member;
  std::function<void(Change, Duration, absl::AnyInvocable<void(absl::Status)>)> propose;
  std::function<void(BucketId, absl::AnyInvocable<void(absl::StatusOr<RecordCount>)>)> count;
};

class SiteAgent : public ControlService {
 public:
  // Creates the agent at the start of the process. Blocks while it reads the stored recovery points.
  static absl::StatusOr<std::unique_ptr<SiteAgent>> Make(SiteAgentParts parts);
  ~SiteAgent() override;

  // Adapts the agent to the cluster state. Call it at the start, and for each new state.
  void Look();
  void Stop();

  // Serves the calls of this site's members.
  void Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) override;
  // The next four functions implement methods of Node, which node/shards/node.h describes.
  void ServeLink(const std::optional<std::string>& caller, const std::string& request, ReplyFn reply);
  void Take(SiteOrder order, Duration budget, absl::AnyInvocable<void(absl::StatusOr<SiteReport>)> done);
  void ReportLocally(absl::AnyInvocable<void(SiteReport)> done);
  void Wait(SiteWait wait, absl::AnyInvocable<void(uint32_t)> done);

  // Checks whether all disks of this site predate `floor`, a round of tombstone collection that another site has
  // reported. If so, flags this site as behind, which stops its links (S19).
  void CheckBehind(const FloorOfPartition& floor);
  // Switches to the next address of `site`, because shipments to `address` make no progress (S35).
  void LeaveAddress(SiteId site, const std::string& address);

  void AddMetrics(FigureList* list);

 private:
  struct Parts;
  explicit SiteAgent(std::unique_ptr<Parts> parts);

  std::unique_ptr<Parts> parts_;
};

}  // namespace henge
