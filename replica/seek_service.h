// Tells the scans of other nodes which of this node's partitions has the next matching record.
//
// Owned by the node; control loop only.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <utility>

#include "core/model/ring/ring.h"
#include "core/runtime/control_plane.h"
#include "core/runtime/executor.h"
#include "storage/records/store_engine.h"

namespace henge {

class SeekService : public ControlService {
 public:
  // `recovering`: the partitions that may lack data at present, also the unconfirmed ones (P15). All references must
  // outlive this object.
  SeekService(Executor& control, StoreEngine& engine, const std::set<PartitionId>& recovering, RingPtr ring)
      : control_(control), engine_(engine), recovering_(recovering), ring_(std::move(ring)) {}

  void UpdateRing(RingPtr ring) { ring_ = std::move(ring); }

  // The body is a SeekAsk, the answer a SeekAnswer. FAILED_PRECONDITION if the caller has another cluster state.
  void Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) override;

 private:
  Executor& control_;
  StoreEngine& engine_;
  const std::set<PartitionId>& recovering_;
  RingPtr ring_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace henge
