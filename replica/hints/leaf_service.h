// Sends the Merkle leaves of this node's partitions to nodes that ask for them (leaf_message.h).
//
// Owned by the node; control loop only. The trees are in the engine's memory, as of the last batch (P11).
#pragma once

#include <memory>
#include <string>

#include "core/base/figures.h"
#include "core/model/ring/ring.h"
#include "core/runtime/control_plane.h"
#include "core/runtime/environment.h"
#include "core/runtime/repeat_guard.h"
#include "replica/hints/leaf_message.h"
#include "storage/records/store_engine.h"

namespace henge {

struct LeafFigures : FigureSet {
  // Part of the figure of this name in AntiEntropyFigures.
  Counter refused{this, "henge_aae_refused_total", ""};
};

class LeafService : public ControlService {
 public:
  LeafService(MemberId self, ShardEnvironment environment, StoreEngine& engine, RingPtr ring);

  void UpdateRing(RingPtr ring) { ring_ = std::move(ring); }

  // FAILED_PRECONDITION if the trees can't be compared (H27), or this node is no owner.
  void Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) override;

  const LeafFigures& figures() const { return figures_; }

 private:
  absl::StatusOr<LeafAsk> Check(const std::string& body) const;
  void ListRecords(const LeafAsk& ask, ReplyFn reply);

  const MemberId self_;
  const ShardEnvironment env_;
  StoreEngine& engine_;
  RingPtr ring_;
  LeafFigures figures_;
  RepeatGuard said_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // late answers find it expired
};

}  // namespace henge
