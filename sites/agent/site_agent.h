// A node's part in the links between sites, beyond that of its shards: heartbeats, the site map, flushes, the calls of
// other sites, and the orders of operators (docs/internals/design/0090-sites.md).
//
// Owned by the node; control loop only. It does nothing in a cluster that is no site.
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
  uint64_t records = 0;  // with the deleted and expired ones
};

// The other parts of the node. They outlive it, and answer on the control loop.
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
  std::function<bool(MemberId)> is_dead;  // a suspect is neither
  // The newest state under whose predecessors no request of this node runs any more (P25).
  std::function<StateVersion()> settled;
  std::function<const PartitionEras&(PartitionId)> eras;
  // The member may be this one.
  std::function<void(MemberId, PeerRequest, MonotonicTime, Transport::Callback)> call_member;
  std::function<void(Change, Duration, absl::AnyInvocable<void(absl::Status)>)> propose;
  std::function<void(BucketId, absl::AnyInvocable<void(absl::StatusOr<RecordCount>)>)> count;
};

class SiteAgent : public ControlService {
 public:
  // Blocks while it reads the recovery points; for the start of the process.
  static absl::StatusOr<std::unique_ptr<SiteAgent>> Make(SiteAgentParts parts);
  ~SiteAgent() override;

  // To be called at the start, and for each new cluster state.
  void Look();
  void Stop();

  // The calls of members.
  void Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) override;
  // node/shards/node.h describes these.
  void ServeLink(const std::optional<std::string>& caller, const std::string& request, ReplyFn reply);
  void Take(SiteOrder order, Duration budget, absl::AnyInvocable<void(absl::StatusOr<SiteReport>)> done);
  void ReportLocally(absl::AnyInvocable<void(SiteReport)> done);
  void Wait(SiteWait wait, absl::AnyInvocable<void(uint32_t)> done);

  // Finds out whether all disks of this site are older than that floor of another one (S19).
  void CheckBehind(const FloorOfPartition& floor);
  // Shipments make no progress there, so this member calls the site's next address (S35).
  void LeaveAddress(SiteId site, const std::string& address);

  void AddMetrics(FigureList* list);

 private:
  struct Parts;
  explicit SiteAgent(std::unique_ptr<Parts> parts);

  std::unique_ptr<Parts> parts_;
};

}  // namespace henge
