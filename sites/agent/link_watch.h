// Sends this member's heartbeats to the other sites, and acts on their answers: the state of each link, the recovery
// points, a map that differs, and floors that show this site to be old (S2, S15, S19).
//
// Owned by the SiteAgent; control loop only. Each member asks for itself, so it needs no other to know its links.
#pragma once

#include <vector>

#include "core/runtime/task_scope.h"
#include "sites/agent/agent_core.h"

namespace henge {

// The metadata note with the recovery points that this member has heard.
inline constexpr char kRecoveryPointsNote[] = "site-points";

class LinkWatch {
 public:
  // `core` outlives it.
  LinkWatch(AgentCore& core, std::vector<RecoveryPoint> stored) : core_(core), stored_(std::move(stored)) {}

  // Follows the site map.
  void Poll();
  Heartbeat::Reply Answer(SiteId caller);
  // SiteAgent::CheckBehind.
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
  void Aim(Link& link) const;
  void TellShards();

  AgentCore& core_;
  std::vector<RecoveryPoint> stored_;
  MonotonicTime stored_at_ = core_.now();
  std::map<SiteId, uint32_t> next_floor_;  // the partition whose floor each caller hears next
  bool asks_for_stamps_ = false;
  TaskScope tasks_;
};

}  // namespace henge
