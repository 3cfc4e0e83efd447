// Distributor passes a shipment that this node has received to the holders of its partitions. It answers once a
// majority of each partition has stored it (S9).
//
// Owned by the SiteAgent; control loop only. It notifies a holder that has missed typed records, because that holder
// may be their sequencer and would otherwise continue without them (S24).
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
  // Delivers the part of a cut. It goes to the partition's sequencer rather than to each holder (S31).
  Completion<CutPart::End> Take(SiteId from, CutPart part);
  const DistributorMetrics& metrics() const { return metrics_; }

 private:
  struct Tally;
  using TallyPtr = std::shared_ptr<Tally>;

  // Removes the records that no holder could merge, so that they can't stop the link (S6). Returns true if any
  // remaining record is typed.
  bool Sift(const ClusterState& state, RoutedParcel* routed);
  Task<void> Deliver(TallyPtr tally, MemberId holder, std::vector<size_t> parcels,
                     Completion<AnswerTo<Delivery>> answer);
  void NoteMissed(const Tally& tally);
  Task<void> TellMissed(MemberId holder);

  AgentCore& core_;
  DistributorMetrics metrics_;
  // The partitions that each holder has yet to be told of. Each entry has a running TellMissed().
  std::map<MemberId, std::set<PartitionId>> missed_;
  TaskScope tasks_;
};

}  // namespace henge
