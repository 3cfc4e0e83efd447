// Distributor passes a shipment of records from another site on to the replicas of their partitions. It answers once a
// majority of each partition's replicas has stored them (S9).
//
// Owned by the SiteAgent; control loop only. It notifies a replica that has missed typed records, because that node may
// be their sequencer, and would otherwise keep serving the keys from memory without those records (S24).
#pragma once

#include <map>
#include <memory>
#include <set>

#include "core/runtime/task_scope.h"
#include "sites/agent/agent_core.h"

namespace henge {

struct DistributorMetrics : FigureSet {
  Counter refused{this, "henge_site_records_refused_total",
                  "Records of other sites that could not be decoded, and were left out."};
};

class Distributor {
 public:
  using Done = absl::AnyInvocable<void(Shipment::Reply)>;

  // `core` must outlive the distributor.
  explicit Distributor(AgentCore& core) : core_(core) {}

  // Delivers `shipment` to the holders. `done` runs exactly once, perhaps inside the call.
  void Take(SiteId from, Shipment shipment, Done done);
  // Delivers one part of a cut, a set of changes that must take effect atomically. It therefore goes to the partition's
  // sequencer rather than to each replica (S31).
  Completion<CutPart::End> Take(SiteId from, CutPart part);
  const DistributorMetrics& metrics() const { return metrics_; }

 private:
  struct Tally;
  using TallyPtr = std::shared_ptr<Tally>;

  // Removes the invalid records, which no replica could merge. Otherwise the sender would retry them forever, and block
  // the link (S6). Returns true if any remaining record is of a typed bucket.
  bool Sift(const ClusterState& state, RoutedParcel* routed);
  Task<void> Deliver(TallyPtr tally, MemberId holder, std::vector<size_t> parcels,
                     Completion<AnswerTo<Delivery>> answer);
  void NoteMissed(const Tally& tally);
  Task<void> TellMissed(MemberId holder);

  AgentCore& core_;
  DistributorMetrics metrics_;
  // For each member, the partitions in which it has missed records and has yet to be told so. Each entry has a running
  // TellMissed().
  std::map<MemberId, std::set<PartitionId>> missed_;
  TaskScope tasks_;
};

}  // namespace henge
