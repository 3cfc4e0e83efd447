// Watches a running node for its operators: whether it is ready (readiness.h), since when its peers are down, and how
// much margin the cluster has.
//
// Owned by the process's set-up code, which ends the node's loops before this object. Control loop only, unless a
// method says otherwise.
#pragma once

#include <map>
#include <mutex>

#include "absl/status/status.h"
#include "core/base/figures.h"
#include "core/runtime/clock.h"
#include "henge/v1/admin.pb.h"
#include "node/model/readiness.h"
#include "node/peer/peer_hub.h"
#include "node/peer/peer_server.h"
#include "node/server/health/service_signals.h"
#include "node/shards/node.h"
#include "platform/os/disk_watchdog.h"
#include "platform/runtime/spdlog_tracer.h"

namespace henge {

struct RingFigures : FigureSet {
  Gauge paused{this, "henge_partitions_paused", "Partitions whose moves an operator has paused."};
  Gauge short_of_copies{this, "henge_partitions_short_of_copies",
                        "Partitions with fewer copies than the members can hold, even after the present moves."};
  Gauge sharing_zone{this, "henge_partitions_sharing_zone",
                     "Partitions with two copies in one zone, even after the present moves."};
};

class Vitals {
 public:
  // All outlive this object.
  struct Parts {
    Node& node;
    const StoreEngine& engine;
    const PeerHub& peers;
    PeerServer& callers;
    const ServiceSignals& signals;
    const DiskWatchdog& disk;
    const Clock& clock;
    SpdlogTracer& log;
  };
  explicit Vitals(Parts parts) : parts_(parts), started_(parts.clock.Now()), looked_(started_) {}

  // Looks at the node twice a second from now on. Any thread, once.
  void Start();
  void Look();

  // OK, or why the next node may not go. Any thread; waits for no loop and no disk.
  absl::Status ready() const;
  bool disk_stalled() const { return !parts_.disk.Check().ok(); }

  void AddFigures(FigureList* sum);
  // Adds readiness, the peers' times and the recent warnings to a status that has its peers already.
  void Describe(v1::NodeStatusReply* status) const;

 private:
  void LookAgainAndAgain();
  bool TakesPuts() const { return parts_.engine.disk_class() < DiskClass::kControlOnly; }
  int CountMayFail(const Ring& ring) const;

  const Parts parts_;
  const MonotonicTime started_;
  Readiness readiness_;
  std::map<MemberId, MonotonicTime> down_since_;
  RingPtr counted_;  // the ring of ring_figures_
  RingFigures ring_figures_;

  mutable std::mutex mutex_;
  // Protected by mutex_:
  absl::Status ready_ = absl::UnavailableError("this node is starting");
  MonotonicTime looked_;
};

}  // namespace henge
