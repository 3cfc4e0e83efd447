// LinkWatch sends this member's heartbeats to the other sites, and acts on their answers. It tracks the state of each
// link and the recovery points (S15), and exchanges site maps that differ (S2). It also detects that this site has
// started from outdated disks, when another site reports a round of tombstone collection that this site has forgotten
// (S19).
//
// Owned by the SiteAgent; control loop only. Each member sends its own heartbeats, so it knows its links without asking
// another member.
#pragma once

#include <string>
#include <vector>

#include "core/runtime/task_scope.h"
#include "sites/agent/agent_core.h"

namespace henge {

// The name of the store's metadata entry with the recovery points that this member has received.
inline constexpr char kRecoveryPointsNote[] = "site-points";

class LinkWatch {
 public:
  // `core` must outlive the watch.
  LinkWatch(AgentCore& core, std::vector<RecoveryPoint> stored) : core_(core), stored_(std::move(stored)) {}

  // Starts and stops heartbeats to match the current site map.
  void Poll();
  Heartbeat::Reply Answer(SiteId caller);
  // Implements SiteAgent::CheckBehind.
  void CheckBehind(const FloorOfPartition& floor);
  void LeaveAddress(SiteId site, const std::string& address);
  void StorePoints();
  void AddMetrics(FigureList* list) const;

 private:
  Task<void> Watch(SiteId site);
  void NoteAnswer(Link& link, const Heartbeat::Reply& reply, Duration round_trip);
  void NoteFailure(Link& link, const absl::Status& why);
  Task<void> ExchangeMaps(SiteId site);
  Task<void> Leave();
  Task<void> AskForStamps(FloorOfPartition floor);
  // Returns what keeps this site from its part in the reaping of shared buckets, or an empty string.
  std::string HindranceFor(SiteId caller) const;
  void Aim(Link& link) const;
  void TellShards();

  AgentCore& core_;
  std::vector<RecoveryPoint> stored_;
  MonotonicTime stored_at_ = core_.now();
  // Heartbeat replies report the partitions' floors in rotation. For each calling site, this is the partition to report
  // next.
  std::map<SiteId, uint32_t> next_floor_;
  bool asks_for_stamps_ = false;
  TaskScope tasks_;
};

}  // namespace henge
