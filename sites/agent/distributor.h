// Passes a shipment that this node has got to the holders of its partitions, and answers for a majority of each (S9).
//
// Owned by the SiteAgent; control loop only. A holder that has missed typed records hears of that, because it may be
// their sequencer, which would go on without them (S24).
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

  // `core` outlives it.
  explicit Distributor(AgentCore& core) : core_(core) {}

  // `done` runs once, perhaps inside the call.
  void Take(SiteId from, Shipment shipment, Done done);
  // This goes to the partition's sequencer instead (S31).
  Completion<CutPart::End> Take(SiteId from, CutPart part);
  const DistributorMetrics& metrics() const { return metrics_; }

 private:
  struct Tally;
  using TallyPtr = std::shared_ptr<Tally>;

  // Leaves out the records that no holder could merge (S6). Returns whether any of the rest is typed.
  bool Sift(const ClusterState& state, RoutedParcel* routed);
  Task<void> Deliver(TallyPtr tally, MemberId holder, std::vector<size_t> parcels,
                     Completion<AnswerTo<Delivery>> answer);
  void NoteMissed(const Tally& tally);
  Task<void> TellMissed(MemberId holder);

  AgentCore& core_;
  DistributorMetrics metrics_;
  std::map<MemberId, std::set<PartitionId>> missed_;  // each has a task
  TaskScope tasks_;
};

}  // namespace henge
